//! `git quorum check-certificate`: verifies a certificate without the ledger.

use std::path::PathBuf;

use super::check_proof::pin_state;
use crate::cli::reply::reply;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, texts};
use crate::client::evidence::certificate::{
    CheckCertificate, CheckedCertificate, check_certificate,
};
use crate::wording::with_commas;

/// Check the certificate of a decision.
///
/// Needs no repository and no network. Without --charter the result is UNPINNED: anybody can make a
/// charter of their own keys. Exit status 7: too few members signed, or UNPINNED.
#[derive(Debug, clap::Args)]
pub struct CheckCertificateArgs {
    /// The file, as `git quorum certificate ID -o FILE` writes it.
    file: PathBuf,
    /// The full digest of the charter, from a source that you trust.
    #[arg(long, value_name = "DIGEST")]
    charter: Option<String>,
}

pub const EXAMPLES: Examples = &[(
    "git quorum check-certificate release.cert --charter DIGEST",
    "Check that a quorum of that charter decided it.",
)];

pub const DATA: Data = Data::of::<CheckedCertificate>();

pub fn run(args: CheckCertificateArgs) -> CommandResult {
    let request = CheckCertificate {
        file: args.file,
        charter: args.charter,
    };
    reply(check_certificate(&request)?, checked_text, refusal)
}

fn checked_text(checked: &CheckedCertificate) -> String {
    let agreed = &checked.agreed;
    let what = match (&agreed.name, &agreed.answer) {
        (Some(name), _) => format!(
            "{name} moves from {} to {}",
            texts::proposal::ref_value(agreed.from),
            texts::proposal::ref_value(agreed.to)
        ),
        (None, Some(answer)) => format!("the answer {answer:?}"),
        (None, None) => "a charter".to_owned(),
    };
    let pin = pin_state(checked.pinned);
    format!(
        "decided: {what}\n    proposal {} in round {}, ledger {}\n    signed by {}; {} make a quorum\n    charter {} ({pin})",
        agreed.proposal,
        agreed.round,
        agreed.ledger,
        with_commas(&agreed.signers),
        agreed.quorum,
        agreed.charter
    )
}

/// Why the result is negative.
fn refusal(checked: &CheckedCertificate) -> String {
    format!(
        "A quorum of charter {} signed this, but nothing says that this is the right charter.",
        checked.agreed.charter
    )
}
