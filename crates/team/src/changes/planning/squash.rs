//! Makes one commit of a branch, on top of the value that its ref will have.
//!
//! The commit depends on no clock and no setting, so the same command makes the same commit.

use git_quorum_core::charter::{History, MemberName};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::limits;
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Ident, MergeOutcome, Objects};
use git_quorum_repository::store::{is_well_formed, well_formed_author};

use super::branch::Branch;
use crate::changes::workspace::same_work::person;
use crate::changes::workspace::squash_text::{Message, compose, is_provisional, without_skip_ci};
use crate::error::Result;
use crate::excerpt::start_of;
use crate::session::Session;

/// The commits of a branch, as one.
pub(crate) struct Squash<'a> {
    session: &'a Session,
    branch: &'a Branch,
    from: Oid,
    /// The commits that are no merges, the oldest first. The tip if there are none.
    commits: Vec<CommitText>,
}

/// The body of an `amend!` commit replaces the message that it names, as in `git rebase --autosquash`.
fn add_or_reword(commits: &mut Vec<CommitText>, next: CommitText) {
    if let Some(rest) = next.message.strip_prefix("amend! ")
        && let Some((subject, body)) = rest.split_once("\n\n")
        && let Some(old) = commits.iter_mut().find(|it| title_of(it) == subject)
    {
        body.clone_into(&mut old.message);
    } else {
        commits.push(next);
    }
}

impl<'a> Squash<'a> {
    pub(crate) fn of(session: &'a Session, branch: &'a Branch, from: Oid) -> Result<Self> {
        let objects = session.loaded.objects();
        let mut commits = Vec::new();
        for &commit in branch.commits.iter().rev() {
            if objects.parents(commit)?.len() < 2 {
                add_or_reword(&mut commits, CommitText::read(objects, commit)?);
            }
        }
        for earlier in commits.iter_mut().rev().skip(1) {
            earlier.message = without_skip_ci(std::mem::take(&mut earlier.message));
        }
        if commits.is_empty() {
            commits.push(CommitText::read(objects, branch.tip)?);
        }
        Ok(Self {
            session,
            branch,
            from,
            commits,
        })
    }

    /// Returns the subject of the only commit. `None` for several commits, and for a provisional subject.
    pub(crate) fn only_subject(&self) -> Option<String> {
        match &*self.commits {
            [only] => Some(title_of(only)).filter(|it| !is_provisional(it)),
            _ => None,
        }
    }

    /// Returns whether a title is the subject of one of the commits.
    pub(crate) fn has_subject(&self, title: &str) -> bool {
        self.commits.iter().any(|it| title_of(it) == title)
    }

    /// Returns whether a proposal in these words adds nothing to the messages of the commits.
    pub(crate) fn says(&self, title: &str, text: &str) -> bool {
        self.has_subject(title) && self.text(title, None) == text
    }

    /// Returns the text of the proposal. It credits the authors of all commits but the first.
    pub(crate) fn text(&self, title: &str, description: Option<&str>) -> String {
        let mut people = Vec::<String>::new();
        let mut messages = Vec::new();
        // Like `git commit -m`, a title may be a whole message.
        let subject = title.lines().next().unwrap_or_default();
        if subject != title && description.is_none() {
            messages.push(Message::parse(&title.replacen('\n', "\n\n", 1)));
        }
        for commit in &self.commits {
            messages.push(Message::parse(&commit.message));
            let person = person(commit.header("author").unwrap_or_default());
            let address = |it: &str| it.rsplit('<').next().map(str::to_lowercase);
            if !people
                .iter()
                .any(|known| address(known) == address(&person))
            {
                people.push(person);
            }
        }
        let mut co_authors = people.split_off(people.len().min(1));
        co_authors.retain(|person| is_well_formed(&format!("{person} 0 +0000")));
        compose(subject, description, &messages, &co_authors)
    }

    /// Returns whether the tip has the parent and the author that the one commit would have.
    pub(crate) fn is_needless(&self) -> Result<bool> {
        let objects = self.session.loaded.objects();
        let tip = self.branch.tip;
        Ok(objects.parents(tip)? == [self.from] && well_formed_author(objects, tip)?.is_some())
    }

    /// Returns the files of the one commit as a tree, or the paths that conflict.
    pub(crate) fn tree(&self) -> Result<std::result::Result<Oid, Vec<String>>> {
        let mut behind = Vec::from_iter(self.branch.landed.iter().map(|it| it.commit));
        behind.extend(&self.branch.below);
        with_edits(self.session, self.from, &behind, self.branch.tip)
    }

    /// Stores the commit. It has the author of the first commit, and the committer of the last one.
    pub(crate) fn store(&self, tree: Oid, message: &str, by: &MemberName) -> Result<Oid> {
        let objects = self.session.loaded.objects();
        let from = self.from;
        let time = time_of(objects, from, self.branch.tip)?;
        let at_time = |line: &str| format!("{} {time} +0000", person(line));
        let first = self.commits.first().and_then(|it| it.header("author"));
        let first = first.unwrap_or_default();
        let author = [first.to_owned(), at_time(first)]
            .into_iter()
            .find(|line| is_well_formed(line))
            .unwrap_or_else(|| at_time(&format!("{by} <{by}@git-quorum.invalid>")));
        let tip = CommitText::read(objects, self.branch.tip)?;
        let mut committer = at_time(tip.header("committer").unwrap_or_default());
        if !is_well_formed(&committer) {
            committer = at_time(&author);
        }
        let raw = format!(
            "tree {tree}\nparent {from}\nauthor {author}\ncommitter {committer}\n\n{message}"
        );
        Ok(objects.write_commit(raw.as_bytes())?)
    }
}

/// Returns the files of `from` with the edits of `tip` as a tree, or the paths that conflict. Leaves
/// out the edits in the history of the commits `behind`.
pub(crate) fn with_edits(
    session: &Session,
    from: Oid,
    behind: &[Oid],
    tip: Oid,
) -> Result<std::result::Result<Oid, Vec<String>>> {
    let repo = &session.repo;
    let objects = session.loaded.objects();
    if behind.is_empty() && objects.is_ancestor(from, tip)? {
        return Ok(Ok(objects.tree_of(tip)?));
    }
    let nobody = Ident {
        name: "git-quorum".to_owned(),
        email: "squash@git-quorum.invalid".to_owned(),
        seconds: time_of(objects, from, tip)?,
    };
    // Git must take those commits for merged. Then it leaves their changes as `from` has them, also
    // after a revert.
    let mut parents = vec![from];
    for commit in behind {
        if !parents.contains(commit) {
            parents.push(*commit);
        }
    }
    let ours = repo.commit_tree(objects.tree_of(from)?, &parents, "", &nobody)?;
    match repo.merge_except_lock_files(ours, tip, "", &nobody)? {
        MergeOutcome::Commit(merged) => Ok(Ok(objects.tree_of(merged)?)),
        MergeOutcome::Conflict(paths) => Ok(Err(paths)),
    }
}

/// A squash is neither older than its parent nor than the author's last commit.
fn time_of(objects: &Objects, from: Oid, tip: Oid) -> Result<u64> {
    let last = objects.commit_time(tip).unwrap_or(0);
    Ok(objects.commit_time(from)?.max(last).min(limits::TIME))
}

/// Returns the subject of a commit, cut to the length of a title.
pub(crate) fn title_of(commit: &CommitText) -> String {
    let subject = Message::parse(&commit.message).subject;
    // A character has at most four bytes.
    let most = if subject.len() > limits::TITLE_BYTES {
        limits::TITLE_BYTES / 4
    } else {
        limits::TITLE_BYTES
    };
    start_of(subject.replace(char::is_control, " ").trim(), most)
}

/// Returns whether a change of one commit has that commit's subject, whatever title its author gives.
pub(crate) fn keeps_only_subject(session: &Session, keeps_commits: bool) -> Result<bool> {
    Ok(session.is_author_of_panel() || (keeps_commits && is_linear(session)?))
}

pub(crate) fn is_linear(session: &Session) -> Result<bool> {
    Ok(session.charter()?.1.policy().history == History::Linear)
}
