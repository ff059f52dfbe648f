//! Gives the new keys of approvers their passphrases, so that no agent of theirs can approve.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote;
use git_quorum_repository::signer::Secret;
use git_quorum_team::setup::keygen::ChoosePassphrase;
use git_quorum_team::{Code, Context, Error, Note, Result};

use super::{environment, shell, terminal};

/// The option of the commands that can make an approver's key.
#[derive(Debug, clap::Args)]
pub(crate) struct PassphraseArgs {
    /// Give the new key of an approver no passphrase, so that every program of yours can approve with
    /// it. Without a terminal, and with --json, such a key needs this option.
    #[arg(long)]
    no_passphrase: bool,
}

/// The keys of approvers that this command has made, each with its member and its passphrase.
#[derive(Clone)]
pub(crate) struct ApproverKeys {
    no_passphrase: bool,
    made: Arc<Mutex<BTreeMap<PathBuf, NewKey>>>,
}

struct NewKey {
    member: MemberName,
    passphrase: Option<Secret>,
}

impl ApproverKeys {
    pub(crate) fn new(args: &PassphraseArgs) -> Self {
        Self {
            no_passphrase: args.no_passphrase,
            made: Arc::default(),
        }
    }

    /// Returns a context that does not ask again for a passphrase which she has just chosen.
    pub(crate) fn context(&self) -> Context {
        let keys = self.clone();
        let source = environment::passphrases().with_prompt(move |key, attempt| {
            let chosen = keys.made().get(key).and_then(|it| it.passphrase.clone());
            chosen.map_or_else(|| environment::ask(key, attempt), |it| Ok(Some(it)))
        });
        Context {
            passphrase: Arc::new(source),
            ..shell::context()
        }
    }

    /// Returns whether she has just chosen a passphrase, which [`Self::context`] then has.
    pub(crate) fn has_new_passphrase(&self) -> bool {
        self.made().values().any(|key| key.passphrase.is_some())
    }

    /// Says for each new key what protects it.
    pub(crate) fn notes(&self) -> Vec<Note> {
        let mut notes = Vec::new();
        for (file, NewKey { member, passphrase }) in self.made().iter() {
            let path = quote::shell_path(file);
            notes.push(Note::ToDo(match passphrase {
                Some(_) => format!(
                    "Back up {path}, and remember its passphrase. Nobody can approve as {member} \
                     without both."
                ),
                None => format!(
                    "The key of {member} has no passphrase, so any agent under this account can \
                     approve as {member}. Back it up, and add one: ssh-keygen -p -f {path}"
                ),
            }));
        }
        notes
    }

    fn made(&self) -> MutexGuard<'_, BTreeMap<PathBuf, NewKey>> {
        self.made.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ChoosePassphrase for ApproverKeys {
    fn check_can_choose(&self, member: &MemberName) -> Result<()> {
        if self.no_passphrase || shell::has_person() {
            return Ok(());
        }
        let message = format!(
            "The key of {member} approves changes, so it needs a passphrase that no agent learns. \
             There is no terminal to ask for one, so nothing was changed."
        );
        let hint = format!(
            "{member} must run this command in a terminal; if every program under this account may \
             approve as {member}, add --no-passphrase"
        );
        Err(Error::new(Code::Passphrase, message).hint(hint))
    }

    fn choose(&self, member: &MemberName, key: &Path) -> Result<Option<Secret>> {
        self.check_can_choose(member)?;
        let mut passphrase = None;
        if !self.no_passphrase {
            terminal::tell(&format!(
                "The key of {member} approves changes. Give it a passphrase that no agent learns, \
                 or press Enter for none."
            ));
            passphrase = terminal::new_passphrase()?.map(|it| it.as_bytes().to_vec().into());
        }
        let new = NewKey {
            member: member.clone(),
            passphrase: passphrase.clone(),
        };
        self.made().insert(key.to_owned(), new);
        Ok(passphrase)
    }
}
