//! Builds the examination: the records of changes, the accounts with their incidents, and then the
//! findings.

use std::collections::BTreeMap;

use super::accounts::{AccountView, Rows, forge_moves};
use super::books::open_books;
use super::earlier::{Predecessor, earlier_ledgers};
use super::examination::{Conclusions, Examination, Extent};
use super::findings::model::AuditFinding;
use super::findings::refs::{Narrator, of_starts, way_out};
use super::findings::{changes, charters, ledger, names};
use super::freshness::Freshness;
use super::incidents::{Incident, Incidents, Key, Outcome};
use super::merges::branch::BranchView;
use super::records::reader::read_records;
use super::records::record::ChangeState;
use super::selection::Selection;
use super::unexplained::unexplained_moves;
use super::violation::{ViolationKind, ViolationView, view_violation};
use crate::audit::account::starts::Values;
use crate::audit::account::{Account, Accountant, Books, CommitStatus, FirstMove, Way};
use crate::audit::{Backing, Location, ObjectCheck, Verification};
use crate::client::Result;
use crate::client::session::published::Refresh;
use crate::client::session::{Session, usual_remote};
use crate::consensus::Tally;
use crate::repo::Ancestry;

/// What a command has checked and walked.
pub(super) struct Material<'a> {
    pub verification: &'a Verification,
    /// The protected refs. The values of the verification and the walks take precedence.
    pub values: Values,
    pub branches: Vec<BranchView>,
    pub fetched: &'a Refresh,
    /// Whether the caller has named a commit, which need not be on the ref.
    pub is_at_commit: bool,
    /// Whether a successor continues this ledger, so that its keys may be stolen.
    pub is_earlier: bool,
    pub lists_commits: bool,
}

pub(super) fn examine(selection: &Selection<'_>, material: Material<'_>) -> Result<Examination> {
    let session = selection.session;
    let tally = &session.loaded.tally;
    let verification = material.verification;
    let predecessors = Predecessor::all(session)?;
    let books = open_books(session, &predecessors, present_values(&material))?;
    let records = read_records(
        session,
        &predecessors,
        &books,
        &verification.refs,
        &material.branches,
    )?;
    let mut freshness = Freshness::default();
    if !material.fetched.has_fetched {
        freshness = Freshness::of(
            session,
            &verification.refs,
            &material.branches,
            &records.records,
        )?;
    }

    let mut accountant = Accountant::new(&books, Ancestry::new(books.objects));
    accountant.forge = forge_moves(books.objects, &records.records, &freshness)?;
    let is_synced = knows_all_refs(session)?;
    for (name, value) in &books.values {
        if !is_synced
            || freshness.may_precede(name, *value)
            || (material.is_at_commit && selection.has_ref(name))
        {
            accountant.unsynced.insert(name.clone());
        }
    }
    let mut accounts = accountant.accounts(|name| {
        selection.names.contains(name)
            || name.as_str().starts_with("refs/heads/")
            || (material.lists_commits && selection.has_ref(name))
    });
    doubt_false_decisions(tally, verification, &mut accounts);

    let moves = unexplained_moves(session)?;
    let mut incidents = Incidents::new(&books);
    moves.iter().for_each(|it| incidents.add_move(it));
    for account in &accounts {
        incidents.add_commits(account);
        // Until its first decision, only the present value shows where a ref has gone.
        let is_present = is_synced && !accountant.unsynced.contains(&account.name);
        if let Some(first) = FirstMove::of(&books, &account.name)
            && (first.next.is_some() || is_present)
        {
            incidents.add_first_move(&first);
        }
    }
    incidents.pass_on();
    if material.is_earlier {
        incidents.withdraw_proofs();
    }
    accounts.retain(|it| selection.has_ref(&it.name));

    let mut found = Examination {
        ledger: session.ledger(),
        is_pinned: session.pinned,
        entries: tally.dag().entries().len(),
        extent: if selection.has_all_times() {
            Extent::All
        } else {
            Extent::Period
        },
        freshness,
        values: verification.refs.clone(),
        violations: verification
            .violations
            .iter()
            .map(|it| view_violation(session, it))
            .collect(),
        branches: material.branches,
        changes: records,
        moves,
        way_out: None,
        faults: verification.faults.clone(),
        earlier: earlier_ledgers(session, &predecessors)?,
        conclusions: Conclusions::default(),
    };
    if material.is_at_commit {
        for violation in &mut found.violations {
            excuse_inner_commit(&books, &accounts, violation);
        }
        found
            .changes
            .retain(|it| !matches!(it.state, ChangeState::Decided | ChangeState::Missing));
    }
    found
        .violations
        .extend(found.branches.iter().flat_map(BranchView::violations));
    if material.lists_commits {
        let acceptance = |name: &_, cause: &_| incidents.acceptance(name, cause);
        let rows = Rows::new(selection, &books, &found.changes.records, &acceptance).of(&accounts);
        found.conclusions.commits = Some(rows);
    }
    let of_rejected =
        changes::take_rejected_commits(&mut found.changes, &accounts, &books, selection)?;
    narrow(&mut found, selection);

    let tips = attach_violations(&mut incidents, &accounts, &found.violations);
    incidents.add_forge_copies(session)?;
    for ledger in predecessors.iter().map(|it| &it.session).chain([session]) {
        incidents.add_forge_pushes(ledger);
        for sighted in ledger.sighted()? {
            if selection.has_sighting(&sighted) {
                incidents.add_sighting(sighted);
            }
        }
    }

    let mut findings = report_incidents(&mut found, &books, selection, incidents, &tips);
    if !material.is_at_commit && is_synced {
        findings.extend(of_starts(&books, &accounts, selection));
    }
    if !material.is_earlier {
        findings.extend(names::of_names(&accounts, selection)?);
    }
    findings.extend(ledger::of_faults(&found, selection));
    findings.extend(ledger::of_handovers(&found, selection));
    findings.extend(ledger::of_acknowledgements(&found, selection));
    findings.extend(charters::of_charters(&books, selection));
    findings.extend(ledger::of_copy(session, material.fetched)?);
    findings.extend(of_rejected);
    findings.extend(changes::of_records(&found, verification, selection));
    Rows::mark(found.conclusions.commits.iter_mut().flatten(), &findings);
    found.conclusions.accounts = accounts
        .iter()
        .map(|it| AccountView::of(it, &books))
        .collect();
    found.conclude(findings);
    Ok(found)
}

/// Returns for each violation the incident that has led to its value. `None` if it is not about the
/// value of an account in direct mode.
fn attach_violations(
    incidents: &mut Incidents<'_>,
    accounts: &[Account],
    violations: &[ViolationView],
) -> Vec<Option<Key>> {
    let by_name = BTreeMap::from_iter(accounts.iter().map(|it| (&it.name, it)));
    let mut keys = Vec::new();
    for violation in violations {
        let account = violation.name.as_ref().and_then(|it| by_name.get(it));
        keys.push(match account {
            Some(account) if violation.is_about_move_to(account.value) => {
                Some(incidents.add_tip(account))
            }
            _ => None,
        });
    }
    keys
}

/// Returns a finding for each violation, and for each other incident of the selection. Adds the proven
/// ones to the violations.
fn report_incidents(
    found: &mut Examination,
    books: &Books<'_>,
    selection: &Selection<'_>,
    mut incidents: Incidents<'_>,
    tips: &[Option<Key>],
) -> Vec<AuditFinding> {
    let narrator = Narrator { books, found };
    let mut findings = Vec::new();
    for (violation, key) in narrator.found.violations.iter().zip(tips) {
        let incident = key.as_ref().and_then(|it| incidents.all.remove(it));
        findings.extend(narrator.of_violation(violation, incident.as_ref()));
    }
    let mut shown = Vec::from_iter(incidents.all);
    shown.retain(|(key, incident)| is_selected(selection, key, incident));
    shown.sort_by_cached_key(|(key, _)| {
        let next = key
            .next
            .and_then(|it| selection.moments.of_decision_or_entry(it));
        (key.next.is_none(), next)
    });
    let mut violations = Vec::new();
    let mut advice = None;
    for (key, incident) in &shown {
        findings.push(narrator.of_incident(key, incident));
        if let Outcome::Proven(way) = incident.outcome {
            violations.push(narrator.violation_of(key, incident));
            advice.get_or_insert_with(|| way_out(key, way));
        }
    }
    found.violations.extend(violations);
    found.way_out = advice;
    findings
}

/// An incident is listed for the ref on which it happened, if that is selected. No period hides one
/// that is proven and open.
fn is_selected(selection: &Selection<'_>, key: &Key, incident: &Incident) -> bool {
    let origin = key.inherited_from.as_ref();
    if !selection.has_ref(&key.name) || origin.is_some_and(|it| selection.has_ref(it)) {
        return false;
    }
    let oldest = incident.commits.last().copied();
    matches!(incident.outcome, Outcome::Proven(_))
        || selection.has_move(
            oldest.or(incident.moved.as_ref().and_then(|it| it.found)),
            key.next,
        )
}

/// Chooses one value for each protected ref. A clone's own branch can hold work that nobody has
/// proposed, so the values of remotes count, and of those the one with the most to explain.
fn present_values(material: &Material<'_>) -> Values {
    let mut values = material.values.clone();
    let mut checked = Vec::from_iter(
        material
            .verification
            .refs
            .iter()
            .filter(|it| it.place != Location::Here),
    );
    checked.sort_by_key(|it| (it.backing == Backing::NotBacked, it.landed, &it.place));
    let direct = checked.iter().map(|it| (&it.name, it.value));
    let merged = material
        .branches
        .iter()
        .filter(|it| !it.has_ended)
        .map(|it| (&it.name, it.at.or(it.value)));
    for (name, value) in direct.chain(merged) {
        match value {
            Some(value) => values.insert(name.clone(), value),
            None => values.remove(name),
        };
    }
    values
}

/// Returns whether this repository is the home of the refs, or has synced with it.
fn knows_all_refs(session: &Session) -> Result<bool> {
    Ok(match usual_remote(&session.repo)? {
        Some(remote) if !session.repo.is_bare() => {
            session.kept_remotes(&session.loaded.tips)?.holds(&remote)
        }
        _ => true,
    })
}

/// No approval covers the commits of a decision that differ from what was decided.
fn doubt_false_decisions(tally: &Tally, verification: &Verification, accounts: &mut [Account]) {
    for decision in &verification.decisions {
        if matches!(decision.objects, ObjectCheck::Differs(_)) {
            let parts = tally.parts_or_itself(decision.proposal);
            for (_, cause) in accounts.iter_mut().flat_map(|it| &mut it.commits) {
                if cause.way == Way::Decision
                    && cause.decision.is_some_and(|it| parts.contains(&it))
                {
                    cause.status = CommitStatus::Unknown;
                }
            }
        }
    }
}

/// Rewords the violation of a commit that a decision has brought, but that is not its last one.
fn excuse_inner_commit(books: &Books<'_>, accounts: &[Account], violation: &mut ViolationView) {
    if violation.kind == ViolationKind::NotBacked
        && let Some((commit, cause)) = accounts.first().and_then(|it| it.commits.first())
        && cause.status == CommitStatus::Approved
        && cause.inherited_from.is_none()
        && let Some(change) = cause.decision
        && let Some(tally) = books.ledger_with(change)
        && let decision = tally.deciding_batch(change).unwrap_or(change)
        && let Some(end) = tally.ref_change(decision).and_then(|it| it.to)
        && end != *commit
    {
        let kind = if tally.parts(decision).is_empty() {
            "change"
        } else {
            "batch"
        };
        violation.text = format!(
            "{} is inside the approved {kind} {}. Only the end of that {kind}, {}, was decided and could be tested.",
            commit.short(),
            decision.short(),
            end.short()
        );
        violation.decisions = vec![decision];
        violation.content = None;
    }
}

/// Drops what is about other refs or other times.
fn narrow(found: &mut Examination, selection: &Selection<'_>) {
    found.values.retain(|it| selection.has_ref(&it.name));
    found.branches.retain(|it| selection.has_ref(&it.name));
    found
        .changes
        .retain(|it| selection.has_ref(&it.name) && selection.has_time_of(it));
    found
        .violations
        .retain(|it| it.name.as_ref().is_none_or(|name| selection.has_ref(name)));
    found
        .moves
        .retain(|it| selection.has_ref(&it.name) && selection.has_move(it.found, Some(it.before)));
}
