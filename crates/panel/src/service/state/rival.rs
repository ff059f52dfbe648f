//! The record that another copy of a panel has signed with its keys (`ledger-spec/steps.md`,
//! "Rival panels").

use std::path::Path;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_team::{Code, Error, Result};
use serde::{Deserialize, Serialize};

use super::StateFile;

const WAYS_ON: &str = "if the other copy should go on, leave this one stopped; otherwise stop the \
                       other copy, and the owner continues here with new keys: git quorum start --again";

/// A team must not begin a new ledger because one of its machines cannot sign.
pub(crate) const REPLACE_MACHINE: &str = "If it is one of several machines, replace only that \
    machine: stop it, move the panel's directory away, join from a new clone under a new name, and \
    have an owner run `git quorum machines admit TICKET --replace NAME`.";

/// An entry that one of the panel's keys has signed elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rival {
    pub member: MemberName,
    pub entry: EntryId,
}

impl Rival {
    /// Reads the record in a panel's directory. Returns `None` if the panel has found no rival.
    pub(crate) fn read(directory: &Path) -> Result<Option<Self>> {
        StateFile::RIVAL.read(directory)
    }

    /// Fails if the panel in a directory has ever found a rival.
    pub(crate) fn ensure_none(directory: &Path) -> Result<()> {
        match Self::read(directory)? {
            Some(rival) => Err(rival.error()),
            None => Ok(()),
        }
    }

    /// Says why the panel does not run.
    pub(crate) fn reason(&self) -> String {
        format!(
            "Another copy of this panel has signed entry {} as {}, so this copy signs nothing. \
             {REPLACE_MACHINE}",
            self.entry.short(),
            self.member
        )
    }

    pub(crate) fn next_step() -> Hint {
        Hint::words(WAYS_ON)
    }

    /// The message itself says how to go on, because the service passes on only the message.
    pub(crate) fn error(&self) -> Error {
        let message = format!(
            "{} To continue here with new keys, stop the other copy and run `git quorum start \
             --again`.",
            self.reason()
        );
        Error::new(Code::SignStateAhead, message).hint(Self::next_step())
    }
}
