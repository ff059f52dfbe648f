//! Finds the values of protected refs that a verification is about.

use git_quorum_audit::{
    Backing, Holder, Location, ProtectedValue, RefAudit, audit_ref, known_values, set_back_from,
    values_of,
};
use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::KeptRemotes;

use super::books::open_books;
use super::earlier::Predecessor;
use super::violation::last_decided;
use crate::session::ref_choice::choose_ref;
use crate::session::{Session, usual_remote};
use crate::{Code, Error, Result};

/// The values to check, with the decisions that they were moved back from. `names` and `at` are as
/// in `Verify`. Leaves out forge branches, which have no chain of decisions.
pub(super) fn audited_values(
    session: &Session,
    names: &[String],
    at: Option<&str>,
    kept: &KeptRemotes,
) -> Result<Vec<RefAudit>> {
    let mut refs = match at {
        Some(commit) => Vec::from_iter(audit_commit(session, names, commit)?),
        None => audit_refs(session, names, kept)?,
    };
    refs.retain(|audit| session.loaded.tally.period(&audit.name).is_none());
    mark_older(session, &mut refs)?;
    let holder = holder(&session.repo)?;
    for audit in &mut refs {
        audit.set_back_from = set_back_from(&session.loaded, holder, audit)?;
    }
    Ok(refs)
}

/// Lets the decisions of an earlier ledger or an earlier protection back a commit that the caller
/// has named, and a ref that has not moved since (`ledger-spec/accounts.md`, section 4).
pub(super) fn back_by_earlier_decisions(session: &Session, refs: &mut [RefAudit]) -> Result<()> {
    if refs.iter().all(|it| it.backing == Backing::Backed) {
        return Ok(());
    }
    let predecessors = Predecessor::all(session)?;
    let books = open_books(session, &predecessors, session.protected_values()?)?;
    for audit in refs {
        let Some((value, present)) = audit.value.zip(books.value(&audit.name)) else {
            continue;
        };
        let may_be_backed = match (audit.backing, &audit.place) {
            (Backing::Backed | Backing::AgreementBroken, _) => false,
            // A commit that cannot be read is not in the ref.
            (_, Location::Named(_)) => books.objects.is_ancestor(value, present).unwrap_or(false),
            (Backing::NothingDecided, _) => books.is_last_decided(&audit.name, value),
            _ => false,
        };
        if may_be_backed
            && let Some(decision) = books.decision_for(&audit.name, value)
            && books.vouches_for(&audit.name, decision, value)
        {
            audit.backing = Backing::Backed;
            audit.decision = Some(decision);
        }
    }
    Ok(())
}

/// Marks branches of this clone that are older than all decisions, if a decision backs the remote's
/// value. Nobody needs to update a branch that they do not use.
fn mark_older(session: &Session, refs: &mut [RefAudit]) -> Result<()> {
    let mut backed = Vec::new();
    for audit in refs.iter() {
        if let Some(value) = audit.value
            && audit.place != Location::Here
            && audit.backing == Backing::Backed
        {
            backed.push((audit.name.clone(), value));
        }
    }
    let objects = session.loaded.objects();
    for audit in refs {
        let Some(value) = audit.value else {
            continue;
        };
        if audit.place != Location::Here || audit.backing != Backing::NotBacked {
            continue;
        }
        for (name, later) in &backed {
            if *name == audit.name && objects.is_ancestor(value, *later)? {
                audit.backing = Backing::Older;
            }
        }
    }
    Ok(())
}

/// Whether the gate of this repository moves its refs.
fn holder(repo: &Repo) -> Result<Holder> {
    let is_gated = repo.is_bare() && repo.config("receive.procReceiveRefs")?.is_some();
    Ok(if is_gated {
        Holder::Server
    } else {
        Holder::Clone
    })
}

pub(super) fn resolve(session: &Session, commit: &str) -> Result<Oid> {
    session.repo.resolve(commit)?.ok_or_else(|| {
        let message = format!("{commit:?} does not name a commit here.");
        Error::new(Code::NotFound, message)
    })
}

/// A commit as the value of the one ref that is named.
fn audit_commit(session: &Session, names: &[String], commit: &str) -> Result<Option<RefAudit>> {
    let [name] = names else {
        let message = "A commit can be verified as the value of one ref only.";
        return Err(Error::new(Code::Usage, message));
    };
    let name = choose_ref(session, Some(name))?;
    let mut value = resolve(session, commit)?;
    // A decision about an annotated tag names the tag's object, and not its commit.
    if let Some(decided) = last_decided(session, &name)
        && session
            .loaded
            .objects()
            .peel(decided)
            .is_ok_and(|it| it == value)
    {
        value = decided;
    }
    let place = Location::Named(commit.to_owned());
    Ok(audit_ref(&session.loaded.tally, &name, place, Some(value)))
}

/// The values to check: of the named refs, or of all protected refs that are known.
fn audit_refs(session: &Session, names: &[String], kept: &KeptRemotes) -> Result<Vec<RefAudit>> {
    let tally = &session.loaded.tally;
    let remote = usual_remote(&session.repo)?;
    let known = known_values(&session.loaded, kept, remote.as_deref())?;
    let mut values = Vec::new();
    for asked in names {
        values.extend(match ref_of_remote(session, asked)? {
            Some((remote, name)) => values_at(session, &known, &remote, &name)?,
            None => values_of(&known, &choose_ref(session, Some(asked))?),
        });
    }
    if names.is_empty() {
        values = known;
    }
    let audits = values
        .into_iter()
        .filter_map(|found| audit_ref(tally, &found.name, found.place, found.value));
    Ok(audits.collect())
}

/// Reads `REMOTE/BRANCH`, as Git writes it. Returns `None` for any other name, and if the charter
/// protects a branch of this very name.
pub(super) fn ref_of_remote(session: &Session, asked: &str) -> Result<Option<(String, RefName)>> {
    if choose_ref(session, Some(asked)).is_ok_and(|it| it.short() == asked) {
        return Ok(None);
    }
    let below_refs = asked.strip_prefix("refs/").unwrap_or(asked);
    let short = below_refs.strip_prefix("remotes/").unwrap_or(below_refs);
    for remote in session.repo.remotes()? {
        if let Some(rest) = short.strip_prefix(&remote)
            && let Some(branch) = rest.strip_prefix('/')
        {
            let name = choose_ref(session, Some(branch))?;
            // To Git, these words name that branch, even if only a tag of its name is protected.
            if name.short() != branch
                && session
                    .repo
                    .read(&format!("refs/remotes/{short}"))?
                    .is_some()
            {
                let message =
                    format!("{asked:?} is an unprotected branch, and not the protected {name}.");
                let next = "to verify the protected ref, give its full name".to_owned();
                return Err(Error::new(Code::Ambiguous, message).hint(next));
            }
            return Ok(Some((remote, name)));
        }
    }
    Ok(None)
}

/// Returns the known values that a ref has at one remote: as the last sync showed it, and as Git
/// fetched it since.
fn values_at(
    session: &Session,
    known: &[ProtectedValue],
    remote: &str,
    name: &RefName,
) -> Result<Vec<ProtectedValue>> {
    let mut tracking = Vec::new();
    for found in session.repo.tracking_refs(remote, name.as_str())? {
        tracking.push(found.name);
    }
    let mut values = Vec::new();
    for found in known {
        let is_there = match &found.place {
            Location::Remote(other) => other == remote,
            Location::Tracking(full_name) => tracking.contains(full_name),
            Location::Here | Location::Named(_) => false,
        };
        if is_there && found.name == *name {
            values.push(found.clone());
        }
    }
    if !values.is_empty() {
        return Ok(values);
    }
    // No lanes came from this remote, but Git may have fetched its branches.
    for full_name in tracking {
        if let Some(value) = session.repo.read(&full_name)? {
            let place = Location::Tracking(full_name);
            values.push(ProtectedValue::new(name.clone(), place, Some(value)));
        }
    }
    if values.is_empty() {
        let place = Location::Remote(remote.to_owned());
        values.push(ProtectedValue::new(name.clone(), place, None));
    }
    Ok(values)
}
