//! What a clone knows about a panel on another machine.

use super::Session;
use super::project::{LEDGER_FILE, named_ledger};
use super::service::{FORGE_MEMBER, OWNER_MEMBER, has_service};
use crate::client::{Note, Result};

impl Session {
    /// Returns whether `start` has created the ledger for a project on a forge, and has not set up
    /// this clone. Its remote is then only a copy, and the panel lands what is decided.
    pub(crate) fn has_panel_elsewhere(&self) -> bool {
        let dag = self.loaded.tally.dag();
        let founder = dag
            .find(dag.ledger())
            .map(|genesis| &dag.entry(genesis).member);
        let (Some(founder), Some(charter)) = (founder, self.loaded.charter()) else {
            return false;
        };
        let mut members = charter.members().iter();
        founder.as_str() == OWNER_MEMBER
            && members.any(|member| member.name.as_str() == FORGE_MEMBER)
            && !has_service(&self.repo)
    }

    /// Says what this clone cannot know about a panel elsewhere. `None` if it has no such panel.
    pub(crate) fn note_on_panel_elsewhere(&self) -> Result<Option<Note>> {
        if !self.has_panel_elsewhere() {
            return Ok(None);
        }
        let earlier = self.succession()?.map(|it| it.ledger);
        Ok(Some(Note::ToDo(match named_ledger(&self.repo)? {
            Some(named) if named != self.ledger() && Some(named) != earlier => format!(
                "{LEDGER_FILE} names another ledger, so no panel may read this one any more. If an \
                 owner confirms that: git quorum switch-ledger {}",
                named.short()
            ),
            _ => "The panel is not on this machine. This clone sees what it has published on the \
                  forge, and cannot know whether it is running."
                .to_owned(),
        })))
    }
}
