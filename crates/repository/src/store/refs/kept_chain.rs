//! The commits under `kept/<member>` (`ledger-spec/gate.md`, section 2, "Kept first versions").
//! Reads, checks and makes them. Moves no ref.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};

use super::proposal_refs::kept_versions;
use crate::repo::{ObjectKind, RepoError, commit_id};
use crate::store::changes::renewal::first_version_time;
use crate::store::read::budget::Budget;
use crate::store::read::loaded::Loaded;

/// The author and committer of every link.
const IDENTITY: &str = "git-quorum <kept@git-quorum.invalid>";

/// No link has more bytes. One for a full batch with SHA-256 objects has about 5000.
const LINK_BYTES: u64 = 8192;

/// The reason why a commit is not a value of `kept/<member>`.
#[derive(Debug, thiserror::Error)]
pub enum KeptError {
    #[error(transparent)]
    Repo(#[from] RepoError),
    #[error("commit {} does not have the form that the rules determine", .0.short())]
    Malformed(Oid),
    #[error("proposal {} is not decided", .0.short())]
    Undecided(EntryId),
    #[error("proposal {} is not this member's clearance, or its renewal or batch under linear history", .0.short())]
    NotPicked(EntryId),
    #[error("proposal {} is kept already", .0.short())]
    Repeated(EntryId),
    #[error("the new value does not build on the present one")]
    WentBack,
    #[error("the push needs more commits read than are judged at once")]
    TooMuch,
}

/// One commit of a chain. It keeps the first versions of one decision.
#[derive(Debug, Clone, Copy)]
struct Link {
    oid: Oid,
    decision: EntryId,
    previous: Option<Oid>,
    /// The committer's time. It grows from link to link.
    time: u64,
    /// The highest sequence number among the decisions of this link and all earlier ones.
    highest: u64,
}

/// A chain that has got the links of another one.
pub struct Joined {
    pub tip: Option<Oid>,
    /// The decisions of those links.
    pub added: Vec<EntryId>,
}

/// Reads and extends the chains of one member.
pub struct KeptChain<'a> {
    loaded: &'a Loaded,
    member: &'a MemberName,
    /// Each link that is read costs its bytes.
    budget: &'a mut Budget,
}

impl<'a> KeptChain<'a> {
    pub fn new(loaded: &'a Loaded, member: &'a MemberName, budget: &'a mut Budget) -> Self {
        Self {
            loaded,
            member,
            budget,
        }
    }

    /// Checks a move of the ref. Returns the decisions that it adds.
    pub fn check_move(&mut self, old: Option<Oid>, new: Oid) -> Result<Vec<EntryId>, KeptError> {
        let (added, dropped) = self.difference(Some(new), old)?;
        if !dropped.is_empty() {
            return Err(KeptError::WentBack);
        }
        Ok(self.check_links(&added)?.into_iter().collect())
    }

    /// Returns the link in the middle of a move. `None` if the move adds fewer than two.
    pub(crate) fn halfway(&mut self, old: Option<Oid>, new: Oid) -> Result<Option<Oid>, KeptError> {
        let (mut added, _) = self.difference(Some(new), old)?;
        added.truncate(added.len() / 2);
        Ok(added.last().map(|link| link.oid))
    }

    /// Returns those of `decisions` that a checked chain has.
    pub fn find(
        &mut self,
        tip: Option<Oid>,
        decisions: &BTreeSet<EntryId>,
    ) -> Result<BTreeSet<EntryId>, KeptError> {
        let mut found = BTreeSet::new();
        let Some(lowest) = decisions.iter().filter_map(|id| self.seq(*id)).min() else {
            return Ok(found);
        };
        let mut next = tip;
        while let Some(link) = self.read_if_some(next)?
            && link.highest >= lowest
        {
            if decisions.contains(&link.decision) {
                found.insert(link.decision);
            }
            next = link.previous;
        }
        Ok(found)
    }

    /// Checks the chain `shown`, and adds what only the checked chain `known` has. Returns the new
    /// tip, which builds on `shown`.
    pub fn join(
        &mut self,
        shown: Option<Oid>,
        known: Option<Oid>,
    ) -> Result<Option<Oid>, KeptError> {
        Ok(self.join_selected(shown, known, |_| true)?.tip)
    }

    /// The same, but adds only the links for the selected decisions.
    pub fn join_selected(
        &mut self,
        shown: Option<Oid>,
        known: Option<Oid>,
        is_selected: impl Fn(EntryId) -> bool,
    ) -> Result<Joined, KeptError> {
        let (new, only_known) = self.difference(shown, known)?;
        let present = self.check_links(&new)?;
        let mut added = Vec::from_iter(only_known.iter().map(|link| link.decision));
        added.retain(|id| !present.contains(id) && is_selected(*id));
        if new.is_empty() && added.len() == only_known.len() {
            return Ok(Joined { tip: known, added });
        }
        let mut tip = shown;
        for decision in &added {
            tip = Some(self.add(tip, *decision)?);
        }
        Ok(Joined { tip, added })
    }

    /// Stores the link for a decision on top of a checked chain. Returns the new tip.
    pub(in crate::store) fn add(
        &mut self,
        tip: Option<Oid>,
        decision: EntryId,
    ) -> Result<Oid, KeptError> {
        let previous = self.read_if_some(tip)?;
        let raw = self.raw(previous, decision)?;
        Ok(self.loaded.objects().write_commit(raw.as_bytes())?)
    }

    /// Returns the links that only the one chain has, and those that only the other one has. The
    /// earliest link comes first.
    fn difference(
        &mut self,
        one: Option<Oid>,
        other: Option<Oid>,
    ) -> Result<(Vec<Link>, Vec<Link>), KeptError> {
        let (mut only_one, mut only_other) = (Vec::new(), Vec::new());
        if one == other {
            return Ok((only_one, only_other));
        }
        let (mut one, mut other) = (self.read_if_some(one)?, self.read_if_some(other)?);
        while one.map(|link| link.oid) != other.map(|link| link.oid) {
            let (later, passed) = if one.map(|link| link.time) >= other.map(|link| link.time) {
                (&mut one, &mut only_one)
            } else {
                (&mut other, &mut only_other)
            };
            passed.extend(*later);
            *later = self.read_if_some(later.and_then(|link| link.previous))?;
        }
        only_one.reverse();
        only_other.reverse();
        Ok((only_one, only_other))
    }

    /// Compares consecutive links with what the rules determine, and returns their decisions. The
    /// earliest link comes first.
    fn check_links(&mut self, links: &[Link]) -> Result<BTreeSet<EntryId>, KeptError> {
        let base = links.first().and_then(|link| link.previous);
        let mut decisions = BTreeSet::new();
        for link in links {
            if !decisions.insert(link.decision) {
                return Err(KeptError::Repeated(link.decision));
            }
        }
        if let Some(repeated) = self.find(base, &decisions)?.first() {
            return Err(KeptError::Repeated(*repeated));
        }
        let mut previous = self.read_if_some(base)?;
        for link in links {
            let raw = self.raw(previous, link.decision)?;
            if commit_id(raw.as_bytes(), link.oid.format())? != link.oid {
                return Err(KeptError::Malformed(link.oid));
            }
            previous = Some(*link);
        }
        Ok(decisions)
    }

    /// Returns the bytes of the link that follows `previous` and keeps a decision.
    fn raw(&self, previous: Option<Link>, decision: EntryId) -> Result<String, KeptError> {
        let (tally, objects) = (&self.loaded.tally, self.loaded.objects());
        let mut parents = Vec::from_iter(previous.map(|link| link.oid));
        let (mut time, highest) = previous.map_or((0, 0), |link| (link.time, link.highest));
        for first in self.first_versions(decision)? {
            let Some(commit) = tally.ref_change(*first).and_then(|change| change.to) else {
                return Err(KeptError::NotPicked(decision));
            };
            time = time.max(first_version_time(objects, commit)?);
            parents.push(commit);
        }
        let tree = tally.dag().format().empty_tree();
        let parents: Vec<_> = parents
            .iter()
            .map(|oid| format!("parent {oid}\n"))
            .collect();
        let who = format!("{IDENTITY} {} +0000", time.saturating_add(1));
        let highest = highest.max(self.seq(decision).unwrap_or(0));
        Ok(format!(
            "tree {tree}\n{}author {who}\ncommitter {who}\n\nKeep {decision}\n\nHighest: {highest}\n",
            parents.concat()
        ))
    }

    /// Returns the first versions that the link for a decision keeps.
    fn first_versions(&self, decision: EntryId) -> Result<&[EntryId], KeptError> {
        let tally = &self.loaded.tally;
        if !tally.is_decided(decision) {
            return Err(KeptError::Undecided(decision));
        }
        let firsts = kept_versions(tally, decision);
        let proposer = tally.proposal(decision).map(|it| &it.proposer);
        if firsts.is_empty() || proposer != Some(self.member) {
            return Err(KeptError::NotPicked(decision));
        }
        Ok(firsts)
    }

    /// Returns the sequence number of the entry that proposes a decision.
    pub(in crate::store) fn seq(&self, decision: EntryId) -> Option<u64> {
        let dag = self.loaded.tally.dag();
        Some(dag.entry(dag.find(decision)?).seq)
    }

    fn read_if_some(&mut self, oid: Option<Oid>) -> Result<Option<Link>, KeptError> {
        oid.map(|oid| self.read(oid)).transpose()
    }

    /// Reads what a commit claims as a link. Does not compare its bytes with the rules.
    fn read(&mut self, oid: Oid) -> Result<Link, KeptError> {
        let objects = self.loaded.objects();
        let (kind, size) = objects.read_header(oid)?.ok_or(RepoError::Missing(oid))?;
        if kind != ObjectKind::Commit || size > LINK_BYTES {
            return Err(KeptError::Malformed(oid));
        }
        let raw = objects.expect(oid, ObjectKind::Commit)?;
        self.budget.spend(raw.len());
        if self.budget.is_exceeded() {
            return Err(KeptError::TooMuch);
        }
        let (decision, highest) = parse_message(&raw).ok_or(KeptError::Malformed(oid))?;
        let parents = objects.parents(oid)?;
        let is_first = parents.len() <= self.first_versions(decision)?.len();
        Ok(Link {
            oid,
            decision,
            previous: if is_first {
                None
            } else {
                parents.first().copied()
            },
            time: objects.commit_time(oid)?,
            highest,
        })
    }
}

/// Returns the decision and the highest sequence number that a commit names.
fn parse_message(raw: &[u8]) -> Option<(EntryId, u64)> {
    let (_, message) = str::from_utf8(raw).ok()?.split_once("\n\nKeep ")?;
    let (decision, highest) = message.trim_end().split_once("\n\nHighest: ")?;
    Some((decision.parse().ok()?, highest.parse().ok()?))
}
