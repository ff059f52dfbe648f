//! Opens the pull request that adds the line for agents and the ledger's name. Nobody may push that
//! commit to the branch.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge::NewRequest;
use git_quorum_team::instructions::{self, Guidance};
use git_quorum_team::{Note, Result};
use schemars::JsonSchema;
use serde::Serialize;

use super::access::forge_error;
use super::connection::Connection;
use crate::start::request::Site;

/// The request's own branch.
const BRANCH: &str = "git-quorum-start";

const BODY: &str = "git-quorum reviews the changes of this repository. These files tell coding \
                    agents how to get a change in, and other clones which ledger the project has.";

/// The pull request that `start` has opened.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct OwnRequest {
    /// Its number.
    pub number: u64,
    /// Its page.
    pub url: String,
    /// The files to which it adds the line for agents.
    pub files: Vec<String>,
}

/// Opens the request, unless the branch has both. A failure is only a note, because the panel
/// works without them.
pub(crate) fn open(
    site: &Site<'_>,
    forge: &Connection,
    ledger: EntryId,
    notes: &mut Vec<Note>,
) -> Result<Option<OwnRequest>> {
    let guidance = Guidance {
        branch: forge.remote.branch.as_str(),
        ledger,
        names_ledger: true,
        has_requests: true,
    };
    let (commit, instructed) = instructions::commit(site.repo, guidance, forge.tip)?;
    notes.extend(instructed.notes);
    if commit == forge.tip {
        return Ok(None);
    }
    match find_or_open(site, forge, commit, &instructed.subject) {
        Ok(request) => Ok(Some(OwnRequest {
            number: request.number,
            url: request.url,
            files: instructed.files,
        })),
        Err(error) => {
            notes.push(Note::Install(format!(
                "No pull request adds the line for agents. {} To add the line yourself: \
                 git cherry-pick {commit}",
                error.message
            )));
            Ok(None)
        }
    }
}

fn find_or_open(
    site: &Site<'_>,
    forge: &Connection,
    commit: Oid,
    title: &str,
) -> Result<git_quorum_forge::Request> {
    let failed = |error| forge_error("open a pull request", &error);
    let mut open = forge.api.open_requests().map_err(failed)?.into_iter();
    if let Some(request) = open.find(|it| it.branch == BRANCH && !it.is_fork) {
        // The request may name an earlier ledger.
        if !has_same_files(site, &request.head, commit)? {
            forge.remote.force_push(BRANCH, commit)?;
        }
        return Ok(request);
    }
    forge.remote.force_push(BRANCH, commit)?;
    let request = NewRequest {
        title: title.to_owned(),
        body: BODY.to_owned(),
        branch: BRANCH.to_owned(),
        target: forge.remote.branch.short().to_owned(),
    };
    forge.api.open_request(&request).map_err(failed)
}

/// Returns `false` also if this clone lacks `head`.
fn has_same_files(site: &Site<'_>, head: &str, commit: Oid) -> Result<bool> {
    let objects = site.repo.objects()?;
    match head.parse() {
        Ok(head) if objects.contains(head)? => {
            Ok(objects.tree_of(head)? == objects.tree_of(commit)?)
        }
        _ => Ok(false),
    }
}
