//! Setting how many decided changes a clone samples for spot checks.

use git_quorum_repository::signer::new_nonce;

use crate::Code;
use crate::answer::Answer;
use crate::changes::discussion::spot_checks::{PERCENT_KEY, SEED_KEY, SpotChecks, spot_checks};
use crate::error::{Error, Result};
use crate::session::Session;

/// Sets the percentage of this clone, and lists what is due then. Without a `seed`, the clone keeps
/// the one that it has, or draws a random one.
pub fn set_spot_checks(
    session: &Session,
    percent: u8,
    seed: Option<&str>,
) -> Result<Answer<SpotChecks>> {
    if percent > 100 {
        let next = "give a percentage from 0 to 100";
        let message = format!("A sample cannot have {percent} % of the changes.");
        return Err(Error::new(Code::Usage, message).hint(next));
    }
    let repo = &session.repo;
    if let Some(seed) = seed {
        repo.set_config(SEED_KEY, seed)?;
    } else if repo.config(SEED_KEY)?.is_none() {
        repo.set_config(SEED_KEY, &new_nonce()?.to_string())?;
    }
    repo.set_config(PERCENT_KEY, &percent.to_string())?;
    spot_checks(session)
}
