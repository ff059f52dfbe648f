//! `team new` without names: one person, her agents and a box, all in her clone.

use git_quorum_core::charter::{MemberName, PathPattern, RefName};
use git_quorum_forge_types::GitAddress;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;
use git_quorum_team::approver::models;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::workflow::parse_paths;
use git_quorum_team::file::create_private_directory;
use git_quorum_team::instructions::{FirstChange, claude_settings, propose_line};
use git_quorum_team::runtime::jobs::Protection;
use git_quorum_team::setup::team::{NewTeam, StartingPoint, Team};
use git_quorum_team::{
    Answer, Code, Context, Error, Identity, Note, Result, Session, WriteOptions, parse_name,
};

use super::first_tests::Readiness;
use super::test_advice::advice_on_tests;
use crate::cli::commands::watch::start_team_watcher;
use crate::cli::reservation::WHAT_REMAINS;
use crate::cli::run_options::host;
use crate::cli::{Failure, shell};

/// The member that tests, votes and lands.
pub(super) const BOX: &str = "box";

/// The member as which all agents propose.
pub(super) const AGENT: &str = "agent";

/// Her name if Git has none that a member can have.
const PERSON: &str = "owner";

/// The files to which everybody appends.
const LISTS: [&str; 6] = [
    "CHANGELOG.md",
    "CHANGELOG.rst",
    "CHANGELOG",
    "CHANGES.md",
    "CHANGES.rst",
    "NEWS.md",
];

/// Returns her first name, as Git knows it.
pub(super) fn her_name(repo: &Repo) -> Result<String> {
    let full = repo.config("user.name")?.unwrap_or_default();
    let first = full
        .split_whitespace()
        .next()
        .unwrap_or_default()
        .to_lowercase();
    let is_usable = parse_name(&first).is_ok() && first != BOX && first != AGENT;
    Ok(if is_usable { first } else { PERSON.to_owned() })
}

/// Refuses at once if nobody could agree to the plan.
pub(super) fn check_can_ask(is_confirmed: bool) -> Result<()> {
    if is_confirmed || shell::has_person() {
        return Ok(());
    }
    let message = "Without names, this sets up one person and her agents, and shows her the plan first. \
                   There is no terminal here, so nothing was created.";
    let hint = "she must run this command in a terminal; a script adds --yes --no-passphrase";
    Err(Error::new(Code::NotConfirmed, message).hint(hint))
}

/// Returns whether her summary leaves a note unsaid. It says what the others mean for her.
pub(super) fn is_news(note: &Note) -> bool {
    !matches!(note, Note::NeedsGate | Note::OneUser | Note::NoLines(_))
}

/// Returns the lists that the branch has at its top, unless the options say which lines merge.
pub(super) fn find_lists(
    repo: &Repo,
    request: &NewTeam,
    start: &StartingPoint,
) -> Result<Vec<PathPattern>> {
    let mut policy = request.policy.iter();
    if request.check.is_none()
        || policy.any(|it| matches!(it, CharterEdit::Lists(_) | CharterEdit::LinesExcept(_)))
    {
        return Ok(Vec::new());
    }
    let objects = repo.objects()?;
    let mut found = Vec::new();
    for name in LISTS {
        if objects.entry_at(start.commit, name.as_bytes())?.is_some() {
            found.push(format!("/{name}"));
        }
    }
    parse_paths(&found)
}

/// A team that exists, with what its set-up has found.
pub(super) struct NewlyMade<'a> {
    pub session: &'a Session,
    pub team: &'a Team,
    pub approver: &'a MemberName,
    pub start: &'a StartingPoint,
    pub readiness: &'a Readiness,
    pub protection: &'a Protection,
    /// Whether the forge refuses all pushes but those of the box.
    pub is_reserved: bool,
}

impl NewlyMade<'_> {
    /// Proposes the line for agents, and starts the watcher. Returns the text to print.
    pub(super) fn put_to_work(
        &self,
        context: &Context,
    ) -> std::result::Result<Answer<String>, Failure> {
        // She has just read what she signs.
        let quiet = Context {
            terminal: None,
            ..context.clone()
        };
        let first = propose_line(&self.session.repo, &quiet, self.start, self.approver);
        let mut notes = start_team_watcher(&self.session.repo)?;
        let mut lines = vec![self.headline()];
        match first {
            Ok(answer) => {
                notes.extend(answer.notes);
                if let Some(FirstChange { id, files }) = answer.view {
                    lines.push(format!(
                        "The change {} tells your agents how to propose, in {}. Start them once it has \
                         landed.",
                        id.short(),
                        quote::paths(files)
                    ));
                }
            }
            Err(error) => notes.push(Note::ToDo(format!(
                "The line for your agents was not proposed. {} Remove the cause, and run this command \
                 again.",
                error.message
            ))),
        }
        if !self.team.checks {
            notes.extend(advice_on_tests(self.team, self.session)?.map(Note::ToDo));
        }
        let models = models(self.session.charter()?.1);
        if !models.is_empty() {
            lines.push(format!(
                "You get each change after {} has read it. Your approval is enough without that.",
                with_and(models)
            ));
        }
        lines.extend(self.what_holds(context)?);
        lines.push("To read what your agents propose: git quorum review".to_owned());
        Ok(Answer::yes(lines.join("\n")).notes(notes))
    }

    fn headline(&self) -> String {
        let tests = if self.team.checks {
            " and passing tests"
        } else {
            ""
        };
        format!(
            "{} A change to {} needs your approval{tests}.",
            self.readiness.sentence(),
            quote::line(RefName::shorten(self.start.branch.as_str()))
        )
    }

    /// Says what an agent's sandbox must allow, and sets Claude Code up if that is in use.
    fn open_sandbox(&self, context: &Context) -> Result<Vec<String>> {
        let repo = &self.session.repo;
        let author = Identity::resolve(repo, &WriteOptions::default())?;
        let directory = author.sign_state_directory(self.session, context)?;
        // A sandbox cannot open a directory that does not exist yet.
        create_private_directory(&directory)?;
        let remote = self.start.remote.as_ref();
        let address = remote.map(|name| repo.fetch_address(name)).transpose()?;
        let server = address
            .as_deref()
            .and_then(|text| GitAddress::parse(text).host());
        let mut lines = vec![format!(
            "An agent's sandbox must be able to write {} and {}{}. Keep config and hooks/ in the first \
             one read-only, or the agent can run commands outside.",
            quote::path(repo.git_dir()),
            quote::path(&directory),
            server.map_or(String::new(), |name| format!(
                ", and to reach {}",
                quote::line(name)
            ))
        )];
        let host = host(false)?;
        if claude_settings::is_in_use(repo, &host) {
            lines.push(match claude_settings::set_up(repo, &host.program, &directory, server) {
                Ok(()) => format!(
                    "Claude Code has that now, in {}, and a hook that wakes an agent for its turn.",
                    claude_settings::SETTINGS
                ),
                Err(error) => format!("Claude Code's settings stay as they are. {}", error.message),
            });
        }
        Ok(lines)
    }

    /// Says what is enforced where.
    fn what_holds(&self, context: &Context) -> Result<Vec<String>> {
        let mut lines =
            vec!["The watcher runs in the background, until you run `git quorum stop`.".to_owned()];
        if self.team.checks {
            lines.push(self.protection.describe());
        }
        if self.team.hooks {
            let hooks = "The hooks of this clone stop an agent's shortcuts, but no hostile program \
                         under your account.";
            lines.push(hooks.to_owned());
        }
        lines.extend(self.open_sandbox(context)?);
        if let Some(remote) = &self.start.remote {
            let address = self.session.repo.fetch_address(remote)?;
            lines.push(match GitAddress::parse(&address).local_path() {
                _ if self.is_reserved => format!(
                    "{} refuses each push there but those of the box. {WHAT_REMAINS}",
                    quote::line(remote)
                ),
                Some(path) => format!(
                    "To make the server refuse other changes: git --git-dir={} quorum install --server",
                    quote::shell_word(path)
                ),
                None => format!(
                    "{} still accepts any push. On a server of your own, run `git --git-dir=. quorum \
                     install --server`. On GitHub or Gitea, run `git quorum team reserve`. Anywhere, \
                     `git quorum verify` finds a push that nobody approved.",
                    quote::line(remote)
                ),
            });
        }
        Ok(lines)
    }
}
