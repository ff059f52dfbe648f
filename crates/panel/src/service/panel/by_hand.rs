//! `review --with`: one run of a reviewer program, with or without a panel.

use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_team::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::changes::reviewing::review::review;
use git_quorum_team::changes::reviewing::withdrawn::check_not_withdrawn;
use git_quorum_team::changes::standing::stopped::kind_for_person;
use git_quorum_team::host::Host;
use git_quorum_team::host::toolchains::manager_roots;
use git_quorum_team::network::NETWORK;
use git_quorum_team::session::Session;
use git_quorum_team::{
    Answer, Code, Context, Error, Result, WriteOptions, Writer, hints, parse_name,
};

use super::planner::History;
use super::repetition::fingerprint;
use super::settings::Settings;
use super::survey::paths_of;
use crate::reviewer::isolation::Isolation;
use crate::reviewer::no_result::NoResult;
use crate::reviewer::program::{Program, prompt_text};
use crate::reviewer::prompt::Assignment;
use crate::reviewer::settings::ReviewerSettings;
use crate::service::state::directory::home_in;
use crate::service::state::memory::{Memory, Record};

/// A review by a program.
pub struct ByHand {
    /// The name of the reviewer.
    name: MemberName,
    settings: ReviewerSettings,
    /// Where relative paths of the command start.
    base: PathBuf,
    /// Where its home and its records are.
    directory: PathBuf,
    /// What it must not read.
    secrets: Vec<PathBuf>,
    /// Who signs.
    options: WriteOptions,
}

impl ByHand {
    /// Reads `NAME=COMMAND`, or the name of a preset. Relative paths start at `base`. With the
    /// settings file `panel`, `reviewer` names one of its reviewers, which then signs.
    pub fn new(
        reviewer: &str,
        (base, panel): (PathBuf, Option<&Path>),
        (context, options): (&Context, WriteOptions),
        host: &Host,
    ) -> Result<Self> {
        let state = context.sign_state_root()?.to_owned();
        if let Some(file) = panel {
            let panel = Settings::read(file, host)?;
            let name = parse_name(reviewer)?;
            let Some(settings) = panel.reviewers.get(&name).cloned() else {
                let message = format!("It has no reviewer {name}.");
                return Err(panel.blame(Error::new(Code::BadConfig, message)));
            };
            return Ok(Self {
                options: panel.options_of(&name),
                secrets: panel.secrets().chain([state]).collect(),
                base: panel.base().to_owned(),
                directory: panel.directory,
                name,
                settings,
            });
        }
        let mut settings = ReviewerSettings::default();
        let (name, command) = reviewer.split_once('=').unzip();
        let name = name.unwrap_or(reviewer);
        if let Some(line) = command {
            let words = line.parse();
            let words = words.map_err(|why| Error::new(Code::Usage, format!("--with: {why}.")))?;
            settings.command = Some(words);
        }
        let next = "name a preset, or a command: --with NAME=COMMAND";
        Ok(Self {
            settings: settings.with_preset(name).map_err(|it| it.hint(next))?,
            name: parse_name(name)?,
            base,
            directory: state.join("reviewers"),
            secrets: options.key.iter().cloned().chain([state]).collect(),
            options,
        })
    }

    /// Returns the prompt for a change. Runs and signs nothing.
    pub fn prompt(&self, session: &Session, context: &Context, typed: &str) -> Result<String> {
        let id = session.change_id(session.change(typed)?);
        let assignment = self.assignment(session, context, id)?;
        prompt_text(&self.settings, &assignment).map_err(|failure| self.no_result(&failure, None))
    }

    fn assignment(&self, session: &Session, context: &Context, id: EntryId) -> Result<Assignment> {
        if let Some(kind) = kind_for_person(session, &session.view(id)?) {
            let message = format!("This proposal is {kind}, and programs never judge that.");
            return Err(Error::new(Code::NoResult, message).hint(hints::show(id)));
        }
        let memory = Memory::open(&self.directory)?;
        let rejections = Vec::from_iter(memory.rejections());
        let history = History::of(
            &session.loaded.tally,
            id,
            (&paths_of(session, id)?, fingerprint(session, id)?),
            (&rejections, context.clock.now()),
        );
        let remembered = |key| memory.record(key, &self.name).reading();
        Assignment::of(session, (id, &history.earlier()), &self.name, remembered)
    }

    fn no_result(&self, failure: &NoResult, kept: Option<&Path>) -> Error {
        let message = format!(
            "{} gave no result, so nothing was signed: {failure}",
            self.name
        );
        let hint = match kept.filter(|kept| kept.exists()) {
            Some(kept) => Hint::words(format!(
                "its prompt and its output are in {}",
                quote::path(kept)
            )),
            None => Hint::after("read the change yourself", "git quorum diff ID"),
        };
        Error::new(Code::NoResult, message).hint(hint)
    }
}

/// Gives jobs the proxies and certificates of the shell, and lets them read its version managers.
fn with_shell(process: &Host) -> Host {
    let mut host = process.clone();
    for name in NETWORK {
        if let Some(value) = process.variable(name) {
            host.set(name, value);
        }
    }
    for (name, root) in manager_roots(process) {
        host.environment.push((name.into(), root.into()));
    }
    host
}

/// Runs a reviewer on a change, and signs its verdict. Also returns the signed text. The key is free
/// while the program runs.
///
/// It runs even if a verdict is remembered, and its verdict takes the place of that one.
pub fn review_by_program(
    session: Session,
    context: &Context,
    (request, host): (&ByHand, &Host),
    typed: &str,
) -> Result<(Answer<ProposalAnswer>, String)> {
    let writer = Writer::open(session, context, &request.options)?;
    let id = writer.session().change_id(writer.session().change(typed)?);
    check_not_withdrawn(&writer, id)?;
    let session = writer.into_session();
    let assignment = request.assignment(&session, context, id)?;

    let host = &with_shell(host);
    let isolation = Isolation::probe(host, &session.repo, request.secrets.clone())?;
    let paths = (&*request.base, home_in(&request.directory, &request.name));
    let program = Program::new(request.settings.clone(), paths, host, &isolation)?;
    let record = Record::of(&request.directory, assignment.digest, &request.name);
    let result = program.review(&assignment, &record.0, &AtomicBool::new(false));
    let reading = result.map_err(|failure| request.no_result(&failure, Some(&record.0)))?;
    record.save(&reading)?;

    let mut writer = Writer::open(session, context, &request.options)?;
    let answer = review(&mut writer, reading.review(id, &[]), None)?;
    Ok((answer, reading.text))
}
