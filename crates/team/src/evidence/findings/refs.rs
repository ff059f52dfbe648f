//! The findings about what refs hold or held: one for each incident, and for each other violation.

use std::collections::BTreeSet;
use std::sync::Arc;

use git_quorum_audit::account::sightings::Sighted;
use git_quorum_audit::account::{Account, Books, CommitStatus, Row};
use git_quorum_audit::{Location, Violation};
use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Ancestry;

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis, SightedFate};
use crate::evidence::examination::Examination;
use crate::evidence::incidents::{Incident, Incidents, Key, Nature, Outcome};
use crate::evidence::merges::branch::BranchView;
use crate::evidence::selection::{MoveDates, Selection};
use crate::evidence::unexplained::MoveContent;
use crate::evidence::violation::{Failure, ViolationKind, last_decided};

/// Gives violations and incidents their classes.
pub(in crate::evidence) struct Classifier<'a> {
    pub books: &'a Books<'a>,
    pub found: &'a Examination,
    pub selection: &'a Selection<'a>,
}

impl Classifier<'_> {
    pub(crate) fn of_violation(&self, violation: &Violation) -> AuditFinding {
        let name = violation.place().map(|(name, _)| name);
        let basis = Basis::Violation(violation.clone());
        self.failing(name, Failure::of(violation), basis)
    }

    /// Returns `None` unless a decision has brought the value of an account, and ends elsewhere.
    pub(crate) fn of_inner_commit(
        &self,
        account: &Account,
        place: &Location,
    ) -> Option<AuditFinding> {
        let Row { commit, cause, .. } = account.rows.first()?;
        let change = cause.decision?;
        let tally = self.books.ledger_with(change)?;
        let decision = tally.deciding_batch(change).unwrap_or(change);
        let end = tally.ref_change(decision)?.to?;
        if cause.status != CommitStatus::Approved
            || cause.inherited_from.is_some()
            || end == *commit
        {
            return None;
        }
        let basis = Basis::InsideDecision {
            place: place.clone(),
            commit: *commit,
            decision,
            end,
            is_batch: !tally.parts(decision).is_empty(),
        };
        Some(AuditFinding {
            failure: Some(Failure::not_backed(account.value)),
            commits: Vec::from_iter(account.value),
            ..AuditFinding::on(FindingKind::InsideChange, &account.name, basis)
        })
    }

    /// Returns the problems of a forge branch. Its open gaps have findings as changes, unless this
    /// copy of the ledger may be too old to judge them.
    pub(crate) fn of_branch(&self, branch: &BranchView) -> Vec<AuditFinding> {
        let mut records = self.found.arrived().filter(|it| it.name == branch.name);
        let gaps = BTreeSet::from_iter(branch.open_gaps.shown.iter().map(|it| Some(it.commit)));
        let has_judged_gap = records.any(|it| gaps.contains(&it.commit));
        let mut findings = Vec::new();
        for problem in branch.problems() {
            let failure = branch.failure(&problem);
            if failure.kind != ViolationKind::NotBacked || !has_judged_gap {
                let basis = Basis::Branch(branch.place.clone(), problem);
                findings.push(self.failing(Some(&branch.name), failure, basis));
            }
        }
        findings
    }

    /// Returns a finding for each incident of the selection: those about present values, and then the
    /// others in the order in which they happened.
    pub(crate) fn of_incidents(&self, incidents: Incidents<'_>) -> Vec<AuditFinding> {
        let mut shown = Vec::from_iter(incidents.all);
        shown.retain(|(key, incident)| self.is_selected(key, incident));
        shown.sort_by_cached_key(|(key, incident)| {
            let is_present = matches!(incident.outcome, Outcome::Unbacked(_));
            let next = key
                .next
                .and_then(|it| self.selection.moments.of_decision_or_entry(it));
            (!is_present, key.next.is_none(), next)
        });
        let findings = shown.into_iter().map(|(key, it)| self.of_incident(key, it));
        let mut sightings = incidents.lone_sightings;
        sightings.retain(|it| self.selection.has_ref(&it.name) && self.selection.has_sighting(it));
        findings
            .chain(sightings.into_iter().map(|it| self.of_sighting(it)))
            .collect()
    }

    /// An incident is listed for the ref on which it happened, if that is selected. No period hides one
    /// that fails.
    fn is_selected(&self, key: &Key, incident: &Incident) -> bool {
        let selection = self.selection;
        let origin = key.inherited_from.as_ref();
        let oldest = incident.commits.last().copied();
        let dates = MoveDates {
            commit: oldest.or(incident.moved.as_ref().and_then(|it| it.found)),
            next: key.next,
            accepted: match &incident.outcome {
                Outcome::Accepted(acceptance) => Some(acceptance),
                _ => None,
            },
            sightings: &incident.sightings,
        };
        match incident.outcome {
            _ if !selection.has_ref(&key.name) => false,
            Outcome::Unbacked(_) => true,
            _ if origin.is_some_and(|it| selection.has_ref(it)) => false,
            Outcome::Proven(_) => true,
            _ => selection.has_move(&dates),
        }
    }

    fn of_incident(&self, key: Key, incident: Incident) -> AuditFinding {
        let objects = self.books.objects;
        let mut commits = incident.commits.clone();
        if commits.is_empty() {
            commits.extend(incident.value);
        }
        let name = key.name.clone();
        if matches!(incident.outcome, Outcome::Unbacked(_)) {
            let decided = last_decided(self.selection.session, &name);
            let content = MoveContent::of(objects, decided, incident.value);
            let failure = Failure::not_backed(incident.value);
            let basis = Basis::Incident(key, Box::new(incident), content);
            return AuditFinding {
                commits,
                ..self.failing(Some(&name), failure, basis)
            };
        }
        let value = incident.value.or(commits.first().copied());
        let start = incident.left.as_ref().and_then(|it| it.value);
        let is_proven = matches!(incident.outcome, Outcome::Proven(_));
        let own = MoveContent::of_commits(objects, &incident.commits);
        let content = match &incident.moved {
            Some(moved) => moved.content.clone(),
            // The start can also lack commits that an earlier ledger has approved.
            None if is_proven && start.is_some() => MoveContent {
                commits: own.commits,
                ..MoveContent::of(objects, start, value)
            },
            None => own,
        };
        let kind = kind_of(&key, &incident);
        AuditFinding {
            failure: is_proven.then_some(Failure::not_backed(value)),
            proposal: key.next,
            commits,
            ..AuditFinding::on(
                kind,
                &name,
                Basis::Incident(key, Box::new(incident), content),
            )
        }
    }

    fn of_sighting(&self, sighted: Arc<Sighted>) -> AuditFinding {
        let books = self.books;
        let values = sighted.values.iter().flatten();
        let mut commits = Vec::from_iter(values.map(|it| books.commit_of(*it)));
        let fate = self.fate_of(&sighted, &commits);
        if sighted.is_established && !sighted.commits.is_empty() {
            commits.clone_from(&sighted.commits);
        }
        let kind = if sighted.is_established {
            FindingKind::Sighting
        } else {
            FindingKind::Claim
        };
        let basis = Basis::Sighting {
            sighted: Arc::clone(&sighted),
            content: MoveContent::of_commits(books.objects, &sighted.commits),
            fate,
        };
        AuditFinding {
            commits,
            ..AuditFinding::on(kind, &sighted.name, basis)
        }
    }

    /// Members can have seen several values, so each commit has a fate of its own.
    fn fate_of(&self, sighted: &Sighted, tips: &[Oid]) -> Option<SightedFate> {
        if tips.is_empty() || self.found.is_about_named_value() {
            return None;
        }
        let Some(value) = self.books.value(&sighted.name) else {
            return Some(SightedFate::Gone);
        };
        let mut gone = BTreeSet::from_iter(tips.iter().chain(&sighted.commits).copied());
        // A history that cannot be read says nothing about them.
        let kept = Ancestry::new(self.books.objects)
            .take_new(&mut gone, value, None)
            .ok()?;
        Some(if kept.is_empty() {
            SightedFate::Gone
        } else if gone.is_empty() {
            SightedFate::Kept
        } else {
            SightedFate::Partly(kept)
        })
    }

    /// A value that newer entries could back fails too, but accuses nobody.
    fn failing(&self, name: Option<&RefName>, failure: Failure, basis: Basis) -> AuditFinding {
        let mut kind = FindingKind::of_violation(failure.kind);
        if let Some((name, value)) = name.zip(failure.value)
            && failure.kind == ViolationKind::NotBacked
            && self.found.freshness.may_precede(name, value)
        {
            kind = FindingKind::NotSynced;
        }
        AuditFinding {
            failure: Some(failure),
            name: name.cloned(),
            commits: Vec::from_iter(failure.value),
            ..AuditFinding::new(kind, basis)
        }
    }
}

fn kind_of(key: &Key, incident: &Incident) -> FindingKind {
    match key.nature {
        Nature::Bypass if !incident.is_certain => FindingKind::BypassByDate,
        Nature::Bypass | Nature::BesideRequest | Nature::OtherValue(_) => FindingKind::Bypass,
        Nature::ForgePush => FindingKind::ForgePush,
        Nature::Unprotected { .. } => FindingKind::Unprotected,
        Nature::Unknown => FindingKind::Missing,
    }
}

/// Returns the starts on which members differ, and the patterns whose old refs have changed.
pub(in crate::evidence) fn of_starts(
    books: &Books<'_>,
    accounts: &[Account],
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    for Account { name, .. } in accounts {
        for start in books.starts(name).into_iter().flatten() {
            for (member, value) in &start.others {
                let basis = Basis::OtherStart(start.clone(), member.clone(), *value);
                findings.push(AuditFinding::on(FindingKind::Claim, name, basis));
            }
        }
    }
    let charter = selection.session.loaded.charter();
    let protected = charter.map_or(&[][..], |it| it.protected());
    for transition in books
        .ledgers
        .last()
        .iter()
        .flat_map(|it| it.starts.unmatched())
    {
        let mut patterns = transition.patterns();
        patterns.retain(|it| it.exact().is_none() && protected.contains(it));
        if !patterns.is_empty() {
            let basis = Basis::ChangedOldRefs(patterns.into_iter().cloned().collect());
            findings.push(AuditFinding::new(FindingKind::Missing, basis));
        }
    }
    findings
}
