//! Puts a command on proposed files into confinement.

use git_quorum_repository::confine::Confinement;
use git_quorum_repository::repo::{IsolatedCommand, Repo};

use super::command::{CheckCommand, RunOptions, runner};
use crate::client::Code;
use crate::client::error::{Error, Result};

impl RunOptions {
    /// Returns a request of these options in confinement.
    ///
    /// Run the request on prepared files, because it may write its `HOME` and `TMPDIR`.
    pub fn confine(
        &self,
        request: IsolatedCommand,
        confinement: &Confinement,
    ) -> Result<IsolatedCommand> {
        let prefix = confinement
            .prefix(&[], &[])
            .map_err(|error| Error::new(Code::NoCommand, error.to_string()))?;
        Ok(IsolatedCommand {
            command: [prefix, request.command].concat(),
            // This drops the lasting cache, through which one change would reach the next.
            environment: self.environment.clone(),
            ..request
        })
    }
}

impl CheckCommand {
    /// Returns a command of these options in confinement, or unchanged without one.
    pub fn confined(self, options: &RunOptions, confinement: Option<&Confinement>) -> Result<Self> {
        let Some(confinement) = confinement else {
            return Ok(self);
        };
        Ok(Self {
            request: options.confine(self.request, confinement)?,
            files: self.files,
            cache: None,
        })
    }
}

/// Fails if a runner is set. In confinement it could not reach its container engine.
pub fn refuse_runner(repo: &Repo) -> Result<()> {
    if runner(repo)?.is_none() {
        return Ok(());
    }
    let message = "--confine cannot be combined with quorum.runner. Nothing was run.";
    let next = "leave out --confine, or remove the runner: git config --unset quorum.runner";
    Err(Error::new(Code::Usage, message).hint(next))
}

/// Says what the code that a member tests can reach.
pub fn describe_exposure(repo: &Repo, confinement: Option<&Confinement>) -> Result<String> {
    if let Some(confinement) = confinement {
        let text = "Tests run confined. They cannot read your keys, but they can use the network.";
        return Ok(match confinement.holds().gaps() {
            Some(gaps) => format!("{text} {gaps}"),
            None => text.to_owned(),
        });
    }
    let text = match runner(repo)? {
        Some(_) => {
            "Tests run through quorum.runner, also for changes that nobody has approved. They reach \
                    whatever it lets them, so it must hide your keys."
        }
        None => {
            "Approved changes are tested as your user, so their code can read your key. To \
                 prevent that, add --confine to `git quorum team watch`."
        }
    };
    Ok(text.to_owned())
}
