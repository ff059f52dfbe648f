//! Entries and their statements for people.

use crate::client::entry::EntryView;
use crate::client::excerpt::start_of;
use crate::ledger::{Statement, Verdict};
use crate::quote::indented;

/// The ids of an entry, its author and its time.
pub fn head(entry: &EntryView) -> String {
    format!(
        "entry {}\ncommit {}\n{} number {}, {}",
        entry.id, entry.commit, entry.member, entry.seq, entry.time
    )
}

/// An entry: a head, and a line for each statement.
pub fn lines(entry: &EntryView) -> String {
    let mut text = head(entry);
    for (number, statement) in entry.statements.iter().enumerate() {
        let mut discounts = entry.discounted.iter();
        let discount = discounts.find(|discount| discount.statement == number);
        let verdict = discount.map_or(String::new(), |discount| {
            format!("  (does not count: {})", discount.reason)
        });
        text.push_str(&format!("\n  {}{verdict}", statement_text(statement)));
    }
    text
}

/// What an entry says, in one line.
pub fn summary(entry: &EntryView) -> String {
    let texts = entry.statements.iter().map(statement_text);
    let said = Vec::from_iter(texts.map(|text| start_of(&text, usize::MAX)));
    if !said.is_empty() {
        said.join("; ")
    } else if entry.seq == 0 {
        "creates the ledger".to_owned()
    } else if entry.own_parents > 1 {
        "joins a fork".to_owned()
    } else {
        "relays entries of others".to_owned()
    }
}

/// A statement. The first line says what it does; more lines hold its text.
pub fn statement_text(statement: &Statement) -> String {
    match statement {
        Statement::Propose(s) => format!("proposes {}: {}", s.name, s.title),
        Statement::ProposeCharter(s) => format!("proposes a charter: {}", s.title),
        Statement::Ask(s) => {
            let options = s
                .options
                .iter()
                .map(|option| format!("\n    option: {option}"));
            let reading = s.reading.iter().map(|r| format!("\n    until then: {r}"));
            let more: String = options.chain(reading).collect();
            format!("asks {}: {}{}{more}", s.slug, s.title, indented(&s.text))
        }
        Statement::ProposeAnswer(s) => {
            let (question, text) = (s.question.short(), indented(&s.text));
            format!(
                "proposes the answer to question {question}: {}{text}",
                s.title
            )
        }
        Statement::Review(s) => {
            let verdict = match s.verdict {
                Verdict::Approve => "approves",
                Verdict::Reject => "rejects",
                Verdict::Abstain => "abstains on",
            };
            format!(
                "{verdict} {}{}{}",
                s.proposal.short(),
                indented(&s.text),
                evidence(&s.evidence)
            )
        }
        Statement::Check(s) => {
            let result = if s.passed { "passes" } else { "fails" };
            let log = s
                .log
                .map_or(String::new(), |log| format!("\n    log: SHA-256 {log}"));
            format!(
                "reports that {} {result} on {}{}{}{log}",
                s.name,
                s.proposal.short(),
                indented(&s.text),
                evidence(&s.evidence)
            )
        }
        Statement::Comment(s) => format!("comments on {}{}", s.proposal.short(), indented(&s.text)),
        Statement::Override(s) => format!("overrides the quorum on {}", s.proposal.short()),
        Statement::Overrule(s) => format!("overrules {} on {}", s.member, s.proposal.short()),
        Statement::Withdraw(s) => format!("withdraws {}", s.proposal.short()),
        Statement::Prevote(s) => format!("prevotes {} in round {}", s.proposal.short(), s.round),
        Statement::Precommit(s) => {
            format!("precommits {} in round {}", s.proposal.short(), s.round)
        }
    }
}

/// Evidence, one item a line.
pub fn evidence(items: &[String]) -> String {
    let lines = items.iter().map(|item| format!("\n    evidence: {item}"));
    lines.collect()
}
