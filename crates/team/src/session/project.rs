//! The committed file in which a project names its ledger
//! ([ADR 0025](../../../../../docs/internals/adr/ledger-on-a-forge.md)).
//!
//! Whoever can push can change the file, so it is only a hint. No verdict depends on it.

use super::own_key::step_after_request;
use super::remote_choice::usual_remote;
pub use git_quorum_audit::account::dates::LEDGER_FILE;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{ObjectKind, Objects, Repo};
use git_quorum_repository::store::{LoadError, has_newer_ledger};

use crate::{Code, Error, Result};

/// The directory of the file.
const DIRECTORY: &str = ".quorum";

/// A larger file names no ledger, and is not read.
const FILE_BYTES: u64 = 4096;

/// What a commit says about the project's ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Naming {
    /// The commit has no such file.
    Absent,
    /// The file has only comments, or `.quorum` is no directory. That is how an owner opts out.
    Declined,
    /// The file has other content than an id, is too large, or is no regular file.
    Unreadable,
    Ledger(EntryId),
}

impl Naming {
    pub fn of(objects: &Objects, commit: Oid) -> Result<Self> {
        let Some(directory) = objects.entry_at(commit, DIRECTORY.as_bytes())? else {
            return Ok(Self::Absent);
        };
        match objects.entry_at(commit, LEDGER_FILE.as_bytes())? {
            None if directory.is_directory() => Ok(Self::Absent),
            Some(file) if file.is_regular() && objects.size_of(file.oid)? <= FILE_BYTES => {
                Ok(Self::parse(&objects.expect(file.oid, ObjectKind::Blob)?))
            }
            Some(_) => Ok(Self::Unreadable),
            None => Ok(Self::Declined),
        }
    }

    /// Takes the first line that is an id. Accepts a byte order mark and any line ending.
    pub fn parse(bytes: &[u8]) -> Self {
        let text = String::from_utf8_lossy(bytes);
        let mut naming = Self::Declined;
        for line in text.split(['\u{feff}', '\r', '\n']).map(str::trim) {
            if let Ok(ledger) = line.parse() {
                return Self::Ledger(ledger);
            }
            if !line.is_empty() && !line.starts_with('#') {
                naming = Self::Unreadable;
            }
        }
        naming
    }

    /// Returns whether the file must be written for this ledger.
    pub fn is_outdated_for(self, ledger: EntryId) -> bool {
        match self {
            Self::Absent => true,
            Self::Declined | Self::Unreadable => false,
            Self::Ledger(named) => named != ledger,
        }
    }
}

/// Returns the content of the file.
pub fn ledger_file(ledger: EntryId) -> String {
    format!(
        "# The id of this project's git-quorum ledger. `git quorum start` writes this file.\n\
         # It is only a hint: for an audit, get the id from a member.\n\
         {ledger}\n"
    )
}

/// Returns the ledger that the remote's default branch names, or else the checked-out commit.
pub fn named_ledger(repo: &Repo) -> Result<Option<EntryId>> {
    let default_branch = usual_remote(repo)?.map(|remote| format!("refs/remotes/{remote}/HEAD"));
    for revision in default_branch.as_deref().into_iter().chain(["HEAD"]) {
        if let Some(commit) = repo.resolve(revision)?
            && let Naming::Ledger(ledger) = Naming::of(&repo.objects()?, commit)?
        {
            return Ok(Some(ledger));
        }
    }
    Ok(None)
}

/// Refuses a repository whose ledger began in a later format. This program does not find such a
/// ledger, so ask this before you say that there is none.
pub(crate) fn refuse_newer_ledger(repo: &Repo) -> Result<()> {
    if has_newer_ledger(repo)? {
        let message = "There is a ledger here, but this program does not know its format.";
        return Err(Error::new(Code::UpgradeNeeded, message));
    }
    Ok(())
}

/// Returns the error for a repository without a ledger, with the step that suits its project.
pub(crate) fn no_ledger(repo: &Repo) -> Error {
    // A hint that cannot be read must not hide the error.
    if let Ok(Some(ledger)) = named_ledger(repo) {
        let message = format!(
            "A panel protects this project, but this clone is not connected to its ledger {}.",
            ledger.short()
        );
        let next = format!("on the panel's machine: git quorum start\n{WAYS_IN}");
        return Error::new(Code::NoLedger, message).hint(next);
    }
    let error = Error::from(LoadError::NoLedger);
    if let Some(step) = step_after_request(repo) {
        return error.hint(step);
    }
    if repo.is_bare() {
        let next = format!(
            "{CREATE_IN_A_CLONE}\nin a copy of a server, fetch the ledger: git quorum join"
        );
        return error.hint(next);
    }
    if matches!(repo.has_remotes(), Ok(false)) {
        return error.hint(WAYS_TO_BEGIN);
    }
    error
}

/// Returns the error of [`no_ledger`] for an auditor, who needs the ledger id but no key.
pub(super) fn no_ledger_to_audit(repo: &Repo) -> Error {
    let error = no_ledger(repo);
    if matches!(repo.has_remotes(), Ok(false)) {
        return error;
    }
    let next = "ask a member for the ledger id, then fetch and check the ledger: \
                git quorum verify --genesis ID\n\
                without the id, trust the ledger that the remote has, if any: git quorum join";
    error.hint(next)
}

/// What to do in a project that has no ledger anywhere.
pub(crate) const WAYS_TO_BEGIN: &str = "\
    to create a ledger, name the members of your team: git quorum team new NAME...\n\
    or let reviewer programs judge each change: git quorum start\n\
    or see what they would say, without setting anything up: git quorum preview";

/// What to do on a server that has no ledger.
pub(crate) const CREATE_IN_A_CLONE: &str =
    "in a clone of this repository, create a ledger for your team: git quorum team new NAME...";

/// How somebody takes part whose machine does not run the panel.
pub const WAYS_IN: &str = "\
    if the project takes pull requests, push your branch and open one\n\
    as a member on another machine: git quorum join --as NAME --key FILE";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_names_its_ledger_with_any_line_ending() {
        let ledger = EntryId::new([7; 32]);
        let text = ledger_file(ledger);
        for text in [text.replace('\n', "\r\n"), text] {
            assert_eq!(Naming::parse(text.as_bytes()), Naming::Ledger(ledger));
        }
    }

    #[test]
    fn a_damaged_file_is_never_taken_for_an_opt_out() {
        let ledger = EntryId::new([7; 32]);
        for (text, naming) in [
            (format!("\u{feff}{ledger}\r\n"), Naming::Ledger(ledger)),
            (format!("# ours\r{ledger}\r"), Naming::Ledger(ledger)),
            (format!("<<<<<<< HEAD\n{ledger}\n"), Naming::Ledger(ledger)),
            (format!("{ledger} # ours\n"), Naming::Unreadable),
            (format!("\"{ledger}\"\n"), Naming::Unreadable),
            (ledger.short(), Naming::Unreadable),
            ("\u{feff}# none\r\n\r\n".to_owned(), Naming::Declined),
            (String::new(), Naming::Declined),
        ] {
            assert_eq!(Naming::parse(text.as_bytes()), naming, "{text}");
        }
        let text = ledger_file(ledger);
        let utf16 = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!(Naming::parse(&utf16), Naming::Unreadable);
    }

    #[test]
    fn only_a_missing_file_or_another_id_is_outdated() {
        let ledger = EntryId::new([7; 32]);
        assert!(Naming::Absent.is_outdated_for(ledger));
        assert!(Naming::Ledger(EntryId::new([8; 32])).is_outdated_for(ledger));
        assert!(!Naming::Ledger(ledger).is_outdated_for(ledger));
        for text in [&b""[..], b"# none\n", b"0707\n", b"\xff\0"] {
            assert!(!Naming::parse(text).is_outdated_for(ledger));
        }
    }
}
