//! What is opened and checked before a panel runs.

use std::sync::Arc;

use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_team::hints;
use git_quorum_team::host::Host;
use git_quorum_team::session::Session;
use git_quorum_team::session::settings_record::apart_from_authors;
use git_quorum_team::{Code, Context, Error, Identity, Participant, Result, Retry, WriteOptions};

use super::jobs::Programs;
use super::queue::Waker;
use super::settings::Settings;
use crate::reviewer::export::Exports;
use crate::reviewer::isolation::Isolation;
use crate::reviewer::program::Program;
use crate::service::forge::{Alarms, CloneState, MirrorState, RunningDriver};
use crate::service::restore::known_clones;
use crate::service::state::directory::home_in;

/// Opens the clone of a panel, and finds out what confines its jobs.
pub(crate) fn open_clone(
    settings: &Settings,
    context: &Context,
    host: &Host,
    git: &Environment,
) -> Result<(Repo, Isolation)> {
    let mut repo = Repo::at(&settings.clone, settings.git(git)?)?;
    if settings.reads_first {
        repo = apart_from_authors(repo)?;
    }
    let named = settings.source.iter().map(|top| top.join(".git"));
    let repo = repo.with_sources(named.chain(known_clones(&settings.directory)?));
    let secrets = settings.secrets().chain(context.sign_state.clone());
    let isolation = Isolation::probe(host, &repo, secrets.collect())?;
    Ok((repo, isolation))
}

/// Reads the ledger after a fetch, because the team may just have added a member. A panel also starts
/// while its remote is away.
pub(crate) fn fetched_session(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
) -> Result<Session> {
    match Participant::observe(Session::open(repo.polling(), context)?, options) {
        Ok(observer) => Ok(observer.into_session()),
        Err(error) if error.retry() == Retry::Never => Err(error),
        Err(_) => Session::open(repo.clone(), context),
    }
}

/// Fails unless the ledger has comments, and lists each member with its key.
pub(super) fn check_members(
    settings: &Settings,
    session: &Session,
    context: &Context,
) -> Result<()> {
    let (_, charter) = session.charter()?;
    if !charter.version().has_comments {
        let message = "A panel needs a ledger of format version 2 or later.";
        return Err(Error::new(Code::WouldNotCount, message).hint(hints::propose_upgrade()));
    }
    for name in settings.keys.keys() {
        let identity = Identity::resolve(&session.repo, &settings.options_of(name))?;
        identity.signer(session, context).map_err(|error| {
            let next = format!("correct the name and the key of {name} in the file");
            error.hint(next)
        })?;
    }
    Ok(())
}

/// Returns the programs of the reviewers, and those of their stand-ins.
pub(super) fn open_programs(
    settings: &Settings,
    host: &Host,
    isolation: &Isolation,
) -> Result<(Programs, Programs)> {
    let (mut programs, mut stand_ins) = (Programs::new(), Programs::new());
    let exports = Exports::default();
    let host = &settings.host_of_reviewers(host)?;
    for (name, reviewer) in &settings.reviewers {
        let open = |reviewer, directory| {
            let home = home_in(&settings.directory.join(directory), name);
            let mut program = Program::new(reviewer, (settings.base(), home), host, isolation)?;
            program.exports = exports.clone();
            Ok::<_, Error>(Arc::new(program))
        };
        programs.insert(name.clone(), open(reviewer.clone(), "")?);
        if let Some(other) = reviewer.stand_in.clone() {
            stand_ins.insert(name.clone(), open(*other, "stand-ins")?);
        }
    }
    Ok((programs, stand_ins))
}

/// Starts the driver for a panel's forge. If the panel has none, turns an earlier mirror off.
pub(super) fn start_driver<'a>(
    settings: &Settings,
    session: &Session,
    context: &'a Context,
    waker: &Waker,
) -> Result<Option<RunningDriver<'a>>> {
    let Some(of_driver) = settings.of_driver() else {
        if let Err(error) = MirrorState::turn_off(&settings.directory) {
            // The file then shows an outdated condition, and nothing is pushed.
            tracing::warn!("{error}");
        }
        return Ok(None);
    };
    let options = settings.options_of(&of_driver.mirror.member);
    let clone = CloneState::new(of_driver, &settings.directory, context, options);
    let alarms = Alarms {
        relayed: waker.push_alarm(),
        other: waker.alarm(),
    };
    RunningDriver::start(clone, session, settings.remote.as_deref(), &alarms).map(Some)
}
