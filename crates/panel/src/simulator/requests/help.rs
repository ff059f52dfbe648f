//! Two promises to people: a call names somebody who can act, and doing what the page says ends the
//! wait. Both are checked from the words on the forge, and not from the panel's state.

use std::time::Duration;

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::{CheckState, Post, ReviewState};

use super::world::World;
use crate::service::forge::requests::marker::{Marker, Purpose};
use crate::simulator::forge::page::offered_in;
use crate::simulator::forge::site::WRITER;
use crate::simulator::panel::minutes;

/// How often people come back to a request before it must be green.
const VISITS: usize = 8;

impl World {
    /// Checks the calls that a panel has posted, from the post with the id `first` on.
    pub(crate) fn check_calls(&self, panel: usize, first: u64) {
        for (number, pull) in &self.site.pulls {
            for post in pull.page.posts.iter().rev().take_while(|it| it.id >= first) {
                for marker in Marker::all_in(&post.body).filter(|it| it.purpose == Purpose::Call) {
                    self.check_call(panel, *number, post, &marker.key);
                }
            }
        }
    }

    fn check_call(&self, panel: usize, number: u64, post: &Post, need: &str) {
        let settings = self.panels[panel].settings.requests.as_ref().unwrap();
        // Answers can precede the call in its comment, and only its marker follows it.
        let call = post.body.rsplit("\n\n").nth(1).unwrap();
        let logins = Vec::from_iter(call.split(' ').map_while(|it| it.strip_prefix('@')));
        assert!(!logins.is_empty(), "nobody hears this: {call}");
        for login in logins {
            let account = self.site.holder_of(login);
            let is_author = account.id == self.site.request(number).author.id;
            let is_maintainer = settings.maintainers.iter().any(|it| it.id == account.id);
            let can_act = match need.split('-').next().unwrap() {
                "approval" | "ci" | "findings" => is_maintainer && !is_author,
                "dispute" | "owner" | "run" => is_maintainer,
                "rejection" | "skipped" => is_author,
                "merge" => is_author || is_maintainer,
                other => panic!("say who can answer a call for {other}"),
            };
            assert!(
                can_act && account != post.author,
                "{login} cannot answer this: {call}"
            );
        }
    }

    /// Has people do what the page of a request says, and nothing else, until it is green.
    #[track_caller]
    pub(crate) fn follow_page(&mut self, number: u64) {
        self.follow_page_with(number, Self::run_for);
    }

    /// The same, with another way to let time pass between their visits.
    #[track_caller]
    pub(crate) fn follow_page_with(&mut self, number: u64, run_for: impl Fn(&mut Self, Duration)) {
        let mut pages = Vec::new();
        for _ in 0..VISITS {
            let head = self.site.head(number);
            if self.site.is_green(head) || self.site.is_merged(number) {
                return;
            }
            // Until a silent speaker is replaced, a request has no status.
            let status = self.site.status(head).cloned().unwrap_or_default();
            let mut posts = self.site.pulls[&number].page.posts.iter();
            let summary = posts.find(|it| Some(&it.url) == status.url.as_ref());
            let page = summary.map_or(&status.description, |it| &it.body).clone();
            for paragraph in page.split("\n\n") {
                let has_acted = self.follow(number, paragraph);
                if has_acted {
                    break;
                }
            }
            pages.push(page);
            run_for(self, minutes(2));
        }
        panic!("#{number} still waits after these pages: {pages:#?}");
    }

    /// Returns `false` if a paragraph asks for nothing, or only for a fix.
    fn follow(&mut self, number: u64, text: &str) -> bool {
        let mut spans = text.split('`');
        if let Some(command) = offered_in(text, "accept").or_else(|| offered_in(text, "waive")) {
            self.excused.insert(number);
            for login in addressed(text) {
                self.site.comment(number, login, &command);
            }
        } else if text.contains("with an approving review") {
            self.site
                .review(number, addressed(text)[0], ReviewState::Approved);
        } else if let Some(command) = spans.find(|it| it.ends_with("--as owner -m WHY")) {
            self.run_as_owner(number, command);
        } else if text.contains("add the label") {
            self.site.label(number, WRITER);
        } else if text.contains("must start or approve") {
            self.site.run_ci(number, CheckState::Success);
        } else if text.contains("must update this branch") {
            self.site.update(number);
        } else if text.contains("push a new version") || text.contains("push a commit") {
            self.site
                .push(number, &format!("more:{number}"), &self.now.to_string());
        } else {
            return false;
        }
        true
    }

    fn run_as_owner(&mut self, number: u64, command: &str) {
        let id = self.proposals(number).pop().unwrap();
        let words = Vec::from_iter(command.split(' '));
        assert_eq!(words[3], format!("'#{number}'"));
        match words[2..] {
            ["approve", _, "--override", ..] => {
                self.excused.insert(number);
                self.rejected.remove(&number);
                self.owner_overrides(id);
            }
            ["approve", ..] => self.owner_reviews(number, Verdict::Approve),
            ["check", _, name, "--pass", ..] => self.waive_check(id, name),
            _ => panic!("the owner does not know {command}"),
        }
    }
}

/// Returns as few people as a sentence asks for: one of "A or B can", or both of "A and B must".
fn addressed(text: &str) -> Vec<&str> {
    let words = Vec::from_iter(text.split(' '));
    for window in words.windows(5) {
        match *window {
            [one, "and", other, "must", "both" | "each"] => return vec![one, other],
            [_, _, one, "can", _] => return vec![one],
            _ => {}
        }
    }
    panic!("this addresses nobody: {text}");
}
