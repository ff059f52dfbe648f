//! What refs hold or held without a decision, as typed facts (`ledger-spec/accounts.md`, section 4).
//!
//! An *incident* is one event on one ref. The account, the present values, the chain of decisions,
//! the starts and the sightings each show a side of it. They all name it by the decision that
//! follows it, so each attaches its facts to the same value.

use std::collections::BTreeMap;
use std::sync::Arc;

use git_quorum_audit::account::sightings::Sighted;
use git_quorum_audit::account::starts::StartValue;
use git_quorum_audit::account::{
    Acceptance, Account, Books, Cause, CommitStatus, FirstMove, Row, Way, is_mirror_merge,
    merged_from_forge,
};
use git_quorum_audit::{Backing, Location, audit_ref};
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Ancestry;

use super::row_facts::RowFacts;
use super::unexplained::UnexplainedMove;
use crate::Result;
use crate::session::Session;

/// What kind of event an incident is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Nature {
    /// The ref was moved, created or deleted without a decision.
    Bypass,
    /// Commits reached the forge's copy of a branch past its panel.
    ForgePush,
    /// The merge of a pull request brought commits that the request never had.
    BesideRequest,
    /// Commits came in between two protections.
    Unprotected { is_end_known: bool },
    /// Commits or entries are missing.
    Unknown,
    /// A copy of the ref has this value, which is neither decided nor that of the account.
    OtherValue(Option<Oid>),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub name: RefName,
    /// The decision that follows it, or the change that deals with it. `None` if there is none yet.
    pub next: Option<EntryId>,
    pub nature: Nature,
    /// The ref on which it happened, if this ref has only inherited its commits.
    pub inherited_from: Option<RefName>,
}

impl Key {
    fn new(name: &RefName, next: Option<EntryId>, nature: Nature) -> Self {
        Self {
            name: name.clone(),
            next,
            nature,
            inherited_from: None,
        }
    }

    /// Returns the key of the move that has left a ref where it is.
    fn at_tip(account: &Account) -> Self {
        match account.rows.first() {
            Some(Row { cause, .. }) if cause.status == CommitStatus::Unknown => {
                Self::of(&account.name, cause)
            }
            _ => Self::new(&account.name, None, Nature::Bypass),
        }
    }

    /// Returns the key of the incident behind a commit that is not approved.
    fn of(name: &RefName, cause: &Cause) -> Self {
        let nature = match (cause.status, cause.way) {
            (_, Way::Mirror) => Nature::ForgePush,
            (_, Way::BesideRequest) => Nature::BesideRequest,
            (CommitStatus::Bypass, _) => Nature::Bypass,
            (CommitStatus::Unprotected, way) => Nature::Unprotected {
                is_end_known: way != Way::AfterUnknownEnd,
            },
            _ => Nature::Unknown,
        };
        Self {
            inherited_from: cause.inherited_from.clone(),
            ..Self::new(name, cause.decision, nature)
        }
    }
}

/// What the evidence shows of one event.
#[derive(Debug, Clone, Default)]
pub struct Incident {
    /// The commits that it brought and that the ref still has, the latest first.
    pub commits: Vec<Oid>,
    /// The value to which it led. `None` for a deletion, or if only its commits are known.
    pub value: Option<Oid>,
    /// Whether more than dates show it.
    pub is_certain: bool,
    /// Whether it created the ref, at commits that have their status from other refs.
    pub is_creation: bool,
    /// The start that it left. `None` unless it is the first move of the ref.
    pub left: Option<StartValue>,
    /// A start that has its commits, and that other members refute. `None` if there is none.
    pub false_start: Option<StartValue>,
    /// What the chain of decisions shows. `None` unless a decision has ratified or undone it.
    pub moved: Option<UnexplainedMove>,
    /// The remote-tracking branch that has it, if it happened on a copy that nobody asked about.
    pub copy: Option<String>,
    pub sightings: Vec<Arc<Sighted>>,
    pub outcome: Outcome,
}

/// What has become of an incident.
#[derive(Debug, Clone, Default)]
pub enum Outcome {
    /// Nobody has dealt with it, and the evidence is not enough to fail a verification.
    #[default]
    Open,
    /// The ref is still at its value in these places, and the decisions lead to another one.
    Unbacked(Vec<Location>),
    /// Nobody has dealt with it, and a decision, a handover or a confirmed start proves it.
    Proven(WayOut),
    Accepted(Acceptance),
    /// The ref no longer has it.
    Undone,
}

/// How the members deal with a proven incident, unless they put the ref back.
#[derive(Debug, Clone, Copy)]
pub enum WayOut {
    /// A decision starts at the present value. The value that was decided last is known.
    Ratify,
    Acknowledge,
}

/// The incidents of all refs.
pub(super) struct Incidents<'a> {
    books: &'a Books<'a>,
    facts: &'a RowFacts<'a>,
    pub all: BTreeMap<Key, Incident>,
    /// The sightings that are the only trace of what they saw.
    pub lone_sightings: Vec<Arc<Sighted>>,
}

impl<'a> Incidents<'a> {
    pub(crate) fn new(books: &'a Books<'a>, facts: &'a RowFacts<'a>) -> Self {
        Self {
            books,
            facts,
            all: BTreeMap::new(),
            lone_sightings: Vec::new(),
        }
    }

    /// Attaches the commits of an account that are neither approved nor older than its start.
    pub(crate) fn add_commits(&mut self, account: &Account) -> Result<()> {
        for row in &account.rows {
            let cause = &row.cause;
            // Gaps, and decisions whose commits differ, have findings as changes.
            let has_record = cause.inherited_from.is_none()
                && matches!(cause.way, Way::Forge(_) | Way::Decision);
            if cause.status.needs_attention() && !has_record {
                let incident = self.attach(&account.name, cause, row.accepted.clone());
                incident.commits.push(row.commit);
            }
        }
        if let Some(cause) = &account.creation {
            let accepted = self.facts.acceptance(&account.name, cause)?;
            let incident = self.attach(&account.name, cause, accepted);
            incident.is_creation = true;
            incident.value = account.value;
        }
        Ok(())
    }

    fn attach(
        &mut self,
        name: &RefName,
        cause: &Cause,
        accepted: Option<Acceptance>,
    ) -> &mut Incident {
        let incident = self.all.entry(Key::of(name, cause)).or_default();
        incident.is_certain |= cause.way != Way::ByDate;
        if let Some(acceptance) = accepted {
            incident.outcome = Outcome::Accepted(acceptance);
        }
        incident
    }

    /// Attaches a present value of a ref that no decision backs.
    pub(crate) fn add_unbacked(
        &mut self,
        accounts: &[Account],
        name: &RefName,
        place: &Location,
        value: Option<Oid>,
    ) {
        let key = match accounts.iter().find(|it| it.name == *name) {
            Some(account) if account.value == value => Key::at_tip(account),
            _ => Key::new(name, None, Nature::OtherValue(value)),
        };
        let incident = self.all.entry(key).or_default();
        incident.value = value;
        match &mut incident.outcome {
            Outcome::Unbacked(places) => places.push(place.clone()),
            outcome => *outcome = Outcome::Unbacked(vec![place.clone()]),
        }
    }

    /// Attaches a move that the next decision has ratified or undone.
    pub(crate) fn add_move(&mut self, moved: UnexplainedMove) -> Result<()> {
        let accepted = self.facts.acceptance_in(moved.before)?;
        let key = Key::new(&moved.name, Some(moved.before), Nature::Bypass);
        let incident = self.all.entry(key).or_default();
        incident.value = moved.found;
        incident.is_certain = true;
        incident.moved = Some(moved);
        incident.outcome = accepted.map_or(Outcome::Undone, Outcome::Accepted);
        Ok(())
    }

    /// Attaches what starts and handovers show, and judges what they prove. Call it after the commits
    /// and moves of the ref are attached.
    pub(crate) fn add_first_move(&mut self, first: &FirstMove<'_>) {
        let key = Key::new(&first.name, first.next, Nature::Bypass);
        let has_moved = first.has_moved();
        if !has_moved && !self.all.contains_key(&key) {
            return;
        }
        let incident = self.all.entry(key).or_default();
        incident.false_start.clone_from(&first.false_start);
        if has_moved {
            incident.value = first.found;
            incident.left.clone_from(&first.start);
            incident.is_certain = true;
        }
        if !matches!(incident.outcome, Outcome::Open) {
            return;
        }
        let has_commits = !incident.commits.is_empty();
        let is_proven = if has_commits {
            first.proves_any(&incident.commits)
        } else if has_moved {
            first.is_proven()
        } else {
            first.proves_any(incident.value.as_slice())
        };
        // A later decision can have removed what the move brought.
        let is_gone =
            first.next.is_some() && !has_commits && !incident.is_creation && first.brings_commits();
        if let Some(acceptance) = first.acceptance() {
            incident.outcome = Outcome::Accepted(acceptance);
        } else if !has_commits && (first.is_undone() || is_gone) {
            incident.outcome = Outcome::Undone;
        } else if is_proven {
            incident.is_certain = true;
            incident.outcome = Outcome::Proven(match first.handover() {
                Some(_) => WayOut::Ratify,
                None => WayOut::Acknowledge,
            });
        }
    }

    /// Lets a ref inherit what is proven about its commits. The approval of a tag accepts nothing.
    pub(crate) fn pass_on(&mut self) {
        let mut heirs = Vec::new();
        for key in self.all.keys() {
            if let Some(origin) = &key.inherited_from
                && let Some(way_out) = self.way_out(&Key::new(origin, key.next, key.nature))
            {
                heirs.push((key.clone(), way_out));
            }
        }
        for (key, way_out) in heirs {
            let incident = self.all.entry(key).or_default();
            incident.is_certain = true;
            incident.outcome = Outcome::Proven(way_out);
        }
    }

    /// Lets no notice prove anything, because the keys of this ledger may be stolen.
    pub(crate) fn withdraw_proofs(&mut self) {
        for incident in self.all.values_mut() {
            if matches!(incident.outcome, Outcome::Proven(_)) {
                incident.outcome = Outcome::Open;
            }
        }
    }

    /// Returns whether a ref has got its value in a way that nobody has proven or dealt with.
    pub(crate) fn is_open_at_tip(&self, name: &RefName) -> bool {
        [Nature::Bypass, Nature::Unknown].into_iter().any(|nature| {
            let incident = self.all.get(&Key::new(name, None, nature));
            incident.is_some_and(|it| matches!(it.outcome, Outcome::Open))
        })
    }

    /// Returns `None` unless an incident is proven and open.
    fn way_out(&self, key: &Key) -> Option<WayOut> {
        if let Outcome::Proven(way_out) = self.all.get(key)?.outcome {
            return Some(way_out);
        }
        let tally = self.books.ledgers.last()?.tally;
        let value = audit_ref(
            tally,
            &key.name,
            Location::Here,
            self.books.value(&key.name),
        )?;
        let is_tip = key.nature == Nature::Bypass && key.next.is_none();
        (is_tip && value.backing == Backing::NotBacked).then_some(WayOut::Ratify)
    }

    /// Adds what the forge behind a panel has, and the panel has not.
    pub(crate) fn add_forge_copies(&mut self, session: &Session) -> Result<()> {
        for ahead in session.forge_ahead()? {
            let mut ancestry = Ancestry::new(self.books.objects);
            let (commits, _) = ancestry.latest_new(ahead.seen, Some(ahead.landed), usize::MAX)?;
            let key = Key::new(&ahead.branch, None, Nature::ForgePush);
            let incident = self.all.entry(key).or_default();
            incident.commits = commits;
            incident.copy = Some(ahead.tracking);
        }
        Ok(())
    }

    /// Adds the pushes to a forge that a panel has offered for review, and that the ref lacks now.
    pub(crate) fn add_forge_pushes(&mut self, ledger: &Session) {
        let tally = &ledger.loaded.tally;
        for proposal in tally.proposals() {
            let id = proposal.id;
            if tally.first_version(id) != id || !is_mirror_merge(tally, id) {
                continue;
            }
            let pushed = merged_from_forge(tally, self.books.objects, id);
            if let Some(name) = proposal.slot.subject.ref_name()
                && (pushed.is_none() || self.with_commits(name, pushed.as_slice()).is_none())
            {
                let key = Key::new(name, Some(id), Nature::ForgePush);
                self.all.entry(key).or_insert(Incident {
                    value: pushed,
                    outcome: Outcome::Undone,
                    ..Incident::default()
                });
            }
        }
    }

    /// Attaches sightings to the incident that they saw. Otherwise they are its only trace.
    pub(crate) fn add_sighting(&mut self, sighted: Arc<Sighted>) {
        let seen = Vec::from_iter(sighted.values.iter().flatten().copied());
        match self.with_commits(&sighted.name, &seen) {
            Some(key) => self.all.entry(key).or_default().sightings.push(sighted),
            None => self.lone_sightings.push(sighted),
        }
    }

    /// Finds the bypass or the push that has all these commits. Without any, it finds a deletion.
    fn with_commits(&self, name: &RefName, commits: &[Oid]) -> Option<Key> {
        let peeled = |value: &Oid| self.books.commit_of(*value);
        let own = self.all.range(Key::new(name, None, Nature::Bypass)..);
        for (key, incident) in own.take_while(|(key, _)| key.name == *name) {
            let value = incident.value.as_ref().map(peeled);
            let has = |commit: Oid| value == Some(commit) || incident.commits.contains(&commit);
            let is_deletion = value.is_none() && incident.commits.is_empty();
            // A value that no decision backs can be of unknown origin in a copy that may be old.
            if (matches!(key.nature, Nature::Bypass | Nature::ForgePush) || value.is_some())
                && commits.is_empty() == is_deletion
                && commits.iter().map(peeled).all(has)
            {
                return Some(key.clone());
            }
        }
        None
    }
}
