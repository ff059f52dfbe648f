//! Remembers outside a clone which ledger its person has agreed to (`ledger-spec/keys.md`).
//!
//! An agent that lacks her passphrase could replace the ledger with one that lists another key under
//! her name. It could change every setting of the clone too, so the record is with her keys. Records
//! are found by the clone's path, because nothing else survives `uninstall --all`.

use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::{Member, MemberKind, MemberName};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::Signer;
use git_quorum_repository::store::{Trust, find_ledgers, load};
use serde::{Deserialize, Serialize};

use super::own_key::OwnKey;
use super::settings::configured_owner;
use super::{Session, pinned_ledger};
use crate::approver::is_approver;
use crate::file::{create_private_directory, directory_of, json_line, remove_if_present, replace};
use crate::{Code, Context, Error, Result};

/// Where the records are, in the directory of the sign state.
const DIRECTORY: &str = "clones";

/// Says that a person has unlocked her key for one ledger in one clone.
#[derive(Serialize, Deserialize)]
struct Record {
    /// The git directory that all worktrees share.
    clone: PathBuf,
    ledger: EntryId,
    member: MemberName,
}

/// The record of a clone.
pub(crate) struct Agreement {
    file: PathBuf,
    record: Record,
}

impl Agreement {
    /// Returns `None` if nobody has agreed to a ledger in this clone.
    fn of(repo: &Repo, context: &Context) -> Option<Self> {
        // `git init --separate-git-dir` moves the git directory, and she goes on working in the same place.
        let usual_place = repo.work_dir().join(".git");
        [repo.git_dir(), &usual_place]
            .into_iter()
            .find_map(|place| {
                let file = file_of(place, context)?;
                let record = read(&file)?;
                Some(Self { file, record })
            })
    }

    /// Returns what stands in for a missing record, as after a move of the clone: its ledger has an
    /// approver whose locked key is on this machine.
    fn implied(repo: &Repo, context: &Context) -> Result<Option<Self>> {
        let Some(file) = file_of(repo.git_dir(), context) else {
            return Ok(None);
        };
        if !is_guarded(repo)? {
            return Ok(None);
        }
        // The pin is no evidence, because an agent can remove it.
        for ledger in find_ledgers(repo)? {
            // A ledger that cannot be read names nobody, and must stay removable.
            let Ok(loaded) = load(repo, ledger, Trust::Cache) else {
                continue;
            };
            let Some(charter) = loaded.charter() else {
                continue;
            };
            for member in charter.members() {
                if is_approver(charter, &member.name)
                    && OwnKey::locked(repo, context, member.key)?.is_some()
                {
                    let record = Record {
                        clone: repo.git_dir().to_owned(),
                        ledger,
                        member: member.name.clone(),
                    };
                    return Ok(Some(Self { file, record }));
                }
            }
        }
        Ok(None)
    }

    /// Asks the person before her clone gives up its ledger. `action` completes "Do you want to".
    /// Returns `None` if nobody has agreed to a ledger here, or if she has agreed to the `next` one.
    pub(crate) fn confirm(
        repo: &Repo,
        context: &Context,
        next: Option<EntryId>,
        action: &str,
    ) -> Result<Option<Self>> {
        let known = match Self::of(repo, context) {
            Some(recorded) => Some(recorded),
            None => Self::implied(repo, context)?,
        };
        let Some(agreement) = known else {
            return Ok(None);
        };
        let Record { ledger, member, .. } = &agreement.record;
        if next == Some(*ledger) {
            return Ok(None);
        }
        let fact = format!(
            "{member} has agreed to ledger {} for this clone.",
            ledger.short()
        );
        let Some(terminal) = &context.terminal else {
            let message = format!("{fact} Only a person may {action}, so nothing was changed.");
            let hint =
                format!("{member} must run this command in a terminal, and confirm it there");
            return Err(Error::new(Code::NotConfirmed, message).hint(hint));
        };
        if !terminal.confirm(&[fact], &format!("Do you want to {action}?"))? {
            let hint = "to go on, run the command again, and answer y";
            return Err(Error::new(Code::NotConfirmed, "Nothing was changed.").hint(hint));
        }
        Ok(Some(agreement))
    }

    /// Records that she has agreed to another ledger.
    pub(crate) fn move_to(mut self, ledger: EntryId) -> Result<()> {
        self.record.ledger = ledger;
        self.save()
    }

    /// Deletes the record. The next key with a passphrase that is unlocked here makes a new one.
    pub(crate) fn end(self) -> Result<()> {
        remove_if_present(&self.file)
    }

    fn save(&self) -> Result<()> {
        create_private_directory(directory_of(&self.file))?;
        replace(&self.file, json_line(&self.record)?.as_bytes())
    }

    /// Deletes this ledger's records for clones that were moved or deleted.
    fn forget_former_places(&self) -> Result<()> {
        let directory = directory_of(&self.file);
        let failed = |error| Error::file(directory, error);
        for entry in fs::read_dir(directory).map_err(failed)? {
            let file = entry.map_err(failed)?.path();
            if let Some(other) = read(&file)
                && other.ledger == self.record.ledger
                && matches!(other.clone.try_exists(), Ok(false))
            {
                remove_if_present(&file)?;
            }
        }
        Ok(())
    }
}

/// Asks the person before a new ledger takes the place of hers, and then ends her agreement.
pub(crate) fn release_for_new_ledger(repo: &Repo, context: &Context) -> Result<()> {
    match Agreement::confirm(repo, context, None, "create another ledger here")? {
        Some(agreement) => agreement.end(),
        None => Ok(()),
    }
}

/// Asks the person before a clone without a remote loses its hooks, which are all that guards its refs.
pub fn confirm_removal_of_hooks(repo: &Repo, context: &Context) -> Result<()> {
    if repo.ledger_remote()?.is_none() {
        Agreement::confirm(repo, context, None, "remove the hooks that guard it")?;
    }
    Ok(())
}

/// Makes the clone's record if a person has just unlocked her key in it.
pub(crate) fn record_unlock(
    session: &Session,
    context: &Context,
    member: &MemberName,
    signer: &Signer,
) {
    if let Some(member) = session.loaded.charter().and_then(|it| it.member(member)) {
        record(&session.repo, context, session.ledger(), member, signer);
    }
}

/// The same for a ledger that is not loaded. It never replaces a record, because an agent can give a
/// passphrase to a key of its own.
pub(crate) fn record(
    repo: &Repo,
    context: &Context,
    ledger: EntryId,
    member: &Member,
    signer: &Signer,
) {
    if !signer.was_unlocked() || member.kind != MemberKind::Human {
        return;
    }
    if let Err(error) = record_first(repo, context, ledger, &member.name) {
        // She must be able to sign all the same, and her next signature tries again.
        tracing::warn!(%error, "the clone's ledger was not recorded");
    }
}

fn record_first(
    repo: &Repo,
    context: &Context,
    ledger: EntryId,
    member: &MemberName,
) -> Result<()> {
    if !is_guarded(repo)? {
        return Ok(());
    }
    let Some(file) = file_of(repo.git_dir(), context) else {
        return Ok(());
    };
    if Agreement::of(repo, context).is_some() {
        return Ok(());
    }
    let record = Record {
        clone: repo.git_dir().to_owned(),
        ledger,
        member: member.clone(),
    };
    let agreement = Agreement { file, record };
    agreement.save()?;
    agreement.forget_former_places()
}

/// `start` and `stop` guard the ledger of a panel themselves.
fn is_guarded(repo: &Repo) -> Result<bool> {
    Ok(!repo.is_bare() && configured_owner(repo)?.is_none())
}

/// Fails if the clone has a ledger other than the one that its person has agreed to.
pub fn check_agreed(repo: &Repo, context: &Context) -> Result<()> {
    let Some(Agreement { record, .. }) = Agreement::of(repo, context) else {
        return Ok(());
    };
    // An auditor may choose an earlier ledger for one command, with `git -c`.
    let present = match pinned_ledger(&repo.with_lasting_settings())? {
        Some(pin) => vec![pin],
        None => find_ledgers(repo)?,
    };
    let Some(other) = present.first() else {
        return Ok(());
    };
    if present.contains(&record.ledger) {
        return Ok(());
    }
    let Record { ledger, member, .. } = record;
    let message = format!(
        "This clone has ledger {}, but {member} has agreed to ledger {}. Its approvals may not be \
         from the people whose names they carry.",
        other.short(),
        ledger.short()
    );
    let hint = Hint::words(format!(
        "{member} should find out who has replaced the ledger, and compare the keys in `git quorum \
         charter show`; to accept it, {member} runs in a terminal: git quorum join --genesis {other}"
    ));
    Err(Error::new(Code::OtherLedger, message).hint(hint))
}

/// Returns `None` if this user has no directory for keys, or if the clone is gone.
fn file_of(git_dir: &Path, context: &Context) -> Option<PathBuf> {
    let root = context.sign_state.as_ref().ok()?;
    let name = Digest::of(git_dir.canonicalize().ok()?.as_os_str().as_encoded_bytes());
    Some(root.join(DIRECTORY).join(format!("{name}.json")))
}

/// A record that cannot be read counts as absent, because confined tests and the sandboxes of agents
/// have no access to the keys' directory. Her own commands still see it.
fn read(file: &Path) -> Option<Record> {
    serde_json::from_slice(&fs::read(file).ok()?).ok()
}
