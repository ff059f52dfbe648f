//! What a machine does with the forge before its admission, and after its removal.

use std::time::Duration;

use super::condition::MirrorCondition;
use super::connection::{Connection as _, Listing};
use super::driver::DriverSettings;
use super::network::Network;
use super::publication::present_refs;
use super::remote::forward;
use super::settings::MirrorSettings;
use crate::client::{Context, Result, Session, choose_remote};

/// The longest pause between two polls. The others may already wait for this machine.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// The connection of a machine that signs nothing.
pub(crate) struct Standby {
    pub poll_interval: Duration,
    network: Network,
    /// Matches the refs of the ledger.
    pattern: String,
    /// The last listing that has left nothing to do.
    settled: Option<Listing>,
}

impl Standby {
    pub fn new(mirror: &MirrorSettings, session: &Session, context: &Context) -> Result<Self> {
        let settings = DriverSettings {
            mirror: mirror.clone(),
            requests: None,
            members: Vec::new(),
        };
        let home = choose_remote(&session.repo, None)?;
        Ok(Self {
            poll_interval: mirror.poll_interval().min(POLL_INTERVAL),
            network: Network::new(&settings, &session.repo, home, context)?,
            pattern: format!("{}*", session.loaded.refs.prefix()),
            settled: None,
        })
    }

    /// Offers the gate the lanes on the forge. Returns `false` if the forge has no news.
    pub fn take_lanes(&mut self) -> Result<bool> {
        let listing = self.network.list(&[&self.pattern]);
        let listed = listing.map_err(|it| it.error("list the ledger on the forge"))?;
        if self.settled.as_ref() == Some(&listed) {
            return Ok(false);
        }
        let findings = self.network.take_lanes(&listed)?;
        for why in &findings.refusals {
            tracing::warn!("{why}");
        }
        if !findings.must_repeat {
            self.settled = Some(listed);
        }
        Ok(true)
    }

    /// Pushes the lanes as the gate has them. The others may need this machine's last vote to learn
    /// that its removal is decided.
    pub fn publish_lanes(&self, session: &Session) -> Result<()> {
        let mut lanes = present_refs(session)?;
        lanes.retain(|name, _| session.loaded.refs.owner(name).is_some());
        for (name, value) in lanes {
            // One by one, because the failure for a lane that is ahead would hide other failures.
            match self.network.push(&[forward(&name, value)]) {
                Ok(()) | Err(MirrorCondition::Pending) => {}
                Err(condition) => return Err(condition.error("publish this machine's last votes")),
            }
        }
        Ok(())
    }
}
