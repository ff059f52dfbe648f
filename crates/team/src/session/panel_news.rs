//! Brings a clone of `start` up to date before a command judges its branches.
//!
//! `git pull` fetches a merge or a landing without its evidence, which would look like a violation.
//! Without any fetch, a direct push to the forge would go unnoticed.

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;

use super::{Session, usual_remote};
use crate::{Note, Result};

impl Session {
    /// Fetches the ledger from the panel, and then the protected branches from the forge. Notes
    /// whatever may be stale afterwards. Returns whether the ledger was fetched.
    pub(super) fn fetch_panel_news(&mut self) -> Result<bool> {
        let Some(panel) = usual_remote(&self.repo)? else {
            return Ok(false);
        };
        // A branch that is older than the ledger would look rewritten.
        let fetched = self.peer(&panel)?.fetch(self, &panel);
        let of_forge = self.fetch_from_forge()?;
        self.notes.extend(of_forge);
        if let Err(error) = &fetched {
            self.notes
                .push(self.note_on_stale("the ledger", &error.message)?);
        }
        Ok(fetched.is_ok())
    }

    /// Fetches the protected branches from the forge, in a clone of `start` that has one. Returns
    /// notes on what is stale.
    pub(crate) fn fetch_from_forge(&self) -> Result<Vec<Note>> {
        let mut notes = Vec::new();
        let Some(forge) = self.forge_remote()? else {
            return Ok(notes);
        };
        for (name, of_panel) in self.protected_branches()? {
            let value = match self.fetch_branch(&forge, &name) {
                Ok(found) => found.value,
                Err(error) => {
                    let what = format!("{} from {}", name.short(), quote::line(&forge));
                    notes.push(self.note_on_stale(&what, &error.message)?);
                    break;
                }
            };
            // In direct mode, `notes_on_forge` compares the two.
            if value != Some(of_panel) && self.loaded.tally.period(&name).is_some() {
                notes.push(Note::ToDo(format!(
                    "{} is {} on the forge, but the panel was last seen with {}, so this result \
                     can change. To wait for a new receipt: git quorum verify --wait 120",
                    name.short(),
                    short(value),
                    of_panel.short()
                )));
            }
        }
        Ok(notes)
    }

    /// Says that a fetch has failed, and which values a result is about.
    fn note_on_stale(&self, what: &str, why: &str) -> Result<Note> {
        let mut known = vec!["the entries in this clone".to_owned()];
        for (name, landed) in self.protected_branches()? {
            let value = match self.loaded.tally.period(&name) {
                Some(_) => self.forge_value(&name)?.value,
                None => Some(landed),
            };
            known.push(format!("{} ({})", name.short(), short(value)));
        }
        Ok(Note::ToDo(format!(
            "This result rests on {}, and may be out of date. Fetching {what} has failed: {}",
            with_and(&known),
            quote::line(why)
        )))
    }
}

fn short(value: Option<Oid>) -> String {
    value.map_or("absent".to_owned(), |it| it.short())
}
