//! Opens the pull request that adds the line for agents. Nobody may push that commit to the branch.

use git_quorum_forge::NewRequest;
use schemars::JsonSchema;
use serde::Serialize;

use super::connection::Connection;
use super::forge_access::forge_error;
use super::instructions::{self, SUBJECT};
use super::request::Site;
use crate::client::{Note, Result};
use crate::id::Oid;

/// The request's own branch.
const BRANCH: &str = "git-quorum-start";

const BODY: &str = "git-quorum reviews the changes of this repository. The new line tells coding \
                    agents how to get a change in.";

/// The pull request that `start` has opened.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct OwnRequest {
    /// Its number.
    pub number: u64,
    /// Its page.
    pub url: String,
    /// The files to which it adds the line for agents.
    pub files: Vec<String>,
}

/// Opens the request, unless the branch has the line. A failure is only a note, because the panel
/// works without the line.
pub(super) fn open(
    site: &Site<'_>,
    forge: &Connection,
    notes: &mut Vec<Note>,
) -> Result<Option<OwnRequest>> {
    let (commit, instructed) = instructions::commit(site, forge.remote.branch.as_str(), forge.tip)?;
    notes.extend(instructed.notes);
    if instructed.files.is_empty() {
        return Ok(None);
    }
    match find_or_open(forge, commit) {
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

fn find_or_open(forge: &Connection, commit: Oid) -> Result<git_quorum_forge::Request> {
    let failed = |error| forge_error("open a pull request", &error);
    let mut open = forge.api.open_requests().map_err(failed)?.into_iter();
    if let Some(request) = open.find(|it| it.branch == BRANCH && !it.is_fork) {
        return Ok(request);
    }
    forge.remote.force_push(BRANCH, commit)?;
    let request = NewRequest {
        title: SUBJECT.to_owned(),
        body: BODY.to_owned(),
        branch: BRANCH.to_owned(),
        target: forge.remote.branch.short().to_owned(),
    };
    forge.api.open_request(&request).map_err(failed)
}
