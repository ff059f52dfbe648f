//! What a machine does with the forge while it runs no panel: before its admission, after its
//! removal, and while the team's settings are invalid.

use std::time::Duration;

use git_quorum_team::{Context, Result, Session, choose_remote};

use super::condition::MirrorCondition;
use super::connection::Connection as _;
use super::driver::DriverSettings;
use super::network::Network;
use super::publication::present_refs;
use super::relay::RelayPoll;
use super::remote::forward;

/// The longest pause between two polls. The others may already wait for this machine.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// The connection of a machine that signs nothing.
pub(crate) struct Standby {
    pub poll_interval: Duration,
    network: Network,
    poll: RelayPoll,
}

impl Standby {
    pub(crate) fn new(
        settings: &DriverSettings,
        session: &Session,
        context: &Context,
    ) -> Result<Self> {
        let home = choose_remote(&session.repo, None)?;
        Ok(Self {
            poll_interval: settings.mirror.poll_interval().min(POLL_INTERVAL),
            network: Network::new(settings, &session.repo, home, context)?,
            poll: RelayPoll::default(),
        })
    }

    /// Offers the gate the forge's branches and lanes. Returns `false` if the forge has no news.
    pub(crate) fn take_lanes(&mut self, session: &Session) -> Result<bool> {
        self.poll.follow_branches(&session.loaded.tally);
        let Some(mut news) = self.poll.run(&self.network)? else {
            return Ok(false);
        };
        // Only a running panel deletes refs on the forge.
        news.findings.deletions.clear();
        for why in self.poll.settle(news).refusals {
            tracing::warn!("{why}");
        }
        Ok(true)
    }

    /// Pushes the lanes as the gate has them. The others may need this machine's last vote to learn
    /// that its removal is decided.
    pub(crate) fn publish_lanes(&self, session: &Session) -> Result<()> {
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
