//! `git quorum check-proof`: checks a proof of a fault, without a repository or a network.

use std::path::PathBuf;

use git_quorum_audit::proof::CHECK_MEMORY;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::SHOWN;
use git_quorum_team::evidence::proof::{CheckProof, CheckedProof, check_proof};

use crate::cli::reply::reply;
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, texts};

/// Check a proof that a member broke the rules.
///
/// Needs no repository and no network. The file has the entries that convict the member, and
/// everything that they build on. The command checks every signature and computes every verdict.
///
/// Without --ledger the result is UNPINNED, because anybody can create a ledger that gives a
/// member's name another key. Exit status 0: the member is convicted. 7: nothing is proved, the
/// file is about another ledger, or UNPINNED.
#[derive(Debug, clap::Args)]
pub(crate) struct CheckProofArgs {
    /// The file, as `git quorum faults --prove ID -o FILE` writes it.
    file: PathBuf,
    /// The full id of the ledger, from a source that you trust.
    #[arg(long, value_name = "ID")]
    ledger: Option<String>,
    /// The memory limit for the check, in bytes. Entries that join many forks need much memory.
    #[arg(long, value_name = "BYTES", default_value_t = CHECK_MEMORY)]
    memory: usize,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum check-proof dave.proof --ledger ID",
    "Check what the file proves about a member of that ledger.",
)];

pub(crate) const DATA: Data = Data::of::<CheckedProof>();

pub(crate) fn run(args: CheckProofArgs) -> CommandResult {
    let request = CheckProof {
        file: args.file,
        ledger: args.ledger,
        memory: args.memory,
        limit: SHOWN,
    };
    reply(check_proof(&request)?, checked_text, refusal)
}

/// Why the result is negative.
fn refusal(checked: &CheckedProof) -> String {
    format!(
        "The proof is valid for ledger {}, but you have not said which ledger you trust.",
        checked.ledger
    )
}

pub(super) fn pin_state(pinned: bool) -> &'static str {
    if pinned { "as asked for" } else { "UNPINNED" }
}

fn checked_text(checked: &CheckedProof) -> Text {
    let pin = pin_state(checked.pinned);
    let convicted = with_commas(&checked.convicted);
    let mut lines = vec![
        Text::from(format!(
            "ledger {} ({pin}): {} entries, every signature checked",
            checked.ledger, checked.entries
        )),
        Text::of(Role::Bad, format!("convicted: {convicted}")),
    ];
    for fault in &checked.faults.shown {
        lines.push(texts::fault::line(fault));
        if let Some(key) = &fault.key {
            lines.push(Text::from(format!("    key {key}")));
        }
        lines.push(Text::from(format!("    charter {}", fault.fault.charter)));
        lines.extend(texts::fault::votes(fault));
    }
    lines.extend(Text::left_out(checked.faults.more, "more"));
    Text::lines(lines)
}
