//! Runs the reviewers on one change after the other. The reviewers of a change run side by side.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::host::Host;
use git_quorum_team::{Error, Result};

use super::reviewers::Reviewer;
use super::selection::{Change, Selection};
use super::view::{Fate, Opinion, Previewed, PreviewedChange, PreviewedFinding, PreviewedReview};
use crate::reviewer::export::Exports;
use crate::reviewer::no_result::{Lack, NoResult, Reaction, RunResult};
use crate::reviewer::program::Program;
use crate::reviewer::prompt::Assignment;
use crate::reviewer::reading::Reading;
use crate::service::state::Usage;

/// How often running reviews are looked at.
const POLL: Duration = Duration::from_millis(20);

const INTERRUPTED: &str = "the preview was interrupted";

/// Follows a preview, and can end it.
pub trait Observer {
    /// Is called many times while reviewers read the change with this index.
    fn waiting(&self, index: usize, reviewers: &[&MemberName]);

    fn reviewed(&self, index: usize, change: &PreviewedChange);

    fn is_interrupted(&self) -> bool;
}

/// A reviewer during a preview.
struct Member<'a> {
    reviewer: &'a Reviewer,
    program: Program,
    /// The directory for its last prompt and output.
    kept: PathBuf,
    /// A failure that every further run would repeat.
    obstacle: Option<String>,
}

/// Reviews the selected changes. All files go into the scratch directory of `host`, which the caller
/// removes. Relative paths of commands start at `directory`.
pub fn preview(
    selection: &Selection,
    reviewers: &[Reviewer],
    directory: &Path,
    host: &Host,
    observer: &dyn Observer,
) -> Result<Previewed> {
    let objects = selection.repo.objects()?;
    let head = selection.repo.resolve("HEAD")?;
    let shared = Exports::checked();
    let mut members = Vec::new();
    for reviewer in reviewers {
        members.push(Member {
            reviewer,
            program: reviewer.program(directory, host, &shared)?,
            kept: host.options.scratch.join(format!("run-{}", reviewer.name)),
            obstacle: None,
        });
    }
    let mut usage = Usage::default();
    let mut changes = Vec::new();
    for (index, change) in selection.changes.iter().enumerate() {
        let is_hopeless = members.iter().all(|it| it.obstacle.is_some());
        if observer.is_interrupted() || is_hopeless {
            let reviews = members.iter().map(Member::not_asked).collect();
            changes.push(view_of(change, reviews));
            continue;
        }
        let assignment = Assignment::without_ledger(
            &selection.repo,
            (change.from, change.to),
            selection.branch.as_deref(),
            change.rules,
            change.claim(&objects)?,
        );
        let results = run_all(&members, &assignment, index, observer)?;
        let mut reviews = Vec::new();
        for (member, result) in members.iter_mut().zip(results) {
            reviews.push(match result {
                Some(result) => member.record(result, &mut usage, observer.is_interrupted()),
                None => member.not_asked(),
            });
        }
        for found in reviews.iter_mut().flat_map(|it| &mut it.findings) {
            found.changed_in = later_change(&selection.repo, change, head, &found.finding);
        }
        let view = view_of(change, reviews);
        observer.reviewed(index, &view);
        changes.push(view);
    }
    Ok(Previewed {
        reviewers: reviewers.iter().map(|it| it.name.clone()).collect(),
        changes,
        usage,
        interrupted: observer.is_interrupted(),
    })
}

/// Returns the result of each member, or `None` for one that has an obstacle.
fn run_all(
    members: &[Member<'_>],
    assignment: &Assignment,
    index: usize,
    observer: &dyn Observer,
) -> Result<Vec<Option<RunResult<Reading>>>> {
    // A run sets its flag when its program prints too much, so each has its own.
    let stops = Vec::from_iter(members.iter().map(|_| AtomicBool::new(false)));
    thread::scope(|scope| {
        let mut runs = Vec::new();
        for (member, stop) in members.iter().zip(&stops) {
            runs.push(match member.obstacle {
                None => Some(scope.spawn(move || member.review(assignment, stop))),
                Some(_) => None,
            });
        }
        loop {
            let mut reading = Vec::new();
            for (member, run) in members.iter().zip(&runs) {
                if run.as_ref().is_some_and(|it| !it.is_finished()) {
                    reading.push(&member.reviewer.name);
                }
            }
            if reading.is_empty() {
                break;
            }
            observer.waiting(index, &reading);
            if observer.is_interrupted() {
                for stop in &stops {
                    stop.store(true, Ordering::Relaxed);
                }
            }
            thread::sleep(POLL);
        }
        let mut results = Vec::new();
        for run in runs {
            let joined = run.map(|it| it.join()).transpose();
            results.push(joined.map_err(|_| Error::internal("A review has panicked."))?);
        }
        Ok(results)
    })
}

impl Member<'_> {
    fn review(&self, assignment: &Assignment, stop: &AtomicBool) -> RunResult<Reading> {
        if let Some(args) = self.reviewer.route.login_check
            && self.program.is_logged_out(args, stop)?
        {
            let name = &self.reviewer.name;
            let detail = format!("Nothing was sent. If it needs no login, use --reviewer {name}.");
            return Err(NoResult::login().with_detail(detail));
        }
        self.program.review(assignment, &self.kept, stop)
    }

    /// Counts a run, and remembers a failure that would repeat.
    fn record(
        &mut self,
        result: RunResult<Reading>,
        usage: &mut Usage,
        is_interrupted: bool,
    ) -> PreviewedReview {
        usage.runs += 1;
        let reported = match &result {
            Ok(reading) => &reading.usage,
            Err(failure) => &failure.usage,
        };
        if let Some(reported) = reported {
            usage.add(reported);
        }
        match result {
            Ok(reading) => self.with_verdict(reading),
            Err(_) if is_interrupted => self.without_result(INTERRUPTED.to_owned()),
            Err(failure) => {
                if let Reaction::WaitForQuota | Reaction::TellPerson(_) = failure.reaction {
                    self.obstacle = Some(failure.cause.clone());
                }
                PreviewedReview {
                    lacks_login: failure.lacks(Lack::Login),
                    ..self.without_result(self.explain(&failure))
                }
            }
        }
    }

    fn explain(&self, failure: &NoResult) -> String {
        match &self.reviewer.login {
            Some(login) if failure.lacks(Lack::Login) => format!("{failure}\nTo log in: {login}"),
            _ => failure.to_string(),
        }
    }

    fn not_asked(&self) -> PreviewedReview {
        let cause = self.obstacle.as_deref().unwrap_or(INTERRUPTED);
        self.without_result(format!("it was not asked, because {cause}"))
    }

    fn with_verdict(&self, reading: Reading) -> PreviewedReview {
        let findings = reading.text.lines().filter_map(Finding::parse);
        PreviewedReview {
            reviewer: self.reviewer.name.clone(),
            verdict: if reading.rejects() {
                Opinion::Reject
            } else {
                Opinion::Approve
            },
            findings: Vec::from_iter(findings.map(|finding| PreviewedFinding {
                finding,
                changed_in: None,
            })),
            text: reading.text,
            not_read: reading.not_read,
            model: reading.model,
            lacks_login: false,
        }
    }

    fn without_result(&self, text: String) -> PreviewedReview {
        PreviewedReview {
            reviewer: self.reviewer.name.clone(),
            verdict: Opinion::NoResult,
            text,
            findings: Vec::new(),
            not_read: Vec::new(),
            model: None,
            lacks_login: false,
        }
    }
}

fn view_of(change: &Change, reviews: Vec<PreviewedReview>) -> PreviewedChange {
    PreviewedChange {
        base: change.from,
        commit: (!change.is_uncommitted).then_some(change.to),
        title: change.title.clone(),
        outcome: Fate::of(&Vec::from_iter(reviews.iter().map(|it| it.verdict))),
        reviews,
    }
}

/// Returns the first commit after a change that touched the line of a blocking finding. Looks up to
/// the end of the range, and then up to `head`.
fn later_change(repo: &Repo, change: &Change, head: Option<Oid>, finding: &Finding) -> Option<Oid> {
    if !finding.blocking || change.is_uncommitted {
        return None;
    }
    let line = finding.line?;
    for end in [Some(change.range_end), head].into_iter().flatten() {
        // A model may cite a line that does not exist. That must not cost the reviews.
        if let Ok(Some(commit)) = repo.next_change_of_line((change.to, end), &finding.file, line) {
            return Some(commit);
        }
    }
    None
}
