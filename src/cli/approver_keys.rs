//! Gives the new keys of approvers their passphrases, so that no agent of theirs can approve.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote;
use git_quorum_repository::signer::Secret;
use git_quorum_team::client::setup::keygen::ChoosePassphrase;
use git_quorum_team::client::{Context, Note, Result};

use super::{environment, shell, terminal};

/// The option of the commands that can make an approver's key.
#[derive(Debug, clap::Args)]
pub struct PassphraseArgs {
    /// Do not ask for a passphrase for the new key of an approver. Without a terminal, and with --json,
    /// nobody is asked anyway.
    #[arg(long)]
    no_passphrase: bool,
}

/// The keys of approvers that this command has made, each with its member and its passphrase.
#[derive(Clone)]
pub struct ApproverKeys {
    asks: bool,
    made: Arc<Mutex<BTreeMap<PathBuf, NewKey>>>,
}

struct NewKey {
    member: MemberName,
    passphrase: Option<Secret>,
}

impl ApproverKeys {
    pub fn new(args: &PassphraseArgs) -> Self {
        Self {
            asks: !args.no_passphrase && shell::has_person(),
            made: Arc::default(),
        }
    }

    /// Returns a context that does not ask again for a passphrase which she has just chosen.
    pub fn context(&self) -> Context {
        let keys = self.clone();
        let source = environment::passphrases().with_prompt(move |key| {
            let chosen = keys.made().get(key).and_then(|it| it.passphrase.clone());
            chosen.map_or_else(|| environment::ask(key), |it| Ok(Some(it)))
        });
        Context {
            passphrase: Arc::new(source),
            ..shell::context()
        }
    }

    /// Says for each new key what protects it.
    pub fn notes(&self) -> Vec<Note> {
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
    fn choose(&self, member: &MemberName, key: &Path) -> Result<Option<Secret>> {
        let mut passphrase = None;
        if self.asks {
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
