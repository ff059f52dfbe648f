//! Looks for refs that Git can take for a protected ref or a ref of the ledger. The gate refuses
//! new ones, but it cannot remove those that were there before it.

use super::findings::{Findings, Weight, Wording};
use crate::charter::Charter;
use crate::gate::mistaken_for;
use crate::quote::shell_word;
use crate::repo::{Repo, RepoError};

/// The most refs that a finding names. The next examination names the rest.
const MAX_NAMED: usize = 10;

/// Whose refs are examined.
#[derive(Clone, Copy)]
pub(super) enum RefsOf<'a> {
    /// Those of this repository.
    ThisRepository,
    /// Those of this remote.
    Remote(&'a str),
}

impl RefsOf<'_> {
    /// The command that removes a ref of this place.
    fn removal(self, name: &str) -> String {
        let name = shell_word(name);
        match self {
            Self::ThisRepository => format!("git update-ref -d {name}"),
            Self::Remote(remote) => format!("git push {} --delete {name}", shell_word(remote)),
        }
    }
}

/// Examines the refs with these names.
pub(super) fn examine_names<'a>(
    charter: &Charter,
    names: impl IntoIterator<Item = &'a str>,
    place: RefsOf<'_>,
    weight: Weight,
    findings: &mut Findings,
) {
    let misleading: Vec<_> = names
        .into_iter()
        .filter_map(|name| Some((name, mistaken_for(charter, name)?)))
        .take(MAX_NAMED)
        .collect();
    let described: Vec<_> = misleading
        .iter()
        .map(|(name, meant)| format!("{name} for {meant}"))
        .collect();
    let (on_remote, holds) = match place {
        RefsOf::ThisRepository => (
            String::new(),
            "Git can take no other ref here for a guarded one".to_owned(),
        ),
        RefsOf::Remote(remote) => (
            format!(" on {remote}"),
            format!("Git can take no other ref on {remote} for a guarded one"),
        ),
    };
    let missing = format!("Git can take refs{on_remote} for others");
    let removals: Vec<_> = misleading
        .iter()
        .map(|(name, _)| place.removal(name))
        .collect();
    let wording = Wording {
        holds: &holds,
        missing: &missing,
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
    let here = repo.list(&[])?;
    let names = here.keys().map(String::as_str);
    examine_names(
        charter,
        names,
        RefsOf::ThisRepository,
        Weight::Advised,
        findings,
    );
    // This check does not report an unreachable remote.
    if let Some(remote) = remote
        && let Ok(there) = repo.ls_remote(remote, &[])
    {
        let (names, place) = (there.keys().map(String::as_str), RefsOf::Remote(remote));
        examine_names(charter, names, place, Weight::Needed, findings);
    }
    Ok(())
}
