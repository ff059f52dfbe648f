//! Entries and their statements for people.

use crate::audit::evidence_line::{MaintainerAct, NoCi};
use crate::charter::MemberName;
use crate::client::changes::forge::relayed::Relayed;
use crate::client::changes::messages::notice_format::NoticeKind;
use crate::client::entry::EntryView;
use crate::client::excerpt::start_of;
use crate::client::session::witnesses::is_witness_name;
use crate::ledger::{Acknowledge, CheckReport, ForgeStatement, Statement, Verdict};
use crate::quote::{self, indented};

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
        text.push_str(&format!(
            "\n  {}{verdict}",
            statement_text(&entry.member, statement)
        ));
    }
    text
}

/// What an entry says, in one line.
pub fn summary(entry: &EntryView) -> String {
    let texts = entry
        .statements
        .iter()
        .map(|it| statement_text(&entry.member, it));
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
pub fn statement_text(member: &MemberName, statement: &Statement) -> String {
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
            let id = s.proposal.short();
            let said = match Relayed::of(member, s) {
                Some(relayed) => format!("records for {id}: {relayed}"),
                None => format!("{verdict} {id}"),
            };
            format!("{said}{}{}", indented(&s.text), evidence(&s.evidence))
        }
        Statement::Check(s) => {
            let result = check_result(s);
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
        Statement::Comment(s) => match NoticeKind::of(&s.text) {
            Some(kind) if kind.is_about_attendance() && is_witness_name(member) => {
                format!("notes on {}: {}", s.proposal.short(), quote::line(&s.text))
            }
            _ => format!("comments on {}{}", s.proposal.short(), indented(&s.text)),
        },
        Statement::Override(s) => format!("overrides the quorum on {}", s.proposal.short()),
        Statement::Overrule(s) => format!("overrules {} on {}", s.member, s.proposal.short()),
        Statement::Withdraw(s) => format!("withdraws {}", s.proposal.short()),
        Statement::Prevote(s) => format!("prevotes {} in round {}", s.proposal.short(), s.round),
        Statement::Precommit(s) => {
            format!("precommits {} in round {}", s.proposal.short(), s.round)
        }
        Statement::Forge(s) => forge_text(s),
    }
}

fn forge_text(statement: &ForgeStatement) -> String {
    match statement {
        ForgeStatement::Request(s) => {
            let what = s.proposal.map_or("it".to_owned(), |id| id.short());
            format!("binds {what} to pull request #{} by {}", s.number, s.login)
        }
        ForgeStatement::Tip(s) => {
            let found = format!("finds {} at {}", s.name, s.commit.short());
            match (s.proposal, &s.head) {
                (Some(id), Some(head)) => {
                    format!(
                        "{found}, and clears head {} for {}",
                        head.commit.short(),
                        id.short()
                    )
                }
                _ => found,
            }
        }
        ForgeStatement::Revoke(s) => {
            let verb = if s.veto { "vetoes" } else { "revokes" };
            let text = indented(&s.text);
            format!(
                "{verb} {} after {}{text}",
                s.proposal.short(),
                s.commit.short()
            )
        }
        ForgeStatement::Receipt(s) => format!(
            "reports that {} was merged as {}..{}",
            s.proposal.short(),
            s.before.short(),
            s.after.short()
        ),
        ForgeStatement::Acknowledge(s) => acknowledgement_text(s),
        _ => "makes a statement that this program cannot show".to_owned(),
    }
}

fn acknowledgement_text(statement: &Acknowledge) -> String {
    let mut text = format!("acknowledges the gaps of {}", statement.name);
    if let Some(from) = statement.from {
        text += &format!(" after {}", from.short());
    }
    if let Some(to) = statement.to {
        text += &format!(" up to {}", to.short());
    }
    for path in &statement.paths {
        text += &format!("\n    path: {}", path.as_str());
    }
    text + &indented(&statement.text)
}

/// Evidence, one item a line.
pub fn evidence(items: &[String]) -> String {
    let lines = items.iter().map(|item| format!("\n    evidence: {item}"));
    lines.collect()
}

/// Completes "reports that the check".
pub(super) fn check_result(report: &CheckReport) -> &'static str {
    if !report.passed {
        "fails"
    } else if NoCi::of(&report.evidence).is_some() {
        "needs no run"
    } else if MaintainerAct::all_in(&report.evidence).is_empty() {
        "passes"
    } else {
        "is waived"
    }
}
