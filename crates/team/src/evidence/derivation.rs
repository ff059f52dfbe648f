//! The one way from evidence to findings: the records of changes, then the accounts with the facts of
//! each row, then the incidents, and last the class of each.

use std::collections::BTreeSet;
use std::sync::Arc;

use git_quorum_audit::Violation;
use git_quorum_audit::account::starts::Values;
use git_quorum_audit::account::{Account, Accountant, Books};
use git_quorum_audit::doubts::{Doubt, doubts};
use git_quorum_audit::{Backing, Location, Verification};
use git_quorum_core::charter::RefName;
use git_quorum_repository::repo::Ancestry;

use super::account_view::{AccountView, list_commits};
use super::books::open_books;
use super::doubted::Doubted;
use super::earlier::{Predecessor, earlier_ledgers};
use super::examination::{Examination, Extent};
use super::findings::doubts::{doubted_decision, of_doubts};
use super::findings::model::{AuditFinding, Basis};
use super::findings::refs::{Classifier, of_starts};
use super::findings::{changes, charters, ledger, names, rejections};
use super::forge_moves::forge_moves;
use super::freshness::Freshness;
use super::incidents::Incidents;
use super::merges::branch::BranchView;
use super::records::reader::read_records;
use super::records::record::ChangeState;
use super::row_facts::RowFacts;
use super::selection::Selection;
use super::unexplained::unexplained_moves;
use super::violation::{Failure, ViolationKind};
use crate::Result;
use crate::session::refresh::Refresh;
use crate::session::settings::team_author;
use crate::session::{Session, usual_remote};

/// What a command has checked.
pub(super) struct Material<'a> {
    pub verification: &'a Verification,
    /// The protected refs. The values of the verification and the walks take precedence.
    pub values: Values,
    pub fetched: &'a Refresh,
    /// Whether the caller has named a commit, which need not be on the ref.
    pub is_at_commit: bool,
    /// Whether a successor continues this ledger, so that its keys may be stolen.
    pub is_earlier: bool,
    pub detail: Detail,
}

/// How much an examination says about the commits. Its findings are always the same.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Detail {
    /// Nothing more, so it need not read the history from before the ledger.
    #[default]
    Findings,
    /// How many commits have each status.
    Counts,
    /// Those numbers, and each commit.
    Commits,
}

/// `branches` are the walks of the branches that a forge merges.
pub(super) fn derive(
    selection: &Selection<'_>,
    material: &Material<'_>,
    branches: Vec<BranchView>,
) -> Result<Examination> {
    let session = selection.session;
    let verification = material.verification;
    let predecessors = Predecessor::all(session)?;
    let books = open_books(session, &predecessors, present_values(material, &branches))?;
    let earlier = earlier_ledgers(session, &predecessors)?;
    let tally = &session.loaded.tally;
    let doubts = doubts(
        tally,
        books.objects,
        &verification.decisions,
        &verification.refs,
    );
    let mut doubted = Doubted::default();
    doubted.add(tally, doubts.iter().cloned());
    for (ledger, view) in predecessors.iter().zip(&earlier) {
        doubted.add(&ledger.session.loaded.tally, view.doubts.iter().cloned());
    }
    let mut changes = read_records(
        session,
        &predecessors,
        &books,
        &verification.refs,
        &branches,
    )?;
    doubted.mark_records(&mut changes.records);
    doubted.mark_records(&mut changes.waiting);
    let mut freshness = Freshness::default();
    if !material.fetched.has_fetched {
        freshness = Freshness::of(
            session,
            material.fetched,
            &verification.refs,
            &branches,
            &changes.records,
        )?;
        freshness.ends_early = selection.period.ends_after(freshness.newest);
    }
    let mut found = Examination {
        ledger: session.ledger(),
        is_pinned: session.pinned,
        may_have_server: session.repo.ledger_remote()?.is_some()
            || team_author(&session.repo)?.is_none(),
        has_approval_rule: !session.charter()?.1.approval_of_changes().is_quorum(),
        entries: session.loaded.tally.dag().entries().len(),
        extent: if selection.has_all_times() {
            Extent::All
        } else {
            Extent::Period
        },
        freshness,
        values: verification.refs.clone(),
        branches,
        changes,
        faults: verification.faults.clone(),
        earlier,
        accounts: Vec::new(),
        commits: None,
        findings: Vec::new(),
    };
    let derivation = Derivation {
        selection,
        material,
        books: &books,
        doubts: &doubts,
        is_synced: knows_all_refs(session)?,
    };
    let ledgers = predecessors.iter().map(|it| &it.session).chain([session]);
    derivation.complete(&mut found, RowFacts::read(ledgers.collect(), &doubted)?)?;
    Ok(found)
}

struct Derivation<'a> {
    selection: &'a Selection<'a>,
    material: &'a Material<'a>,
    books: &'a Books<'a>,
    /// The doubts about the decisions of the latest ledger.
    doubts: &'a [Doubt],
    /// Whether this repository is the home of the refs, or has synced with it.
    is_synced: bool,
}

impl<'a> Derivation<'a> {
    /// Adds the accounts and the findings to an examination that has its records.
    fn complete(&self, found: &mut Examination, mut facts: RowFacts<'a>) -> Result<()> {
        let Self {
            selection,
            material,
            books,
            ..
        } = *self;
        let mut accounts = self.accounts(found, &mut facts)?;
        let incidents = self.incidents(found, &accounts, &facts)?;

        if material.is_at_commit {
            found
                .changes
                .retain(|it| !matches!(it.state, ChangeState::Decided | ChangeState::Missing));
        }
        let of_rejected =
            rejections::take_rejected_commits(&mut found.changes, &accounts, books, selection)?;
        // The other refs mattered only for the commits that they have.
        accounts.retain(|it| selection.has_ref(&it.name));
        if material.detail == Detail::Commits {
            found.commits = Some(list_commits(&accounts, &found.changes.records, selection));
        }
        let is_counted = material.detail != Detail::Findings;
        found.accounts = Vec::from_iter(
            accounts
                .iter()
                .map(|it| AccountView::of(it, books, is_counted)),
        );
        narrow(found, selection);

        let mut findings = self.of_refs(found, &accounts, &facts, incidents)?;
        if !material.is_at_commit && self.is_synced {
            findings.extend(of_starts(books, &accounts, selection));
        }
        if !material.is_earlier {
            findings.extend(names::of_names(
                books,
                &accounts,
                selection,
                material.fetched,
            )?);
        }
        findings.extend(ledger::of_faults(found, selection));
        findings.extend(ledger::of_handovers(found, selection));
        findings.extend(ledger::of_acknowledgements(found, selection));
        findings.extend(charters::of_charters(books, selection));
        findings.extend(ledger::of_copy(selection.session, material.fetched)?);
        findings.extend(of_rejected);
        findings.extend(changes::of_records(
            found,
            material.verification,
            facts.doubted,
            selection,
        ));
        found.add_findings(findings);
        Ok(())
    }

    /// Returns the accounts of all refs, with the facts of each row.
    fn accounts(&self, found: &Examination, facts: &mut RowFacts<'a>) -> Result<Vec<Account>> {
        let Self {
            selection,
            material,
            books,
            ..
        } = *self;
        let mut accountant = Accountant::new(books, Ancestry::new(books.objects));
        accountant.forge = forge_moves(books.objects, &found.changes.records, &found.freshness)?;
        let unsynced = books
            .values
            .keys()
            .filter(|it| self.may_be_newer(found, it));
        accountant.unsynced = unsynced.cloned().collect();
        let must_be_whole = |name: &RefName| {
            selection.names.contains(name)
                || name.as_str().starts_with("refs/heads/")
                || (material.detail == Detail::Commits && selection.has_ref(name))
        };
        let mut accounts = match material.detail {
            Detail::Findings => accountant.accounts_since_start(must_be_whole),
            Detail::Counts | Detail::Commits => accountant.accounts(must_be_whole),
        };
        // A row inherits only from earlier accounts, whose first moves are read by then.
        for account in &mut accounts {
            facts.read_first_move(books, &account.name);
            for row in &mut account.rows {
                facts.attach(&account.name, row)?;
            }
        }
        Ok(accounts)
    }

    /// Returns whether the value of a ref can be newer than this copy of the ledger.
    fn may_be_newer(&self, found: &Examination, name: &RefName) -> bool {
        let value = self.books.values.get(name);
        !self.is_synced
            || value.is_some_and(|it| found.freshness.may_precede(name, *it))
            || (self.material.is_at_commit && self.selection.has_ref(name))
    }

    /// Returns what the accounts, the chains of decisions and the starts show.
    fn incidents<'f>(
        &'f self,
        found: &Examination,
        accounts: &[Account],
        facts: &'f RowFacts<'f>,
    ) -> Result<Incidents<'f>> {
        let mut incidents = Incidents::new(self.books, facts);
        for moved in unexplained_moves(self.selection.session)? {
            incidents.add_move(moved)?;
        }
        for account in accounts {
            incidents.add_commits(account)?;
        }
        for first in facts.first_moves.values() {
            // Until its first decision, only the present value shows where a ref has gone.
            if first.next.is_some() || !self.may_be_newer(found, &first.name) {
                incidents.add_first_move(first);
            }
        }
        incidents.pass_on();
        if self.material.is_earlier {
            incidents.withdraw_proofs();
        }
        Ok(incidents)
    }

    /// Adds to the incidents what the present values, the forge and the sightings show. Returns the
    /// findings about the selected refs, those that fail first.
    fn of_refs(
        &self,
        found: &Examination,
        accounts: &[Account],
        facts: &RowFacts<'_>,
        mut incidents: Incidents<'_>,
    ) -> Result<Vec<AuditFinding>> {
        let Self {
            selection,
            material,
            books,
            ..
        } = *self;
        let classifier = Classifier {
            books,
            found,
            selection,
        };
        let mut findings = of_doubts(self.doubts, material.verification, selection);
        for violation in &material.verification.violations {
            if doubted_decision(violation).is_some() {
                continue;
            }
            let failure = Failure::of(violation);
            match violation.place() {
                Some((name, _)) if !selection.has_ref(name) => {}
                Some((name, place)) if failure.kind == ViolationKind::NotBacked => {
                    if material.is_at_commit
                        && let Some(account) = accounts.first()
                        && let Some(finding) = classifier.of_inner_commit(account, place)
                    {
                        findings.push(finding);
                    } else {
                        incidents.add_unbacked(accounts, name, place, failure.value);
                    }
                }
                _ => findings.push(classifier.of_violation(violation)),
            }
        }
        incidents.add_forge_copies(selection.session)?;
        for ledger in &facts.ledgers {
            incidents.add_forge_pushes(ledger);
        }
        for sighted in &facts.sightings {
            incidents.add_sighting(Arc::clone(sighted));
        }
        for violation in self.unexplained_first_values(&incidents, facts) {
            findings.push(classifier.of_violation(&violation));
        }
        findings.extend(classifier.of_incidents(incidents));
        findings.extend(
            found
                .branches
                .iter()
                .flat_map(|it| classifier.of_branch(it)),
        );
        findings.sort_by_key(|it| {
            let is_about_value = it.name.is_some() && !matches!(it.basis, Basis::Doubt(_));
            (!it.fails(), !is_about_value)
        });
        Ok(findings)
    }

    /// Returns the values of refs that have no decision, and have left their starts. Lost lanes look
    /// the same, so they fail even if nothing proves a bypass.
    fn unexplained_first_values(
        &self,
        incidents: &Incidents<'_>,
        facts: &RowFacts<'_>,
    ) -> Vec<Violation> {
        let verification = self.material.verification;
        let failed = verification.violations.iter().filter_map(Violation::place);
        let mut judged = BTreeSet::from_iter(failed.map(|(name, _)| name));
        let mut found = Vec::new();
        for audit in &verification.refs {
            let name = &audit.name;
            let first = facts.first_moves.get(name);
            if audit.backing == Backing::NothingDecided
                && audit.value == self.books.value(name)
                && self.selection.has_ref(name)
                && first.is_some_and(|it| it.handover().is_none())
                && incidents.is_open_at_tip(name)
                && !self.material.is_earlier
                && judged.insert(name)
            {
                found.push(Violation::NotBacked {
                    name: name.clone(),
                    place: audit.place.clone(),
                    value: audit.value,
                    backing: audit.backing,
                });
            }
        }
        found
    }
}

/// Chooses one value for each protected ref. A clone's own branch can hold work that nobody has
/// proposed, so the values of remotes count, and of those the one with the most to explain.
fn present_values(material: &Material<'_>, branches: &[BranchView]) -> Values {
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
    let merged = branches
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

fn knows_all_refs(session: &Session) -> Result<bool> {
    Ok(match usual_remote(&session.repo)? {
        Some(remote) if !session.repo.is_bare() => {
            session.kept_remotes(&session.loaded.tips)?.holds(&remote)
        }
        _ => true,
    })
}

/// Drops what is about other refs or other times.
fn narrow(found: &mut Examination, selection: &Selection<'_>) {
    found.values.retain(|it| selection.has_ref(&it.name));
    found.branches.retain(|it| selection.has_ref(&it.name));
    found
        .changes
        .retain(|it| selection.has_ref(&it.name) && selection.has_time_of(it));
}
