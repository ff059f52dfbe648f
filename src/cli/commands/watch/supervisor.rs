//! Runs the watcher of each member in a thread, prints what they report, and starts a watcher again
//! that has ended while others run.

use std::ops::ControlFlow;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::Duration;

use serde::Serialize;

use super::event::{TaskEvent, TeamEvent, WatchedEvent};
use super::options::WatchOptions;
use super::subject::Subject;
use crate::backoff::Backoff;
use crate::cli::output::{note_if_possible, print_one};
use crate::cli::texts::event::goes_on;
use crate::cli::{Failure, Reply, hints, notes, shell};
use crate::client::runtime::member_loop::{WATCHER_BACKOFF, ends_watching};
use crate::client::runtime::shared_polls::SharedPolls;
use crate::client::runtime::watch::{Duties, EventKind, News, Watched, watch_with_requests};
use crate::client::setup::team::MemberDirectory;
use crate::client::{Code, Error, Note};
use crate::host::{Host, Notifier};
use crate::interrupt;
use crate::repo::Repo;
use crate::store::lazily_despite_damage;

/// The first pause before a member's watcher starts again.
const FIRST_PAUSE: Duration = Duration::from_secs(1);

/// What the thread of a watcher sends to the thread that prints.
enum Report {
    Event(Subject, Box<WatchedEvent>),
    Task(Subject, Box<TaskEvent>),
    Note(Box<Note>),
    Ended(Subject, Option<Box<Error>>),
}

/// The watcher of one subject.
struct Watcher {
    subject: Subject,
    is_running: bool,
    backoff: Backoff,
    /// The last failure that was printed.
    failure: Option<Code>,
}

pub(super) struct Supervisor<'a> {
    pub options: &'a WatchOptions,
    /// The shell whose variables the tests get.
    pub shell: &'a Host,
    pub polls: SharedPolls,
}

impl Supervisor<'_> {
    /// Returns when no watcher runs any more. Fails with the last failure of a member.
    pub fn run(
        &self,
        repo: &Repo,
        subjects: Vec<Subject>,
        notifier: Option<Notifier>,
    ) -> Result<Watched, Failure> {
        let clock = shell::context().clock;
        let mut team = Team {
            repo: repo.clone(),
            watchers: Vec::from_iter(subjects.into_iter().map(Watcher::new)),
            once: self.options.once,
            has_followed: false,
            notifier,
            noted: Vec::new(),
            events: 0,
            failure: None,
        };
        let (sender, reports) = channel();
        thread::scope(|scope| {
            // A signal also makes Git fail, and those failures are no news.
            while interrupt::check().is_ok() {
                if team.is_over() {
                    break;
                }
                for watcher in &mut team.watchers {
                    if !watcher.is_running && watcher.backoff.left(clock.now()).is_zero() {
                        watcher.is_running = true;
                        let subject = watcher.subject.clone();
                        let repo = team.repo.clone();
                        let sender = sender.clone();
                        scope.spawn(move || self.run_one(&subject, &repo, &sender));
                    }
                }
                if let Ok(report) = reports.recv_timeout(FIRST_PAUSE)
                    && interrupt::check().is_ok()
                {
                    team.handle(report, clock.now());
                }
                if let Some(notifier) = &team.notifier {
                    notifier.failures().into_iter().for_each(note_if_possible);
                }
            }
            // The threads end when nobody reads their reports.
            drop(reports);
        });
        if let Some(notifier) = team.notifier {
            notifier.finish().into_iter().for_each(note_if_possible);
        }
        let watched = Watched {
            events: team.events,
        };
        team.failure.map_or(Ok(watched), |error| Err(error.into()))
    }

    fn run_one(&self, subject: &Subject, repo: &Repo, sender: &Sender<Report>) {
        let failure = lazily_despite_damage(|| self.watch_for(subject, repo, sender)).err();
        // This fails only if the command is ending anyway.
        let _ = sender.send(Report::Ended(
            subject.clone(),
            failure.map(|error| Box::new(subject.with_hint_for_here(error, repo))),
        ));
    }

    fn watch_for(
        &self,
        subject: &Subject,
        repo: &Repo,
        sender: &Sender<Report>,
    ) -> Result<(), Error> {
        let options = self.options;
        let tree = subject.open(repo)?;
        let mut duties = Duties {
            interval: options.interval(),
            once: options.once,
            lander: subject.lander(options),
            checker: None,
            polls: self.polls.clone(),
            on_task: None,
        };
        if options.notify.is_some() {
            let sender = sender.clone();
            let subject = subject.clone();
            duties.on_task = Some(Box::new(move |member, task| {
                let event = Box::new(TaskEvent::new(member, task));
                // This fails only if the command is ending anyway.
                let _ = sender.send(Report::Task(subject.clone(), event));
            }));
        }
        if subject.runs_checks(options) {
            duties.checker = Some(options.checker(self.shell, &tree)?);
        }
        let write = subject.write_options(options);
        watch_with_requests(
            &tree,
            &shell::context(),
            &write,
            duties,
            |news, requests| {
                let report = match news {
                    News::Note(note) => Report::Note(Box::new(note)),
                    News::Event(event) => Report::Event(
                        subject.clone(),
                        Box::new(WatchedEvent::new(event, requests)),
                    ),
                };
                match sender.send(report) {
                    Ok(()) => ControlFlow::Continue(()),
                    Err(_) => ControlFlow::Break(()),
                }
            },
        )?;
        Ok(())
    }
}

impl Watcher {
    fn new(subject: Subject) -> Self {
        Self {
            subject,
            is_running: false,
            backoff: Backoff::default(),
            failure: None,
        }
    }

    fn is_paused(&self) -> bool {
        !self.is_running && self.backoff.failures > 0
    }
}

/// What the thread that prints knows.
struct Team {
    repo: Repo,
    /// The watchers that run, or that will start again.
    watchers: Vec<Watcher>,
    once: bool,
    /// Whether a watcher has started anew, in another directory or with another key.
    has_followed: bool,
    notifier: Option<Notifier>,
    noted: Vec<Note>,
    events: usize,
    failure: Option<Error>,
}

impl Team {
    /// A process that only waits would look alive, and nobody would restart it.
    fn is_over(&self) -> bool {
        self.watchers.is_empty()
            || (self.watchers.iter().all(Watcher::is_paused) && !self.retries_alone())
    }

    /// Returns whether the last watcher is started again too. At the command's start, somebody is
    /// there to correct a wrong key. At a later start, the ssh-agent may just be locked.
    fn retries_alone(&self) -> bool {
        self.has_followed && !self.repo.is_gone()
    }

    fn handle(&mut self, report: Report, now: i64) {
        match report {
            Report::Note(note) if self.noted.contains(&note) => {}
            Report::Note(note) => {
                note_if_possible(notes::describe(&note));
                self.noted.push(*note);
            }
            Report::Event(subject, event) => self.report_event(&subject, *event),
            Report::Task(Subject::Here, event) => self.print("watch", &event, event.text()),
            Report::Task(Subject::Member(_), event) => self.print("team", &event, event.text()),
            Report::Ended(subject, error) => {
                let mut all = self.watchers.iter();
                let Some(index) = all.position(|it| it.subject == subject) else {
                    return;
                };
                let watcher = self.watchers.remove(index);
                if let Some(error) = error {
                    let next = self.after_failure(watcher, *error, now);
                    self.watchers.extend(next);
                }
            }
        }
    }

    fn report_event(&mut self, subject: &Subject, seen: WatchedEvent) {
        let Some(member) = subject.member() else {
            return self.print("watch", &seen, seen.text());
        };
        let speaker = self.watchers.iter().find(|it| it.is_running);
        let text = if !is_seen_by_all(seen.event.kind) {
            format!("{member}: {}", seen.text())
        } else if speaker.is_some_and(|it| it.subject == *subject) {
            seen.text()
        } else {
            return;
        };
        let watcher = member.clone();
        self.print("team", &TeamEvent { seen, watcher }, text);
    }

    /// `command` is its name in the JSON envelope.
    fn print(&mut self, command: &str, event: &impl Serialize, text: String) {
        self.events += 1;
        // An event always has a form in JSON.
        let Ok(reply) = Reply::new(event, text) else {
            return;
        };
        if let Some(notifier) = &self.notifier
            && let Ok(line) = serde_json::to_string(event)
        {
            notifier.send(line);
        }
        if goes_on(print_one(command, &reply, shell::is_json())).is_break() && !self.once {
            interrupt::ask_to_end();
        }
    }

    /// Reports a failure, and returns the watcher that takes the place of this one, if any does.
    fn after_failure(&mut self, mut watcher: Watcher, error: Error, now: i64) -> Option<Watcher> {
        let Subject::Member(directory) = watcher.subject.clone() else {
            self.failure = Some(error);
            return None;
        };
        let member = &directory.member;
        if !self.once
            && let Some(found) = self.find_elsewhere(&directory)
        {
            note_if_possible(if found.member == *member {
                format!("The directory of {member} has moved, and the watcher follows it.")
            } else {
                format!("Watching for {}, who has replaced {member}.", found.member)
            });
            self.has_followed = true;
            return Some(Watcher::new(Subject::Member(found)));
        }
        let is_final = self.once || ends_watching(&error);
        let is_alone = self.watchers.is_empty() && self.failure.is_none();
        // The only member's last failure is printed as that of the command.
        let ends_command = is_alone && (is_final || !self.retries_alone());
        if !ends_command && watcher.failure.replace(error.code) != Some(error.code) {
            let what = if is_final {
                format!("Stopped watching for {member}.")
            } else {
                format!("Cannot watch for {member}, and will try again.")
            };
            note_if_possible(format!(
                "{what} {}\n{}",
                error.message,
                hints::after(&error).text
            ));
        }
        self.failure = Some(error);
        if is_final {
            return None;
        }
        watcher.is_running = false;
        watcher.backoff.fail(now, FIRST_PAUSE, WATCHER_BACKOFF);
        Some(watcher)
    }

    /// Returns the member's new directory or new name. `None` if neither has changed.
    fn find_elsewhere(&mut self, directory: &MemberDirectory) -> Option<MemberDirectory> {
        // The working directory of a process follows a clone that is moved. If any of this fails, the
        // caller reports the failure that led here.
        self.repo = shell::open_repo().ok()?;
        let found = directory.find_again(&self.repo, &shell::context()).ok()??;
        // A repository remembers its settings, and joining has changed them.
        self.repo = shell::open_repo().ok()?;
        let is_watched = self
            .watchers
            .iter()
            .any(|it| it.subject.member() == Some(&found.member));
        (found != *directory && !is_watched).then_some(found)
    }
}

/// Returns whether every member reads such events from the ledger, so that one can speak for all.
fn is_seen_by_all(kind: EventKind) -> bool {
    matches!(
        kind,
        EventKind::Proposed
            | EventKind::Approved
            | EventKind::Rejected
            | EventKind::Commented
            | EventKind::Asked
            | EventKind::Decided
            | EventKind::Landed
            | EventKind::Contained
            | EventKind::NeedsPerson
    )
}
