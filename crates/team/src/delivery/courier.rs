//! The loop that reads whose turn it is, and delivers those turns. It signs nothing, and reaches no
//! remote, so a failure here stops no vote and no landing.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::time::{Duration, Instant};

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::LedgerStamps;

use super::conversations::Conversations;
use super::desktop::{Desktop, new_tasks};
use super::mailbox::Mailbox;
use super::resume::ResumeCommand;
use super::rules::{Round, Tracked};
use crate::changes::agenda::feedback::{AuthorTurn, memo_of};
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::workspace::agent_records::AgentRecord;
use crate::changes::workspace::deliveries::{self, Deliveries, DeliveryState, courier_lock};
use crate::changes::workspace::stack_files::StackFiles;
use crate::host::Host;
use crate::{Context, Error, Result, Session};

/// How often the courier looks at the times of files, and at the agents whose turn it is.
const GLANCE: Duration = Duration::from_millis(250);

/// How often it reads the ledger without news, because time alone can give a person a turn.
const SLOW_READ: Duration = Duration::from_secs(30);

/// How soon it reads again after news. Records follow their entries, and a person's turns that arrive
/// within this time make one notification.
const SECOND_READ: Duration = Duration::from_secs(2);

/// How many times as long as a reading took the courier rests after it, so that it slows no vote down.
const REST: u32 = 3;

/// Delivers the turns of one clone.
pub struct Courier {
    agents: Conversations,
    /// The changes whose started agents have ended, until a round has recorded that.
    returned: Vec<EntryId>,
}

/// What the courier has read last.
struct Reading {
    stamps: LedgerStamps,
    tracked: Vec<Tracked>,
    /// When to read again without news.
    expires: Instant,
}

impl Courier {
    /// `host` has the variables that started agents get.
    pub fn new(repo: Repo, context: Context, host: Host, commands: Vec<ResumeCommand>) -> Self {
        Self {
            agents: Conversations::new(repo, context, host, commands),
            returned: Vec::new(),
        }
    }

    /// Goes on in a clone that has moved, or whose settings have changed.
    pub fn move_to(&mut self, repo: Repo) {
        self.agents.repo = repo;
    }

    /// Delivers turns until something fails. Waits first while another watcher of the clone does that.
    pub fn run(&mut self, report: &dyn Fn(String)) -> Result<Infallible> {
        let repo = self.agents.repo.clone();
        let path = courier_lock(&repo);
        let opened = repo.sharing()?.open(&path);
        let _lock = opened
            .and_then(|file| file.lock().map(|()| file))
            .map_err(|error| Error::file(&path, error))?;
        // Most watchers have neither an agent nor a desktop, and need no second copy of the ledger.
        while AgentRecord::all(&repo).is_empty()
            && Desktop::find(&repo, &self.agents.host)?.is_none()
        {
            std::thread::sleep(GLANCE * 4);
        }
        let mut session = Session::open(repo.clone(), &self.agents.context)?;
        let mut deliveries = Deliveries::read(&repo)?;
        let mut reading: Option<Reading> = None;
        let mut notifies_at = None;
        loop {
            let started = Instant::now();
            // Before the reading, so that it has all that these agents have proposed.
            self.returned.extend(self.agents.collect_returned());
            let has_news = !self.returned.is_empty()
                || reading
                    .as_ref()
                    .is_none_or(|last| last.stamps.have_changed());
            if has_news || reading.as_ref().is_some_and(|last| last.expires <= started) {
                let pause = if has_news { SECOND_READ } else { SLOW_READ };
                let new = reading.insert(read(&mut session, &deliveries, started + pause)?);
                notifies_at = self.notify(&session, notifies_at)?;
                new.expires = new.expires.min(notifies_at.unwrap_or(new.expires));
            }
            let rest = (started.elapsed() * REST).clamp(GLANCE, SECOND_READ);
            if let Some(reading) = &reading {
                let mut round = Round {
                    deliveries: &mut deliveries,
                    now: self.agents.context.clock.entry_time(),
                    agents: &mut self.agents,
                };
                let result = round.run(&reading.tracked, &self.returned);
                self.agents.news.drain(..).for_each(report);
                result?;
                self.returned.clear();
            }
            std::thread::sleep(rest);
        }
    }

    /// Notifies the desktop of new tasks if that is `due`. Returns when it is due next.
    fn notify(&self, session: &Session, due: Option<Instant>) -> Result<Option<Instant>> {
        let Some(desktop) = Desktop::find(&session.repo, &self.agents.host)? else {
            return Ok(None);
        };
        let tasks = new_tasks(session)?;
        Ok(match due {
            _ if tasks.is_empty() => None,
            None => Some(Instant::now() + SECOND_READ),
            Some(time) if Instant::now() < time => due,
            Some(_) => {
                desktop.show(&session.repo, &tasks);
                None
            }
        })
    }
}

fn read(session: &mut Session, deliveries: &Deliveries, expires: Instant) -> Result<Reading> {
    // What an author was shown and what was delivered change turns too.
    let mut files = vec![deliveries::file_of(&session.repo)?];
    for member in session.charter()?.1.members() {
        files.push(memo_of(&member.name, &session.repo).path);
    }
    let stamps = LedgerStamps::read(&session.repo, &session.loaded.refs, None, files);
    // Before the ledger, so that it has the change of each record.
    let records = AgentRecord::all(&session.repo);
    session.reload_if_moved()?;
    let mut tracked = BTreeMap::new();
    for record in &records {
        // Of two records for one change, the later one counts.
        tracked.extend(track(session, record, deliveries)?.map(|change| (change.change, change)));
    }
    let needed = BTreeSet::from_iter(tracked.values().map(|change| &change.conversation.id));
    for record in &records {
        if !needed.contains(&record.conversation.id) {
            Mailbox::of(&session.repo, &record.conversation).remove_if_unused();
        }
    }
    Ok(Reading {
        stamps,
        tracked: tracked.into_values().collect(),
        expires,
    })
}

/// Returns `None` for a change that is not in the ledger yet, or needs its agent no more. Removes the
/// record of the latter.
fn track(
    session: &Session,
    record: &AgentRecord,
    deliveries: &Deliveries,
) -> Result<Option<Tracked>> {
    let tally = &session.loaded.tally;
    let files = StackFiles::of(session);
    let id = files.present_id(record.change)?;
    if tally.proposal(id).is_none() {
        if files.get(id)?.is_none_or(|stacked| !stacked.is_waiting()) {
            record.remove();
        }
        return Ok(None);
    }
    let view = session.view_without_rivals(session.latest_version(id))?;
    let turn = AuthorTurn::of(session, &view)?;
    let is_over = match (&turn, deliveries.0.get(&view.change_id)) {
        (None, _) => view.status.standing.has_ended(),
        (Some(turn), Some(delivery)) if turn.is_closing => {
            turn.causes.is_subset(&delivery.causes) && delivery.state != DeliveryState::Pending
        }
        (Some(_), _) => false,
    };
    if is_over {
        record.remove();
        return Ok(None);
    }
    Ok(Some(Tracked {
        change: view.change_id,
        replaced: replaced_changes(tally, view.change_id).collect(),
        author: view.proposer,
        conversation: record.conversation.clone(),
        git_dir: record.git_dir.clone(),
        turn,
    }))
}
