//! A change as a check by the forge's CI sees it.

use git_quorum_core::charter::{CheckName, CiNames};
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use crate::error::Result;

/// Fails if a change would keep the named workflows from testing it. The crate `panel` reads those.
pub type ExamineCi = fn(&Repo, &CiChange) -> Result<()>;

/// The two commits whose workflows count for a check.
#[derive(Debug, Clone)]
pub struct CiChange {
    pub check: CheckName,
    pub names: CiNames,
    /// `None` for a new ref.
    pub from: Option<Oid>,
    pub to: Oid,
}
