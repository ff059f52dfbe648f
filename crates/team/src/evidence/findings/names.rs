//! The findings about names: those that lead a reader of the repository away from the protected refs,
//! and those that nothing has.

use std::collections::BTreeMap;

use git_quorum_audit::account::{Account, Books};
use git_quorum_core::id::Oid;
use git_quorum_gate::is_protected;
use git_quorum_repository::repo::{Ancestry, Repo};

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis};
use crate::Result;
use crate::evidence::selection::Selection;
use crate::session::refresh::Refresh;
use crate::session::{Session, usual_remote};

pub(in crate::evidence) fn of_names(
    books: &Books<'_>,
    accounts: &[Account],
    selection: &Selection<'_>,
    fetched: &Refresh,
) -> Result<Vec<AuditFinding>> {
    let session = selection.session;
    let server = Server::of(&session.repo)?;
    let mut findings = of_shadows(session, books, accounts, &server)?;
    if selection.names.is_empty() {
        findings.extend(of_head(session, books, &server, fetched)?);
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

/// Where this repository shows the branches that others clone.
enum Server {
    /// It is bare, so they are its own.
    Here,
    /// They are the remote-tracking branches of this remote.
    Remote(String),
    /// Its remote is an address, or it has none.
    Unknown,
}

impl Server {
    fn of(repo: &Repo) -> Result<Self> {
        Ok(match usual_remote(repo)? {
            _ if repo.is_bare() => Self::Here,
            Some(remote) if repo.remote_exists(&remote)? => Self::Remote(remote),
            _ => Self::Unknown,
        })
    }

    /// Returns the full name that one of the server's branches has here.
    fn branch(&self, name: &str) -> Option<String> {
        match self {
            Self::Here => Some(format!("refs/heads/{name}")),
            Self::Remote(remote) => Some(format!("refs/remotes/{remote}/{name}")),
            Self::Unknown => None,
        }
    }
}

/// Finds the refs that Git prefers to protected ones: a tag to a branch, as in `git archive main`,
/// and a branch to a tag, as in `git clone --branch v1`.
fn of_shadows(
    session: &Session,
    books: &Books<'_>,
    accounts: &[Account],
    server: &Server,
) -> Result<Vec<AuditFinding>> {
    let (_, charter) = session.charter()?;
    let remote = usual_remote(&session.repo)?;
    let mut over_branches = BTreeMap::new();
    let mut over_tags = BTreeMap::new();
    for Account { name, value, .. } in accounts.iter().filter(|it| charter.protects(&it.name)) {
        if let Some(branch) = name.as_str().strip_prefix("refs/heads/") {
            let tracking = remote.as_ref().map(|it| format!("{it}/{branch}"));
            for typed in tracking.into_iter().chain([branch.to_owned()]) {
                over_branches.insert(format!("refs/{typed}"), name);
                over_branches.insert(format!("refs/tags/{typed}"), name);
            }
        } else if let Some(tag) = name.as_str().strip_prefix("refs/tags/")
            && value.is_some()
            && !is_protected(charter, &format!("refs/heads/{tag}"))
        {
            over_tags.extend(server.branch(tag).map(|branch| (branch, name)));
        }
    }
    let mut findings = Vec::new();
    if over_branches.is_empty() && over_tags.is_empty() {
        return Ok(findings);
    }
    // Thousands of refs can be protected, so their names do not go into the listing.
    for (shadow, value) in session.repo.list(&["refs/"])? {
        let (name, basis) = if let Some(branch) = over_branches.get(&shadow) {
            (branch, Basis::Shadow(shadow))
        } else if let Some(tag) = over_tags.get(&shadow)
            && !is_in_protected_ref(books, value)
        {
            (tag, Basis::BranchNamedLikeTag)
        } else {
            continue;
        };
        findings.push(AuditFinding {
            commits: vec![value],
            ..AuditFinding::on(FindingKind::Shadow, name, basis)
        });
    }
    Ok(findings)
}

/// A history that cannot be read contains nothing.
fn is_in_protected_ref(books: &Books<'_>, commit: Oid) -> bool {
    let mut ancestry = Ancestry::new(books.objects);
    books.values.iter().any(|(name, value)| {
        books.protects(name) && matches!(ancestry.contains(*value, commit), Ok(true))
    })
}

/// Returns `None` if what new clones check out is protected, or is not known.
fn of_head(
    session: &Session,
    books: &Books<'_>,
    server: &Server,
    fetched: &Refresh,
) -> Result<Option<AuditFinding>> {
    let repo = &session.repo;
    if let Some(branch) = default_branch(repo, server)? {
        if is_protected(session.charter()?.1, &branch) {
            return Ok(None);
        }
        let basis = Basis::DefaultBranch(branch);
        return Ok(Some(AuditFinding::new(FindingKind::DefaultBranch, basis)));
    }
    if repo.head()?.is_some() {
        return Ok(None);
    }
    let Some(commit) = repo.resolve("HEAD")? else {
        return Ok(None);
    };
    if is_in_protected_ref(books, commit) || !is_head_of_server(repo, server, commit, fetched) {
        return Ok(None);
    }
    Ok(Some(AuditFinding {
        commits: vec![commit],
        ..AuditFinding::new(FindingKind::DefaultBranch, Basis::DetachedHead(commit))
    }))
}

/// Returns the full name of the branch that the server's `HEAD` names, if that exists.
fn default_branch(repo: &Repo, server: &Server) -> Result<Option<String>> {
    Ok(match server {
        Server::Here => match repo.head()? {
            Some(head) if repo.read(&head)?.is_some() => Some(head),
            _ => None,
        },
        Server::Remote(remote) => {
            let directory = format!("refs/remotes/{remote}/");
            let head = repo.read_value(&format!("{directory}HEAD"))?;
            let target = head.and_then(|it| it.symbolic).unwrap_or_default();
            target
                .strip_prefix(&directory)
                .map(|it| format!("refs/heads/{it}"))
        }
        Server::Unknown => None,
    })
}

/// Returns whether the commit at which this repository's `HEAD` is detached is the server's too.
///
/// A new clone has it from the server, but no ref tells that from the reader's own work. So a
/// command that has used the network anyway asks.
fn is_head_of_server(repo: &Repo, server: &Server, commit: Oid, fetched: &Refresh) -> bool {
    match server {
        Server::Here => true,
        // A server that does not answer is accused of nothing.
        Server::Remote(remote) if fetched.has_fetched => repo
            .ls_remote(remote, &["HEAD"])
            .is_ok_and(|shown| shown.get("HEAD") == Some(&commit)),
        Server::Remote(_) | Server::Unknown => false,
    }
}
