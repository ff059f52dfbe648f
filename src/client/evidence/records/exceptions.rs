//! Finds what was irregular about a merge, and who is responsible for it.

use std::collections::BTreeSet;

use super::approvers::ApprovalBasis;
use super::checks::CheckOutcome;
use super::defects::{acceptance, maintainers_in};
use super::record::{ExceptionKind as Kind, MergeException, MergeRecord, Route};
use crate::audit::grounds::DecidingVotes;
use crate::audit::provenance::Provenance;
use crate::client::changes::finding_state::{Mark, TrackedFinding};
use crate::client::changes::forge::relayed::{Relayed, RelayedAct, reason_in};
use crate::client::changes::notice_format::{Notice, Observation, OverrulingReason};
use crate::client::evidence::decision_record::{Dossier, ReviewFact};
use crate::client::evidence::merges::cause::GapCause;
use crate::client::session::witnesses::Witnesses;
use crate::consensus::Tally;
use crate::ledger::Verdict;
use crate::wording::{with_and, with_commas};

impl MergeException {
    fn new(kind: Kind, text: impl ToString) -> Self {
        Self {
            kind,
            text: text.to_string(),
            responsible: Vec::new(),
            reason: String::new(),
        }
    }

    fn by(mut self, names: impl IntoIterator<Item = impl ToString>) -> Self {
        self.responsible = names.into_iter().map(|it| it.to_string()).collect();
        self
    }

    fn because(mut self, reason: &str) -> Self {
        self.reason = reason.trim().to_owned();
        self
    }
}

/// Returns the exceptions that the walk and the forge show.
pub(super) fn of_merge(
    record: &MergeRecord,
    observation: Option<&Observation>,
) -> Vec<MergeException> {
    let mut found = Vec::new();
    match &record.route {
        // Missing evidence accuses nobody.
        Route::Gap(gap) if gap.cause == GapCause::MissingObjects => {}
        Route::Gap(_) if record.request.is_some() => {
            found.push(MergeException::new(
                Kind::Gap,
                "no clearance backs this merge",
            ));
        }
        Route::Gap(_) => {
            let text = "no clearance backs this commit, and no request is known for it";
            found.push(MergeException::new(Kind::Gap, text));
        }
        Route::Merged(merge) if merge.follow_up.is_some() => {
            let text = "the merged content was cleared only afterwards";
            found.push(MergeException::new(Kind::MergedDifferently, text));
        }
        Route::Merged(_) | Route::Landed => {}
    }
    for review in observation.iter().flat_map(|it| &it.reviews).flatten() {
        if !review.approves {
            let text = format!("{} had requested changes on the forge", review.by.login);
            found.push(MergeException::new(Kind::OverRequestedChanges, text));
        }
    }
    found
        .into_iter()
        .map(|it| it.by(&record.merged_by))
        .collect()
}

/// Returns the exceptions that the reviews and checks of the merged proposal show.
pub(super) fn of_proposal(
    tally: &Tally,
    record: &MergeRecord,
    dossier: &Dossier,
    findings: &[TrackedFinding],
) -> Vec<MergeException> {
    let mut found = amendments(tally, dossier);
    found.extend(dismissals_by_owners(findings));
    found.extend(objections(tally, record, dossier));
    found.extend(checks(record));
    found.extend(self_approvals(record, dossier));
    found.extend(unread(record, dossier));
    found.extend(absent_machines(tally, dossier));
    if dossier.rewrite {
        let text = "the ref lost commits that it had";
        found.push(MergeException::new(Kind::Rewrite, text).by([&record.author]));
    }
    found
}

/// Returns the acts with which owners, voters and maintainers set reviews aside.
fn amendments(tally: &Tally, dossier: &Dossier) -> Vec<MergeException> {
    let mut found = Vec::new();
    for fact in &dossier.overrides {
        let text = format!("{} approved in place of the reviewers", fact.member);
        found.push(
            MergeException::new(Kind::Override, text)
                .by([&fact.member])
                .because(&fact.reason),
        );
    }
    let commands = OverrulingReason::believed_on(tally, dossier.proposal);
    for fact in &dossier.overrulings {
        if commands
            .iter()
            .any(|it| fact.over.contains(&it.ruling.member))
        {
            continue;
        }
        let text = format!("{} overruled {}", fact.member, with_and(&fact.over));
        found.push(
            MergeException::new(Kind::Overruled, text)
                .by([&fact.member])
                .because(&fact.reason),
        );
    }
    for OverrulingReason { ruling, reason } in &commands {
        found.extend(of_ruling(ruling, &ruling.maintainers, reason));
    }
    for review in dossier.last_reviews() {
        if let Some(relayed) = review.relayed()
            && commands.iter().all(|it| it.ruling != relayed)
        {
            let maintainers = maintainers_in(tally, dossier, &relayed);
            found.extend(of_ruling(&relayed, &maintainers, reason_in(&review.text)));
        }
    }
    found
}

fn of_ruling(ruling: &Relayed, responsible: &[String], reason: &str) -> Option<MergeException> {
    let kind = match ruling.act {
        RelayedAct::Accepted => Kind::Accepted,
        RelayedAct::Dismissed => Kind::Dismissed,
        RelayedAct::Approved => return None,
    };
    Some(
        MergeException::new(kind, ruling)
            .by(responsible)
            .because(reason),
    )
}

fn dismissals_by_owners(findings: &[TrackedFinding]) -> impl Iterator<Item = MergeException> {
    findings.iter().filter_map(|tracked| {
        let mark = tracked.marks.iter().find(|it| it.mark == Mark::Dismiss)?;
        let text = format!("{} had found: {}", tracked.member, tracked.finding.what);
        Some(
            MergeException::new(Kind::Dismissed, text)
                .by([&mark.member])
                .because(&mark.why),
        )
    })
}

/// Returns the objections that nobody has accepted, overruled or overridden.
fn objections(tally: &Tally, record: &MergeRecord, dossier: &Dossier) -> Vec<MergeException> {
    let mut rejections = dossier.last_reviews();
    rejections.retain(|it| it.verdict == Verdict::Reject);
    let mut objectors = BTreeSet::from_iter(rejections.iter().map(|it| &it.member.name));
    objectors.extend(record.known_defects.iter().map(|it| &it.member));
    objectors.extend(dossier.objections.iter().map(|it| &it.member));
    objectors.retain(|it| acceptance(tally, dossier, it).is_none());
    let mut found = Vec::new();
    for member in objectors {
        let rejection = rejections.iter().find(|it| it.member.name == *member);
        let ignored = MergeException::new(Kind::OverObjection, format!("{member} had rejected it"));
        found.push(if record.gap().is_some() {
            ignored.by(&record.merged_by)
        } else if rejection.is_some_and(|it| is_late(tally, dossier, it)) {
            let text = format!("{member} rejected it, but no deciding vote knew that");
            MergeException::new(Kind::LateObjection, text)
        } else {
            let approvers = dossier.decision.iter().flat_map(|it| &it.approvals);
            ignored.by(approvers.map(|it| &it.name).filter(|it| *it != member))
        });
    }
    found
}

fn is_late(tally: &Tally, dossier: &Dossier, review: &ReviewFact) -> bool {
    let votes = DecidingVotes::of(tally, dossier.proposal);
    let dag = tally.dag();
    dag.find(review.entry)
        .is_some_and(|it| !votes.know(dag.entry(it)))
}

fn checks(record: &MergeRecord) -> impl Iterator<Item = MergeException> {
    record.checks.iter().filter_map(|check| {
        let name = &check.name;
        Some(match &check.outcome {
            CheckOutcome::Passed | CheckOutcome::NoResult => return None,
            CheckOutcome::Failed { failure } => {
                let text = format!("{name} had failed: {failure}");
                MergeException::new(Kind::OverFailedCheck, text).by(&record.merged_by)
            }
            CheckOutcome::Waived {
                by,
                reason,
                failure,
            } => {
                let text = match failure {
                    Some(failure) => format!("{name} had failed: {failure}"),
                    None => format!("{name} was counted as passed without a run"),
                };
                MergeException::new(Kind::Waiver, text)
                    .by(by)
                    .because(reason)
            }
            CheckOutcome::NotRun { cause } => MergeException::new(Kind::NoCi, cause.reason()),
        })
    })
}

/// A voter approves each of its own proposals, and the quorum allows for that. That is no exception.
fn self_approvals(record: &MergeRecord, dossier: &Dossier) -> Vec<MergeException> {
    let voters = Vec::from_iter(dossier.decision.iter().flat_map(|it| &it.approvals));
    let mut found = Vec::new();
    for person in &record.approvers.people {
        let is_voter = person.basis == ApprovalBasis::Signed
            && voters.iter().any(|it| it.name.as_str() == person.name);
        if person.is_author && !is_voter {
            let text = format!(
                "the approver {} is the author {}",
                person.name, record.author
            );
            found.push(MergeException::new(Kind::SelfApproval, text).by([&person.name]));
        }
    }
    found
}

/// Returns the files that no program has read, and the programs that have read nothing.
fn unread(record: &MergeRecord, dossier: &Dossier) -> Vec<MergeException> {
    let mut reviews = dossier.last_reviews();
    // A member without a vote could claim to have read anything.
    if let Some(decision) = &dossier.decision {
        let voters = Vec::from_iter(
            decision
                .votes
                .iter()
                .map(|it| &it.member)
                .chain(&decision.approvals),
        );
        reviews.retain(|review| voters.iter().any(|it| it.name == review.member.name));
    }
    let programs = Vec::from_iter(reviews.iter().filter_map(|it| Provenance::of(&it.evidence)));
    let mut found = Vec::new();
    let mut files = BTreeSet::from_iter(programs.iter().flat_map(|it| &it.not_read));
    files.retain(|file| programs.iter().all(|it| it.not_read.contains(file)));
    if !files.is_empty() {
        let text = format!(
            "the author changed files that no model read: {}",
            with_commas(files)
        );
        found.push(MergeException::new(Kind::UnreadFiles, text).by([&record.author]));
    }
    for absent in BTreeSet::from_iter(programs.iter().flat_map(|it| &it.not_read_by)) {
        found.push(MergeException::new(
            Kind::AbsentReviewer,
            format!("not read by {absent}"),
        ));
    }
    found
}

/// Returns the machines for whose verdicts others have stopped waiting.
fn absent_machines(tally: &Tally, dossier: &Dossier) -> Vec<MergeException> {
    let witnesses = Witnesses::for_proposal(tally, dossier.proposal);
    let mut found = Vec::new();
    for machine in &witnesses.machines {
        let mut signers = Vec::new();
        for (entry, comment) in tally.comments(dossier.proposal) {
            if let Some(Notice::GoesOnWithout(names)) = Notice::parse(&comment.text)
                && names.contains(machine.name)
                && witnesses.include(&entry.member)
            {
                signers.push(&entry.member);
            }
        }
        if !signers.is_empty() {
            let claim = format!("the vote went on without the machine {}", machine.name);
            let text = witnesses.attribute(&claim, &signers);
            found.push(MergeException::new(Kind::AbsentReviewer, text));
        }
    }
    found
}
