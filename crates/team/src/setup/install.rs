//! Installing hooks in a repository, and removing them.

use std::path::Path;
use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_gate::doctor::{TRIAL_PUSH, try_single_hook};
use git_quorum_gate::install::{
    self, CloneOptions, ForeignHooks, GateForm, InstallError, InstalledClone, InstalledServer,
    ServerOptions, Uninstalled,
};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::Repo;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::error::{Error, Result, path_setting};
use crate::hints;
use crate::session::project::{CREATE_IN_A_CLONE, no_ledger, refuse_newer_ledger};
use crate::session::{check_whole, usual_remote};
use crate::{Code, Note};

const TO_UNINSTALL: &str = "to remove the gate of a server: git quorum uninstall --server --yes; \
                            the hooks of a clone are removed in its working tree";

/// What to install.
#[derive(Debug, Clone)]
pub enum Install {
    /// The hooks of a clone.
    Clone {
        /// The program that the hooks call, as an absolute path.
        program: PathBuf,
        /// The remote to fetch lanes from. `None` means the usual remote.
        remote: Option<String>,
    },
    /// The gate of a server.
    Server {
        /// The program that the hooks call, as an absolute path.
        program: PathBuf,
        /// The ledger to pin. `None` means the one that is there.
        ledger: Option<EntryId>,
        /// Whether decided refs move in the push that decides them.
        auto_land: bool,
    },
}

/// What was installed.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[serde(untagged)]
pub enum Installed {
    /// The hooks of a clone.
    Clone(InstalledClone),
    /// The gate of a server.
    Server(InstalledServer),
}

/// Installs the hooks of a clone or the gate of a server. Run again, it changes what has changed
/// since.
pub fn install(repo: &Repo, request: &Install) -> Result<Answer<Installed>> {
    let with_command_settings = repo;
    // A setting that is in force for this command only must still be written.
    let repo = &repo.with_lasting_settings();
    match request {
        Install::Clone { program, remote } => {
            // Hooks run in other directories, so they can call a program by an absolute path only.
            path_setting(program)?;
            let options = CloneOptions {
                program: program.clone(),
                remote: configured_remote(with_command_settings, remote.as_deref())?,
            };
            let installed = match install::install_clone(repo, &options) {
                Err(InstallError::NoLedger) => {
                    refuse_newer_ledger(repo)?;
                    return Err(no_ledger(repo));
                }
                installed => installed?,
            };
            let mut notes: Vec<_> = installed.notes.iter().cloned().map(Note::Install).collect();
            if options.remote.is_none() && !repo.remotes()?.is_empty() {
                notes.push(Note::NoRemoteForLanes);
            }
            notes.extend(note_on_jj(repo));
            Ok(Answer::yes(Installed::Clone(installed)).notes(notes))
        }
        Install::Server {
            program,
            ledger,
            auto_land,
        } => {
            let options = ServerOptions {
                ledger: *ledger,
                auto_land: *auto_land,
                program: program.clone(),
            };
            install_gate(repo, &options, &GateForm::default())
        }
    }
}

/// Installs the gate of a server in a chosen form. On a forge, it then tries a push that must fail.
pub fn install_gate(
    repo: &Repo,
    options: &ServerOptions,
    form: &GateForm,
) -> Result<Answer<Installed>> {
    let server = &repo.with_lasting_settings();
    path_setting(&options.program)?;
    let installed = match install::install_gate(server, options, form) {
        Err(InstallError::Partial) => return Err(partial_server(server)),
        Err(error @ (InstallError::NoLedger | InstallError::Unfounded)) => {
            refuse_newer_ledger(server)?;
            return Err(error.into());
        }
        installed => installed?,
    };
    let mut notes = Vec::new();
    if !installed.founded {
        notes.push(Note::NothingProtectedYet);
    }
    if installed.forge.is_none() && !installed.shadow {
        notes.extend(notes_on_foreign_hooks(server, &installed)?);
    }
    let doctor = format!(
        "git --git-dir={} quorum doctor",
        shell_path(server.git_dir())
    );
    let next = if form.into.is_some() {
        "give the files to the forge; for GitLab, pipe a tar of custom_hooks to `gitaly hooks set`"
            .to_owned()
    } else if installed.shadow {
        format!("see what the gate would have refused: {doctor}")
    } else if installed.forge.is_some() {
        if let Some(finding) = try_single_hook(server)? {
            let message = format!("The gate is installed, but {}.", finding.found);
            return Err(Error::new(Code::NotSound, message).hint(doctor));
        }
        format!("in a clone, this must be refused: {TRIAL_PUSH}")
    } else if installed.founded {
        format!("test it: {doctor}")
    } else {
        "in a member's clone, run: git quorum sync".to_owned()
    };
    Ok(Answer::yes(Installed::Server(installed))
        .notes(notes)
        .next(Hint::words(next)))
}

/// Explains a partial clone as other commands do, but with the code that `install` has for it.
fn partial_server(server: &Repo) -> Error {
    let Err(mut error) = check_whole(server) else {
        return InstallError::Partial.into();
    };
    error.code = Code::Incomplete;
    error
}

/// Warns a user of Jujutsu that the hooks do not cover it.
pub fn note_on_jj(repo: &Repo) -> Option<Note> {
    install::is_used_by_jj(repo).then(|| Note::Install(install::JJ_RUNS_NO_HOOKS.to_owned()))
}

/// Says what the gate changes for the server's own hooks.
fn notes_on_foreign_hooks(server: &Repo, gate: &InstalledServer) -> Result<Vec<Note>> {
    let foreign = ForeignHooks::of(server)?;
    let mut notes = Vec::new();
    if foreign.pre_receive_is_taken {
        notes.push(
            "Your pre-receive hook keeps its place, and runs before the gate. The objects of a \
             push that the gate refuses stay on the server until `git gc` removes them.",
        );
    }
    if foreign.has_pre_receive && gate.auto_land {
        notes.push(
            "Git does not ask your pre-receive hook when a change lands automatically. To keep its \
             rules for protected branches, require a check: git quorum charter require-check -h",
        );
    }
    if server.has_server_hook("update")? {
        notes.push(
            "Git no longer asks your update hook about protected branches, because the quorum \
             decides there. To keep its rules, require a check: git quorum charter require-check -h",
        );
    }
    Ok(notes
        .into_iter()
        .map(|text| Note::Install(text.to_owned()))
        .collect())
}

/// Which hooks to remove.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Uninstall {
    /// The hooks of a clone.
    Clone,
    /// The gate of a server. `confirmed` says that the caller knows what that means.
    Server {
        /// Whether the caller confirms it.
        confirmed: bool,
    },
}

/// Removes the hooks, and restores what was there before.
pub fn uninstall(repo: &Repo, request: Uninstall) -> Result<Answer<Uninstalled>> {
    let directory = repo.git_dir().display();
    let removed = match request {
        Uninstall::Clone if repo.is_bare() => {
            let message =
                format!("{directory} has no working tree, so it is a server or a mirror.");
            return Err(Error::new(Code::NoWorkTree, message).hint(TO_UNINSTALL));
        }
        Uninstall::Clone => install::uninstall_clone(repo)?,
        Uninstall::Server { confirmed: false } => {
            let message =
                format!("Without the gate of {directory}, any push can move protected refs.");
            let command = repo.as_user_names_it("git quorum uninstall --server --yes");
            let hint = format!("to remove the gate of a server: {command}");
            return Err(Error::new(Code::NotConfirmed, message).hint(hint));
        }
        Uninstall::Server { confirmed: true } => install::uninstall_server(repo)?,
    };
    Ok(Answer::yes(removed))
}

/// The remote to fetch from. It needs a name, because an address has no settings. `None` if none
/// is chosen.
pub fn configured_remote(repo: &Repo, asked: Option<&str>) -> Result<Option<String>> {
    match asked {
        Some(name) if repo.remote_exists(name)? => Ok(Some(name.to_owned())),
        Some(name) => {
            let message = format!("No remote {name:?} is configured here.");
            Err(Error::new(Code::NoRemote, message).hint(hints::list_remotes()))
        }
        None => match usual_remote(repo)? {
            Some(name) if repo.remote_exists(&name)? => Ok(Some(name)),
            _ => Ok(None),
        },
    }
}

impl From<InstallError> for Error {
    fn from(error: InstallError) -> Self {
        if let InstallError::Repo(error) = error {
            return error.into();
        }
        let of = |code| Error::new(code, error.to_string());
        let described = match &error {
            InstallError::NotBare(_) => of(Code::NotBare),
            InstallError::Bare(_) => of(Code::NoWorkTree).hint(Hint::words(
            "in a repository that people push to: git --git-dir=. quorum install --server; otherwise run it in a working tree",
        )),
            InstallError::Shallow => of(Code::Incomplete).hint(hints::unshallow()),
            InstallError::Partial => of(Code::Incomplete).hint(hints::clone_again()),
            InstallError::HooksPath(..) => of(Code::HooksPath),
            InstallError::LinkedHooks(_) => of(Code::LinkedHooks),
            InstallError::ForeignHook(hook) if hook.ends_with("proc-receive") => {
                of(Code::ForeignHook)
            }
            InstallError::ForeignHook(_) => of(Code::ForeignHook).hint(
                "shadow mode needs the place of this hook, which may check nothing under another name\n\
                 the real gate lets it run as pre-receive: git quorum install --server\n\
                 to have only your own hook: git quorum uninstall --server --yes",
            ),
            InstallError::TwoHooks { hook, original } => {
                let (hook, original) = (hook.clone(), original.clone());
                of(Code::TwoHooks).hint(keep_one_hook(&hook, &original))
            }
            InstallError::InOurFolder { to, .. } if to.symlink_metadata().is_ok() => {
                let advice = "a hook is there already: merge it into that one, and run it again";
                of(Code::ForeignHook).hint(advice)
            }
            InstallError::InOurFolder { from, to } => {
                let (from, to) = (from.clone(), to.clone());
                of(Code::ForeignHook).hint(Hint::after(
            "move it where it belongs, and run it again",
            format!("mv {} {}", shell_path(&from), shell_path(&to)),
        ))
            }
            InstallError::NotRun(_) => of(Code::HooksNotRun),
            InstallError::NoLedger => of(Code::NoLedger).hint(Hint::words(format!(
            "{CREATE_IN_A_CLONE}\n\
             if a ledger exists elsewhere, name it: git quorum install --server --genesis ID"
        ))),
            InstallError::Several(_) => of(Code::SeveralLedgers).hint(
                "choose one in a clone: git quorum join --genesis ID\n\
                 or on a server: git --git-dir=. quorum install --server --genesis ID",
            ),
            InstallError::OtherLedger { .. } => of(Code::OtherLedger).hint(hints::unpin()),
            InstallError::Ledger(_) => of(Code::BadLedger),
            InstallError::Path(_) => of(Code::BadPath),
            InstallError::Write { .. } => of(Code::WriteFailed),
            InstallError::NotExecutable(_) => of(Code::NotExecutable),
            InstallError::CannotAutoLand => {
                of(Code::Usage).hint("leave it out, and run in a clone: git quorum watch --land")
            }
            InstallError::PullMirror => {
                of(Code::HooksNotRun).hint("install the gate where members push")
            }
            InstallError::OtherGate => {
                of(Code::NotConfirmed).hint(TO_UNINSTALL)
            }
            InstallError::PlaceTaken(_) => {
                of(Code::ForeignHook).hint("move that file away, and install again")
            }
            InstallError::Unfounded => of(Code::NoLedger).hint(CREATE_IN_A_CLONE),
            InstallError::Repo(_) => of(Code::Git),
        };
        described.caused_by(error)
    }
}

fn keep_one_hook(hook: &Path, original: &Path) -> Hint {
    let hook = shell_path(hook);
    let original = shell_path(original);
    Hint::words(format!(
        "remove the one that is not needed, and run it again: rm {original} or mv {original} {hook}"
    ))
}
