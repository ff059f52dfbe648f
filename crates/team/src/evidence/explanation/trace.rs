//! Looks commits up in the account of a ref, and reads no more of the history than they need.

use std::collections::BTreeSet;

use git_quorum_audit::account::starts::Values;
use git_quorum_audit::account::{
    Accountant, Cause, Causes, CommitStatus, PastValues, Row, Way, look_up,
};
use git_quorum_audit::cherry_picks::cherry_picks;
use git_quorum_audit::{Arrival, RefHistory, arrivals, decisions_about};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, Objects};

use super::model::Source;
use crate::Result;
use crate::evidence::books::open_books;
use crate::evidence::doubted::Doubted;
use crate::evidence::earlier::Predecessor;
use crate::evidence::forge_moves::status_of_gap;
use crate::evidence::merges::origins::{ForgeOrigin, Periods};
use crate::evidence::records::rejected::proposed_commit;
use crate::evidence::row_facts::RowFacts;
use crate::session::Session;

pub(super) struct Tracer<'a> {
    pub session: &'a Session,
    pub name: &'a RefName,
    pub value: Oid,
    pub periods: Periods<'a>,
    /// The merges and gaps that were found so far.
    pub forge: Vec<ForgeOrigin>,
    /// Empty until a commit is older than this ledger.
    predecessors: Vec<Predecessor>,
    /// The doubts about the decisions that were found so far.
    doubted: Doubted,
    /// The decisions that were compared with their commits.
    compared: BTreeSet<EntryId>,
}

impl<'a> Tracer<'a> {
    pub(crate) fn new(session: &'a Session, name: &'a RefName, value: Oid) -> Result<Self> {
        Ok(Self {
            session,
            name,
            value,
            periods: Periods::of(session, name, Some(value))?,
            forge: Vec::new(),
            predecessors: Vec::new(),
            doubted: Doubted::default(),
            compared: BTreeSet::new(),
        })
    }

    /// Returns the ledgers that were read.
    pub(crate) fn ledgers(&self) -> impl Iterator<Item = &Session> {
        let earlier = self.predecessors.iter().map(|it| &it.session);
        earlier.chain([self.session])
    }

    /// Returns the ledger that has a proposal, among those that were read.
    pub(crate) fn ledger_with(&self, id: EntryId) -> Option<&Session> {
        self.ledgers()
            .find(|it| it.loaded.tally.proposal(id).is_some())
    }

    /// Returns the causes of commits that the ref contains.
    pub(crate) fn causes(
        &mut self,
        commits: BTreeSet<Oid>,
        ancestry: Ancestry<'_>,
    ) -> Result<Causes> {
        let mut causes = self.claimed_causes(commits, ancestry)?;
        self.compare(causes.values_mut());
        Ok(causes)
    }

    /// Compares the decisions of some causes with their commits, and corrects the causes.
    pub(crate) fn compare<'c>(&mut self, causes: impl IntoIterator<Item = &'c mut Cause>) {
        for cause in causes {
            if cause.way == Way::Decision
                && let Some(id) = cause.decision
                && self.compared.insert(id)
            {
                for earlier in &self.predecessors {
                    let value = earlier.value(cause.origin(self.name));
                    self.doubted.examine(&earlier.session, id, value);
                }
                self.doubted.examine(self.session, id, Some(self.value));
            }
            self.doubted.mark_cause(cause);
        }
    }

    /// Returns the causes that these commits have if all decisions match their commits.
    fn claimed_causes(
        &mut self,
        commits: BTreeSet<Oid>,
        mut ancestry: Ancestry<'_>,
    ) -> Result<Causes> {
        let session = self.session;
        let mut causes = Causes::new();
        let mut others = BTreeSet::new();
        for commit in commits {
            if let Some(cause) = look_up(
                &session.loaded.tally,
                &mut ancestry,
                self.name,
                self.value,
                commit,
            ) {
                causes.insert(commit, cause);
            } else if let Some(origin) = self.periods.origin_of(commit)? {
                causes.insert(commit, self.add_merge(origin));
            } else {
                others.insert(commit);
            }
        }
        if others.is_empty() {
            return Ok(causes);
        }
        let values = self.values()?;
        let books = open_books(session, &[], values.clone())?;
        let mut found = Accountant::new(&books, ancestry).causes(self.name, others.clone());
        if !found.values().all(Cause::is_own_change) && session.succession()?.is_some() {
            self.read_predecessors()?;
            let books = open_books(session, &self.predecessors, values)?;
            found = Accountant::new(&books, Ancestry::new(books.objects)).causes(self.name, others);
        }
        // The accountant was given no walks, so a forge branch must speak for what it passes on.
        for other in BTreeSet::from_iter(found.values().filter_map(|it| it.inherited_from.clone()))
        {
            let periods = Periods::of(session, &other, books.value(&other))?;
            for (commit, cause) in &mut found {
                if cause.inherited_from.as_ref() == Some(&other)
                    && let Some(origin) = periods.origin_of(*commit)?
                {
                    *cause = self.add_merge(origin);
                }
            }
        }
        causes.extend(found);
        Ok(causes)
    }

    /// Gives the rows of some sources the facts that they have in an audit.
    pub(crate) fn attach_facts(&self, sources: &mut [Source]) -> Result<()> {
        let causes = sources.iter().filter_map(Source::cause);
        let bypasses = causes.filter(|it| it.status == CommitStatus::Bypass);
        let bypassed = BTreeSet::from_iter(bypasses.map(|it| it.origin(self.name).clone()));
        let books;
        let mut facts = RowFacts::read(self.ledgers().collect(), &self.doubted)?;
        if !bypassed.is_empty() {
            books = open_books(self.session, &self.predecessors, self.values()?)?;
            for name in &bypassed {
                facts.read_first_move(&books, name);
            }
        }
        for row in sources.iter_mut().filter_map(|it| it.row.as_mut()) {
            facts.attach(self.name, row)?;
        }
        Ok(())
    }

    /// Returns the last `limit` values of the ref, in all ledgers.
    pub(crate) fn past_values(&mut self, limit: usize) -> Result<PastValues> {
        self.read_predecessors()?;
        let books = open_books(self.session, &self.predecessors, self.values()?)?;
        Ok(PastValues::all(&books, self.name, self.value, limit)?)
    }

    fn read_predecessors(&mut self) -> Result<()> {
        if self.predecessors.is_empty() {
            self.predecessors = Predecessor::all(self.session)?;
        }
        Ok(())
    }

    fn values(&self) -> Result<Values> {
        let mut values = self.session.protected_values()?;
        values.insert(self.name.clone(), self.value);
        Ok(values)
    }

    fn add_merge(&mut self, origin: ForgeOrigin) -> Cause {
        let status = match &origin.gap {
            None => CommitStatus::Approved,
            Some(gap) => status_of_gap(gap),
        };
        let way = Way::Forge(origin.carrier().unwrap_or(origin.commit));
        let clearance = origin
            .merge
            .as_ref()
            .map(|it| it.follow_up.unwrap_or(it.proposal));
        if origin
            .merge
            .as_ref()
            .is_some_and(|it| it.strays.contains(&origin.commit))
        {
            return Cause::beside_request(clearance);
        }
        self.forge.push(origin);
        Cause::new(status, way, clearance)
    }

    /// Traces a commit that the caller has named. The ref may have only a copy of it, or have yet to
    /// get it, or have lost it.
    pub(crate) fn source_of(&mut self, commit: Oid) -> Result<Source> {
        let tally = &self.session.loaded.tally;
        let objects = self.session.loaded.objects();
        let mut ancestry = Ancestry::new(objects);
        let mut source = Source::of(Some(commit));
        let mut cause = if look_up(tally, &mut ancestry, self.name, self.value, commit).is_some()
            || ancestry.contains(self.value, commit)?
        {
            self.claimed_causes([commit].into(), ancestry)?
                .remove(&commit)
        } else if let Some(origin) = self.periods.origin_of_head(commit) {
            Some(self.add_merge(origin))
        } else if let Some((id, pick)) = decided_cherry_pick(tally, objects, self.name, commit) {
            source.cherry_pick = Some(pick);
            Some(approved_in(id))
        } else {
            source.is_outside = true;
            match arrivals(RefHistory::new(tally, objects, self.name), [commit])
                .found
                .remove(&commit)
            {
                Some(Arrival::Decided(id)) => Some(approved_in(
                    part_with(tally, objects, id, commit)?.unwrap_or(id),
                )),
                Some(Arrival::Unexplained(id)) => {
                    Some(Cause::new(CommitStatus::Bypass, Way::Undecided, Some(id)))
                }
                Some(Arrival::OlderThan(_)) | None => None,
            }
        };
        self.compare(&mut cause);
        source.row = cause.map(|it| Row::new(commit, it));
        Ok(source)
    }

    /// Returns how a protected tag got its value. `None` if it had that before its protection.
    pub(crate) fn cause_of_tag(&mut self) -> Result<Option<Cause>> {
        let mut cause = self.claimed_cause_of_tag()?;
        self.compare(&mut cause);
        Ok(cause)
    }

    fn claimed_cause_of_tag(&mut self) -> Result<Option<Cause>> {
        let session = self.session;
        let value = Some(self.value);
        let progress = session.loaded.tally.ref_progress(self.name, value);
        if let Some(id) = progress.and_then(|it| it.last_landed) {
            return Ok(Some(approved_in(id)));
        }
        self.read_predecessors()?;
        let books = open_books(session, &self.predecessors, session.protected_values()?)?;
        // An earlier ledger or an earlier protection may have decided it.
        if let Some(id) = books.decision_for(self.name, self.value) {
            return Ok(Some(approved_in(id)));
        }
        let commit = books.objects.peel(self.value)?;
        let own = Accountant::new(&books, Ancestry::new(books.objects))
            .own_causes(self.name, value, [commit].into())
            .remove(&commit);
        let start = books.starts(self.name).pop().flatten();
        let has_left_start = start.is_some_and(|it| it.value != value);
        Ok(match own {
            Some(cause) if cause.status == CommitStatus::Bypass => Some(cause),
            Some(cause) if has_left_start || cause.status == CommitStatus::Approved => {
                Some(Cause::new(CommitStatus::Bypass, Way::Undecided, None))
            }
            _ => None,
        })
    }
}

fn approved_in(id: EntryId) -> Cause {
    Cause::new(CommitStatus::Approved, Way::Decision, Some(id))
}

/// The part of a decided batch that brought a commit. `None` if the decision is not a batch, or if
/// the commit is one of the merges that join the parts.
fn part_with(
    tally: &Tally,
    objects: &Objects,
    decided: EntryId,
    commit: Oid,
) -> Result<Option<EntryId>> {
    let picks = cherry_picks(tally, objects, decided);
    for part in tally.parts(decided) {
        if let Some(pick) = picks.get(part) {
            if pick.commit == commit {
                return Ok(Some(*part));
            }
        } else if let Some(change) = tally.ref_change(*part)
            && let Some(to) = change.to
            && objects.is_ancestor(commit, to)?
        {
            return Ok(Some(*part));
        }
    }
    Ok(None)
}

/// Finds the latest decided cherry-pick of a proposed commit. Returns the renewal or the part of the
/// batch, and the cherry-pick.
fn decided_cherry_pick(
    tally: &Tally,
    objects: &Objects,
    name: &RefName,
    commit: Oid,
) -> Option<(EntryId, Oid)> {
    let decisions = decisions_about(tally, &Subject::Ref(name.clone()));
    for decided in decisions.into_iter().rev() {
        for id in tally.parts_or_itself(decided) {
            let first = tally.first_version(id);
            if proposed_commit(tally, id) == Some(commit)
                && let Some(pick) = cherry_picks(tally, objects, decided).get(&first)
            {
                return Some((id, pick.commit));
            }
        }
    }
    None
}
