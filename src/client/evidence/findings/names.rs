//! The findings about names: those that lead a reader of the repository away from the protected refs,
//! and those that nothing has.

use std::collections::BTreeMap;

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis};
use crate::audit::account::Account;
use crate::client::Result;
use crate::client::evidence::selection::Selection;
use crate::client::session::{Session, usual_remote};

pub(in crate::client::evidence) fn of_names(
    accounts: &[Account],
    selection: &Selection<'_>,
) -> Result<Vec<AuditFinding>> {
    let session = selection.session;
    let remote = usual_remote(&session.repo)?;
    let mut findings = of_shadows(session, accounts, remote.as_deref())?;
    if selection.names.is_empty() {
        findings.extend(of_default_branch(session, remote.as_deref())?);
    }
    // A pattern can cover a mistyped name.
    for name in &selection.names {
        if accounts.iter().all(|it| it.name != *name) {
            findings.push(AuditFinding::on(
                FindingKind::Missing,
                name,
                Basis::UnknownRef,
            ));
        }
    }
    Ok(findings)
}

/// Finds the refs that Git prefers to a protected branch, as in `git archive main`.
fn of_shadows(
    session: &Session,
    accounts: &[Account],
    remote: Option<&str>,
) -> Result<Vec<AuditFinding>> {
    let (_, charter) = session.charter()?;
    let mut shadowed = BTreeMap::new();
    for Account { name, .. } in accounts.iter().filter(|it| charter.protects(&it.name)) {
        if let Some(branch) = name.as_str().strip_prefix("refs/heads/") {
            let tracking = remote.map(|it| format!("{it}/{branch}"));
            for typed in tracking.into_iter().chain([branch.to_owned()]) {
                shadowed.insert(format!("refs/{typed}"), name);
                shadowed.insert(format!("refs/tags/{typed}"), name);
            }
        }
    }
    if shadowed.is_empty() {
        return Ok(Vec::new());
    }
    let mut findings = Vec::new();
    // Thousands of branches can be protected, so their names do not go into the listing.
    for (shadow, value) in session.repo.list(&["refs/"])? {
        if let Some(name) = shadowed.get(&shadow) {
            findings.push(AuditFinding {
                commits: vec![value],
                ..AuditFinding::on(FindingKind::Shadow, name, Basis::Shadow(shadow))
            });
        }
    }
    Ok(findings)
}

/// Returns `None` if the branch that new clones check out is protected, or is not known.
fn of_default_branch(session: &Session, remote: Option<&str>) -> Result<Option<AuditFinding>> {
    let repo = &session.repo;
    let mut branch = None;
    if repo.is_bare() {
        if let Some(head) = repo.head()?
            && repo.read(&head)?.is_some()
        {
            branch = Some(head);
        }
    } else if let Some(remote) = remote
        // An address has no remote-tracking branches.
        && repo.remote_exists(remote)?
    {
        let directory = format!("refs/remotes/{remote}/");
        let head = repo.read_value(&format!("{directory}HEAD"))?;
        if let Some(target) = head.and_then(|it| it.symbolic) {
            branch = target
                .strip_prefix(&directory)
                .map(|it| format!("refs/heads/{it}"));
        }
    }
    let Some(branch) = branch else {
        return Ok(None);
    };
    if crate::gate::is_protected(session.charter()?.1, &branch) {
        return Ok(None);
    }
    Ok(Some(AuditFinding::new(
        FindingKind::DefaultBranch,
        Basis::DefaultBranch(branch),
    )))
}
