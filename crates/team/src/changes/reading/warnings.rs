//! What the author and the reviewers of a change are warned of (`ledger-spec/duties.md`,
//! "Warnings"). A warning blocks nothing.

use std::collections::BTreeMap;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::objects::patch::Span;
use git_quorum_repository::repo::public_address;
use git_quorum_repository::store::is_dated_after;
use git_quorum_repository::wording::counted;

use super::history::new_commits;
use crate::changes::checks::unusual_passes::unusual_passes;
use crate::changes::hazards::binaries::BinaryGuard;
use crate::changes::hazards::credentials::AddedCredentials;
use crate::changes::hazards::guards::{Hazard, HazardKind, inspect};
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::outsiders::outside_request;
use crate::changes::workspace::borrowed::Borrowed;
use crate::{Clock as _, Result, Session, SystemClock};

/// How many hazards, or dropped commits, of one change are named.
const HAZARDS_SHOWN: usize = 5;

/// Of a change with more commits, only the resulting files are searched for credentials, because each
/// view repeats the search. The number is arbitrary.
const COMMITS_SEARCHED: usize = 200;

/// How far the date of a commit may lie ahead, because clocks and time zones can be wrong.
const SECONDS_AHEAD: u64 = 24 * 60 * 60;

impl Session {
    /// Returns the warnings about a change, a sentence each. The list is empty if the change is
    /// decided, or if its commits are not here. Uses no network.
    pub(crate) fn warnings(&self, change: &ProposalView) -> Result<Vec<String>> {
        let objects = self.loaded.objects();
        let (Some(name), Some(to)) = (change.subject.ref_name(), change.to) else {
            return Ok(Vec::new());
        };
        if change.is_done()
            || !objects.contains(to)?
            || !objects.contains(change.from.unwrap_or(to))?
        {
            return Ok(Vec::new());
        }
        let mut warnings = unusual_passes(&self.loaded.tally, change.change_id);
        if let Some(number) = outside_request(&self.loaded.tally, change.change_id) {
            warnings.push(format!(
                "An outsider wrote this change, as pull request {number}. Its tests run only after \
                 the approval, and may then get secrets."
            ));
        }
        let commits = new_commits(
            self,
            Span {
                from: change.from,
                to: change.to,
            },
        )?;
        warnings.extend(warning_on_credentials(self, change.from, to, commits.len()));
        warnings.extend(warning_on_dates(self, change.from, &commits));
        let Some(from) = change.from else {
            return Ok(warnings);
        };
        if !name.as_str().starts_with("refs/heads/") {
            return Ok(warnings);
        }
        let in_ledger = self.loaded.tally.ref_change(change.id);
        if in_ledger.is_some_and(|proposal| proposal.rewrite) {
            warnings.extend(warning_on_dropped_commits(self, from, to)?);
        }
        warnings.extend(Borrowed::find(self, name, &[from], to)?.map(|it| it.to_string()));
        if let Some((path, attribute)) = objects.converted_on_checkout(from, to)? {
            warnings.push(format!(
                "The attribute {attribute} converts {} on checkout, so that file can differ from \
                 what the patch shows.",
                quote::path(&*String::from_utf8_lossy(&path))
            ));
        }
        warnings.extend(warnings_on_addresses(self, from, to)?);
        let hazards = self.hazards(from, to)?;
        for hazard in hazards.iter().take(HAZARDS_SHOWN) {
            warnings.push(format!("In this change, {hazard}."));
        }
        if hazards.len() > HAZARDS_SHOWN {
            let more = counted(hazards.len() - HAZARDS_SHOWN, "more such file");
            warnings.push(format!("The change has {more}."));
        }
        Ok(warnings)
    }

    /// The same for a person who is about to approve a version. It never fails, because her verdict
    /// does not depend on it.
    pub fn warnings_before_approval(&self, version: EntryId) -> Vec<String> {
        let first = self.view(self.loaded.tally.first_version(version));
        first
            .and_then(|view| self.warnings(&view))
            .unwrap_or_else(|error| {
                let why = quote::line(&error.message);
                vec![format!("The change could not be examined: {why}")]
            })
    }

    /// Returns the warning about the credentials that a proposal adds, if it adds any.
    pub fn credentials_warning(&self, id: EntryId) -> Option<String> {
        let change = self.loaded.tally.ref_change(id)?;
        let span = Span {
            from: change.from,
            to: change.to,
        };
        // Without the commits, the search fails too, and says why.
        let commits = new_commits(self, span).unwrap_or_default();
        warning_on_credentials(self, change.from, change.to?, commits.len())
    }

    /// Returns all that a new panel would hold, as far as this clone can tell.
    fn hazards(&self, from: Oid, to: Oid) -> Result<Vec<Hazard>> {
        let objects = self.loaded.objects();
        let inspection = inspect(objects, Some(from), to)?;
        let mut hazards = inspection.hazards;
        // Reading the addresses starts Git, which most changes can do without.
        let landed = if inspection.submodules.is_empty() {
            BTreeMap::new()
        } else {
            objects.submodule_addresses(Some(from))?
        };
        for pointer in inspection.submodules {
            let is_known = landed
                .values()
                .any(|it| Some(it) == pointer.address.as_ref());
            let kind = match self.repo.is_pushed_in_submodule(pointer.commit)? {
                Some(false) => HazardKind::Unpushed,
                _ if !is_known => HazardKind::NewAddress,
                None => HazardKind::UnknownCommit,
                Some(true) => continue,
            };
            hazards.push(kind.at(&pointer.path));
        }
        let binaries = BinaryGuard { holds_all: true };
        hazards.extend(binaries.inspect(objects, (Some(from), to), Some(from))?);
        Ok(hazards)
    }
}

/// Names what a rewrite takes away. `None` if it only adds commits.
pub(crate) fn warning_on_dropped_commits(
    session: &Session,
    from: Oid,
    to: Oid,
) -> Result<Option<String>> {
    let dropped = session.repo.commits_between(&[to], from)?;
    if dropped.is_empty() {
        return Ok(None);
    }
    let mut named = Vec::new();
    for &commit in dropped.iter().take(HAZARDS_SHOWN) {
        let title = session.loaded.objects().commit_head(commit)?.title;
        named.push(format!("{} {}", commit.short(), Untrusted(&title).quoted()));
    }
    let first = if dropped.len() > named.len() {
        ", such as"
    } else {
        ":"
    };
    Ok(Some(format!(
        "The rewrite drops {}{first} {}.",
        counted(dropped.len(), "commit"),
        named.join(", ")
    )))
}

/// Names every address, however many there are, because an approval lets testers contact it.
fn warnings_on_addresses(session: &Session, from: Oid, to: Oid) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    for new in session.loaded.objects().new_addresses(from, to)? {
        let user = match &new.submodule {
            Some(path) => format!("the submodule {}", quote::path(path)),
            None => "Git LFS".to_owned(),
        };
        warnings.push(format!(
            "The change gives {user} the new address {}, which testers contact once the \
             change is approved.",
            quote::path(public_address(&new.address))
        ));
    }
    Ok(warnings)
}

/// Searches the change again, so that the warning does not depend on the author's tool.
fn warning_on_credentials(
    session: &Session,
    from: Option<Oid>,
    to: Oid,
    commits: usize,
) -> Option<String> {
    let searched = if commits <= COMMITS_SEARCHED {
        AddedCredentials::in_upload(session, from, to)
    } else {
        AddedCredentials::in_files(session, from, to)
    };
    match searched {
        Ok(added) if added.found.is_empty() => None,
        Ok(added) => Some(format!(
            "The change adds what looks like {}. If such a credential is real, revoke it, because \
             whoever can fetch the change can read it.",
            added.places()
        )),
        // The search reads more files than the patch shows, and a partial clone may lack them.
        Err(error) => Some(format!(
            "The change could not be searched for credentials: {}",
            quote::line(&error.message)
        )),
    }
}

fn warning_on_dates(session: &Session, from: Option<Oid>, commits: &[Oid]) -> Option<String> {
    let objects = session.loaded.objects();
    let tomorrow = SystemClock::default().entry_time() + SECONDS_AHEAD;
    let ahead = commits
        .iter()
        .find(|it| is_dated_after(objects, from, **it, tomorrow));
    ahead.map(|commit| {
        format!(
            "Commit {} is dated more than a day ahead. The commits that tools make on top of it \
             can inherit that date.",
            commit.short()
        )
    })
}
