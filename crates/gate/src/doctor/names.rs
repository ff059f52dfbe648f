//! Looks for refs that Git can take for a protected ref or a ref of the ledger. The gate refuses
//! new ones, but it cannot remove those that were there before it.

use std::collections::BTreeMap;

use git_quorum_core::charter::Charter;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{Repo, RepoError};

use super::findings::{Findings, Weight, Wording};
use crate::mistaken_for;

/// The most refs that a finding names. The next examination names the rest.
const MAX_NAMED: usize = 10;

/// Examines the refs of a remote, or those of this repository if `remote` is `None`.
pub(super) fn examine_names(
    charter: &Charter,
    refs: &BTreeMap<String, Oid>,
    remote: Option<&str>,
    weight: Weight,
    findings: &mut Findings,
) {
    let misleading = refs
        .keys()
        .filter_map(|name| Some((name, mistaken_for(charter, name)?)));
    let (mut described, mut removals) = (Vec::new(), Vec::new());
    for (name, meant) in misleading.take(MAX_NAMED) {
        described.push(format!("{name} for {meant}"));
        let name = shell_word(name);
        removals.push(match remote {
            None => format!("git update-ref -d {name}"),
            Some(remote) => format!("git push {} --delete {name}", shell_word(remote)),
        });
    }
    let wording = match remote {
        None => Wording {
            holds: "no ref here has a name that Git could mistake for a protected one",
            missing: "Git could mistake these refs for protected ones",
        },
        Some(remote) => Wording {
            holds: &format!(
                "no ref on {remote} has a name that Git could mistake for a protected one"
            ),
            missing: &format!("Git could mistake these refs on {remote} for protected ones"),
        },
    };
    let mend = removals.join(" && ");
    findings.expect_none("misleading-refs", weight, &described, wording, &mend);
}

/// Examines the refs of a clone and those of its remote.
pub(super) fn examine_clone_names(
    repo: &Repo,
    charter: &Charter,
    remote: Option<&str>,
    findings: &mut Findings,
) -> Result<(), RepoError> {
    examine_names(charter, &repo.list(&[])?, None, Weight::Advised, findings);
    // This check does not report an unreachable remote.
    if let Some(remote) = remote
        && let Ok(there) = repo.ls_remote(remote, &[])
    {
        examine_names(charter, &there, Some(remote), Weight::Needed, findings);
    }
    Ok(())
}
