//! What programs on this machine read and printed for a change: prompts, answers and logs.
//!
//! A request chooses among the files that are listed here. No part of it becomes a path.

use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_team::changes::checks::test_result::test_results;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::evidence::facts::proposal_facts;
use git_quorum_team::runtime::jobs::Logs;
use git_quorum_team::{Code, Error, Result, hints};

use super::Reader;
use crate::reviewer::prompt::review_key;
use crate::service::state::Record;
use crate::service::state::directory::Tail;

/// How much of a file a page has, in bytes. The end says most.
const SHOWN_BYTES: u64 = 1 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Prompt,
    Answer,
    /// Everything that a reviewer program printed.
    Output,
    /// The output of a check.
    Log,
}

impl Kind {
    pub const ALL: [Self; 4] = [Self::Prompt, Self::Answer, Self::Output, Self::Log];

    /// Returns the name in addresses, which is also that of a reviewer's file.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Prompt => "prompt",
            Self::Answer => "answer",
            Self::Output => "output",
            Self::Log => "log",
        }
    }
}

/// A file that exists.
pub struct Transcript {
    /// The reviewer or the check.
    pub name: MemberName,
    pub kind: Kind,
    path: PathBuf,
}

impl Reader {
    /// Reads one transcript of the change that begins with these digits.
    pub fn transcript(&self, typed: &str, name: &str, kind: Kind) -> Result<(ProposalView, Tail)> {
        let view = self.session.view(self.session.change(typed)?)?;
        let mut all = self.transcripts(&view)?.into_iter();
        let found = all.find(|it| it.name.as_str() == name && it.kind == kind);
        let path = found.ok_or_else(|| missing(kind))?.path;
        Ok((view, Tail::of(&path, SHOWN_BYTES)?))
    }

    pub(super) fn transcripts(&self, view: &ProposalView) -> Result<Vec<Transcript>> {
        let (_, charter) = self.session.charter()?;
        let mut found = Vec::new();
        let mut add = |name: &MemberName, kind, path: Option<PathBuf>| {
            if let Some(path) = path.filter(|path| path.is_file()) {
                let name = name.clone();
                found.push(Transcript { name, kind, path });
            }
        };
        for check in &charter.rules().checks {
            add(&check.name, Kind::Log, self.log(view, &check.name));
        }
        for member in charter.members() {
            if let Some(record) = self.record(view.id, &member.name) {
                for kind in [Kind::Prompt, Kind::Answer, Kind::Output] {
                    add(&member.name, kind, Some(record.0.join(kind.as_str())));
                }
            }
        }
        Ok(found)
    }

    /// Returns where the panel keeps a reviewer's run on a change. `None` without a panel.
    pub(super) fn record(&self, id: EntryId, reviewer: &MemberName) -> Option<Record> {
        let first = self.session.change_id(id);
        let key = review_key(&self.session.loaded.tally, first)?;
        Some(Record::of(self.panel_directory.as_ref()?, key, reviewer))
    }

    /// Reads the log of a check that fails on the main branch.
    pub fn branch_log(&self, name: &str) -> Result<Tail> {
        let mut red = self.health.iter().flat_map(|it| it.work.red_checks());
        let check = red.find(|it| it.check.as_str() == name);
        let path = check.and_then(|it| it.log.as_ref());
        Tail::of(path.ok_or_else(|| missing(Kind::Log))?, SHOWN_BYTES)
    }

    /// Returns the log of the current run, or else of the last report, or else of the last run.
    fn log(&self, view: &ProposalView, check: &MemberName) -> Option<PathBuf> {
        if let Some(job) = self.running_check(view, check) {
            return job.log.clone();
        }
        let session = &self.session;
        let logs = match &self.panel_directory {
            Some(directory) => Logs::at(directory),
            None => Logs::of(&session.repo),
        };
        let record = proposal_facts(&session.loaded.tally, session.loaded.objects(), view.id)?;
        let report = record.checks.iter().rfind(|fact| fact.name == *check);
        let mut results = test_results(&session.loaded.tally, view.id).into_iter();
        let versions = [
            results.find(|it| it.check == *check).map(|it| it.version),
            view.batch,
            view.status.open_batch,
            Some(view.id),
            Some(view.change_id),
        ];
        let last_run = || {
            versions
                .iter()
                .flatten()
                .find_map(|id| logs.last_run(*id, check))
        };
        report
            .and_then(|fact| logs.failure(fact.log?))
            .or_else(last_run)
    }
}

fn missing(kind: Kind) -> Error {
    let message = format!("This machine has no such {}.", kind.as_str());
    Error::new(Code::NotFound, message).hint(hints::overview())
}
