//! Which acts of maintainers count for a proposal (`ledger-spec/request-page.md`).

use std::collections::BTreeSet;

use git_quorum_audit::evidence_line::{MaintainerAct, Source};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionReport, ProposalReport};
use git_quorum_forge::Account;
use git_quorum_team::changes::versions::request_versions::{SignedReview, rejections_of_version};

use super::codes::{self, FindingsCode};
use super::people::People;
use super::untrusted;
use crate::service::forge::requests::command::{Command, Place};
use crate::service::forge::requests::marker::Purpose;
use crate::service::forge::requests::settings::{CI_CHECK, MAINTAINER_REQUIREMENT};
use crate::service::forge::requests::verb::Verb;
use crate::service::state::request::Decision;

/// What maintainers can decide about a live proposal, and what they have decided.
pub(super) struct Maintainers<'a> {
    pub people: People<'a>,
    /// The maintainers who have not written the request.
    qualified: Vec<&'a Account>,
    /// The present logins of those of them who still have an account.
    pub logins: Vec<&'a str>,
    /// Why a command takes two of them. It completes "because".
    pub why_two: Option<&'static str>,
    /// The rejections of this version, whatever their members have signed for maintainers.
    pub rejections: Vec<SignedReview<'a>>,
    /// The members of other machines that object only because of earlier versions.
    pub earlier_objectors: BTreeSet<MemberName>,
    codes: Vec<FindingsCode<'a>>,
    /// Empty if the witness cannot report on the forge's CI.
    waiver_codes: Vec<String>,
    /// Whether the change touches the requirement that the witness holds.
    pub takes_approval: bool,
}

/// A command that enough maintainers have given.
pub(super) struct Ruling {
    pub verb: Verb,
    pub acts: Vec<MaintainerAct>,
    /// Untrusted.
    pub why: String,
}

/// Why a maintainer's command does not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Flaw {
    NoMaintainer,
    OwnRequest,
    WrongPlace,
    Edited,
    WrongCode,
    NoReason,
}

impl<'a> Maintainers<'a> {
    pub(crate) fn of(people: People<'a>, report: &ProposalReport) -> Self {
        let People {
            input,
            seen,
            conversation,
            id,
        } = people;
        let mut qualified = Vec::from_iter(&input.settings.maintainers);
        qualified.retain(|maintainer| {
            ![&seen.request.author.id, &conversation.own_account].contains(&&maintainer.id)
                && input
                    .machines()
                    .iter()
                    .all(|it| it.account != Some(&maintainer.id))
                && people.pusher(|it| it.id == maintainer.id).is_none()
        });
        let why_two = if conversation.is_opened_by_agent || seen.local_change().is_some() {
            Some("a program has opened this request, and one of them may have told it to")
        } else if people.are_pushers_known() {
            None
        } else if seen.request.is_fork {
            Some("the forge does not tell who has pushed to this fork, and one of them may have")
        } else {
            Some("the forge does not tell who has made each push, and one of them may have")
        };
        let mut rejections = rejections_of_version(input.tally, id);
        rejections.retain(|it| input.answers_to_maintainers(&it.entry.member));
        let is_witnessed = |name| {
            condition(report, name).is_some_and(|it| {
                [&it.by, &it.missing, &it.taken_back]
                    .iter()
                    .any(|members| members.contains(input.proposer))
            })
        };
        Self {
            people,
            logins: input.view.logins_of(qualified.iter().copied()),
            qualified,
            why_two,
            rejections,
            earlier_objectors: BTreeSet::new(),
            codes: codes::for_findings(input, id),
            waiver_codes: if is_witnessed(CI_CHECK) {
                codes::for_waiver(input, id, seen.head)
            } else {
                Vec::new()
            },
            takes_approval: is_witnessed(MAINTAINER_REQUIREMENT),
        }
    }

    /// Returns how many maintainers a command takes.
    pub(crate) fn needed(&self) -> usize {
        if self.why_two.is_some() { 2 } else { 1 }
    }

    /// Returns the code that the page shows for a command. `None` if maintainers cannot give it.
    pub(crate) fn code_for(&self, verb: Verb) -> Option<&str> {
        if self.logins.len() < self.needed() {
            return None;
        }
        match verb {
            Verb::Accept | Verb::Dismiss if self.objectors().next().is_none() => None,
            Verb::Accept | Verb::Dismiss => {
                let covers_all =
                    |code: &&FindingsCode<'_>| self.objectors().all(|it| self.covers(code, it));
                Some(&self.codes.iter().find(covers_all)?.text)
            }
            Verb::Waive => self.waiver_codes.first().map(String::as_str),
            Verb::Dispute => None,
        }
    }

    /// Returns whether enough maintainers qualify for a decision that the proposal allows.
    pub(crate) fn can_make(&self, decision: Decision) -> bool {
        match decision {
            Decision::Approval => {
                self.takes_approval && !self.logins.is_empty() && !self.people.lacks_last_push()
            }
            Decision::Findings => self.code_for(Verb::Accept).is_some(),
            Decision::Ci => self.code_for(Verb::Waive).is_some(),
        }
    }

    /// Returns the approvals that count.
    pub(crate) fn approvals(&self) -> Vec<MaintainerAct> {
        if self.people.lacks_last_push() {
            return Vec::new();
        }
        let counted = self
            .people
            .approvals()
            .filter(|it| self.is_qualified(&it.author));
        counted
            .map(|it| act(&it.author, Source::Review(it.id)))
            .collect()
    }

    pub(crate) fn waiver(&self) -> Option<Ruling> {
        self.waiver_codes.iter().find_map(|it| self.ruling(it))
    }

    pub(crate) fn objectors(&self) -> impl Iterator<Item = &MemberName> {
        let rejecters = self.rejections.iter().map(|it| &it.entry.member);
        rejecters.chain(&self.earlier_objectors)
    }

    /// Returns the first ruling that covers an objector.
    pub(crate) fn ruling_on(&self, objector: &MemberName) -> Option<Ruling> {
        self.codes
            .iter()
            .filter(|it| self.covers(it, objector))
            .find_map(|it| self.ruling(&it.text))
    }

    fn covers(&self, code: &FindingsCode<'_>, objector: &MemberName) -> bool {
        !code.later_objectors.contains(objector)
            && (code.covers_earlier || !self.earlier_objectors.contains(objector))
    }

    /// Returns the valid commands with a code: the last one of each maintainer.
    fn commands_with(&self, code: &str) -> Vec<&'a Command> {
        let conversation = self.people.conversation;
        let mut valid: Vec<&Command> = Vec::new();
        for command in conversation.commands.iter().filter(|it| it.code == code) {
            if self.flaw_of(command).is_none() && !conversation.has_refused(command) {
                valid.retain(|it| it.author.id != command.author.id);
                valid.push(command);
            }
        }
        valid
    }

    /// Checks a command `accept`, `dismiss` or `waive`.
    pub(crate) fn flaw_of(&self, command: &Command) -> Option<Flaw> {
        let has_code = match command.verb {
            Some(Verb::Waive) => self.waiver_codes.contains(&command.code),
            _ => {
                self.objectors().next().is_some()
                    && self.codes.iter().any(|it| it.text == command.code)
            }
        };
        if !self.people.input.settings.lists_maintainer(&command.author) {
            Some(Flaw::NoMaintainer)
        } else if !self.is_qualified(&command.author) {
            Some(Flaw::OwnRequest)
        } else if command.place != Place::Comment || !command.is_near_start {
            Some(Flaw::WrongPlace)
        } else if command.is_edited {
            Some(Flaw::Edited)
        } else if !has_code {
            Some(Flaw::WrongCode)
        } else if ["", "WHY"].contains(&command.why.as_str())
            // Version 0.5.0 also took a reason from a later paragraph.
            && !self.people.conversation.has_posted(Purpose::Answer, command.key())
        {
            Some(Flaw::NoReason)
        } else {
            None
        }
    }

    /// Returns `None` until enough maintainers have given a command with this code.
    pub(crate) fn ruling(&self, code: &str) -> Option<Ruling> {
        let mut all = self.commands_with(code);
        // If one maintainer accepts what another dismisses, it stays on record as a defect.
        all.sort_by_key(|it| it.verb != Some(Verb::Accept));
        let commands = all.get(..self.needed())?;
        let deciding = commands.first()?;
        Some(Ruling {
            verb: deciding.verb?,
            acts: commands
                .iter()
                .map(|it| act(&it.author, Source::Comment(it.post)))
                .collect(),
            why: deciding.why.clone(),
        })
    }

    fn is_qualified(&self, account: &Account) -> bool {
        self.qualified.iter().any(|it| it.id == account.id)
    }
}

/// Returns the requirement or the check with this name, if the proposal touches it.
fn condition<'r>(report: &'r ProposalReport, name: &str) -> Option<&'r ConditionReport> {
    let mut conditions = report.conditions.iter();
    conditions.find(|it| it.name.as_ref().is_some_and(|it| it.as_str() == name))
}

fn act(account: &Account, source: Source) -> MaintainerAct {
    MaintainerAct {
        login: untrusted::title(&account.login),
        account: untrusted::title(&account.id),
        source,
    }
}
