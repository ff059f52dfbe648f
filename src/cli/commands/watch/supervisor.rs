//! Runs the watcher of each member in a thread, prints what they report, and starts a watcher again
//! that has ended while others run.

use std::ops::ControlFlow;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::Duration;

use git_quorum_repository::backoff::Backoff;
use git_quorum_repository::interrupt;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_repository::time::rfc3339_of_millis;
use git_quorum_team::host::{Host, Notifier};
use git_quorum_team::runtime::bookmark::Bookmark;
use git_quorum_team::runtime::member_loop::{WATCHER_BACKOFF, ends_watching};
use git_quorum_team::runtime::shared_polls::SharedPolls;
use git_quorum_team::runtime::watch::{Duties, Found, Watched, WatchedEvent, watch_in_full};
use git_quorum_team::session::settings_record::apart_from_authors;
use git_quorum_team::setup::team::MemberDirectory;
use git_quorum_team::{Code, Error, Identity, Note};
use serde::Serialize;

use super::caretaker::Caretaker;
use super::event::{TaskEvent, TeamEvent, WaitingEvent, WithdrawnEvent, text_of};
use super::journal::is_journal;
use super::options::WatchOptions;
use super::shared_events::{SharedEvents, is_seen_by_all};
use super::subject::Subject;
use crate::cli::error_hints;
use crate::cli::output::{note_if_possible, print_one};
use crate::cli::texts::event::goes_on;
use crate::cli::{Failure, Reply, notes, shell};

/// The first pause before a member's watcher starts again.
const FIRST_PAUSE: Duration = Duration::from_secs(1);

/// What the thread of a watcher sends to the thread that prints.
enum Report {
    Found(Subject, Box<Found>),
    Task(Subject, Box<TaskEvent>),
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
    /// The name under which the watchers share a bookmark.
    pub bookmark: String,
}

impl Supervisor<'_> {
    /// Returns when no watcher runs any more. Fails with the last failure of a member.
    pub(crate) fn run(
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
            shows_times: !self.options.once && !is_journal(),
            has_followed: false,
            notifier,
            noted: Vec::new(),
            shared: SharedEvents::default(),
            bookmark: self.bookmark.clone(),
            events: 0,
            failure: None,
        };
        let mut caretaker = Caretaker::new(self.options, repo);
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
                caretaker.look_after(&team.repo);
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
            since: Bookmark::read(repo, &self.bookmark),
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
        let write = subject.write_options(options);
        if subject.runs_checks(options) {
            let member = Identity::resolve(&tree, &write)?.member;
            duties.checker = Some(options.checker(self.shell, &tree, &member)?);
        }
        watch_in_full(
            &tree,
            &shell::context(),
            &write,
            duties,
            |found| match sender.send(Report::Found(subject.clone(), Box::new(found))) {
                Ok(()) => ControlFlow::Continue(()),
                Err(_) => ControlFlow::Break(()),
            },
        )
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
    /// Whether each line begins with the time.
    shows_times: bool,
    /// Whether a watcher has started anew, in another directory or with another key.
    has_followed: bool,
    notifier: Option<Notifier>,
    noted: Vec<Note>,
    shared: SharedEvents,
    /// The name of the command's bookmark.
    bookmark: String,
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
            Report::Found(subject, found) => self.report_found(&subject, *found, now),
            Report::Task(subject, event) => self.print(&subject, &event, event.text(), now),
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

    fn report_found(&mut self, subject: &Subject, found: Found, now: i64) {
        if !self.shared.insert(subject, &found) {
            return;
        }
        match found {
            Found::Note(note) if self.noted.contains(&note) => {}
            Found::Note(note) => {
                note_if_possible(notes::describe(&note));
                self.noted.push(note);
            }
            Found::Event(event) => self.report_event(subject, *event, now),
            Found::Withdrawal(withdrawal) => {
                let event = WithdrawnEvent::new(withdrawal, subject.member());
                self.print(subject, &event, event.text(), now);
            }
            Found::Waiting(awaited) => {
                let event = WaitingEvent::new(awaited, subject.member());
                self.print(subject, &event, event.text(), now);
            }
            // This thread has printed the events before it, so a kill can only repeat them.
            Found::Bookmark(bookmark) => bookmark.save(&self.repo, &self.bookmark),
        }
    }

    fn report_event(&mut self, subject: &Subject, seen: WatchedEvent, now: i64) {
        let mut text = text_of(&seen);
        let Some(member) = subject.member() else {
            return self.print(subject, &seen, text, now);
        };
        if !is_seen_by_all(seen.event.kind) {
            text = format!("{member}: {text}");
        }
        let watcher = member.clone();
        self.print(subject, &TeamEvent { seen, watcher }, text, now);
    }

    fn print(&mut self, subject: &Subject, event: &impl Serialize, mut text: String, now: i64) {
        let command = match subject {
            Subject::Here => "watch",
            Subject::Member(_) => "team",
        };
        if self.shows_times {
            text = format!("{} {text}", rfc3339_of_millis(now));
        }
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
                error_hints::after(&error).text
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
        self.repo = apart_from_authors(shell::open_repo().ok()?).ok()?;
        let found = directory.find_again(&self.repo, &shell::context()).ok()??;
        // A repository remembers its settings, and joining has changed them.
        self.repo = apart_from_authors(shell::open_repo().ok()?).ok()?;
        let is_watched = self
            .watchers
            .iter()
            .any(|it| it.subject.member() == Some(&found.member));
        (found != *directory && !is_watched).then_some(found)
    }
}
