//! Finds the workflows and statuses that a panel should expect on each request.

use git_quorum_forge::ci::{Reports, suggest};
use git_quorum_forge::{Forge, Result};

use crate::id::Oid;
use crate::service::forge::requests::STATUS;

/// How many merged requests are compared.
const REQUESTS: usize = 5;

/// The checks to expect, and where their names come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ExpectedCi {
    /// The options or the settings name them. The list may be empty.
    Named(Vec<String>),
    /// They ran on every recent merged request.
    OfRequests(Vec<String>),
    /// They ran on the last commit of the branch, so they may never run for a request.
    OfBranch(Vec<String>),
    NotFound,
}

impl ExpectedCi {
    /// Looks at what has run. `branch` is a short name, and `tip` is its value.
    pub fn find(forge: &dyn Forge, branch: &str, tip: Oid, ignored: &[String]) -> Result<Self> {
        let common = |heads: &[Reports]| {
            let mut names = suggest(heads, STATUS);
            names.retain(|name| !ignored.contains(name));
            names
        };
        let mut heads = Vec::new();
        for request in forge.merged_requests(branch, REQUESTS)? {
            heads.push(reports(forge, &request.head)?);
        }
        let of_requests = common(&heads);
        if !of_requests.is_empty() {
            return Ok(Self::OfRequests(of_requests));
        }
        let mut last = reports(forge, &tip.to_string())?;
        // A schedule or a bot also files its runs under the last commit.
        last.runs.retain(|run| run.event == "push");
        let of_branch = common(&[last]);
        if of_branch.is_empty() {
            return Ok(Self::NotFound);
        }
        Ok(Self::OfBranch(of_branch))
    }

    pub fn names(&self) -> &[String] {
        match self {
            Self::Named(names) | Self::OfRequests(names) | Self::OfBranch(names) => names,
            Self::NotFound => &[],
        }
    }

    /// Returns a warning if the search has found nothing, or only weak evidence.
    pub fn warning(&self, branch: &str) -> Option<String> {
        let found = match self {
            Self::Named(_) | Self::OfRequests(_) => return None,
            Self::OfBranch(_) => format!(
                "The expected CI is what ran on the last commit of {branch}. A request waits for \
                 the owner if one of these does not run for it."
            ),
            Self::NotFound => "No CI was found on the forge, so only local tests count.".to_owned(),
        };
        Some(format!(
            "{found} To name the CI: git quorum start --expect NAME"
        ))
    }
}

fn reports(forge: &dyn Forge, commit: &str) -> Result<Reports> {
    Ok(Reports {
        runs: forge.runs(commit)?,
        statuses: forge.statuses(commit)?,
    })
}
