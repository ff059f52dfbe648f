//! Who judged and decided a proposal, for people.

use super::entry::indented;
use crate::cli::style::{Role, Text};
use crate::cli::texts;
use crate::client::changes::merged::MergeFact;
use crate::client::evidence::decision_record::{
    CheckFact, DecisionFact, Dossier, ReviewFact, Signer,
};
use crate::consensus::{ConditionKind, ConditionReport};
use crate::ledger::Verdict;
use crate::quote;
use crate::wording::kind_name;

/// A proposal with its reviews, reports, requirements and votes, in a few lines each.
pub fn lines(dossier: &Dossier) -> Text {
    let (role, state) = if dossier.decision.is_some() {
        (Role::Good, "decided")
    } else {
        (Role::Pending, "not decided")
    };
    let mut text = Text::of(Role::Id, dossier.proposal.short())
        .with(Role::Plain, "  ")
        .with(role, state);
    text.push_str(&format!("  {:#}  {}", dossier.subject, dossier.title));
    text.push_str(&indented(&dossier.text));
    let by = signer(&dossier.proposer);
    text.push_str(&format!("\n    proposed by {by}, {}", dossier.proposed));
    if dossier.rewrite {
        text.push_str("\n    REWRITES HISTORY");
    }
    for fact in &dossier.reviews {
        text.push_str(&review(fact, dossier.is_taken_back(fact)));
    }
    text.push_str(&merge_lines(&dossier.merges));
    for fact in &dossier.checks {
        text.push_str(&check_line(fact));
    }
    for condition in &dossier.conditions {
        if condition.kind != ConditionKind::Quorum {
            text.push_str(&condition_line(dossier, condition));
        }
    }
    if let Some(decision) = &dossier.decision {
        text.push_str(&agreement(decision));
    }
    text
}

/// What a tool merged, in one further line for each change.
pub fn merge_lines(merges: &[MergeFact]) -> String {
    merges
        .iter()
        .map(|fact| format!("\n    {}", merge_words(fact)))
        .collect()
}

/// What a tool merged, who approved the change, and which checks passed on the result.
pub fn merge_words(fact: &MergeFact) -> String {
    let mut text = format!("a tool merged lines of {}", quote::paths(&fact.files.shown));
    if fact.files.more > 0 {
        text.push_str(&format!(" and {} more files", fact.files.more));
    }
    text.push_str(&format!(
        "; change {} approved by {}",
        fact.change_id.short(),
        texts::proposal::names(&fact.approvals)
    ));
    for (check, by) in &fact.checks {
        text.push_str(&format!(
            "; check {check} passed on the result ({})",
            texts::proposal::names(by)
        ));
    }
    if fact.checks.is_empty() {
        text.push_str("; no check has passed on the result");
    }
    text
}

/// A member with its kind and its fault domain, if the domain has another name.
pub fn signer(signer: &Signer) -> String {
    let kind = signer.kind.map(kind_name);
    let domain = signer.domain.as_ref().filter(|d| **d != signer.name);
    match (kind, domain) {
        (Some(kind), Some(domain)) => format!("{} ({kind}, domain {domain})", signer.name),
        (Some(kind), None) => format!("{} ({kind})", signer.name),
        (None, _) => signer.name.to_string(),
    }
}

/// Members in a row.
pub fn signers<'a>(signers: impl IntoIterator<Item = &'a Signer>) -> String {
    let names: Vec<_> = signers.into_iter().map(|s| s.name.to_string()).collect();
    names.join(", ")
}

fn review(fact: &ReviewFact, is_taken_back: bool) -> String {
    let verb = match fact.verdict {
        Verdict::Approve => "approved",
        Verdict::Reject => "REJECTED",
        Verdict::Abstain => "abstained:",
    };
    let silent = if fact.is_silent() {
        ", without a word"
    } else {
        ""
    };
    let taken_back = if is_taken_back {
        ", TAKEN BACK later"
    } else {
        ""
    };
    let by = signer(&fact.member);
    let evidence = evidence(&fact.evidence);
    format!(
        "\n    {verb} by {by}{silent}{taken_back}{}{evidence}",
        indented(&fact.text)
    )
}

/// A requirement or check. Says so if the pass of an author counted.
fn condition_line(dossier: &Dossier, condition: &ConditionReport) -> String {
    let mut own = dossier.counted_passes();
    own.retain(|pass| pass.by_author && condition.name.as_ref() == Some(&pass.name));
    match own.first() {
        Some(pass) if condition.satisfied && condition.kind == ConditionKind::Check => format!(
            "\n    check {}: satisfied on the batch by {}; AN AUTHOR COUNTED: {}",
            pass.name,
            texts::proposal::names(&condition.by),
            signers(own.iter().map(|pass| &pass.member))
        ),
        _ => texts::proposal::conditions(std::slice::from_ref(condition)),
    }
}

/// What weakens a pass, as words that follow "passed". Empty if nothing does.
pub fn check_marks(fact: &CheckFact) -> &'static str {
    match (fact.by_hand, fact.by_author) {
        (true, true) => " (BY HAND, from an author)",
        (true, false) => " (BY HAND)",
        (false, true) => " (from an author)",
        (false, false) => "",
    }
}

fn check_line(fact: &CheckFact) -> String {
    let result = if fact.passed { "passed" } else { "FAILED" };
    let by = signer(&fact.member);
    format!(
        "\n    check {} {result}{}, says {by}{}{}",
        fact.name,
        check_marks(fact),
        indented(&fact.text),
        evidence(&fact.evidence)
    )
}

fn evidence(items: &[String]) -> String {
    let lines = items.iter().map(|item| format!("\n    | evidence: {item}"));
    lines.collect()
}

fn agreement(decision: &DecisionFact) -> String {
    let votes = signers(decision.votes.iter().map(|vote| &vote.member));
    let batch = decision.batch.map_or(String::new(), |batch| {
        format!("\n    carried by the batch {}", batch.short())
    });
    format!(
        "{batch}\n    decided by {votes} in round {}, {}; {} of {} had to agree\n    charter in force: {}",
        decision.round, decision.time, decision.quorum, decision.voters, decision.charter
    )
}
