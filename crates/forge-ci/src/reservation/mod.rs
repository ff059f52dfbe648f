//! Lets a forge refuse every move of the protected refs, except by the deploy key of the box
//! (`docs/guides/forges.md`).

mod change;
mod failures;
mod names;
mod plan;
mod proof;
mod record;

use std::path::{Path, PathBuf};

use git_quorum_forge::{Address, Administration};
use git_quorum_repository::repo::Repo;
use git_quorum_team::{Result, Session};

use self::failures::{api_failure, no_token};
pub use self::plan::Plan;
pub use self::proof::{Probes, probe};
use self::record::Record;
use crate::access::{UserForge, network_of};

/// A clone, its remote, and an administrator's access to the settings there.
pub struct Reservation<'a> {
    repo: &'a Repo,
    remote: &'a str,
    address: Address,
    forge: Administration,
    /// The private key. The record is beside it.
    key: PathBuf,
}

impl<'a> Reservation<'a> {
    /// Sends nothing. `data` is the user's directory for our data.
    pub fn open(
        session: &'a Session,
        remote: &'a str,
        forge: UserForge,
        data: &Path,
    ) -> Result<Self> {
        let repo = &session.repo;
        let UserForge { address, token } = forge;
        let token = token.ok_or_else(|| no_token(&address))?;
        let forge = Administration::new(&address, token, &network_of(repo.environment()));
        Ok(Self {
            repo,
            remote,
            forge: forge.map_err(|error| api_failure(&address, &error))?,
            address,
            key: key_of(session, data),
        })
    }

    /// Turns a failed call into an error that names the way on.
    fn ask<T>(
        &self,
        call: impl FnOnce(&Administration) -> git_quorum_forge::Result<T>,
    ) -> Result<T> {
        call(&self.forge).map_err(|error| api_failure(&self.address, &error))
    }
}

/// No setting names this file for us, because we delete it in the end.
fn key_of(session: &Session, data: &Path) -> PathBuf {
    data.join("landing").join(session.ledger().short())
}

/// Returns how a person ends a team's reservation by hand. `None` if this user has made none.
pub fn way_back(session: &Session, data: &Path) -> Result<Option<String>> {
    Ok(Record::read(&key_of(session, data))?.map(|record| record.way_back()))
}
