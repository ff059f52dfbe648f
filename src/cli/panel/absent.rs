//! The stand-in for a program without the feature `panel`.
//!
//! Everyday commands behave as for a user who runs no panel. Whatever needs one is refused.

use std::path::Path;

use git_quorum_core::charter::{Member, MemberName};
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::agenda::progress::Progress;
use git_quorum_team::changes::attention::Need;
use git_quorum_team::changes::attention::takeover::notice;
use git_quorum_team::changes::forge::roster::MachineRoster;
use git_quorum_team::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::host::Host;
use git_quorum_team::{Answer, Code, Error, Result, Session};

use super::interface::{ModelProposal, Panel, ProgramReview};
use crate::cli::style::Text;
use crate::cli::{CommandResult, Failure, shell};

const MISSING: &str = "This build of git-quorum has no panel, so nothing was changed.";

const INSTALL: &str =
    "install it again without --no-default-features: cargo install --locked --path .";

/// The JSON of a panel, which never appears here.
pub(crate) type Health = serde_json::Value;

pub(crate) fn of_clone(_: &Repo) -> Option<Box<dyn Panel>> {
    None
}

pub(crate) fn has_directory(_: &Repo) -> Result<bool> {
    Ok(false)
}

pub(crate) fn roster(session: &Session) -> Result<Option<MachineRoster>> {
    let Some(charter) = session.loaded.charter() else {
        return Ok(None);
    };
    Ok(MachineRoster::of(&session.loaded.tally, charter, None))
}

pub(crate) fn takeover(session: &Session) -> Result<Option<Need>> {
    notice(session, &shell::context())
}

pub(crate) fn await_delivery(_: &Repo, _: &Progress) -> Vec<Text> {
    Vec::new()
}

pub(crate) fn finish_moves() {}

pub(crate) fn require() -> Result<()> {
    Err(refusal())
}

pub(crate) fn prompt(_: ProgramReview<'_>) -> Result<String> {
    Err(refusal())
}

pub(crate) fn review(_: ProgramReview<'_>) -> Result<(Answer<ProposalAnswer>, String)> {
    Err(refusal())
}

pub(crate) fn offer_model() -> Result<Option<String>> {
    Ok(None)
}

pub(crate) fn set_up_models(_: &[String], _: bool) -> std::result::Result<Vec<Member>, Failure> {
    Err(refusal().into())
}

pub(crate) fn add_model(_: String, _: ModelProposal) -> CommandResult {
    Err(refusal().into())
}

pub(crate) fn voting_reviewers(_: &Session) -> Result<Vec<MemberName>> {
    Ok(Vec::new())
}

/// No model runs, so nobody waits for one.
pub(crate) struct ModelThread;

impl ModelThread {
    pub(crate) fn start(_: &Repo, _: Host) -> Self {
        Self
    }
}

pub(crate) fn stop_service() -> CommandResult {
    let message = format!("No watcher was started here with --background. {MISSING}");
    Err(Error::new(Code::Usage, message).hint(INSTALL).into())
}

pub(crate) fn remove(_: Option<&Path>) -> CommandResult {
    Err(refusal().into())
}

pub(crate) fn export(_: Option<&Path>, _: &Path) -> CommandResult {
    Err(refusal().into())
}

fn refusal() -> Error {
    Error::new(Code::Usage, MISSING).hint(INSTALL)
}

pub(crate) mod commands {
    pub(crate) use super::refused::{
        self as dashboard, self as machines, self as pause, self as preview, self as serve,
        self as start,
    };
}

/// The one command that takes the place of each command of a panel.
pub(crate) mod refused {
    use clap::error::ErrorKind;
    use clap::{Arg, ArgMatches, Command, Error, value_parser};

    use super::{INSTALL, MISSING};
    use crate::cli::CommandResult;
    use crate::cli::table::{Data, Examples};

    /// Takes any arguments, and then fails to parse. So nothing runs, and `--json` counts wherever
    /// it stands, as in every error of the command line.
    #[derive(Debug)]
    pub(crate) enum Refused {}

    pub(crate) type DashboardArgs = Refused;
    pub(crate) type MachinesArgs = Refused;
    pub(crate) type PauseArgs = Refused;
    pub(crate) type PreviewArgs = Refused;
    pub(crate) type ServeArgs = Refused;
    pub(crate) type StartArgs = Refused;

    pub(crate) const EXAMPLES: Examples = &[];

    pub(crate) const DATA: Data = Data::Unspecified;

    pub(crate) fn run(args: Refused) -> CommandResult {
        match args {}
    }

    impl clap::Args for Refused {
        fn augment_args(command: Command) -> Command {
            let any = Arg::new("arguments")
                .value_parser(value_parser!(std::ffi::OsString))
                .num_args(0..)
                .allow_hyphen_values(true)
                .hide(true);
            command
                .about("Needs the panel, which this build lacks")
                .after_help(format!("To get it, {INSTALL}"))
                .arg(any)
        }

        fn augment_args_for_update(command: Command) -> Command {
            Self::augment_args(command)
        }
    }

    impl clap::FromArgMatches for Refused {
        fn from_arg_matches(_: &ArgMatches) -> Result<Self, Error> {
            let message = format!("{MISSING}\nTo get one, {INSTALL}");
            Err(Error::raw(ErrorKind::InvalidSubcommand, message))
        }

        fn update_from_arg_matches(&mut self, _: &ArgMatches) -> Result<(), Error> {
            match *self {}
        }
    }
}
