//! Joins the ledger before a watcher starts, if that is left to do.

use git_quorum_repository::repo::Repo;
use git_quorum_team::background::WatchCommand;
use git_quorum_team::charter::workflow::parse_names;
use git_quorum_team::setup::join::{Join, join};
use git_quorum_team::setup::team::{MemberDirectory, enrol, member_directories};
use git_quorum_team::{Code, Note, Session, pinned_ledger};

use super::options::WatchOptions;
use super::subject::Subject;
use crate::cli::commands::install::this_program;
use crate::cli::output::note_if_possible;
use crate::cli::{Failure, notes, shell};

/// Returns whom the command watches for.
pub(super) fn join_and_find(
    command: WatchCommand,
    options: &WatchOptions,
    repo: &Repo,
) -> Result<Vec<Subject>, Failure> {
    let request = Join {
        genesis: options.genesis.clone(),
        options: options.write_options(),
    };
    if command == WatchCommand::TeamWatch {
        let directories = join_team(repo, &request, options)?;
        return Ok(Vec::from_iter(directories.into_iter().map(Subject::Member)));
    }
    if request.genesis.is_some() && request.genesis != pinned_ledger(repo)?.map(|it| it.to_string())
    {
        for note in join(repo, &shell::context(), &request)?.notes {
            note_if_possible(notes::describe(&note));
        }
    }
    Ok(vec![Subject::Here])
}

/// Waits while the members decide on this clone's key.
fn join_team(
    repo: &Repo,
    request: &Join,
    options: &WatchOptions,
) -> Result<Vec<MemberDirectory>, Failure> {
    let context = shell::context();
    let named = parse_names(&options.members)?;
    let mut noted = Vec::new();
    loop {
        let mut news = enrol(repo, &context, request, &this_program()?)?;
        let found = member_directories(&Session::open(repo.clone(), &context)?, &named);
        let mut is_waiting = false;
        if let Err(error) = &found
            && error.code == Code::NotDecided
            && !options.once
        {
            news.push(Note::ToDo(format!("{} Waiting for that.", error.message)));
            is_waiting = true;
        }
        for note in news.iter().filter(|it| !noted.contains(*it)) {
            note_if_possible(notes::describe(note));
        }
        if !is_waiting {
            return Ok(found?);
        }
        noted = news;
        context.clock.sleep(options.interval());
    }
}
