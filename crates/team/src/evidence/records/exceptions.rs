//! Finds what was irregular about a change, and who is responsible for it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::ConditionKind;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::wording::{with_and, with_commas};

use super::approvers::ApprovalBasis;
use super::authors::authors_of;
use super::checks::CheckOutcome;
use super::objections::objections;
use super::record::{ChangeException, ChangeRecord, ExceptionKind as Kind, ForgeCommit, Weight};
use super::testimony::Testimony;
use crate::approver::approvers;
use crate::changes::discussion::finding_state::{Mark, TrackedFinding};
use crate::changes::messages::notice_format::{Notice, Observation, OverrulingReason};
use crate::changes::messages::relayed::{Relayed, RelayedAct, reason_in};
use crate::changes::versions::replacements::successor;
use crate::evidence::merges::cause::GapCause;
use crate::session::witnesses::Claim;

impl ChangeException {
    pub(super) fn new(kind: Kind, text: impl ToString) -> Self {
        Self {
            kind,
            weight: match kind {
                Kind::UnreadFiles | Kind::AbsentReviewer | Kind::NoCi => Weight::Fact,
                _ => Weight::Attention,
            },
            text: text.to_string(),
            responsible: Vec::new(),
            people: Vec::new(),
            outvoted: None,
            reason: String::new(),
            claimed_by: Vec::new(),
        }
    }

    /// Returns what some members say about an absent reviewer, as their claim unless it is believed.
    fn absence(
        testimony: &Testimony<'_>,
        text: &str,
        signers: &[&MemberName],
        is_believed: bool,
    ) -> Self {
        if is_believed {
            return Self::new(Kind::AbsentReviewer, text);
        }
        Self {
            claimed_by: signers.iter().copied().cloned().collect(),
            ..Self::new(Kind::AbsentReviewer, testimony.attribute(text, signers))
        }
    }

    pub(super) fn by(self, names: impl IntoIterator<Item = impl ToString>) -> Self {
        self.attributed_to(names.into_iter().map(Claim::established).collect())
    }

    fn attributed_to(self, people: Vec<Claim>) -> Self {
        Self {
            responsible: Claim::texts(&people),
            people,
            ..self
        }
    }

    fn because(mut self, reason: &str) -> Self {
        self.reason = reason.trim().to_owned();
        self
    }
}

/// Returns the exceptions that the walk and the forge show.
pub(super) fn of_merge(
    record: &ChangeRecord,
    observation: Option<&Observation>,
) -> Vec<ChangeException> {
    let mut found = Vec::new();
    match &record.forge {
        // Missing evidence accuses nobody.
        Some(ForgeCommit::Gap(gap)) if gap.cause == GapCause::MissingObjects => {}
        Some(ForgeCommit::Gap(_)) if record.request.is_some() => {
            found.push(ChangeException::new(
                Kind::Gap,
                "no clearance backs this merge",
            ));
        }
        Some(ForgeCommit::Gap(_)) => {
            let text = "no clearance backs this commit, and no request is known for it";
            found.push(ChangeException::new(Kind::Gap, text));
        }
        Some(ForgeCommit::Merge(merge)) if merge.follow_up.is_some() => {
            let text = "the merged content was cleared only afterwards";
            found.push(ChangeException::new(Kind::MergedDifferently, text));
        }
        Some(ForgeCommit::Merge(_)) | None => {}
    }
    for review in observation.iter().flat_map(|it| &it.reviews).flatten() {
        if !review.approves {
            let text = format!("{} had requested changes on the forge", review.by.login);
            found.push(ChangeException::new(Kind::OverRequestedChanges, text));
        }
    }
    found
        .into_iter()
        .map(|it| it.by(&record.merged_by))
        .collect()
}

/// Returns the exceptions that the reviews and checks of the merged proposal show.
pub(super) fn of_proposal(
    testimony: &Testimony<'_>,
    record: &ChangeRecord,
    findings: &[TrackedFinding],
) -> Vec<ChangeException> {
    let facts = testimony.facts;
    let mut found = amendments(testimony);
    found.extend(dismissals_by_owners(findings));
    found.extend(objections(testimony, record));
    found.extend(checks(record));
    found.extend(self_approvals(testimony, record));
    let with_new_keys = approvals_with_new_keys(testimony);
    if with_new_keys.is_empty() {
        found.extend(only_authors(testimony, record));
    }
    found.extend(with_new_keys);
    found.extend(replaced_version(testimony));
    found.extend(unread_files(testimony, record));
    found.extend(absent_reviewers(testimony));
    found.extend(absent_machines(testimony));
    if facts.rewrite {
        let text = "the ref lost commits that it had";
        found.push(ChangeException::new(Kind::Rewrite, text).by([&record.author]));
    }
    found
}

/// Returns the acts with which owners, voters and maintainers set reviews aside.
fn amendments(testimony: &Testimony<'_>) -> Vec<ChangeException> {
    let Testimony { tally, facts, .. } = *testimony;
    let mut found = Vec::new();
    for fact in &facts.overrides {
        let text = format!(
            "{} approved it by an override, in place of the required approvals",
            fact.member
        );
        found.push(
            ChangeException::new(Kind::Override, text)
                .by([&fact.member])
                .because(&fact.reason),
        );
    }
    let commands = OverrulingReason::believed_on(tally, facts.proposal);
    for fact in &facts.overrulings {
        if commands
            .iter()
            .any(|it| fact.over.contains(&it.ruling.member))
        {
            continue;
        }
        let text = format!("{} overruled {}", fact.member, with_and(&fact.over));
        found.push(
            ChangeException::new(Kind::Overruled, text)
                .by([&fact.member])
                .because(&fact.reason),
        );
    }
    for OverrulingReason { ruling, reason } in &commands {
        let people = ruling.maintainers.iter().map(Claim::established).collect();
        found.extend(of_ruling(ruling, people, reason));
    }
    for review in facts.last_reviews() {
        if let Some(relayed) = review.relayed()
            && commands.iter().all(|it| it.ruling != relayed)
            && let Some(mut exception) = of_ruling(
                &relayed,
                testimony.maintainers_in(&relayed),
                reason_in(&review.text),
            )
        {
            if !testimony.speaks_for_forge(&relayed.member) {
                exception.claimed_by.push(relayed.member);
            }
            found.push(exception);
        }
    }
    found
}

fn of_ruling(ruling: &Relayed, responsible: Vec<Claim>, reason: &str) -> Option<ChangeException> {
    let kind = match ruling.act {
        RelayedAct::Accepted => Kind::Accepted,
        RelayedAct::Dismissed => Kind::Dismissed,
        RelayedAct::Approved => return None,
    };
    Some(
        ChangeException::new(kind, ruling)
            .attributed_to(responsible)
            .because(reason),
    )
}

fn dismissals_by_owners(findings: &[TrackedFinding]) -> impl Iterator<Item = ChangeException> {
    findings.iter().filter_map(|tracked| {
        let mark = tracked.marks.iter().find(|it| it.mark == Mark::Dismiss)?;
        let text = format!("{} had found: {}", tracked.member, tracked.finding.what);
        Some(
            ChangeException::new(Kind::Dismissed, text)
                .by([&mark.member])
                .because(&mark.why),
        )
    })
}

fn checks(record: &ChangeRecord) -> impl Iterator<Item = ChangeException> {
    record.checks.iter().filter_map(|check| {
        let name = &check.name;
        Some(match &check.outcome {
            CheckOutcome::Passed | CheckOutcome::NoResult => return None,
            CheckOutcome::Failed { failure } => {
                let text = format!("{name} had failed: {failure}");
                ChangeException::new(Kind::OverFailedCheck, text).by(&record.merged_by)
            }
            CheckOutcome::Waived {
                reason, failure, ..
            } => {
                let text = match failure {
                    Some(failure) => format!("{name} had failed: {failure}"),
                    None => format!("{name} was counted as passed without a run"),
                };
                ChangeException::new(Kind::Waiver, text)
                    .attributed_to(check.waived_by.clone())
                    .because(reason)
            }
            CheckOutcome::NotRun { cause } => ChangeException::new(Kind::NoCi, cause.reason()),
        })
    })
}

/// A voter approves each of its own proposals, and the quorum allows for that. That is no exception.
/// An approver does the same, which is one only if an override has replaced the other approvals.
fn self_approvals(testimony: &Testimony<'_>, record: &ChangeRecord) -> Vec<ChangeException> {
    let facts = testimony.facts;
    let approvers = approvers(testimony.charter);
    let voters = Vec::from_iter(facts.decision.iter().flat_map(|it| &it.approvals));
    let mut found = Vec::new();
    for person in &record.approvers.people {
        let is_voter = person.basis == ApprovalBasis::Signed
            && voters.iter().any(|it| it.name.as_str() == person.name);
        let is_routine = person.basis == ApprovalBasis::Signed
            && approvers.iter().any(|it| it.as_str() == person.name)
            && facts.overrides.is_empty();
        if person.is_author && !is_voter && !is_routine {
            let text = format!(
                "the approver {} is the author {}",
                person.name, record.author
            );
            found.push(ChangeException::new(Kind::SelfApproval, text).by([&person.name]));
        }
    }
    found
}

/// Returns `None` unless a rule that leaves out the author was met by authors alone.
fn only_authors(testimony: &Testimony<'_>, record: &ChangeRecord) -> Option<ChangeException> {
    let Testimony {
        tally,
        facts,
        charter,
        ..
    } = *testimony;
    if record.further_authors.is_empty() || !facts.overrides.is_empty() {
        return None;
    }
    let authors = authors_of(record, tally, facts.proposal);
    let is_author = |name| charter.member(name).is_some_and(|it| authors.include(it));
    // An approval that came after the decision has let nothing in.
    let is_timely = |name: &&MemberName| testimony.said_in_time(name, Verdict::Approve);
    for condition in &facts.conditions {
        let leaves_out_author = match condition.kind {
            ConditionKind::Quorum => testimony.threshold.leaves_out_author(),
            ConditionKind::Requirement => {
                let mut rules = charter.rules().requirements.iter();
                rules.any(|it| it.not_author && Some(&it.name) == condition.name.as_ref())
            }
            ConditionKind::Check => false,
        };
        let approvers = Vec::from_iter(condition.by.iter().filter(is_timely));
        if leaves_out_author && !approvers.is_empty() && approvers.iter().copied().all(is_author) {
            let mut text = format!(
                "only {} approved it, and it has work that {} had proposed before",
                with_and(&approvers),
                with_and(&record.further_authors)
            );
            if !record.sources.is_empty() {
                let ids = record.sources.iter().map(|it| it.short());
                text += &format!(", as {}", with_and(ids));
            }
            return Some(ChangeException::new(Kind::SelfApproval, text).by(approvers));
        }
    }
    None
}

/// Returns the approvals that the tally has counted only because the author had got a new key.
fn approvals_with_new_keys(testimony: &Testimony<'_>) -> Vec<ChangeException> {
    let Testimony { tally, facts, .. } = *testimony;
    let Some(decision) = &facts.decision else {
        return Vec::new();
    };
    let mut found = Vec::new();
    for approver in facts.approved_by.iter().map(|it| &it.name) {
        if tally.counts_only_with_new_key(decision.charter, facts.proposal, approver) {
            let author = &facts.proposer.name;
            let text = format!("the approver {approver} is a later key of the author {author}");
            found.push(ChangeException::new(Kind::SelfApproval, text).by([approver]));
        }
    }
    found
}

/// Returns `None` unless each prevote for the decision knew that the author had revised the change.
fn replaced_version(testimony: &Testimony<'_>) -> Option<ChangeException> {
    let Testimony { tally, facts, .. } = *testimony;
    let id = facts.proposal;
    let decision = facts.decision.as_ref()?;
    if tally.is_for_forge(id) {
        return None;
    }
    let revision = tally.first_version(successor(tally, id)?);
    let prevotes = tally.prevoting(decision.batch.unwrap_or(id));
    if !prevotes.iter().all(|it| tally.shows_withdrawal(*it, id)) {
        return None;
    }
    let text = format!(
        "its author had replaced it by {} before the vote began",
        revision.short()
    );
    let voters = decision.votes.iter().map(|it| &it.member.name);
    Some(ChangeException::new(Kind::ReplacedVersion, text).by(voters))
}

/// Returns what the programs of voters or holders said in time. Others could claim anything.
fn programs<'a>(testimony: &Testimony<'a>) -> Vec<(&'a MemberName, Provenance)> {
    let mut reviews = testimony.timely_reviews();
    reviews.retain(|it| testimony.threshold.has_holder(&it.member.name));
    reviews
        .into_iter()
        .filter_map(|it| Some((&it.member.name, Provenance::of(&it.evidence)?)))
        .collect()
}

fn unread_files(testimony: &Testimony<'_>, record: &ChangeRecord) -> Option<ChangeException> {
    let programs = programs(testimony);
    let mut files = BTreeSet::from_iter(programs.iter().flat_map(|(_, it)| &it.not_read));
    files.retain(|file| programs.iter().all(|(_, it)| it.not_read.contains(file)));
    if files.is_empty() {
        return None;
    }
    let text = format!(
        "the author changed files that no model read: {}",
        with_commas(files)
    );
    Some(ChangeException::new(Kind::UnreadFiles, text).by([&record.author]))
}

/// Returns the reviewers that gave no result, unless their own signatures show one.
fn absent_reviewers(testimony: &Testimony<'_>) -> Vec<ChangeException> {
    let mut claims: BTreeMap<String, Vec<&MemberName>> = BTreeMap::new();
    for (signer, program) in programs(testimony) {
        for item in BTreeSet::from_iter(program.not_read_by) {
            claims.entry(item).or_default().push(signer);
        }
    }
    let mut found = Vec::new();
    for (item, signers) in claims {
        let mut is_believed = testimony.are_enough(&signers);
        if let Some(Ok(absent)) = item.split(' ').next().map(str::parse::<MemberName>) {
            if testimony.said_in_time(&absent, Verdict::Approve)
                || testimony.said_in_time(&absent, Verdict::Reject)
            {
                continue;
            }
            is_believed |= signers.iter().any(|it| testimony.shares_panel(it, &absent));
        }
        found.push(ChangeException::absence(
            testimony,
            &format!("not read by {item}"),
            &signers,
            is_believed,
        ));
    }
    found
}

/// Returns the machines for whose verdicts others have stopped waiting.
fn absent_machines(testimony: &Testimony<'_>) -> Vec<ChangeException> {
    let Testimony { tally, facts, .. } = *testimony;
    let witnesses = &testimony.witnesses;
    let mut found = Vec::new();
    for machine in &witnesses.machines {
        let mut signers = Vec::new();
        for (entry, comment) in tally.comments(facts.proposal) {
            if let Some(Notice::GoesOnWithout(names)) = Notice::parse(&comment.text)
                && names.contains(machine.name)
                && witnesses.include(&entry.member)
            {
                signers.push(&entry.member);
            }
        }
        signers.sort();
        signers.dedup();
        if !signers.is_empty() {
            let claim = format!("the vote went on without the machine {}", machine.name);
            found.push(ChangeException::absence(
                testimony,
                &claim,
                &signers,
                witnesses.confirm(&signers),
            ));
        }
    }
    found
}
