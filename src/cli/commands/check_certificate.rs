//! `git quorum check-certificate`: verifies a certificate without the ledger.

use std::path::PathBuf;

use git_quorum_audit::certificate::Agreed;
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::evidence::certificate::{
    CheckCertificate, Checked, CheckedCertificate, CheckedClearance, LIMITS_OF_A_CLEARANCE,
    check_certificate,
};

use super::check_proof::pin_state;
use crate::cli::reply::reply;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, texts};

/// Check the certificate of a decision.
///
/// Needs no repository and no network. Without --charter the result is UNPINNED: anybody can make a
/// charter of their own keys. Exit status 7: too few members signed, or UNPINNED.
///
/// The certificate of a pull request proves only that a quorum cleared its change. The output then
/// begins with "cleared", and its JSON has the field `clearance`.
#[derive(Debug, clap::Args)]
pub(crate) struct CheckCertificateArgs {
    /// The file, as `git quorum certificate ID -o FILE` writes it.
    file: PathBuf,
    /// The full digest of the charter, from a source that you trust.
    #[arg(long, value_name = "DIGEST")]
    charter: Option<String>,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum check-certificate release.cert --charter DIGEST",
    "Check that a quorum of that charter decided it.",
)];

pub(crate) const DATA: Data = Data::either::<CheckedCertificate, CheckedClearance>();

pub(crate) fn run(args: CheckCertificateArgs) -> CommandResult {
    let request = CheckCertificate {
        file: args.file,
        charter: args.charter,
    };
    reply(check_certificate(&request)?, checked_text, refusal)
}

fn checked_text(checked: &Checked) -> String {
    match checked {
        Checked::Agreement(CheckedCertificate { agreed, pinned }) => {
            format!("decided: {}{}", decided(agreed), signers(agreed, *pinned))
        }
        Checked::Clearance(CheckedClearance { clearance, pinned }) => format!(
            "cleared: the change from {} to {} may be merged into {}{}\n{LIMITS_OF_A_CLEARANCE}",
            texts::proposal::ref_value(clearance.from),
            texts::proposal::ref_value(clearance.to),
            quote::line(clearance.name.as_deref().unwrap_or_default()),
            signers(clearance, *pinned)
        ),
    }
}

fn decided(agreed: &Agreed) -> String {
    match (&agreed.name, &agreed.answer) {
        (Some(name), _) => format!(
            "{name} moves from {} to {}",
            texts::proposal::ref_value(agreed.from),
            texts::proposal::ref_value(agreed.to)
        ),
        (None, Some(answer)) => format!("the answer {answer:?}"),
        (None, None) => "a charter".to_owned(),
    }
}

fn signers(agreed: &Agreed, is_pinned: bool) -> String {
    let pin = pin_state(is_pinned);
    format!(
        "\n    proposal {} in round {}, ledger {}\n    signed by {}; {} make a quorum\n    charter {} ({pin})",
        agreed.proposal,
        agreed.round,
        agreed.ledger,
        with_commas(&agreed.signers),
        agreed.quorum,
        agreed.charter
    )
}

/// Why the result is negative.
fn refusal(checked: &Checked) -> String {
    let charter = match checked {
        Checked::Agreement(checked) => checked.agreed.charter,
        Checked::Clearance(checked) => checked.clearance.charter,
    };
    format!(
        "A quorum of charter {charter} signed this, but nothing says that this is the right charter."
    )
}
