//! Entries and their statements for people.

use git_quorum_audit::evidence_line::{MaintainerAct, NoCi};
use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::{Acknowledge, CheckReport, ForgeStatement, Statement, Verdict};
use git_quorum_repository::quote::Untrusted;
use git_quorum_team::changes::messages::notice_format::NoticeKind;
use git_quorum_team::changes::messages::relayed::Relayed;
use git_quorum_team::entry::EntryView;
use git_quorum_team::excerpt::start_of;
use git_quorum_team::session::witnesses::is_witness_name;

/// The ids of an entry, its author and its time.
pub(crate) fn head(entry: &EntryView) -> String {
    format!(
        "entry {}\ncommit {}\n{} number {}, {}",
        entry.id, entry.commit, entry.member, entry.seq, entry.time
    )
}

/// An entry: a head, and a line for each statement.
pub(crate) fn lines(entry: &EntryView) -> String {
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
pub(crate) fn summary(entry: &EntryView) -> String {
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
pub(crate) fn statement_text(member: &MemberName, statement: &Statement) -> String {
    match statement {
        Statement::Propose(s) => {
            format!("proposes {}: {}", s.name, Untrusted(&s.title).last_field())
        }
        Statement::ProposeCharter(s) => {
            format!("proposes a charter: {}", Untrusted(&s.title).last_field())
        }
        Statement::Ask(s) => {
            let options = s
                .options
                .iter()
                .map(|option| format!("\n    option: {}", Untrusted(option).last_field()));
            let reading = s
                .reading
                .iter()
                .map(|r| format!("\n    until then: {}", Untrusted(r).last_field()));
            let more: String = options.chain(reading).collect();
            format!(
                "asks {}: {}{}{more}",
                s.slug,
                Untrusted(&s.title).last_field(),
                Untrusted(&s.text).barred()
            )
        }
        Statement::ProposeAnswer(s) => {
            let question = s.question.short();
            let text = Untrusted(&s.text).barred();
            format!(
                "proposes the answer to question {question}: {}{text}",
                Untrusted(&s.title).last_field()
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
            format!(
                "{said}{}{}",
                Untrusted(&s.text).barred(),
                evidence(&s.evidence)
            )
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
                Untrusted(&s.text).barred(),
                evidence(&s.evidence)
            )
        }
        Statement::Comment(s) => match NoticeKind::of(&s.text) {
            Some(kind) if kind.is_about_attendance() && is_witness_name(member) => {
                format!(
                    "notes on {}: {}",
                    s.proposal.short(),
                    Untrusted(&s.text).last_field()
                )
            }
            _ => format!(
                "comments on {}{}",
                s.proposal.short(),
                Untrusted(&s.text).barred()
            ),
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
            let text = Untrusted(&s.text).barred();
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
    text + &Untrusted(&statement.text).barred()
}

/// Evidence, one item a line.
pub(crate) fn evidence(items: &[String]) -> String {
    let mut text = String::new();
    for item in items {
        // Programs write evidence as `key: value`.
        let shown = match item.split_once(": ") {
            Some((key, value))
                if key
                    .chars()
                    .all(|it| it.is_ascii_lowercase() || " -".contains(it)) =>
            {
                format!("{key}: {}", Untrusted(value).last_field())
            }
            _ => Untrusted(item).last_field(),
        };
        text += &format!("\n    evidence: {shown}");
    }
    text
}

/// Completes "reports that the check".
pub(crate) fn check_result(report: &CheckReport) -> &'static str {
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
