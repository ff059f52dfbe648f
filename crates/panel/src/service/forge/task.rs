//! The work that the driver hands out, because it waits for the network.
//!
//! A task changes no state of the panel. So nobody waits for it, and one that ends late does no harm.

use git_quorum_repository::repo::RefPush;
use git_quorum_team::Result;

use super::condition::ForgeResult;
use super::connection::Connection;
use super::direct::visit::{MirrorReport, MirrorVisit};
use super::relay::{RelayNews, RelayPoll};
use super::requests::visit::{RequestReport, RequestVisit};

/// A poll of the relay can run beside one task of the other kinds.
pub(crate) enum Task {
    Mirror(Box<MirrorVisit>),
    Requests(Box<RequestVisit>),
    /// Takes rubbish and spent proposals from the forge.
    Delete(Vec<RefPush>),
    Relay(RelayPoll),
}

/// What came of a [`Task`].
pub(crate) enum Report {
    Mirror(Box<MirrorReport>),
    Requests(Box<RequestReport>),
    Delete(ForgeResult<()>),
    Relay(Result<Option<RelayNews>>),
    /// A visit or a deletion has ended without a result.
    Aborted,
}

impl Task {
    pub(crate) fn run(self, connection: &dyn Connection) -> Report {
        match self {
            Self::Mirror(visit) => Report::Mirror(Box::new(visit.run(connection))),
            Self::Requests(visit) => Report::Requests(Box::new(visit.run(connection))),
            Self::Delete(deletions) => Report::Delete(connection.push(&deletions)),
            Self::Relay(poll) => Report::Relay(poll.run(connection)),
        }
    }
}

impl Report {
    /// Returns whether the gate has taken entries, which the panel must fetch.
    pub(crate) fn has_relayed(&self) -> bool {
        matches!(self, Self::Relay(Ok(Some(news))) if news.findings.has_relayed)
    }
}
