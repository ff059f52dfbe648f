//! The commit of a renewal: the first version of a proposal, merged with a later value of its ref
//! or cherry-picked onto it (`ledger-spec/change.md`, "Renewals"). The rules determine every byte
//! of it. So a renewal brings nothing into the ref that was not in the first version.

use std::collections::BTreeMap;

use git_quorum_core::charter::{Charter, History};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, limits};

use super::dates::GITS_LAST_SECOND;
use crate::repo::{Carried, ObjectKind, Objects, RepoError, TreeFile};

/// The name of the committer, and of the author of a merge.
const NAME: &str = "git-quorum";

/// Their address.
const EMAIL: &str = "renewal@git-quorum.invalid";

/// The most bytes of the author line that a cherry-pick keeps, without `author` and the blank.
const AUTHOR_BYTES: usize = 1024;

/// The commit that renews a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenewalCommit {
    /// The later value of the ref: the first parent.
    from: Oid,
    /// The change of the first version. Its last commit is the second parent of a merge.
    change: Carried,
    /// The author of a cherry-pick, with its time. `None` for a merge.
    author: Option<String>,
    /// The time of the committer, in seconds since 1970.
    seconds: u64,
    message: String,
}

impl RenewalCommit {
    /// Returns the merge that renews a proposal on a later value of its ref. Returns `None` if the
    /// value does not descend from the one that the proposal started from, or if one of the values
    /// is no commit or has no time.
    pub fn new(
        objects: &Objects,
        id: EntryId,
        first: &RefProposal,
        from: Oid,
    ) -> Result<Option<Self>, RepoError> {
        Self::merge(objects, id, first, first.from, from)
    }

    /// The same as [`RenewalCommit::new`], but the value must descend from `ancestor`.
    fn merge(
        objects: &Objects,
        id: EntryId,
        first: &RefProposal,
        ancestor: Option<Oid>,
        from: Oid,
    ) -> Result<Option<Self>, RepoError> {
        let (Some(start), Some(change), Some(ancestor)) = (first.from, first.to, ancestor) else {
            return Ok(None);
        };
        let are_commits = objects.peel(from)? == from && objects.peel(change)? == change;
        if !are_commits || !objects.is_ancestor(ancestor, from)? {
            return Ok(None);
        }
        // The time must not depend on who makes the commit.
        let seconds = match objects.commit_time(from) {
            Err(RepoError::Malformed { .. }) => return Ok(None),
            time => time?.saturating_add(1),
        };
        Ok(Some(Self {
            from,
            change: Carried {
                from: start,
                to: change,
            },
            author: None,
            seconds,
            message: format!("Merge: {}\n\nProposal: {id}\n", first.title),
        }))
    }

    /// The same as [`RenewalCommit::new`], but returns a cherry-pick where the charter asks for one.
    ///
    /// A cherry-pick must descend from `picked_after`: the start of the first version, or the commit
    /// that has brought the lower change of a stacked one.
    pub(super) fn under(
        charter: &Charter,
        objects: &Objects,
        id: EntryId,
        first: &RefProposal,
        picked_after: Option<Oid>,
        from: Oid,
    ) -> Result<Option<Self>, RepoError> {
        let author = cherry_pick_author(charter, objects, first)?;
        let ancestor = match author {
            Some(_) => picked_after,
            None => first.from,
        };
        let Some(mut commit) = Self::merge(objects, id, first, ancestor, from)? else {
            return Ok(None);
        };
        commit.author = author;
        if commit.author.is_some() {
            commit.seconds = commit
                .seconds
                .max(first_version_time(objects, commit.change.to)?);
            commit.message = commit_message(&first.title, &first.text);
        }
        Ok(Some(commit))
    }

    /// Stores the commit, and returns its id. Returns `None` if there is nothing to bring: the ref
    /// has the first version already, or has changed one of its paths.
    pub fn store(&self, objects: &Objects) -> Result<Option<Oid>, RepoError> {
        self.store_merged(objects, &BTreeMap::new())
    }

    /// The same as [`RenewalCommit::store`], with the files that were merged line by line.
    pub(super) fn store_merged(
        &self,
        objects: &Objects,
        merged: &BTreeMap<&[u8], TreeFile>,
    ) -> Result<Option<Oid>, RepoError> {
        if objects.is_ancestor(self.change.to, self.from)? {
            return Ok(None);
        }
        match objects.carry_merged(self.change, self.from, merged)? {
            Some(tree) => objects.write_commit(self.raw(tree).as_bytes()).map(Some),
            None => Ok(None),
        }
    }

    /// Returns whether a server that checks objects would accept the commit.
    pub(super) fn is_valid_for_git(&self) -> bool {
        self.seconds <= GITS_LAST_SECOND
    }

    /// Returns whether `commit` is this one. Its files are not looked at.
    pub fn is(&self, objects: &Objects, commit: Oid) -> Result<bool, RepoError> {
        let expected = self.raw(objects.tree_of(commit)?);
        Ok(*objects.expect(commit, ObjectKind::Commit)? == *expected.as_bytes())
    }

    /// The bytes of the commit, if it has this tree.
    fn raw(&self, tree: Oid) -> String {
        let (from, first, message) = (self.from, self.change.to, &self.message);
        let who = format!("{NAME} <{EMAIL}> {} +0000", self.seconds);
        let middle = match &self.author {
            Some(author) => format!("author {author}"),
            None => format!("parent {first}\nauthor {who}"),
        };
        format!("tree {tree}\nparent {from}\n{middle}\ncommitter {who}\n\n{message}")
    }
}

/// Returns the committer's time of a first version, or 0 if its line is not well formed. So no
/// author can make the commits of others impossible.
pub(in crate::store) fn first_version_time(
    objects: &Objects,
    commit: Oid,
) -> Result<u64, RepoError> {
    let raw = objects.expect(commit, ObjectKind::Commit)?;
    Ok(sole_header(&raw, b"committer ")
        .and_then(time_of)
        .unwrap_or(0))
}

/// Returns the message of a cherry-pick.
pub fn commit_message(title: &str, text: &str) -> String {
    if text.is_empty() {
        return format!("{title}\n");
    }
    format!("{title}\n\n{}\n", text.strip_suffix('\n').unwrap_or(text))
}

/// Returns the author that the cherry-picks of a first version have under a charter, with its time.
/// Returns `None` if its renewals are merges.
fn cherry_pick_author(
    charter: &Charter,
    objects: &Objects,
    first: &RefProposal,
) -> Result<Option<String>, RepoError> {
    let (History::Linear, Some(from), Some(to)) = (charter.policy().history, first.from, first.to)
    else {
        return Ok(None);
    };
    if objects.peel(to)? != to || objects.parents(to)? != [from] {
        return Ok(None);
    }
    well_formed_author(objects, to)
}

/// Returns the author of a commit with its time, if a cherry-pick can keep it.
pub fn well_formed_author(objects: &Objects, commit: Oid) -> Result<Option<String>, RepoError> {
    let raw = objects.expect(commit, ObjectKind::Commit)?;
    let author = sole_header(&raw, b"author ").filter(|author| is_well_formed(author));
    Ok(author.map(str::to_owned))
}

/// Returns whether a cherry-pick can keep this author with its time.
pub fn is_well_formed(author: &str) -> bool {
    time_of(author).is_some()
}

/// Returns the rest of the only header line of a commit that begins with `start`, if it is UTF-8.
fn sole_header<'a>(raw: &'a [u8], start: &[u8]) -> Option<&'a str> {
    let headers = raw
        .split(|byte| *byte == b'\n')
        .take_while(|line| !line.is_empty());
    let mut found = headers.filter_map(|line| line.strip_prefix(start));
    match (found.next(), found.next()) {
        (Some(rest), None) => str::from_utf8(rest).ok(),
        _ => None,
    }
}

/// Returns the seconds in `NAME <ADDRESS> SECONDS ZONE`. Returns `None` for every other text, so
/// also for all that `git fsck` refuses.
fn time_of(author: &str) -> Option<u64> {
    let (name, rest) = author.split_once(" <").unwrap_or_default();
    let (address, time) = rest.split_once("> ").unwrap_or_default();
    let (seconds, zone) = time.split_once(' ').unwrap_or_default();
    let is_text = |text: &str| !text.contains(|c: char| c == '<' || c == '>' || c.is_control());
    let time: u64 = seconds.parse().ok()?;
    let is_time = time <= limits::TIME && time.to_string() == seconds;
    let is_zone = matches!(zone.as_bytes(), [b'+' | b'-', digits @ ..] if digits.len() == 4 && digits.iter().all(u8::is_ascii_digit));
    let is_person =
        author.len() <= AUTHOR_BYTES && !name.is_empty() && is_text(name) && is_text(address);
    (is_person && is_time && is_zone).then_some(time)
}

#[cfg(test)]
mod tests {
    use git_quorum_core::id::Digest;

    use super::*;
    use crate::repo::testing::Sandbox;

    fn proposal(from: Oid, to: Oid) -> RefProposal {
        RefProposal {
            base: EntryId::new([1; 32]),
            change: Digest::of(b""),
            from: Some(from),
            name: "refs/heads/main".parse().unwrap(),
            because: vec![],
            carries: vec![],
            renews: None,
            rewrite: false,
            state: Digest::of(b""),
            text: String::new(),
            title: "Say hello".to_owned(),
            to: Some(to),
            touches: Vec::new(),
        }
    }

    #[test]
    fn a_renewal_commit_is_the_same_for_everybody_and_no_other_commit_passes_for_it() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let base = sandbox.commit_text(&repo, &[], &[("a", "1")]);
        let to = sandbox.commit_text(&repo, &[base], &[("a", "1"), ("b", "1")]);
        let from = sandbox.commit_text(&repo, &[base], &[("a", "2")]);
        let objects = repo.objects().unwrap();
        let id = EntryId::new([7; 32]);
        let renewal = |from| RenewalCommit::new(&objects, id, &proposal(base, to), from).unwrap();
        let commit = renewal(from).unwrap();
        let stored = commit.store(&objects).unwrap().unwrap();
        assert!(commit.is(&objects, stored).unwrap());
        assert_eq!(commit.store(&objects).unwrap(), Some(stored));
        for parents in [vec![from, to], vec![to, from], vec![from, to, base]] {
            let other = sandbox.commit_text(&repo, &parents, &[("a", "2"), ("b", "1")]);
            assert!(!commit.is(&objects, other).unwrap());
        }
        let unrelated = sandbox.commit_text(&repo, &[], &[("a", "unrelated")]);
        assert_eq!(renewal(unrelated), None);
        // The ref went on from the first version, and reverted its change.
        let undone = sandbox.commit_text(&repo, &[to], &[("a", "1")]);
        let contained = renewal(undone).unwrap();
        assert_eq!(contained.store(&objects).unwrap(), None);
    }

    #[test]
    fn only_one_strict_author_line_is_kept() {
        let time = |headers: &str| sole_header(headers.as_bytes(), b"author ").and_then(time_of);
        assert_eq!(
            time("author Ü b <> 0 -0130\n\nauthor in the message"),
            Some(0)
        );
        assert_eq!(time("author a <b> 253370764799 +0000"), Some(limits::TIME));
        for rest in [
            " <b> 1 +0000",
            "a<b> 1 +0000",
            "a <b>> 1 +0000",
            "a\0 <b> 1 +0000",
            "a <b> 01 +0000",
            "a <b> +1 +0000",
            "a <b> 253370764800 +0000",
            "a <b> 1 +000",
            "a <b> 1 +0000 x",
            "a <b> 1 +0000\nauthor a <b> 1 +0000",
            &format!("{} <b> 1 +0000", "a".repeat(1013)),
        ] {
            assert_eq!(time(&format!("author {rest}")), None, "{rest}");
        }
    }

    #[test]
    fn a_message_ends_with_one_added_line_end_at_most() {
        let messages = ["", "b", "b\n", "b\n\n"].map(|text| commit_message("a", text));
        assert_eq!(messages, ["a\n", "a\n\nb\n", "a\n\nb\n", "a\n\nb\n\n"]);
    }
}
