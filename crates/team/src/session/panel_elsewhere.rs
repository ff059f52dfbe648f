//! Whether a ledger is that of a panel, and what a clone knows about a panel on another machine.

use git_quorum_core::charter::{Charter, MemberKind};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::is_ledger_of_start;

use super::Session;
use super::machines::witnesses;
use super::project::{LEDGER_FILE, named_ledger};
use super::service::FORGE_MEMBER;
use super::settings::{AUTHORS, MEMBER_KEY, OWNER_SETTING};
use crate::{Note, Result};

impl Session {
    /// Returns whether the ledger needs a panel that this clone is not connected to.
    fn lacks_panel(&self) -> bool {
        !self.backend.has_panel() && self.needs_panel()
    }

    /// Returns whether `start` has created the ledger for a project on a forge, and this clone is
    /// not connected to the panel. Its remote is then only a copy, and the panel lands what is
    /// decided. No ledger shows whether its panel still exists.
    pub fn has_panel_elsewhere(&self) -> bool {
        self.lacks_panel() && !is_detached(&self.repo)
    }

    /// Says what this clone cannot know about its panel. `None` if it is connected to the panel, or
    /// if the ledger is a team's own.
    pub fn note_on_panel_elsewhere(&self) -> Result<Option<Note>> {
        if !self.lacks_panel() {
            return Ok(None);
        }
        if is_detached(&self.repo) {
            let text = "`git quorum stop --remove` has disconnected this clone from its panel, so \
                        nothing is reviewed here. To protect the clone again: git quorum start";
            return Ok(Some(Note::ToDo(text.to_owned())));
        }
        let earlier = self.succession()?.map(|it| it.ledger);
        Ok(Some(Note::ToDo(match named_ledger(&self.repo)? {
            Some(named) if named != self.ledger() && Some(named) != earlier => format!(
                "{LEDGER_FILE} names another ledger, so no panel may read this one any more. To see \
                 who has signed it, and whom it drops: git quorum switch-ledger {}",
                named.short()
            ),
            Some(_) => "The project has a panel that this clone is not connected to. The clone \
                        sees what the panel has published, and cannot know whether it is running."
                .to_owned(),
            None => format!(
                "`git quorum start` has created this ledger, but no {LEDGER_FILE} names it. This \
                 clone cannot know whether the panel still exists. Run `git fetch`, and ask an \
                 owner if this note stays."
            ),
        })))
    }

    /// Returns whether `start` has created the ledger, and this clone's member only proposes. Programs
    /// then review her changes, and all agents of the clone share her name.
    pub fn is_author_of_panel(&self) -> bool {
        let (Ok(Some(member)), Some(charter)) = (self.member(), self.loaded.charter()) else {
            return false;
        };
        is_ledger_of_start(&self.loaded.tally) && !charter.votes(&member)
    }

    /// Returns whether `start` has created the ledger for a project on a forge.
    pub(super) fn needs_panel(&self) -> bool {
        let Some(present) = self.loaded.charter() else {
            return false;
        };
        is_ledger_of_start(&self.loaded.tally)
            && (has_mirror_member(present) || witnesses(present).next().is_some())
    }
}

fn has_mirror_member(charter: &Charter) -> bool {
    let mut members = charter.members().iter();
    members.any(|it| it.name.as_str() == FORGE_MEMBER && it.kind == MemberKind::Ci && !it.vote)
}

/// Returns whether `stop --remove` has run in a clone. It leaves the author's key, and removes the
/// member and the owner. After a move, the clone keeps those.
fn is_detached(repo: &Repo) -> bool {
    let mut settings = [MEMBER_KEY, OWNER_SETTING].into_iter();
    repo.git_dir().join(AUTHORS).join("key").exists()
        && settings.all(|name| matches!(repo.local_config(name), Ok(None)))
}
