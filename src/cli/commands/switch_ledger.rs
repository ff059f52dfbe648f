//! `git quorum switch-ledger`: going on with a new ledger.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::setup::switch_ledger::{ContinuedRef, Succeed, Successor, succeed};

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};

/// Switch to a new ledger when too few members are left to decide anything.
///
/// `git quorum init --succeeds WHY` creates the new ledger. Each clone and each gate accepts it for
/// itself. Without --accept the command only says what would change.
#[derive(Debug, clap::Args)]
pub(crate) struct SwitchLedgerArgs {
    /// The id of the new ledger; the first digits are enough. To go back, the id of the old one.
    ledger: String,
    /// Follow that ledger from now on.
    #[arg(long)]
    accept: bool,
    /// The remote that shows the new ledger [default: quorum.remote, or origin, or the only one].
    #[arg(long, value_name = "NAME", conflicts_with = "local")]
    remote: Option<String>,
    /// Do not contact a remote.
    #[arg(long)]
    local: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum switch-ledger 1f3a",
        "See who created the new ledger, why, and whom it leaves out.",
    ),
    (
        "git quorum switch-ledger 1f3a --accept",
        "Follow it: in your clone, or as the operator in the server's repository.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Successor>();

pub(crate) fn run(args: SwitchLedgerArgs) -> CommandResult {
    let request = Succeed {
        ledger: args.ledger,
        accept: args.accept,
        remote: args.remote,
        local: args.local,
    };
    let repo = shell::open_repo()?;
    reply(succeed(&repo, &shell::context(), &request)?, text, never)
}

fn text(successor: &Successor) -> Text {
    let (ledger, before) = (successor.ledger.short(), successor.before.short());
    let mut text = Text::from(match (successor.goes_back, successor.accepted) {
        (false, false) => format!("ledger {ledger} would continue ledger {before}"),
        (false, true) => format!("ledger {ledger} continues ledger {before}"),
        (true, false) => format!("this would go back from ledger {before} to ledger {ledger}"),
        (true, true) => format!("this repository is back at ledger {ledger}"),
    });
    text.push_str(&format!("\n    created by {}", successor.founder));
    text.push_str(&Untrusted(&successor.text).barred());
    text.push_str(&format!(
        "\n    keep their votes: {}",
        listed(&successor.staying)
    ));
    if !successor.leaving.is_empty() {
        let leaving = format!("\n    WITHOUT A VOTE: {}", with_commas(&successor.leaving));
        text = text.with(Role::Bad, leaving);
    }
    text.push_str(&texts::patch::indented(&successor.changes));
    for continued in &successor.refs {
        text.push_str(&continued_text(continued));
    }
    if !successor.accepted {
        text.push_str("\nnothing was changed");
    }
    text
}

fn listed(members: &BTreeSet<MemberName>) -> String {
    if members.is_empty() {
        "nobody".to_owned()
    } else {
        with_commas(members)
    }
}

fn continued_text(continued: &ContinuedRef) -> String {
    let value = continued
        .value
        .map_or("absent".to_owned(), |oid| oid.short());
    let decision = continued.decision.short();
    format!(
        "\n    {} goes on at {value}, decided as {decision}",
        continued.name
    )
}
