//! Makes every command that a member runs on proposed files: for watchers, `check`, `try` and
//! `review --run` (`ledger-spec/steps.md`, "Running proposed code").

use std::collections::BTreeSet;
use std::ffi::OsString;

use git_quorum_audit::evidence_line::EvidenceLine;
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::confine::{Confinement, listening_ports};
use git_quorum_repository::repo::Checkout;

use super::command::{CheckCommand, RunOptions, shell_command};
use super::fixed_directory::{FixedDirectory, Reuse};
use super::protection::{Protection, Protector, USE_RUNNER};
use crate::Code;
use crate::change_step::ChangeStep;
use crate::changes::checks::check::proposed_commit;
use crate::changes::state::stacks::is_approved;
use crate::error::{Error, Result};
use crate::session::Session;
use crate::session::test_settings::has_approvals_of_quorum;

/// The ports from which tests download their dependencies. Landlock knows no addresses, so closing a
/// port of this machine closes that port of every host.
const WEB_PORTS: [u16; 2] = [80, 443];

/// Why a command runs.
#[derive(Debug, Clone, Copy)]
pub enum Purpose<'a> {
    /// The command that the charter names for this check.
    Charter(&'a MemberName),
    /// A member's own command for this check.
    Own(&'a MemberName, &'a [OsString]),
    /// A command that a reviewer tries.
    Trial(&'a [OsString]),
}

/// How a member runs proposed code.
#[derive(Debug, Clone)]
pub struct Launcher {
    pub options: RunOptions,
    pub protector: Protector,
    /// Whether the options have variables of `--env`, whose values may be secrets.
    pub has_secrets: bool,
    /// The ports of the proxies that the options name, which stay open.
    pub proxy_ports: BTreeSet<u16>,
}

impl Launcher {
    /// Returns the command to run on the files of a proposal, with its protection.
    ///
    /// # Errors
    /// [`Code::NotConfirmed`] if nothing would protect the keys, and neither the user nor a quorum has
    /// accepted that.
    pub fn command(
        &self,
        session: &Session,
        proposal: EntryId,
        purpose: Purpose<'_>,
    ) -> Result<CheckCommand> {
        let repo = &session.repo;
        let tally = &session.loaded.tally;
        let words = words_of(session, proposal, purpose)?;
        let protection = self.protector.protection(repo)?;
        if let Protection::Confined(confinement) = protection {
            return self.confined(session, proposal, purpose, confinement, words);
        }
        if let Protection::Unavailable(why) = &protection
            && !(is_approved(tally, proposal) && has_approvals_of_quorum(tally, proposal))
        {
            let message =
                format!("The change could read your keys, because {why}. Nothing was run.");
            let hint = format!("read the change and add --unconfined, or {USE_RUNNER}");
            return Err(Error::new(Code::NotConfirmed, message).hint(hint));
        }
        let mut command = match purpose {
            Purpose::Charter(_) => {
                let is_approved = is_approved(tally, proposal);
                self.options.command_with_cache(repo, &words, is_approved)?
            }
            _ => CheckCommand::new(self.options.request(repo, &words)?),
        };
        if let Protection::Runner(line) = &protection {
            command
                .evidence
                .push(EvidenceLine::Runner(&name_of_runner(line)).text());
        }
        Ok(command)
    }

    /// Returns whether a watcher may test code that lacks approvals.
    pub(super) fn runs_unapproved(&self, protection: &Protection) -> bool {
        match protection {
            _ if self.has_secrets => false,
            Protection::Runner(_) => true,
            // Through the socket of systemd or Docker, code could start outside of the confinement.
            Protection::Confined(confinement) if confinement.holds().sockets => self
                .ports_to_close()
                .is_ok_and(|closed| !WEB_PORTS.iter().any(|it| closed.contains(it))),
            _ => false,
        }
    }

    fn confined(
        &self,
        session: &Session,
        proposal: EntryId,
        purpose: Purpose<'_>,
        confinement: Confinement,
        words: Vec<OsString>,
    ) -> Result<CheckCommand> {
        let mut closed_ports = BTreeSet::new();
        if matches!(purpose, Purpose::Charter(_)) && !is_approved(&session.loaded.tally, proposal) {
            closed_ports = self.ports_to_close()?;
        }
        let has_closed_ports = !closed_ports.is_empty();
        let directory = self.take_directory(session, proposal, purpose)?;
        // One rule for the files and the cache, because no hard link leads from one rule to another.
        let prefix = confinement
            .closing_ports(closed_ports)
            .prefix(&[directory.files.history()], &[directory.files.top()])
            .map_err(|error| Error::new(Code::NoCommand, error.to_string()))?;
        let mut request = self.options.plain_request([prefix, words].concat());
        let cache = ("XDG_CACHE_HOME".into(), directory.files.cache().into());
        request.environment.insert(0, cache);
        Ok(CheckCommand {
            directory: Some(directory),
            has_closed_ports,
            ..CheckCommand::new(request)
        })
    }

    /// Returns the ports of this machine's services, except for a proxy that the tests are to use.
    fn ports_to_close(&self) -> Result<BTreeSet<u16>> {
        let in_use = listening_ports().map_err(|error| Error::file("/proc/net".as_ref(), error))?;
        Ok(&in_use - &self.proxy_ports)
    }

    fn take_directory(
        &self,
        session: &Session,
        proposal: EntryId,
        purpose: Purpose<'_>,
    ) -> Result<FixedDirectory> {
        let commit = proposed_commit(session, proposal)?;
        let Some(change) = session.loaded.tally.ref_change(proposal) else {
            return Err(Error::internal("A proposal with a commit has no ref."));
        };
        let objects = session.loaded.objects();
        let landed = match session.ref_value(change.name.as_str())? {
            Some(value) if objects.contains(value)? => Some(objects.tree_of(objects.peel(value)?)?),
            _ => None,
        };
        let (mut name, reuse) = match purpose {
            Purpose::Charter(check) => (format!("{check}.charter"), Reuse::OfLanded(landed)),
            Purpose::Own(check, _) => (format!("{check}.own"), Reuse::OfLanded(landed)),
            Purpose::Trial(_) => ("try".to_owned(), Reuse::OfLastRun),
        };
        // A secret may be in the cache, where unapproved code must not find it.
        if self.has_secrets {
            name += ".env";
        }
        let checkout = Checkout::new(&session.repo, change.name.as_str(), (change.from, commit));
        FixedDirectory::take(&name, checkout, reuse, &self.options.scratch)
    }
}

fn words_of(session: &Session, proposal: EntryId, purpose: Purpose<'_>) -> Result<Vec<OsString>> {
    let name = match purpose {
        Purpose::Charter(name) => name,
        Purpose::Own(_, words) | Purpose::Trial(words) => return Ok(words.to_vec()),
    };
    let Some(line) = session.charter()?.1.command_of(name) else {
        let message =
            format!("The charter names no command for {name}. Give a command, --pass or --fail.");
        return Err(
            Error::new(Code::Usage, message).with_step(ChangeStep::Check {
                proposal,
                name: name.clone(),
                has_command: false,
            }),
        );
    };
    Ok(shell_command(line))
}

/// Names a runner for the ledger, by its program and the start of its digest. The whole line can have
/// secrets and paths of this machine.
fn name_of_runner(line: &str) -> String {
    let words = shlex::split(line).unwrap_or_default();
    let path = words.iter().find(|word| !word.contains('='));
    let program = path
        .and_then(|it| it.rsplit('/').next())
        .unwrap_or_default();
    let plain = program.chars().filter(char::is_ascii_graphic).take(40);
    let digest = Digest::of(line.as_bytes()).short();
    format!("{} ({digest})", String::from_iter(plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_runner_has_neither_its_secrets_nor_its_paths() {
        let name = name_of_runner("TOKEN='a secret' /home/ann/bin/docker run -e KEY=sesame");
        assert!(name.starts_with("docker (") && name.len() == 21, "{name}");
        assert_ne!(name, name_of_runner("docker run"));
    }
}
