//! Who judged and decided a proposal, for people.

use std::iter::once;

use git_quorum_audit::evidence_line::{MaintainerAct, NoCi};
use git_quorum_core::consensus::{ConditionKind, ConditionReport};
use git_quorum_core::ledger::{Round, Verdict};
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{
    approved_by, kind_name, override_clause, trust_clause, with_and, with_commas, with_or,
};
use git_quorum_team::Bounded;
use git_quorum_team::changes::messages::repeated::Repeated;
use git_quorum_team::changes::reading::merged::MergeFact;
use git_quorum_team::evidence::amendments::{AmendmentFact, ObjectionFact};
use git_quorum_team::evidence::facts::{
    CheckFact, DecisionFact, ProposalFacts, ReviewFact, Signer,
};

use crate::cli::report::document::{Cell, Event, Link};
use crate::cli::style::{Role, Text};
use crate::cli::texts;

/// A proposal with its reviews, reports, requirements and votes, in a few lines each.
pub(crate) fn lines(facts: &ProposalFacts) -> Text {
    let (role, state) = if facts.decision.is_some() {
        (Role::Good, "decided")
    } else {
        (Role::Pending, "not decided")
    };
    let mut text = Text::of(Role::Id, facts.proposal.short())
        .with(Role::Plain, "  ")
        .with(role, state);
    text.push_str(&format!(
        "  {:#}  {}",
        facts.subject,
        Untrusted(&facts.title).last_field()
    ));
    text.push_str(&Untrusted(&facts.text).barred());
    Text::lines(once(text).chain(events(facts, Times::Hidden).iter().map(Event::text)))
}

/// Whether each review and report names its time.
#[derive(Clone, Copy)]
pub(crate) enum Times {
    Hidden,
    Shown,
}

impl Times {
    fn clause(self, time: &str) -> String {
        match self {
            Self::Hidden => String::new(),
            Self::Shown => format!(", {time}"),
        }
    }
}

/// What members did with a proposal, from its first version to the votes.
pub(crate) fn events(facts: &ProposalFacts, times: Times) -> Vec<Event> {
    let by = signer(&facts.proposer);
    let mut events = vec![Event::new(format!("proposed by {by}, {}", facts.proposed))];
    if let Some(member) = &facts.renewed_by {
        events.push(Event::new(format!("renewed by {member}")));
    }
    events.extend(cherry_pick_words(facts).map(Event::new));
    if facts.rewrite {
        events.push(Event::bad("REWRITES HISTORY".to_owned()));
    }
    for repeated in facts.distinct_reviews() {
        events.push(review(facts, &repeated, times));
    }
    events.extend(exception_words(facts).into_iter().map(Event::bad));
    events.extend(facts.merges.iter().map(merge_words).map(Event::new));
    for repeated in Repeated::all_in(&facts.checks) {
        events.push(check(&repeated, times));
    }
    if facts
        .decision
        .as_ref()
        .is_some_and(|decision| decision.trusted)
    {
        events.push(Event::new(
            "it needs no approval, because it changes only trusted paths".to_owned(),
        ));
    } else if let Some(rule) = &facts.rule {
        let holders = with_or(&rule.holders);
        events.push(Event::new(format!(
            "it needs the approval of {} ({holders})",
            rule.text
        )));
    }
    for condition in &facts.conditions {
        if condition.kind != ConditionKind::Quorum {
            events.push(Event::new(condition_words(facts, condition)));
        }
    }
    events.extend(facts.decision.iter().flat_map(agreement));
    events
}

/// What a tool merged, in one further line for each change.
pub(crate) fn merge_lines(merges: &[MergeFact]) -> String {
    texts::patch::indented(&Vec::from_iter(merges.iter().map(merge_words)))
}

/// What a tool merged, who approved the change, and which checks passed on the result.
pub(crate) fn merge_words(fact: &MergeFact) -> String {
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
    let approved = approved_by(&fact.approvals, &fact.overridden_by) + &trust_clause(fact.trusted);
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
pub(crate) fn cherry_pick_words(facts: &ProposalFacts) -> Option<String> {
    let commit = facts.cherry_pick?.short();
    Some(format!(
        "cherry-picked as {commit}, whose Git author is only a claim"
    ))
}

/// The overrides, overrulings and standing objections of a change. The caller quotes them, because
/// they end with the words of members.
pub(crate) fn exception_words(facts: &ProposalFacts) -> Vec<String> {
    let overrides = facts.overrides.iter().map(override_words);
    let overrulings = facts.overrulings.iter().map(overruling_words);
    let objections = facts.objections.iter().map(objection_words);
    overrides.chain(overrulings).chain(objections).collect()
}

pub(crate) fn override_words(fact: &AmendmentFact) -> String {
    let mut text = format!("OVERRIDE by {}", fact.member);
    if !fact.over.is_empty() {
        text += &format!(", over the rejection by {}", with_commas(&fact.over));
    }
    text + &timing_and_reason(fact.known_to_votes, &fact.reason)
}

pub(crate) fn overruling_words(fact: &AmendmentFact) -> String {
    let rest = timing_and_reason(fact.known_to_votes, &fact.reason);
    format!(
        "{} OVERRULED {}{rest}",
        fact.member,
        with_commas(&fact.over)
    )
}

pub(crate) fn objection_words(fact: &ObjectionFact) -> String {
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
    format!("{timing}{colon}{}", Untrusted(reason).last_field())
}

/// Says that a decision rests on an override or on trusted paths, and who approved only afterwards.
/// Empty otherwise.
pub(crate) fn grounds_clause(decision: &DecisionFact) -> String {
    let mut text = override_clause(&decision.overridden_by) + &trust_clause(decision.trusted);
    if !decision.approved_later.is_empty() {
        text += &format!(
            "; {} approved only afterwards",
            with_commas(&decision.approved_later)
        );
    }
    text
}

/// A member with its kind and its fault domain, if the domain has another name.
pub(crate) fn signer(signer: &Signer) -> String {
    let kind = signer.kind.map(kind_name);
    let domain = signer.domain.as_ref().filter(|d| **d != signer.name);
    match (kind, domain) {
        (Some(kind), Some(domain)) => format!("{} ({kind}, domain {domain})", signer.name),
        (Some(kind), None) => format!("{} ({kind})", signer.name),
        (None, _) => signer.name.to_string(),
    }
}

/// Members in a row.
pub(crate) fn signers<'a>(signers: impl IntoIterator<Item = &'a Signer>) -> String {
    with_commas(signers.into_iter().map(|signer| &signer.name))
}

fn review(facts: &ProposalFacts, repeated: &Repeated<'_, ReviewFact>, times: Times) -> Event {
    let fact = repeated.first;
    let is_taken_back = facts.is_taken_back(fact);
    let earlier = facts.reviews.iter().take_while(|it| it.entry != fact.entry);
    let previous = earlier.filter(|it| it.member == fact.member).last();
    let verb = match fact.verdict {
        Verdict::Approve if previous.is_some_and(|it| it.verdict == Verdict::Approve) => {
            "approved again"
        }
        Verdict::Approve => "approved",
        Verdict::Reject => "REJECTED",
        Verdict::Abstain => "abstained:",
    };
    let silent = if fact.is_silent() {
        ", without a comment"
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
    let time = times.clause(&fact.time);
    Event {
        words: format!("{verdict}{}{silent}{taken_back}{time}", repeated.also()).into(),
        is_bad: is_taken_back || fact.verdict == Verdict::Reject,
        quote: with_evidence(&fact.text, &fact.evidence),
    }
}

/// A requirement or check. Says so if the pass of an author counted.
fn condition_words(facts: &ProposalFacts, condition: &ConditionReport) -> String {
    let mut own = facts.counted_passes();
    own.retain(|pass| pass.by_author && condition.name.as_ref() == Some(&pass.name));
    let has_passed = condition.satisfied && condition.kind == ConditionKind::Check;
    match (own.first(), &condition.name) {
        (None, Some(name)) if has_passed && condition.taken_back.is_empty() => format!(
            "the check {name} has enough passes, from {}",
            with_and(&condition.by)
        ),
        (Some(pass), _) if has_passed => format!(
            "check {}: satisfied on the batch by {}; AN AUTHOR COUNTED: {}",
            pass.name,
            with_commas(&condition.by),
            signers(own.iter().map(|pass| &pass.member))
        ),
        _ => texts::proposal::condition_words(condition),
    }
}

/// Returns the verb for a report that satisfies its check. Only a run can have "passed".
pub(crate) fn pass_verb(fact: &CheckFact) -> &'static str {
    if NoCi::of(&fact.evidence).is_some() {
        "needed no run"
    } else if MaintainerAct::all_in(&fact.evidence).is_empty() {
        "passed"
    } else {
        "was waived"
    }
}

/// What weakens a pass, as words that follow "passed". Empty if nothing does.
pub(crate) fn check_marks(fact: &CheckFact) -> &'static str {
    match (fact.by_hand, fact.by_author) {
        (true, true) => " (BY HAND, from an author)",
        (true, false) => " (BY HAND)",
        (false, true) => " (from an author)",
        (false, false) if NoCi::of(&fact.evidence).is_some() => " (NO CI RAN)",
        (false, false) => "",
    }
}

fn check(repeated: &Repeated<'_, CheckFact>, times: Times) -> Event {
    let fact = repeated.first;
    let result = if fact.passed {
        pass_verb(fact)
    } else {
        "FAILED"
    };
    // A person's tool signs results by itself, so the kind of the member would mislead.
    let by = format!("{}{}", fact.member.name, repeated.also());
    let marks = check_marks(fact);
    let time = times.clause(&fact.time);
    Event {
        words: format!(
            "the check {} {result}{marks}, signed with the key of {by}{time}",
            fact.name
        )
        .into(),
        is_bad: !fact.passed,
        quote: with_evidence(&fact.text, &fact.evidence),
    }
}

fn with_evidence(text: &str, evidence: &[String]) -> String {
    let reasons = text.lines().map(|line| format!("{line}\n"));
    let items = evidence.iter().map(|item| format!("evidence: {item}\n"));
    reasons.chain(items).collect()
}

fn agreement(decision: &DecisionFact) -> impl Iterator<Item = Event> {
    let batch = decision.batch.map(|batch| Cell {
        text: format!("carried by the batch {}", batch.short()),
        link: Some(Link::Decision(batch)),
    });
    let round = match decision.round {
        Round::FIRST => String::new(),
        later => format!(" in round {later}"),
    };
    let votes = format!(
        "confirmed by the automatic votes of {}{round}, {}; {} of {} votes were needed{}",
        signers(decision.votes.iter().map(|vote| &vote.member)),
        decision.time,
        decision.quorum,
        decision.voters,
        grounds_clause(decision)
    );
    let charter = format!("decided under the charter {}", decision.charter.short());
    let lines = batch.into_iter().chain([votes, charter].map(Cell::from));
    lines.map(Event::new)
}
