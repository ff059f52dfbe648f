//! Whom a watcher works for. This is where the defaults of `watch` and `team watch` differ.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;
use git_quorum_team::runtime::landing::Lander;
use git_quorum_team::setup::team::MemberDirectory;
use git_quorum_team::{Error, Identity, Result, WriteOptions};

use super::options::WatchOptions;

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Subject {
    /// The working tree of `watch`, with its member or without one.
    Here,
    /// One of the members of `team watch`.
    Member(MemberDirectory),
}

impl Subject {
    pub(crate) fn member(&self) -> Option<&MemberName> {
        match self {
            Self::Here => None,
            Self::Member(directory) => Some(&directory.member),
        }
    }

    /// Returns whether it works in the working tree of `repo`, where the command was started.
    pub(crate) fn is_in(&self, repo: &Repo) -> bool {
        match self {
            Self::Here => true,
            Self::Member(directory) => directory.is_tree_of(repo),
        }
    }

    pub(crate) fn open(&self, repo: &Repo) -> Result<Repo> {
        match self {
            Self::Here => Ok(repo.clone()),
            Self::Member(directory) => directory.open(repo),
        }
    }

    pub(crate) fn with_hint_for_here(&self, error: Error, repo: &Repo) -> Error {
        match self {
            Self::Here => error,
            Self::Member(directory) => directory.with_hint_for_here(error, repo),
        }
    }

    pub(crate) fn write_options(&self, options: &WatchOptions) -> WriteOptions {
        let mut write = options.write_options();
        if let Self::Member(directory) = self {
            write.member = Some(directory.member.to_string());
            write.key = write.key.or(directory.key.clone());
        }
        write
    }

    pub(crate) fn lander(&self, options: &WatchOptions) -> Option<Lander> {
        match self {
            Self::Here => options.land.then(Lander::default),
            Self::Member(_) => Some(Lander::of_member()),
        }
    }

    pub(crate) fn runs_checks(&self, options: &WatchOptions) -> bool {
        options.checks || *self != Self::Here
    }
}

/// Returns the start of a sentence, such as "Watching for alice and bob".
pub(super) fn describe(subjects: &[Subject]) -> String {
    let members = Vec::from_iter(subjects.iter().filter_map(Subject::member));
    if members.is_empty() {
        return "Watching this clone".to_owned();
    }
    format!("Watching for {}", with_and(members))
}

/// Returns the name of the command's bookmark. Commands for other members keep their own.
pub(super) fn bookmark_name(subjects: &[Subject], options: &WatchOptions, repo: &Repo) -> String {
    if let Some(first) = subjects.iter().find_map(Subject::member) {
        return format!("team-{first}");
    }
    match Identity::resolve(repo, &options.write_options()) {
        Ok(identity) => format!("watch-{}", identity.member),
        // An observer has no name.
        Err(_) => "watch".to_owned(),
    }
}
