//! Who judged and decided a proposal, for people.

use crate::audit::evidence_line::{MaintainerAct, NoCi};
use crate::cli::style::{Role, Text};
use crate::cli::texts;
use crate::client::Bounded;
use crate::client::changes::forge::repeated::Repeated;
use crate::client::changes::merged::MergeFact;
use crate::client::evidence::amendments::{AmendmentFact, ObjectionFact};
use crate::client::evidence::decision_record::{
    CheckFact, DecisionFact, Dossier, ReviewFact, Signer,
};
use crate::consensus::{ConditionKind, ConditionReport};
use crate::ledger::Verdict;
use crate::quote::{self, indented};
use crate::wording::{approved_by, kind_name, override_clause, with_commas};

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
    if let Some(member) = &dossier.renewed_by {
        text.push_str(&format!("\n    renewed by {member}"));
    }
    if let Some(words) = cherry_pick_words(dossier) {
        text.push_str(&format!("\n    {words}"));
    }
    if dossier.rewrite {
        text.push_str("\n    REWRITES HISTORY");
    }
    for repeated in dossier.distinct_reviews() {
        text.push_str(&review(&repeated, dossier.is_taken_back(repeated.first)));
    }
    for words in exception_words(dossier) {
        text = text.with(Role::Bad, format!("\n    {}", quote::line(&words)));
    }
    text.push_str(&merge_lines(&dossier.merges));
    for repeated in Repeated::all_in(&dossier.checks) {
        text.push_str(&check_line(&repeated));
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
    texts::patch::indented(&Vec::from_iter(merges.iter().map(merge_words)))
}

/// What a tool merged, who approved the change, and which checks passed on the result.
pub fn merge_words(fact: &MergeFact) -> String {
    let mut parts = Vec::new();
    if !fact.files.shown.is_empty() {
        parts.push(format!("a tool merged lines of {}", files(&fact.files)));
    }
    if !fact.lists.is_empty() {
        parts.push(format!(
            "as lists, where insertions at one place both stay: {}",
            quote::paths(&fact.lists)
        ));
    }
    if let Some(left_out) = &fact.left_out {
        parts.push(format!(
            "a tool left out {}, whose edits the ref had already",
            files(left_out)
        ));
    }
    let approved = approved_by(&fact.approvals, &fact.overridden_by);
    parts.push(format!("change {} {approved}", fact.change_id.short()));
    let mut text = parts.join("; ");
    for (check, by) in &fact.checks {
        text.push_str(&format!(
            "; check {check} passed on the result ({})",
            with_commas(by)
        ));
    }
    if fact.checks.is_empty() {
        text.push_str("; no check has passed on the result");
    }
    text
}

fn files(files: &Bounded<String>) -> String {
    match files.more {
        0 => quote::paths(&files.shown),
        more => format!("{} and {more} more files", quote::paths(&files.shown)),
    }
}

/// The cherry-pick of a change. `None` if it has none.
pub fn cherry_pick_words(dossier: &Dossier) -> Option<String> {
    let commit = dossier.cherry_pick?.short();
    Some(format!(
        "cherry-picked as {commit}, whose Git author is only a claim"
    ))
}

/// The overrides, overrulings and standing objections of a change. The caller quotes them, because
/// they end with the words of members.
pub fn exception_words(dossier: &Dossier) -> Vec<String> {
    let overrides = dossier.overrides.iter().map(override_words);
    let overrulings = dossier.overrulings.iter().map(overruling_words);
    let objections = dossier.objections.iter().map(objection_words);
    overrides.chain(overrulings).chain(objections).collect()
}

pub fn override_words(fact: &AmendmentFact) -> String {
    let mut text = format!("OVERRIDE by {}", fact.member);
    if !fact.over.is_empty() {
        text += &format!(", over the rejection by {}", with_commas(&fact.over));
    }
    text + &timing_and_reason(fact.known_to_votes, &fact.reason)
}

pub fn overruling_words(fact: &AmendmentFact) -> String {
    let rest = timing_and_reason(fact.known_to_votes, &fact.reason);
    format!(
        "{} OVERRULED {}{rest}",
        fact.member,
        with_commas(&fact.over)
    )
}

pub fn objection_words(fact: &ObjectionFact) -> String {
    let rest = timing_and_reason(fact.known_to_votes, &fact.reason);
    format!(
        "OBJECTION STANDS: {} rejected {}{rest}",
        fact.member,
        fact.rejected.short()
    )
}

fn timing_and_reason(is_known_to_votes: bool, reason: &str) -> String {
    let timing = if is_known_to_votes {
        ""
    } else {
        " (no deciding vote knew this)"
    };
    let colon = if reason.is_empty() { "" } else { ": " };
    format!("{timing}{colon}{reason}")
}

/// Says that a decision rests on an override, and who approved only afterwards. Empty otherwise.
pub fn grounds_clause(decision: &DecisionFact) -> String {
    let mut text = override_clause(&decision.overridden_by);
    if !decision.approved_later.is_empty() {
        text += &format!(
            "; {} approved only afterwards",
            with_commas(&decision.approved_later)
        );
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
    with_commas(signers.into_iter().map(|signer| &signer.name))
}

fn review(repeated: &Repeated<'_, ReviewFact>, is_taken_back: bool) -> String {
    let fact = repeated.first;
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
        ", RETRACTED later"
    } else {
        ""
    };
    let verdict = match fact.relayed() {
        Some(relayed) => relayed.to_string(),
        None => format!("{verb} by {}", signer(&fact.member)),
    };
    let evidence = evidence(&fact.evidence);
    format!(
        "\n    {verdict}{}{silent}{taken_back}{}{evidence}",
        repeated.also(),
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
            with_commas(&condition.by),
            signers(own.iter().map(|pass| &pass.member))
        ),
        _ => texts::proposal::conditions(std::slice::from_ref(condition)),
    }
}

/// Returns the verb for a report that satisfies its check. Only a run can have "passed".
pub fn pass_verb(fact: &CheckFact) -> &'static str {
    if NoCi::of(&fact.evidence).is_some() {
        "needed no run"
    } else if MaintainerAct::all_in(&fact.evidence).is_empty() {
        "passed"
    } else {
        "was waived"
    }
}

/// What weakens a pass, as words that follow "passed". Empty if nothing does.
pub fn check_marks(fact: &CheckFact) -> &'static str {
    match (fact.by_hand, fact.by_author) {
        (true, true) => " (BY HAND, from an author)",
        (true, false) => " (BY HAND)",
        (false, true) => " (from an author)",
        (false, false) if NoCi::of(&fact.evidence).is_some() => " (NO CI RAN)",
        (false, false) => "",
    }
}

fn check_line(repeated: &Repeated<'_, CheckFact>) -> String {
    let fact = repeated.first;
    let result = if fact.passed {
        pass_verb(fact)
    } else {
        "FAILED"
    };
    let by = signer(&fact.member) + &repeated.also();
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
        "{batch}\n    automatic votes of {votes} in round {}, {}; {} of {} were needed{}\n    charter in force: {}",
        decision.round,
        decision.time,
        decision.quorum,
        decision.voters,
        grounds_clause(decision),
        decision.charter
    )
}
