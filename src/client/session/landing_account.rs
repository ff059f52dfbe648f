//! Whether landing is the members' job, or that of a landing account.

use crate::client::NextStep;
use crate::client::session::Session;

/// The setting that says that a landing account moves protected refs.
const LANDING_ACCOUNT_KEY: &str = "quorum.landingAccount";

impl Session {
    /// Whether the user of this clone can take a step. Where a landing account lands, the host
    /// refuses everybody else.
    pub(crate) fn can_take(&self, step: &NextStep) -> bool {
        let is_landing = matches!(step, NextStep::Land(_));
        !(is_landing && self.repo.is_on(LANDING_ACCOUNT_KEY).unwrap_or(false))
    }
}
