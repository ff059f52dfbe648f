//! When an agent is told or started. The rules read no clock and no file, so the simulator runs them too.

use std::collections::BTreeSet;
use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;

use crate::Result;
use crate::agent_program::Conversation;
use crate::changes::agenda::feedback::AuthorTurn;
use crate::changes::workspace::deliveries::{Absence, Deliveries, Delivery, DeliveryState};

/// How often one turn is delivered at most. The second time follows a kill of the watcher, or the end
/// of a conversation that was told.
const ATTEMPTS: u8 = 2;

/// How often an agent is started for one change, over all its revisions.
const STARTS: u8 = 3;

/// How many started agents run at once.
const RUNNING: usize = 2;

/// How many seconds a wait gets to show a turn. One that goes on is about another change.
const TIME_OF_WAIT: u64 = 15;

/// For how long a delivery is kept after its change has lost its agent, in seconds. A revision that
/// comes later may be started three more times.
const KEPT: u64 = 30 * 24 * 3600;

/// A change that a conversation looks after.
#[derive(Debug, Clone)]
pub(super) struct Tracked {
    pub change: EntryId,
    pub author: MemberName,
    /// The changes that it revises.
    pub replaced: Vec<EntryId>,
    pub conversation: Conversation,
    /// The git directory of its working tree.
    pub git_dir: PathBuf,
    pub turn: Option<AuthorTurn>,
}

/// The agents of a clone, and the file of deliveries.
pub(super) trait Agents {
    /// Returns whether a command waits in the change's working tree.
    fn is_waiting(&self, change: &Tracked) -> bool;

    /// Returns whether the conversation would get a message now.
    fn is_listening(&self, change: &Tracked) -> bool;

    /// Returns `true` only on evidence that the conversation is not open.
    fn has_ended(&mut self, change: &Tracked) -> bool;

    /// Returns whether the owner has confirmed a command for the change's program.
    fn has_command(&self, change: &Tracked) -> bool;

    /// Returns why no agent may run in the change's working tree.
    fn obstacle(&self, change: &Tracked) -> Result<Option<Absence>>;

    /// Returns the changes whose started agents run, as far as the last round has seen.
    fn running(&self) -> BTreeSet<EntryId>;

    /// Returns whether the conversation has taken the sentence.
    fn tell(&mut self, change: &Tracked) -> bool;

    fn start(&mut self, change: &Tracked);

    fn save(&mut self, deliveries: &Deliveries) -> Result<()>;
}

/// One look at all tracked changes.
pub(super) struct Round<'a, A> {
    pub deliveries: &'a mut Deliveries,
    pub agents: &'a mut A,
    /// Seconds since 1970.
    pub now: u64,
}

impl<A: Agents> Round<'_, A> {
    /// `returned` has the changes whose started agents had ended before `tracked` was read.
    pub(super) fn run(&mut self, tracked: &[Tracked], returned: &[EntryId]) -> Result<()> {
        let before = self.deliveries.clone();
        for change in tracked {
            self.update(change);
        }
        for change in returned {
            self.set(*change, DeliveryState::Stranded(Absence::CommandEnded));
        }
        self.forget_untracked(tracked);
        if *self.deliveries != before {
            self.agents.save(self.deliveries)?;
        }
        for change in tracked {
            self.deliver(change)?;
        }
        Ok(())
    }

    /// Brings the delivery of a change up to date with its turn.
    fn update(&mut self, tracked: &Tracked) {
        let inherited = self.inherited_starts(tracked);
        let is_running = self.agents.running().contains(&tracked.change);
        let delivery = self.deliveries.0.entry(tracked.change).or_insert(Delivery {
            conversation: tracked.conversation.clone(),
            causes: BTreeSet::new(),
            is_due: false,
            state: DeliveryState::Pending,
            since: self.now,
            attempts: 0,
            starts: inherited,
        });
        delivery.is_due = tracked.turn.is_some();
        let Some(turn) = &tracked.turn else {
            return;
        };
        let is_new = !turn.causes.is_subset(&delivery.causes);
        if is_new {
            delivery.causes.extend(turn.causes.iter().cloned());
            delivery.attempts = 0;
        }
        if is_running {
            return;
        }
        if is_new || delivery.conversation != tracked.conversation {
            delivery.conversation = tracked.conversation.clone();
            delivery.state = DeliveryState::Pending;
            delivery.since = self.now;
        }
        if turn.is_shown && delivery.state == DeliveryState::Pending {
            self.set(tracked.change, DeliveryState::Told);
        }
    }

    /// Returns the starts that count for a new change. Whatever a started agent proposes counts as a
    /// revision, because failing tests could otherwise start it for ever.
    fn inherited_starts(&self, tracked: &Tracked) -> u8 {
        let related = self.deliveries.0.iter().filter(|(change, delivery)| {
            tracked.replaced.contains(change)
                || (delivery.state == DeliveryState::Started
                    && delivery.conversation == tracked.conversation)
        });
        related
            .map(|(_, delivery)| delivery.starts)
            .max()
            .unwrap_or(0)
    }

    fn forget_untracked(&mut self, tracked: &[Tracked]) {
        let running = self.agents.running();
        let tracked = BTreeSet::from_iter(tracked.iter().map(|change| change.change));
        self.deliveries.0.retain(|change, delivery| {
            if tracked.contains(change) {
                return true;
            }
            delivery.is_due = false;
            // A killed watcher has left this state, which would pass its starts on for ever.
            if delivery.state == DeliveryState::Started && !running.contains(change) {
                delivery.state = DeliveryState::Pending;
            }
            delivery.starts > 0 && self.now.abs_diff(delivery.since) < KEPT
        });
    }

    fn deliver(&mut self, tracked: &Tracked) -> Result<()> {
        let (Some(turn), Some(delivery)) = (&tracked.turn, self.deliveries.0.get(&tracked.change))
        else {
            return Ok(());
        };
        if self.is_resumed(&tracked.conversation) {
            return Ok(());
        }
        let state = delivery.state;
        let is_waiting = self.agents.is_waiting(tracked);
        if self.agents.is_listening(tracked) {
            return match state {
                DeliveryState::Told => Ok(()),
                _ if is_waiting && self.now.abs_diff(delivery.since) < TIME_OF_WAIT => Ok(()),
                _ if delivery.attempts < ATTEMPTS => self.tell(tracked),
                DeliveryState::Stranded(_) => Ok(()),
                // The watcher was killed during both attempts.
                _ => self.strand(tracked, Absence::NoSign),
            };
        }
        let is_settled = match state {
            DeliveryState::Stranded(Absence::NoCommand) => !self.agents.has_command(tracked),
            DeliveryState::Stranded(_) => true,
            _ => false,
        };
        if !is_settled && !is_waiting && self.agents.has_ended(tracked) {
            // An agent that has ended need not learn that it must stop.
            if turn.is_closing {
                return self.strand(tracked, Absence::NoSign);
            }
            return self.start(tracked);
        }
        Ok(())
    }

    /// Returns whether a started agent runs in this conversation, for any change.
    fn is_resumed(&self, conversation: &Conversation) -> bool {
        let running = self.agents.running();
        let mut deliveries = running
            .iter()
            .filter_map(|change| self.deliveries.0.get(change));
        deliveries.any(|delivery| delivery.conversation == *conversation)
    }

    fn tell(&mut self, tracked: &Tracked) -> Result<()> {
        self.count_attempt(tracked.change, DeliveryState::Pending)?;
        if self.agents.tell(tracked) {
            self.set(tracked.change, DeliveryState::Told);
            return self.agents.save(self.deliveries);
        }
        self.strand(tracked, Absence::NoSign)
    }

    fn start(&mut self, tracked: &Tracked) -> Result<()> {
        let Some(delivery) = self.deliveries.0.get(&tracked.change) else {
            return Ok(());
        };
        if !self.agents.has_command(tracked) {
            return self.strand(tracked, Absence::NoCommand);
        }
        if delivery.starts >= STARTS {
            return self.strand(tracked, Absence::TooManyStarts);
        }
        if delivery.attempts >= ATTEMPTS {
            return self.strand(tracked, Absence::CommandEnded);
        }
        if self.agents.running().len() >= RUNNING {
            return Ok(());
        }
        if let Some(obstacle) = self.agents.obstacle(tracked)? {
            return self.strand(tracked, obstacle);
        }
        self.count_attempt(tracked.change, DeliveryState::Started)?;
        self.agents.start(tracked);
        Ok(())
    }

    /// Saves an attempt before it is made, so that no kill can make the watcher exceed a limit.
    fn count_attempt(&mut self, change: EntryId, state: DeliveryState) -> Result<()> {
        self.set(change, state);
        if let Some(delivery) = self.deliveries.0.get_mut(&change) {
            delivery.attempts += 1;
            delivery.starts += u8::from(state == DeliveryState::Started);
        }
        self.agents.save(self.deliveries)
    }

    fn strand(&mut self, tracked: &Tracked, absence: Absence) -> Result<()> {
        self.set(tracked.change, DeliveryState::Stranded(absence));
        self.agents.save(self.deliveries)
    }

    fn set(&mut self, change: EntryId, state: DeliveryState) {
        if let Some(delivery) = self.deliveries.0.get_mut(&change) {
            delivery.state = state;
            delivery.since = self.now;
        }
    }
}
