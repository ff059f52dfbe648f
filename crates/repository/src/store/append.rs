//! Appends entries to a member's own lane. An append signs an entry, records it durably in the sign
//! state, and then publishes it. The order matters: a recorded entry can be published again, but a
//! published entry cannot be recorded after a crash.
//!
//! An entry with votes is published on the member's home remote first. Only then does a ref here
//! lead to it (`ledger-spec/duties.md`).

use std::collections::BTreeMap;

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_core::consensus::{UnpublishedBranch, leads_to, own_tips};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, LaneRef, Payload, Reject, Statement, encode, parse};
use tracing::info;

use super::read::loaded::Loaded;
use super::refs::kept_refs::keeper_of;
use super::refs::proposal_refs::{is_dropped, undecided_below};
use super::refs::upgrade::{lane_end, lane_of, lane_refs};
use crate::failpoint;
use crate::repo::{RefEdit, RefError, Repo, RepoError, commit_id};
use crate::signer::state::{SignState, SignedRecord, StateError};
use crate::signer::{Signer, SignerError};

/// A member that can append: its key and the sign state of this machine.
pub struct Appender {
    /// The name of the member.
    pub member: MemberName,
    /// The public key.
    pub key: PublicKey,
    /// The signer that holds the private key.
    pub signer: Signer,
    /// The sign state. It holds the lock of the key on this machine.
    pub state: SignState,
}

/// How this run reaches the member's home lane, which gets every vote first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HomeLane {
    /// This repository has no remote, so the lane ref here is the home lane.
    Here,
    /// The run syncs with the home remote, which showed this end of the lane. `None` if
    /// the lane is absent there.
    Remote(Option<Oid>),
    /// The run does not reach the home remote.
    OutOfReach,
}

/// Which entries of the sign state the ledger here lacked, and what happened to them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Lacking {
    /// The ledger has all of them.
    Nothing,
    /// Entries that are in the ledger and on a ref now.
    Restored,
    /// Entries with votes that are in the ledger now. The home remote must get them before a ref
    /// leads to them.
    Unshown,
    /// Entries with votes that are buried, because the home lane went on without them. The next
    /// entry makes these judgements again.
    Buried(Vec<Statement>),
    /// Entries with votes that only the home remote may get. They are not in the ledger, so nothing
    /// can be signed.
    Withheld,
}

/// An entry to append.
#[derive(Debug, Clone)]
pub struct NewEntry<'a> {
    /// The charter under which the entry is made.
    pub charter: EntryId,
    /// The parents of the entry.
    pub parents: &'a [EntryIndex],
    /// The statements of the entry.
    pub statements: Vec<Statement>,
    /// The time that the entry claims, in seconds since 1970.
    pub time: u64,
    /// The commit that the entry proposes, so that a ref keeps it. `None` if there is none.
    pub keep: Option<Oid>,
    /// Whether the lane here may lead to the entry at once. If not, [`Appender::show`] moves it later.
    pub is_shown: bool,
}

/// The reason why nothing was appended.
#[derive(Debug, thiserror::Error)]
pub enum AppendError {
    /// The repository could not be read or written.
    #[error(transparent)]
    Repo(#[from] RepoError),
    /// The lane could not be moved.
    #[error(transparent)]
    Ref(#[from] RefError),
    /// The key could not sign.
    #[error(transparent)]
    Signer(#[from] SignerError),
    /// The sign state could not be read or written.
    #[error(transparent)]
    State(#[from] StateError),
    /// The entry would not be well formed.
    #[error("nothing was signed, because {}", if .0.detail.is_empty() { .0.reason.meaning() } else { &.0.detail })]
    Entry(#[from] Reject),
    /// The key has signed an entry that this clone lacks and that the sign state cannot restore.
    #[error(
        "this machine has signed entry {id} (number {seq}) for {member}, which is not in this \
         clone, nor is what it builds on: signing now could contradict it"
    )]
    Behind {
        /// Whose lane it is.
        member: MemberName,
        /// The entry.
        id: EntryId,
        /// Its sequence number.
        seq: u64,
    },
}

impl Appender {
    /// Adds every entry that this key has signed on this machine to the loaded ledger. Entries that
    /// a restored or second clone lacks are written from the sign state.
    ///
    /// Entries with votes are added only if the home lane can still get them, or has them.
    pub fn catch_up(
        &mut self,
        repo: &Repo,
        loaded: &mut Loaded,
        home: HomeLane,
    ) -> Result<Lacking, AppendError> {
        let Some(last) = self.state.last() else {
            return Ok(Lacking::Nothing);
        };
        if loaded.tally.dag().find(last.id).is_some() {
            if home == HomeLane::Remote(Some(last.oid)) {
                self.state.trim()?;
            }
            return Ok(Lacking::Nothing);
        }
        let last = last.clone();
        let records = self.state.records()?;
        let record = |id: EntryId| records.iter().rev().find(|record| record.id == id);
        let branch = UnpublishedBranch::collect(&loaded.tally, last.id, |id| {
            let entry = parse(&record(id)?.raw).ok()?;
            entry.payload().cloned()
        });
        if branch.votes() {
            if home == HomeLane::OutOfReach {
                return Ok(Lacking::Withheld);
            }
            let end = self.end_of_lane(loaded, home);
            if end.is_some_and(|end| branch.has_lost(&loaded.tally, end)) {
                self.state.bury_last();
                let judgements = branch.judgements(&loaded.tally, &self.member);
                return Ok(Lacking::Buried(judgements));
            }
        }
        for record in branch.ids().filter_map(record) {
            loaded.objects().write_commit(&record.raw)?;
        }
        let Ok(restored) = loaded.load_entry(last.oid)? else {
            return Err(AppendError::Behind {
                member: self.member.clone(),
                id: last.id,
                seq: last.seq,
            });
        };
        failpoint::point("append.restored");
        if branch.votes() && home != HomeLane::Here {
            loaded.unshown = Some(last.oid);
            return Ok(Lacking::Unshown);
        }
        self.show_restored(repo, loaded, restored)?;
        Ok(Lacking::Restored)
    }

    /// Makes a ref lead to a restored entry. The member's lane moves forward if it can. Otherwise
    /// the entry is on a fork, and gets a ref of its own until a later entry joins the fork.
    fn show_restored(
        &self,
        repo: &Repo,
        loaded: &mut Loaded,
        restored: EntryIndex,
    ) -> Result<(), RefError> {
        let dag = loaded.tally.dag();
        let entry = dag.entry(restored);
        let lane = lane_of(dag, restored);
        let continues_lane = match loaded.tips.get(&lane) {
            Some(oid) => {
                let tip = dag.find_oid(*oid);
                tip.is_some_and(|tip| dag.reaches(tip, restored))
            }
            None => true,
        };
        let name = if continues_lane {
            lane
        } else {
            loaded.refs.fork(&self.member, entry.id)
        };
        let edit = loaded.edit(name, Some(entry.oid));
        loaded.move_refs(repo, vec![edit])
    }

    /// Returns the last entry of the member's lane at home. Returns `None` if the lane is absent
    /// there, or does not lead to a known entry of the member.
    fn end_of_lane(&self, loaded: &Loaded, home: HomeLane) -> Option<EntryIndex> {
        let end = match home {
            HomeLane::Here => lane_end(&loaded.tally, &self.member, |name| {
                loaded.tips.get(name).copied()
            }),
            HomeLane::Remote(end) => end,
            HomeLane::OutOfReach => None,
        };
        let dag = loaded.tally.dag();
        let index = dag.find_oid(end?)?;
        (dag.entry(index).member == self.member).then_some(index)
    }

    /// Moves the own lane to the member's only tip, if another clone, the sign state or the home
    /// remote knew more than this clone. A forked lane stays as it is: the next entry joins the
    /// fork. A lane whose end must not be shown yet stays too.
    pub fn fast_forward_lane(&self, repo: &Repo, loaded: &mut Loaded) -> Result<(), AppendError> {
        let dag = loaded.tally.dag();
        let [tip] = own_tips(&loaded.tally, &self.member)[..] else {
            return Ok(());
        };
        if loaded.unshown.is_some() {
            return Ok(());
        }
        let mut edits = Vec::new();
        for (name, end) in lane_refs(loaded, tip) {
            // A lane that leads to something unknown stays as it is.
            let stays = loaded.tips.get(&name).is_some_and(|now| {
                dag.find_oid(*now)
                    .is_none_or(|index| dag.entry(index).oid == end)
            });
            if !stays {
                edits.push(loaded.edit(name, Some(end)));
            }
        }
        if edits.is_empty() {
            return Ok(());
        }
        edits.extend(self.joined_forks(loaded, &[tip]));
        Ok(loaded.move_refs(repo, edits)?)
    }

    /// Moves the own lane to the end that no ref shows yet. The home remote must have its votes.
    pub fn show(&self, repo: &Repo, loaded: &mut Loaded) -> Result<(), AppendError> {
        if loaded.unshown.take().is_some() {
            failpoint::point("append.published");
            self.fast_forward_lane(repo, loaded)?;
        }
        Ok(())
    }

    /// Keeps the commits of the member's own proposals with refs in this clone.
    ///
    /// A proposal that can still be decided gets its ref unless the remote shows it (`is_shown`).
    /// Without this ref, a gate refuses the lane. The ref can be missing after a crash or in a
    /// restored clone. A proposal that lost gets its ref in any case, because the remote may drop
    /// it. The ref goes when the proposal or one below it is withdrawn, so that nobody fetches that
    /// commit from this clone.
    pub fn restore_proposal_refs(
        &self,
        repo: &Repo,
        loaded: &mut Loaded,
        is_shown: &dyn Fn(&str) -> bool,
    ) -> Result<(), AppendError> {
        let tally = &loaded.tally;
        let with_refs = loaded
            .tips
            .keys()
            .filter_map(|name| match loaded.refs.read(name) {
                Some(LaneRef::Proposal(id)) => tally.proposal(id),
                _ => None,
            });
        // All others are settled, and have no ref here.
        let all: BTreeMap<_, _> = tally
            .unsettled()
            .chain(with_refs)
            .map(|proposal| (proposal.id, proposal))
            .collect();
        let own = all.into_values().filter(|p| p.proposer == self.member);
        let mut edits = Vec::new();
        for proposal in own {
            let Some(to) = tally.ref_change(proposal.id).and_then(|change| change.to) else {
                continue;
            };
            // Its ref goes when a `kept/` ref here reaches its commit.
            if keeper_of(loaded, proposal.id).is_some() {
                continue;
            }
            let name = loaded.refs.proposal(proposal.id);
            let here = loaded.tips.get(&name);
            let is_open = !tally.has_lost_slot(proposal);
            let has_lost = !is_open && !tally.is_decided(proposal.id);
            if is_dropped(tally, proposal)
                || undecided_below(tally, proposal).any(|it| is_dropped(tally, it))
            {
                if let Some(oid) = here {
                    edits.push(RefEdit::delete(name, *oid));
                }
                continue;
            }
            let is_needed = has_lost || (is_open && !is_shown(&name));
            if here.is_none() && is_needed && loaded.objects().contains(to)? {
                edits.push(RefEdit::create(name, to));
            }
        }
        Ok(loaded.move_refs(repo, edits)?)
    }

    /// Signs an entry, and appends it to the member's lane. The caller must first bring the ledger
    /// up to the sign state.
    ///
    /// If the home remote must get the entry first, the lane here does not move.
    pub fn sign_and_store(
        &mut self,
        repo: &Repo,
        loaded: &mut Loaded,
        entry: NewEntry<'_>,
    ) -> Result<EntryIndex, AppendError> {
        let NewEntry { keep, is_shown, .. } = entry;
        let (parents, statements) = (entry.parents, entry.statements.len());
        for statement in &entry.statements {
            if let Statement::Withdraw(withdrawal) = statement {
                loaded.unarchive(withdrawal.proposal)?;
            }
        }
        let record = self.sign(loaded, entry)?;
        // An entry that is not well formed is neither recorded nor published.
        let index = loaded.tally.insert(parse(&record.raw)?, record.oid)?;
        failpoint::point("append.signed");
        self.state.record(&record)?;
        failpoint::point("append.remembered");
        loaded.objects().write_commit(&record.raw)?;
        failpoint::point("append.written");
        let mut edits = Vec::new();
        if let Some(commit) = keep {
            edits.push(RefEdit::create(loaded.refs.proposal(record.id), commit));
        }
        if is_shown {
            let lane = lane_of(loaded.tally.dag(), index);
            edits.push(loaded.edit(lane, Some(record.oid)));
            edits.extend(self.joined_forks(loaded, parents));
        } else {
            loaded.unshown = Some(record.oid);
        }
        loaded.move_refs(repo, edits)?;
        failpoint::point("append.moved");
        info!(id = %record.id.short(), member = %self.member, seq = record.seq, statements, "appended");
        Ok(index)
    }

    fn sign(&self, loaded: &Loaded, entry: NewEntry<'_>) -> Result<SignedRecord, AppendError> {
        let dag = loaded.tally.dag();
        let parents: Vec<_> = entry.parents.iter().map(|p| dag.entry(*p)).collect();
        let own = parents.iter().filter(|parent| parent.member == self.member);
        let seq = 1 + own.map(|parent| parent.seq).max().unwrap_or(0);
        let payload = Payload {
            charter: entry.charter,
            ledger: dag.ledger(),
            member: self.member.clone(),
            parents: parents.iter().map(|parent| parent.id).collect(),
            seq,
            statements: entry.statements,
            v: dag.version(entry.charter).number,
        };
        let oids: Vec<_> = parents.iter().map(|parent| parent.oid).collect();
        let unsigned = encode(&payload, &oids, entry.time)?;
        let signature = self.signer.sign_entry(&unsigned.signed_bytes)?;
        let raw = unsigned.with_signature(&self.key, &signature)?;
        Ok(SignedRecord {
            seq,
            id: unsigned.id,
            oid: commit_id(&raw, dag.format())?,
            raw,
        })
    }

    /// Returns edits that remove the refs of own forks that the lane holds from now on: those that
    /// lead to one of these entries or to an entry below them.
    fn joined_forks(&self, loaded: &Loaded, ends: &[EntryIndex]) -> Vec<RefEdit> {
        let dag = loaded.tally.dag();
        let mut edits = Vec::new();
        for (name, oid) in &loaded.tips {
            if let Some(LaneRef::Fork(owner, id)) = loaded.refs.read(name)
                && owner == self.member
                && let Some(tip) = dag.find(id)
                && leads_to(dag, ends, tip)
            {
                edits.push(RefEdit::delete(name.clone(), *oid));
            }
        }
        edits
    }
}
