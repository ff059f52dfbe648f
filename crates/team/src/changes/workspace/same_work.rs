//! Says when two commits, or two proposals, are the same work (`ledger-spec/duties.md`, "The same
//! work").

use git_quorum_core::consensus::Proposal;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Carried, Objects};
use git_quorum_repository::store::{ChangedPaths, has_effect, has_same_edits, share_an_edit};

use crate::changes::discussion::former_members::present_name;
use crate::changes::versions::replacements::replaced_by;
use crate::changes::versions::stacks::is_below;
use crate::{Result, Session};

/// Among how many of its author's next proposals a repetition is looked for.
const REPETITIONS_WITHIN: usize = 256;

/// How sure it is that one commit was made of another, from the weakest to the strongest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Likeness {
    /// It has the same `author` header, and edits one of the same files.
    Probable,
    /// It has the same `change-id` header, or the same `author` header and subject.
    Certain,
    /// It has one of those headers, and the same edits.
    Unchanged,
    /// It is the very commit.
    Identical,
}

/// What a commit has of a change, although no header links them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kinship {
    /// It has the title of the change, and edits one of its files.
    Namesake,
    /// All its edits are edits of the change.
    Part,
    /// One of its edits is an edit of the change.
    Overlap,
}

/// What recognises a commit after an amendment, a rebase or a fixup.
pub(crate) struct Work {
    pub commit: Oid,
    /// `None` for a merge and for a root commit.
    edits: Option<Carried>,
    /// The header that jj writes.
    change_id: Option<String>,
    /// The `author` header with its date. Agents can share even that, if they commit in the same
    /// second.
    author: String,
    /// The name and address of the committer.
    pub committer: String,
    pub subject: String,
}

impl Work {
    pub(crate) fn of(objects: &Objects, commit: Oid) -> Result<Self> {
        let text = CommitText::as_stored(objects, commit)?;
        let edits = match *objects.parents(commit)? {
            [from] => Some(Carried { from, to: commit }),
            _ => None,
        };
        Ok(Self {
            commit,
            edits,
            change_id: text.header("change-id").map(str::to_owned),
            author: text.header("author").unwrap_or_default().to_owned(),
            committer: person(text.header("committer").unwrap_or_default()),
            subject: text.message.lines().next().unwrap_or_default().to_owned(),
        })
    }

    /// Returns `None` if the two are different work. Reads files only if a header agrees.
    pub(crate) fn likeness(&self, objects: &Objects, other: &Self) -> Result<Option<Likeness>> {
        if self.commit == other.commit {
            return Ok(Some(Likeness::Identical));
        }
        let (Some(own_edits), Some(other_edits)) = (self.edits, other.edits) else {
            return Ok(None);
        };
        let is_certain = match (&self.change_id, &other.change_id) {
            (Some(own), Some(theirs)) if own == theirs => true,
            (Some(_), Some(_)) => return Ok(None),
            _ if self.author == other.author => self.subject == other.subject,
            _ => return Ok(None),
        };
        Ok(if has_same_edits(objects, own_edits, other_edits)? {
            Some(Likeness::Unchanged)
        } else if is_certain {
            Some(Likeness::Certain)
        } else if have_common_file(objects, own_edits, other_edits)? {
            Some(Likeness::Probable)
        } else {
            None
        })
    }

    /// Compares it with the edits of a change.
    pub(crate) fn kinship(
        &self,
        objects: &Objects,
        change: Carried,
        has_its_title: bool,
    ) -> Result<Option<Kinship>> {
        let Some(edits) = self.edits else {
            return Ok(None);
        };
        Ok(if !have_common_file(objects, edits, change)? {
            None
        } else if has_its_title {
            Some(Kinship::Namesake)
        } else if has_effect(objects, change.to, edits)?
            && !has_effect(objects, change.from, edits)?
        {
            Some(Kinship::Part)
        } else if share_an_edit(objects, edits, change)? {
            Some(Kinship::Overlap)
        } else {
            None
        })
    }

    pub(crate) fn edits_file_of(&self, objects: &Objects, change: Carried) -> Result<bool> {
        match self.edits {
            Some(edits) => have_common_file(objects, edits, change),
            None => Ok(false),
        }
    }

    pub(crate) fn shares_an_edit(&self, objects: &Objects, other: &Self) -> Result<bool> {
        match (self.edits, other.edits) {
            (Some(own), Some(theirs)) => Ok(share_an_edit(objects, own, theirs)?),
            _ => Ok(false),
        }
    }
}

/// Returns whether two sets of edits meet in a file. Alone, that proves nothing.
pub(crate) fn have_common_file(objects: &Objects, one: Carried, other: Carried) -> Result<bool> {
    let paths = |it: Carried| ChangedPaths::between(objects, Some(it.from), Some(it.to));
    Ok(paths(one)?.meets_any(&paths(other)?))
}

/// Returns whether reviewers could not tell two commits apart, so that approvals hold for both.
pub(crate) fn reads_the_same(objects: &Objects, one: Carried, other: Carried) -> Result<bool> {
    let old = CommitText::read(objects, one.to)?;
    let new = CommitText::read(objects, other.to)?;
    Ok(old.message == new.message
        && old.author() == new.author()
        && has_same_edits(objects, one, other)?)
}

/// Returns a later proposal by the same author, perhaps under a new name, that asks for the same
/// work without `--replaces`. It has the same change, or the same title and a file in common.
pub(crate) fn repetition(session: &Session, lost: &Proposal) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let first = tally.proposal(tally.first_version(lost.id))?;
    let seq = tally.dag().entry(first.place.entry).seq;
    let later = match present_name(tally, &first.proposer) {
        Some(new) if *new != first.proposer => tally.proposals_by(new, 0),
        _ => tally.proposals_by(&first.proposer, seq + 1),
    };
    let repeated = later.take(REPETITIONS_WITHIN).find(|new| {
        new.slot.subject == first.slot.subject
            && replaced_by(tally, new).next().is_none()
            && repeats(session, new, first)
            && !is_below(tally, first.id, new.id)
    });
    repeated.map(|new| new.id)
}

fn repeats(session: &Session, new: &Proposal, old: &Proposal) -> bool {
    let tally = &session.loaded.tally;
    let has_same_title = tally.content(old).title() == tally.content(new).title();
    let (Some(old), Some(new)) = (tally.ref_change(old.id), tally.ref_change(new.id)) else {
        return has_same_title;
    };
    if new.is_renewal_or_batch() {
        return false;
    }
    if old.change == new.change || !has_same_title {
        return old.change == new.change;
    }
    match [old, new].map(|it| ChangedPaths::between(session.loaded.objects(), it.from, it.to)) {
        [Ok(old), Ok(new)] => old.meets_any(&new),
        _ => true,
    }
}

/// Returns the name and the address in the value of an `author` or `committer` header.
pub(crate) fn person(line: &str) -> String {
    let (person, _time) = line.rsplit_once('>').unwrap_or_default();
    format!("{person}>")
}
