//! What the forge should hold, according to the ledger.

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::Oid;
use git_quorum_team::session::Session;
use git_quorum_team::{Code, Error, Result};

/// The protected branch at the home of the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LandedBranch {
    pub branch: RefName,
    pub commit: Oid,
    /// Whether a decision leads to the commit, or the decisions begin there.
    pub is_decided: bool,
    /// How many entries the ledger had.
    pub entries: usize,
}

impl LandedBranch {
    pub(crate) fn read(session: &Session, branch: RefName) -> Result<Self> {
        let tally = &session.loaded.tally;
        refuse_forge_branch(tally, &branch)?;
        let Some(commit) = session.ref_value(branch.as_str())? else {
            let message = format!("{branch} does not exist, so the forge gets nothing.");
            return Err(Error::new(Code::NotFound, message));
        };
        Ok(Self {
            is_decided: session.bypasses()?.iter().all(|it| it.name != branch),
            branch,
            commit,
            entries: tally.dag().entries().len(),
        })
    }
}

/// Returns the values that decided rewrites have taken from a branch.
pub(crate) fn rewritten_values(session: &Session, branch: &RefName) -> Vec<Oid> {
    let tally = &session.loaded.tally;
    let decisions = tally.decisions_back(&Subject::Ref(branch.clone()));
    let changes = decisions
        .into_iter()
        .flatten()
        .filter_map(|it| tally.ref_change(it.id));
    let rewrites = changes.filter(|change| change.rewrite);
    rewrites.filter_map(|change| change.from).collect()
}

/// Fails for a branch in pull-request mode. A push of it would be a gap, or undo a force-push.
pub(crate) fn refuse_forge_branch(tally: &Tally, branch: &RefName) -> Result<()> {
    if tally.period(branch).is_none() {
        return Ok(());
    }
    let message = format!(
        "The mirror does not push {branch}, because the forge merges that branch. Add \
         [pull_requests] to the settings of the panel."
    );
    Err(Error::new(Code::BadConfig, message))
}
