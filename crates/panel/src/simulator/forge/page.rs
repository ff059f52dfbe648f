//! The posts on a request of the forge in memory. As on Gitea, only a new post changes its request.

use std::collections::BTreeSet;

use git_quorum_forge::{Post, PostKind, ReviewState, Thread};

use super::site::Site;
use crate::service::forge::requests::marker::{Marker, Purpose};

/// The most characters that GitHub takes in a post.
const POST_CHARS: usize = 65_536;

#[derive(Default)]
pub(crate) struct Page {
    pub posts: Vec<Post>,
    /// The posts that begin a resolved thread.
    pub resolved: BTreeSet<u64>,
}

/// Copies a command from a summary, and gives it a reason.
pub(crate) fn offered_in(summary: &str, verb: &str) -> Option<String> {
    let command = summary
        .split('`')
        .find(|it| it.starts_with(&format!("/quorum {verb} ")))?;
    Some(command.replace("WHY", "We fix it later."))
}

impl Page {
    /// Returns the posts of the first panel that have such a marker.
    pub(crate) fn marked(&self, purpose: Purpose) -> Vec<&Post> {
        let own = self.posts.iter().filter(|it| it.author.login == "forge");
        own.filter(|post| Marker::all_in(&post.body).any(|it| it.purpose == purpose))
            .collect()
    }

    #[track_caller]
    pub(crate) fn summary(&self) -> &Post {
        let all = self.marked(Purpose::Summary);
        assert_eq!(all.len(), 1, "{:#?}", self.posts);
        all[0]
    }

    /// Returns the comments with answers, the oldest first.
    pub(crate) fn answers(&self) -> Vec<&str> {
        let mut all = [self.marked(Purpose::Answer), self.marked(Purpose::Refusal)].concat();
        all.sort_by_key(|it| it.id);
        all.dedup();
        all.iter().map(|it| it.body.as_str()).collect()
    }

    pub(crate) fn offered(&self, verb: &str) -> Option<String> {
        offered_in(&self.marked(Purpose::Summary).pop()?.body, verb)
    }

    pub(crate) fn threads(&self) -> Vec<Thread> {
        let mut threads = Vec::new();
        for post in self.posts.iter().filter(|it| it.kind == PostKind::AtLine) {
            let mut thread = Thread::default();
            thread.id = post.id.to_string();
            thread.first_post = post.id;
            thread.is_resolved = self.resolved.contains(&post.id);
            threads.push(thread);
        }
        threads
    }

    /// A panel never posts a marker a second time, or a second summary.
    pub(crate) fn assert_is_new(&self, login: &str, body: &str) {
        let own = self.posts.iter().filter(|it| it.author.login == login);
        for old in own.flat_map(|it| Marker::all_in(&it.body)) {
            for new in Marker::all_in(body).filter(|it| it.purpose == old.purpose) {
                assert!(
                    new != old && new.purpose != Purpose::Summary,
                    "{new} is posted again"
                );
            }
        }
    }
}

impl Site {
    pub(crate) fn comment(&mut self, number: u64, by: &str, body: &str) -> &mut Post {
        assert!(body.chars().count() <= POST_CHARS);
        let mut post = Post::default();
        post.id = self.changes;
        post.author = self.holder_of(by);
        post.body = body.to_owned();
        let pull = self.edit(number);
        post.url = format!("{}#post-{}", pull.request.url, post.id);
        post.at.clone_from(&pull.request.updated);
        pull.page.posts.push(post);
        pull.page.posts.last_mut().unwrap()
    }

    /// Submits a review of the present head.
    pub(crate) fn review(&mut self, number: u64, by: &str, state: ReviewState) -> &mut Post {
        let commit = Some(self.head(number).to_string());
        let post = self.comment(number, by, "");
        post.kind = PostKind::Review { state, commit };
        post
    }

    pub(crate) fn post(&mut self, id: u64) -> &mut Post {
        self.page_with(id)
            .posts
            .iter_mut()
            .find(|it| it.id == id)
            .unwrap()
    }

    pub(crate) fn edit_post(&mut self, id: u64, body: &str) {
        assert!(body.chars().count() <= POST_CHARS);
        let post = self.post(id);
        post.body = body.to_owned();
        post.may_be_edited = true;
    }

    pub(crate) fn delete_post(&mut self, id: u64) {
        self.page_with(id).posts.retain(|it| it.id != id);
    }

    pub(crate) fn resolve(&mut self, id: u64, is_resolved: bool) {
        let resolved = &mut self.page_with(id).resolved;
        if is_resolved {
            resolved.insert(id);
        } else {
            resolved.remove(&id);
        }
    }

    fn page_with(&mut self, id: u64) -> &mut Page {
        let mut pages = self.pulls.values_mut().map(|it| &mut it.page);
        pages
            .find(|page| page.posts.iter().any(|it| it.id == id))
            .unwrap()
    }
}
