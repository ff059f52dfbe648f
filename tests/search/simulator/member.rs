//! Simulates a member's machine, and the command that its tool repeats. The command is the
//! production tick. This file provides what its [`Writer`] needs: a [`Workspace`] in memory that
//! can crash between two writes, a [`Remote`] for a simulated server, and a [`Clock`] over virtual
//! time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use git_quorum_core::charter::{Charter, MemberName, ProposedCharter, RefName, Removal, Threshold};
use git_quorum_core::consensus::{
    Admission, Draft, Proposal, ShownLanes, Slot, State, Subject, Tally, UnpublishedBranch,
    lanes_to_relay, own_tips,
};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{
    CharterProposal, Content, RefProposal, Review, Round, Statement, Verdict, Withdraw, limits,
};
use git_quorum_repository::store::{HomeLane, Lacking, NewEntry, PushOutcome, RefUpdate};
use git_quorum_team::runtime::events::Event;
use git_quorum_team::runtime::tick::{Node, Ticker};
use git_quorum_team::{Clock, Code, Error, Note, Remote, Timers, Workspace, Writer};
use testutils::lab;

use crate::simulator::archive::{Archive, No, Replica};
use crate::simulator::carrying::{is_false, is_sound};
use crate::simulator::plan::{Fault, Intent, Task};
use crate::simulator::server::Lanes;
use crate::simulator::timeline::{Answer, Violation, World, ref_name};
use crate::simulator::{checks, policy, reporting, rules, stacks};

/// The start of a run by a correct clock, in milliseconds since 1970.
const EPOCH: i64 = 1_700_000_000_000;

/// A machine with a member's key.
pub struct Seat {
    pub member: usize,
    pub name: MemberName,
    pub fault: Option<Fault>,
    pub clones: Vec<Replica>,
    /// A backup of a clone, and the clone's sign state at that time.
    backup: Option<(Replica, Vec<No>)>,
    /// The sign states, each with everything that the key has signed there, in order. The machine
    /// has one sign state, or one for each clone if each clone is in its own sandbox.
    logs: Vec<Vec<No>>,
    /// How far the machine's clock is ahead of the right time, in milliseconds.
    skew: i64,
    /// What the member still has to do.
    pub intents: Vec<Intent>,
    /// Whether the tool must not sign, because its clones lack entries that the key has signed.
    pub behind: bool,
    /// For a liar that acts as several members: what each of them knows, by server and side.
    pub faces: BTreeMap<(usize, usize), Replica>,
}

/// The point at which a command crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Point {
    /// Before the fetched entries are added.
    Fetched,
    /// Before the started timers are saved.
    Timers,
    /// After an entry is signed, and before it is recorded.
    Signed,
    /// After the entry is recorded in the sign state, and before it is written as an object.
    Remembered,
    /// After the object is written, and before a ref leads to it.
    Written,
    /// After the lane has moved in the clone, and before it is pushed.
    Moved,
    /// After the server has accepted the entry. The answer is lost, and no lanes of others were
    /// pushed.
    Pushed,
}

impl Point {
    const ALL: [Point; 7] = [
        Point::Fetched,
        Point::Timers,
        Point::Signed,
        Point::Remembered,
        Point::Written,
        Point::Moved,
        Point::Pushed,
    ];

    fn name(self) -> &'static str {
        match self {
            Point::Fetched => "crash after fetching",
            Point::Timers => "crash before timers are saved",
            Point::Signed => "crash after signing",
            Point::Remembered => "crash after the sign state",
            Point::Written => "crash after the object",
            Point::Moved => "crash after the lane moved",
            Point::Pushed => "crash after the push",
        }
    }
}

/// Why a workspace ended a command early.
#[derive(Debug)]
enum End {
    /// The command crashed.
    Crash,
    /// The clone lacks entries that the key has signed, so the tool must not sign.
    Behind,
    /// Two successors of a charter were decided, and no well-formed entry can follow both.
    TwoCharters,
    /// A promise was broken.
    Broken(Violation),
}

/// The clock of a machine during one command. Virtual time stands still meanwhile.
#[derive(Debug, Clone, Copy)]
pub struct SeatClock {
    now: i64,
}

impl Clock for SeatClock {
    fn now(&self) -> i64 {
        self.now
    }

    fn sleep(&self, _: Duration) {
        panic!("no command of the simulator waits");
    }
}

/// One clone of a seat while a command runs.
pub struct Desk<'a> {
    pub world: &'a mut World,
    seat: usize,
    clone: usize,
    /// The point at which the command crashes. A command that does not reach the point does not
    /// crash.
    crash: Option<Point>,
    end: Option<End>,
    /// The clone without the entries that no ref shows yet. `None` if there are no such entries.
    shown: Option<Replica>,
}

/// A server, and the lanes that it showed when the command fetched.
pub struct Shown {
    server: usize,
    lanes: Lanes,
    /// The end of the member's own lane on that server.
    own: Option<Oid>,
    /// Whether the command has fetched already. The next fetch gets the present lanes of the
    /// server.
    is_fetched: bool,
}

/// The production writer with a simulated clone and server.
pub type SeatWriter<'a> = Writer<Desk<'a>, Shown>;

impl Seat {
    pub fn new(
        archive: &Archive,
        (member, fault): (usize, Option<Fault>),
        clones: usize,
        intents: Vec<Intent>,
    ) -> Seat {
        Seat {
            member,
            name: crate::simulator::timeline::name_of(member),
            fault,
            clones: vec![Replica::new(archive); clones],
            backup: None,
            logs: vec![vec![]; clones],
            skew: 0,
            intents,
            behind: false,
            faces: BTreeMap::new(),
        }
    }

    /// Sets how far the machine's clock is ahead of the right time, in milliseconds.
    pub fn set_clock(&mut self, skew: i64) {
        self.skew = skew;
        self.clones
            .iter_mut()
            .for_each(|clone| clone.quiet = (0, 0));
    }

    /// Returns the machine's clock at a virtual time.
    pub fn clock(&self, now: u64) -> SeatClock {
        let now = EPOCH + self.skew + now as i64;
        SeatClock { now }
    }

    /// Adds entries from the sign state that the clone lacks, as `store/append.rs` does. Returns
    /// `None` if these entries build on others that are neither in the clone nor in the sign state.
    fn catch_up(
        &mut self,
        archive: &Archive,
        (clone, log): (usize, usize),
        home: HomeLane,
    ) -> Option<Lacking> {
        let (replica, Some(&last)) = (&mut self.clones[clone], self.logs[log].last()) else {
            return Some(Lacking::Nothing);
        };
        if replica.knows(last) {
            return Some(Lacking::Nothing);
        }
        let signed = |id| {
            let no = archive.number(id);
            let is_here = self.logs[log].contains(&no);
            is_here.then(|| archive.payload(no)).flatten()
        };
        let tally = &replica.tally;
        let branch = UnpublishedBranch::collect(tally, archive.minted[last].id, signed);
        let end = match home {
            HomeLane::OutOfReach if branch.votes() => return Some(Lacking::Withheld),
            HomeLane::Remote(end) => end.and_then(|oid| tally.dag().find_oid(oid)),
            HomeLane::Here | HomeLane::OutOfReach => None,
        };
        if branch.votes() && end.is_some_and(|end| branch.has_lost(tally, end)) {
            return Some(Lacking::Buried(branch.judgements(tally, &self.name)));
        }
        if branch.has_gaps() {
            return None;
        }
        replica.take(archive, last);
        Some(if branch.votes() {
            Lacking::Unshown
        } else {
            Lacking::Restored
        })
    }
}

impl World {
    /// Sometimes restores a clone from a backup, makes a backup, or deletes the timers.
    pub fn misfortune(&mut self, seat: usize) -> Result<(), Violation> {
        if !self.rng.chance(self.plan.restores) {
            return Ok(());
        }
        let clone = self.rng.below(self.seats[seat].clones.len());
        match self.rng.below(3) {
            0 => self.seats[seat].clones[clone].timers.clear(),
            1 => {
                let log = self.log_of(seat, clone);
                let Seat { clones, logs, .. } = &self.seats[seat];
                self.seats[seat].backup = Some((clones[clone].clone(), logs[log].clone()));
            }
            _ => {
                // Without a backup, the member clones the repository again.
                let fresh = || (Replica::new(&self.archive), vec![]);
                let backup = self.seats[seat].backup.clone().unwrap_or_else(fresh);
                checks::agrees(self, &self.seats[seat].clones[clone])?;
                self.note(|w| {
                    format!(
                        "{}: clone {clone} is restored from a backup",
                        w.seats[seat].name
                    )
                });
                let (replica, log) = backup;
                self.seats[seat].clones[clone] = replica;
                self.saw("clone restored");
                if self.plan.sandboxes {
                    // The sandbox contains the sign state too.
                    self.seats[seat].logs[clone] = log;
                    self.saw("sign state lost or set back");
                }
            }
        }
        self.seats[seat].clones[clone].quiet = (0, 0);
        Ok(())
    }

    fn draw_crash(&mut self) -> Option<Point> {
        let crashes = !self.is_calm() && self.rng.chance(self.plan.crashes);
        crashes.then(|| self.rng.pick(&Point::ALL))
    }

    /// Returns the number of the sign state that a clone uses.
    fn log_of(&self, seat: usize, clone: usize) -> usize {
        let is_own = self.plan.sandboxes && self.seats[seat].fault.is_none();
        if is_own { clone } else { 0 }
    }

    /// Returns the member's home remote. The two machines of a twin often have different ones.
    pub fn home_of(&self, seat: usize) -> usize {
        match self.seats[seat].fault {
            None => 0,
            Some(_) => (seat + usize::from(seat >= self.plan.n)) % self.servers.len(),
        }
    }

    /// Returns the production writer for one of a member's clones.
    fn writer(
        &mut self,
        (seat, clone): (usize, usize),
        remote: (Option<Shown>, bool),
        crash: Option<Point>,
    ) -> SeatWriter<'_> {
        let clock = Arc::new(self.seats[seat].clock(self.now));
        let started = self.seats[seat].clones[clone].timers.clone();
        let timers = Timers::new(Some(self.plan.unit), started);
        let desk = Desk {
            world: self,
            seat,
            clone,
            crash,
            end: None,
            shown: None,
        };
        Writer::new(desk, remote, clock, timers)
    }

    /// Returns the writer of a member that reaches the first server at once, and does not crash.
    pub fn connected_writer(&mut self, seat: usize) -> SeatWriter<'_> {
        let remote = Shown {
            server: 0,
            lanes: Lanes::new(),
            own: None,
            is_fetched: true,
        };
        self.writer((seat, 0), (Some(remote), true), None)
    }

    /// Runs one command of a member's tool. `remote` is a server with the lanes that it showed, or
    /// `None` without a connection.
    pub fn command(
        &mut self,
        seat: usize,
        remote: Option<(usize, &Lanes)>,
    ) -> Result<(), Violation> {
        if self.has_left(seat) {
            return Ok(());
        }
        let crash = self.draw_crash();
        let clone = self.rng.below(self.seats[seat].clones.len());
        let reaches_home = remote.is_some_and(|(server, _)| server == self.home_of(seat));
        let remote = remote.map(|(server, lanes)| Shown {
            server,
            lanes: lanes.clone(),
            own: None,
            is_fetched: false,
        });
        let mut writer = self.writer((seat, clone), (remote, reaches_home), crash);
        let done = run(&mut writer);
        let (mut desk, _) = writer.into_parts();
        // The process ends. Entries that no ref shows are lost with its memory.
        desk.forget_unshown();
        let end = desk.end;
        match (done, end) {
            (Ok(()), None) | (Err(_), Some(End::Crash | End::Behind | End::TwoCharters)) => Ok(()),
            (Err(_), Some(End::Broken(violation))) => Err(violation),
            // A removed member's tool has already published everything that the member signed.
            (Err(error), None) if matches!(error.code, Code::NotAMember | Code::MemberRemoved) => {
                Ok(())
            }
            // The server took too long, or it hides the member's own lane.
            (Err(error), None) if matches!(error.code, Code::Unreachable | Code::Busy) => {
                self.note(|w| format!("{}: {error}", w.seats[seat].name));
                Ok(())
            }
            // Without the home remote, the tool cannot know whether it may publish its earlier
            // votes.
            (Err(error), None) if error.code == Code::SignStateAhead && !reaches_home => Ok(()),
            (Err(error), None) => Err(Violation::new(
                "honest votes count",
                format!("{}: {error}", self.seats[seat].name),
            )),
            (Ok(()), Some(end)) => Err(Violation::new(
                "simulator",
                format!("{}: {end:?}, and the writer went on", self.seats[seat].name),
            )),
        }
    }

    fn has_left(&self, seat: usize) -> bool {
        let Seat { name, fault, .. } = &self.seats[seat];
        let knows = |clone: &Replica| clone.tally.proposals_by(name, 0).next().is_some();
        let mut honest = self.seats.iter().filter(|other| other.fault.is_none());
        *fault == Some(Fault::Leaver) && honest.any(|other| other.clones.iter().any(knows))
    }

    /// Appends an entry with these statements and the votes that are due then, and pushes nothing.
    /// Returns `None` if the statements do not count, or if there is nothing to append.
    pub fn append_locally(&mut self, seat: usize, statements: Vec<Statement>) -> Option<No> {
        let mut writer = self.writer((seat, 0), (None, true), None);
        let id = writer.append(statements, None).ok()??;
        Some(self.archive.number(id))
    }

    /// Returns whether the clone's charter in force has the member.
    pub fn is_member(&self, seat: usize, clone: usize) -> bool {
        let (name, tally) = (
            &self.seats[seat].name,
            &self.seats[seat].clones[clone].tally,
        );
        tally
            .dag()
            .charter(tally.charter_in_force())
            .is_some_and(|node| node.charter.member(name).is_some())
    }

    /// Returns whether nothing was due in a clone the last time, and nothing has changed since.
    fn is_quiet(&self, seat: usize, clone: usize) -> bool {
        let Seat {
            clones, intents, ..
        } = &self.seats[seat];
        let (known, until) = clones[clone].quiet;
        let is_asked = intents.iter().any(|intent| intent.at <= self.now);
        !is_asked && known == clones[clone].size() && self.now < until
    }

    /// Removes and returns the first task whose time has come.
    fn next_task(&mut self, seat: usize) -> Option<Task> {
        let now = self.now;
        let intents = &mut self.seats[seat].intents;
        let place = intents.iter().position(|intent| intent.at <= now)?;
        Some(intents.remove(place).task)
    }

    /// Records that nothing is due in a clone until `left` has passed or new entries arrive.
    fn keep_quiet(&mut self, seat: usize, clone: usize, left: Duration) {
        let left = u64::try_from(left.as_millis()).unwrap_or(u64::MAX);
        // From `mild` on, the member approves more proposals.
        let mild = if self.now < self.plan.mild {
            self.plan.mild
        } else {
            u64::MAX
        };
        let until = self.now.saturating_add(left).min(mild);
        let replica = &mut self.seats[seat].clones[clone];
        replica.quiet = (replica.size(), until);
    }

    /// Returns the proposals that the member wants to approve now. Until the time `mild` it
    /// approves only one proposal for each slot.
    pub fn likes(&self, seat: usize, clone: usize) -> Vec<EntryId> {
        let Seat { name, clones, .. } = &self.seats[seat];
        let tally = &clones[clone].tally;
        let charter = tally.charter_in_force();
        let approved = |p: &Proposal| tally.approvers(charter, p.id).contains(name);
        let mut taken: BTreeSet<&Slot> = tally
            .proposals()
            .filter(|p| approved(p))
            .map(|p| &p.slot)
            .collect();
        let mild = self.now >= self.plan.mild;
        let wanted = tally
            .proposals()
            .filter(|p| !approved(p) && self.is_wanted(tally, p))
            .filter(|p| rules::may_approve(tally, charter, p.id, name));
        wanted
            .filter(|p| taken.insert(&p.slot) || mild)
            .map(|p| p.id)
            .collect()
    }

    /// Returns whether honest members approve a proposal. It must be for an open slot and not
    /// withdrawn. If its author was removed, it must be admitted. A charter must leave enough
    /// honest members.
    pub fn is_wanted(&self, tally: &Tally, proposal: &Proposal) -> bool {
        let next = tally
            .chain(&proposal.slot.subject)
            .is_some_and(|c| c.next == proposal.slot && c.rivals.is_empty());
        // Batches and renewals need no approval. Some of them are false.
        let is_plain = tally
            .ref_change(proposal.id)
            .is_none_or(|change| change.renews.is_none() && !change.is_batch());
        next && is_plain
            && !policy::is_buggy(tally, proposal.id)
            && Admission::of(tally).admits(proposal.place.entry)
            && tally.state(proposal.id) != Some(State::Withdrawn)
            && match tally.content(proposal) {
                Content::Ref(_) | Content::Answer(_) => true,
                Content::Charter(CharterProposal {
                    charter: ProposedCharter::Known(next),
                    ..
                }) => self.is_bearable(next),
                Content::Charter(_) => false,
            }
    }

    /// Returns whether a charter has at most f faulty members, and enough honest ones for a quorum
    /// and for its rules.
    fn is_bearable(&self, charter: &Charter) -> bool {
        let known = charter
            .voters()
            .filter_map(|m| self.names.binary_search(&m.name).ok());
        let faulty = known
            .filter(|member| self.plan.faulty.contains_key(member))
            .count();
        let Threshold { n, f, q } = charter.threshold();
        self.plan.hopeless()
            || (faulty <= f && n - faulty >= q && rules::has_honest_holders(self, charter))
    }

    /// Returns the statement for a task, or `None` if the task is impossible in this clone.
    pub fn statement_for(&self, seat: usize, clone: usize, task: Task) -> Option<Statement> {
        let Seat { name, clones, .. } = &self.seats[seat];
        let tally = &clones[clone].tally;
        match task {
            Task::Propose(name, number) => propose(tally, name, number),
            Task::Stack(number) => stacks::on_latest(tally, number),
            Task::Welcome(_) | Task::Remove(_) | Task::Protect | Task::SetRule(_) => {
                self.propose_charter(tally, task)
            }
            Task::Settle => Some(settle(tally)),
            Task::Withdraw => {
                let mine = tally
                    .proposals()
                    .find(|p| p.proposer == *name && !tally.is_decided(p.id))?;
                Some(Statement::Withdraw(Withdraw { proposal: mine.id }))
            }
            Task::Reject => {
                let open = tally.proposals().find(|p| self.is_wanted(tally, p))?;
                let review = Review {
                    evidence: vec![],
                    proposal: open.id,
                    text: String::new(),
                    verdict: Verdict::Reject,
                };
                Some(Statement::Review(review))
            }
        }
    }

    fn propose_charter(&self, tally: &Tally, task: Task) -> Option<Statement> {
        let base = tally.charter_in_force();
        let next = self.changed(tally, &tally.dag().charter(base)?.charter, task)?;
        if !self.is_bearable(&next) {
            return None;
        }
        let charter = ProposedCharter::Known(Box::new(next));
        let title = format!("{task:?}");
        Some(Statement::ProposeCharter(CharterProposal {
            base,
            charter,
            text: String::new(),
            title,
        }))
    }

    /// Returns the charter with the change that the task asks for. Returns `None` if the change is
    /// impossible.
    pub fn changed(&self, tally: &Tally, charter: &Charter, task: Task) -> Option<Charter> {
        let mut members = charter.members().to_vec();
        let (mut protect, mut removed) = (charter.protected().to_vec(), charter.removed().to_vec());
        let mut policy = charter.policy().clone();
        match task {
            Task::SetRule(rule) => policy.approval = rule.approval(),
            Task::Welcome(seat) => {
                let newcomer = self.names.get(seat)?;
                members.push(lab::voter(newcomer.as_str()));
            }
            Task::Remove(member) => {
                let place = members.iter().position(|m| m.name == self.names[member])?;
                let gone = members.remove(place);
                let last = tally
                    .dag()
                    .tips(&gone.name)
                    .last()
                    .map(|tip| tally.dag().entry(*tip).id);
                removed.push(Removal {
                    key: gone.key,
                    last,
                    name: gone.name,
                });
            }
            _ => protect.push(ref_name(self.plan.refs).parse().ok()?),
        }
        members.sort_by(|a, b| a.name.cmp(&b.name));
        removed.sort_by(|a, b| a.name.cmp(&b.name));
        protect.sort();
        let mut rules = charter.rules().clone();
        rules.quorum = Threshold::of(members.iter().filter(|it| it.vote).count()).q;
        let rules = (rules, charter.workflow().clone(), policy);
        Charter::in_version(charter.version(), (members, protect, removed), rules).ok()
    }

    /// Describes an entry as text.
    pub fn tell_entry(&self, no: No) -> String {
        let dag = self.archive.union.dag();
        let minted = &self.archive.minted[no];
        let entry = dag.entry(dag.find(minted.id).unwrap());
        let short = |id: &EntryId| format!("e{}", self.archive.number(*id));
        let tell = |statement: &Statement| match statement {
            Statement::Propose(p) => format!("propose {} above {}", p.name, short(&p.base)),
            Statement::ProposeCharter(p) => {
                format!("propose charter {} above {}", p.title, short(&p.base))
            }
            Statement::Ask(a) => format!("ask {}", a.title),
            Statement::ProposeAnswer(p) => {
                format!("answer {} above {}", short(&p.question), short(&p.base))
            }
            Statement::Review(r) => format!("{:?} {}", r.verdict, short(&r.proposal)),
            Statement::Check(c) => {
                format!("check {} {} {}", c.name, c.passed, short(&c.proposal))
            }
            Statement::Override(o) => format!("override {}", short(&o.proposal)),
            Statement::Overrule(o) => format!("overrule {} {}", o.member, short(&o.proposal)),
            Statement::Comment(c) => format!("comment {}", short(&c.proposal)),
            Statement::Withdraw(w) => format!("withdraw {}", short(&w.proposal)),
            Statement::Forge(said) => format!("{said:?}"),
            Statement::Prevote(v) => format!("prevote {} in {}", short(&v.proposal), v.round),
            Statement::Precommit(v) => format!("precommit {} in {}", short(&v.proposal), v.round),
        };
        let said: Vec<_> = entry.statements.iter().map(tell).collect();
        let parents: Vec<_> = minted.parents.iter().map(|p| format!("e{p}")).collect();
        format!(
            "e{no} [{}] under {} above {}",
            said.join(", "),
            short(&entry.charter),
            parents.join(" ")
        )
    }
}

/// Returns a proposal to move a ref, for the open slot of that ref.
pub fn propose(tally: &Tally, name: usize, number: u8) -> Option<Statement> {
    let name: RefName = ref_name(name).parse().ok()?;
    let base = tally.chain(&Subject::Ref(name.clone()))?.next.base;
    let Statement::Propose(proposal) = lab::propose(base, number) else {
        return None;
    };
    // A change names the checks that it touches. Here that is all of them.
    let charter = tally.dag().charter(tally.charter_in_force())?;
    let checks = charter.charter.rules().checks.iter();
    Some(Statement::Propose(RefProposal {
        name,
        touches: checks.map(|check| check.name.clone()).collect(),
        ..proposal
    }))
}

/// Returns a question or, if there is one already, the next answer to it.
fn settle(tally: &Tally) -> Statement {
    let first = tally.questions().next().map(|(id, _)| id);
    let next = first.and_then(|id| Some((id, tally.next_slot(&Subject::Question(id))?)));
    match next {
        Some((question, slot)) => lab::answer(question, slot.base, tally.dag().entries().len()),
        None => lab::ask(0),
    }
}

/// Runs a command of a member's tool: one tick of a new process.
fn run(writer: &mut SeatWriter<'_>) -> Result<(), Error> {
    let Desk { seat, clone, .. } = *writer.workspace();
    let now = writer
        .workspace()
        .me()
        .clock(writer.workspace().world.now)
        .now;
    let tick = Ticker::new(Duration::MAX).tick(&mut Command(writer), now)?;
    if !tick.is_skipped {
        writer
            .workspace_mut()
            .world
            .keep_quiet(seat, clone, tick.pause);
    }
    Ok(())
}

/// A command that also says what its member wants, and whose checks take no time.
struct Command<'w, 'a>(&'w mut SeatWriter<'a>);

impl<'a> Node for Command<'_, 'a> {
    type Workspace = Desk<'a>;
    type Remote = Shown;

    fn sync(&mut self, _: bool) -> Result<bool, Error> {
        let writer = &mut *self.0;
        writer.refresh()?;
        let Desk { seat, clone, .. } = *writer.workspace();
        if writer.workspace().world.is_quiet(seat, clone) {
            // This does what `finish` does, without the search for due votes. That search takes
            // most of a run's time.
            writer.push(&[])?;
            writer.pass_on();
            return Ok(false);
        }
        while let Some(task) = writer.workspace_mut().world.next_task(seat) {
            let statement = writer.workspace().world.statement_for(seat, clone, task);
            if let Some(statement) = statement {
                writer.append(vec![statement], None)?;
            }
        }
        let world = &writer.workspace().world;
        let mut approvals = match world.plan.cast {
            Some(_) => policy::judgements(world, seat, clone),
            None => Vec::from_iter(world.likes(seat, clone).into_iter().map(lab::approve)),
        };
        approvals.truncate(limits::STATEMENTS / 2);
        if !approvals.is_empty() {
            writer.append(approvals, None)?;
        }
        Ok(true)
    }

    fn writer(&mut self) -> Option<&mut SeatWriter<'a>> {
        Some(self.0)
    }

    fn tally(&self) -> &Tally {
        self.0.workspace().tally()
    }

    fn collect_jobs(&mut self) -> Result<Vec<Event>, Error> {
        let Desk { seat, clone, .. } = *self.0.workspace();
        let reports = reporting::due(self.0.workspace().world, seat, clone);
        if !reports.is_empty() {
            self.0.append(reports, None)?;
        }
        Ok(Vec::new())
    }

    /// The simulator judges every failure itself.
    fn may_pass(&self, _: &Error) -> bool {
        false
    }
}

impl Desk<'_> {
    fn me(&self) -> &Seat {
        &self.world.seats[self.seat]
    }

    fn replica(&mut self) -> &mut Replica {
        &mut self.world.seats[self.seat].clones[self.clone]
    }

    /// Keeps a copy of the clone, made before the first entry that no ref shows yet.
    fn keep_shown(&mut self) {
        if self.shown.is_none() {
            self.shown = Some(self.replica().clone());
        }
    }

    /// Removes the entries that no ref shows from the clone.
    fn forget_unshown(&mut self) {
        if let Some(shown) = self.shown.take() {
            let replica = self.replica();
            let timers = std::mem::take(&mut replica.timers);
            *replica = shown;
            replica.timers = timers;
            replica.quiet = (0, 0);
        }
    }

    /// Ends the command. The writer only returns the error, and the simulator then reads `end`.
    fn stop(&mut self, end: End) -> Error {
        let error = Error::internal(format!("The simulator ended the command: {end:?}."));
        self.end = Some(end);
        error
    }

    /// Ends the command if it must crash at this point.
    fn crash_at(&mut self, point: Point) -> Result<(), Error> {
        if self.crash == Some(point) {
            return Err(self.crashed(point));
        }
        Ok(())
    }

    fn crashed(&mut self, point: Point) -> Error {
        let seat = self.seat;
        self.world
            .note(|w| format!("{}: {}", w.seats[seat].name, point.name()));
        self.world.saw(point.name());
        for clone in &mut self.world.seats[seat].clones {
            clone.quiet = (0, 0);
        }
        self.stop(End::Crash)
    }

    /// Returns the end of the member's own lane, if the server shows another one. Returns `None` if
    /// the lane is forked.
    fn own_news(&self, shown: &Lanes) -> Option<No> {
        let tally = self.tally();
        let [tip] = own_tips(tally, self.member())[..] else {
            return None;
        };
        let entry = tally.dag().entry(tip);
        let no = self.world.archive.number(entry.id);
        let is_news = entry.seq > 0 && shown.get(&self.me().member) != Some(&no);
        is_news.then_some(no)
    }

    /// Returns the ends of other members' lanes that the server lacks.
    fn news_of_others(&self, shown: &Lanes) -> Vec<(usize, No)> {
        let (tally, archive) = (self.tally(), &self.world.archive);
        let dag = tally.dag();
        let find = |no: &No| dag.find(archive.minted[*no].id);
        let mut lanes: ShownLanes = shown
            .iter()
            .map(|(lane, no)| (self.world.names[*lane].clone(), find(no)))
            .collect();
        // The server also has the entry that was just pushed.
        if let [own] = own_tips(tally, self.member())[..] {
            lanes.insert(self.member().clone(), Some(own));
        }
        lanes_to_relay(tally, self.member(), &lanes)
            .into_iter()
            .map(|tip| dag.entry(tip))
            .map(|entry| (self.world.member(&entry.member), archive.number(entry.id)))
            .collect()
    }
}

impl Workspace for Desk<'_> {
    fn member(&self) -> &MemberName {
        &self.me().name
    }

    fn tally(&self) -> &Tally {
        &self.me().clones[self.clone].tally
    }

    fn catch_up(&mut self, home: HomeLane) -> Result<Lacking, Error> {
        let log = self.world.log_of(self.seat, self.clone);
        let before = self.replica().clone();
        let (seat, world) = (self.seat, &mut *self.world);
        let place = (self.clone, log);
        let done = world.seats[seat].catch_up(&world.archive, place, home);
        world.seats[seat].behind = done.is_none();
        let Some(lacking) = done else {
            world.note(|w| format!("{}: has signed what is not here", w.seats[seat].name));
            world.saw("behind its sign state");
            return Err(self.stop(End::Behind));
        };
        let event = match &lacking {
            Lacking::Nothing => return Ok(lacking),
            Lacking::Restored => "restored from the sign state",
            Lacking::Unshown => "votes published by a later command",
            Lacking::Buried(_) => "votes buried",
            Lacking::Withheld => "votes withheld from another server",
        };
        world.note(|w| format!("{}: {event}", w.seats[seat].name));
        world.saw(event);
        if lacking == Lacking::Unshown {
            self.shown = Some(before);
        }
        Ok(lacking)
    }

    fn has_unshown(&self) -> bool {
        self.shown.is_some()
    }

    fn drop_unshown(&mut self) -> Result<(), Error> {
        self.forget_unshown();
        Ok(())
    }

    fn repair_refs(&mut self, _: &dyn Fn(&str) -> bool) -> Result<(), Error> {
        // A replica has no refs. Its entries determine the lanes.
        Ok(())
    }

    fn precommit(
        &self,
        draft: &Draft,
        charter: EntryId,
        proposal: EntryId,
        round: Round,
    ) -> Result<Statement, Error> {
        let vote = (proposal, round);
        let archive = &self.world.archive;
        Ok(archive.precommit(draft.tally(), self.member(), charter, vote))
    }

    fn is_sound(&self, proposal: EntryId) -> bool {
        is_sound(&self.world.plan, self.tally(), self.me().member, proposal)
    }

    fn is_mismatched(&self, proposal: EntryId) -> bool {
        self.world.plan.cast.is_some() && is_false(self.tally(), proposal)
    }

    /// Signs, records, writes and moves the lane, in the order of `store/append.rs`.
    fn append(&mut self, entry: NewEntry<'_>) -> Result<EntryId, Error> {
        let (dag, archive) = (self.tally().dag(), &self.world.archive);
        let parents: Vec<_> = entry
            .parents
            .iter()
            .map(|parent| archive.number(dag.entry(*parent).id))
            .collect();
        let carried = match entry.statements.first() {
            Some(Statement::Propose(it)) if it.renews.is_some() && !it.touches.is_empty() => {
                Some("checked change renewed")
            }
            Some(Statement::Propose(it)) if it.is_renewal_or_batch() => Some("carried over"),
            _ => None,
        };
        let minted = archive.mint(
            self.member(),
            entry.charter,
            &parents,
            entry.statements,
            entry.time,
        );
        let is_remembered = self.world.plan.remember;
        let is_forgotten =
            !is_remembered && matches!(self.crash, Some(Point::Remembered | Point::Written));
        if is_forgotten {
            return Err(self.crashed(Point::Signed));
        }
        self.crash_at(Point::Signed)?;
        let no = match self.world.publish(minted) {
            Ok(no) => no,
            Err(_) if self.world.plan.hopeless() => {
                self.world.saw("nothing to say between two charters");
                return Err(self.stop(End::TwoCharters));
            }
            Err(why) => {
                let what = format!("{}: {} {}", self.member(), why.reason, why.detail);
                let violation = Violation::new("honest entries are entries", what);
                return Err(self.stop(End::Broken(violation)));
            }
        };
        self.world.seen.extend(carried);
        let seat = self.seat;
        self.world
            .note(|w| format!("{} says {}", w.seats[seat].name, w.tell_entry(no)));
        if is_remembered {
            let log = self.world.log_of(seat, self.clone);
            self.world.seats[seat].logs[log].push(no);
        }
        self.crash_at(Point::Remembered)?;
        self.crash_at(Point::Written)?;
        if !entry.is_shown {
            self.keep_shown();
        }
        let World { seats, archive, .. } = &mut *self.world;
        seats[seat].clones[self.clone].take(archive, no);
        self.crash_at(Point::Moved)?;
        Ok(self.world.archive.minted[no].id)
    }

    fn save_timers(&mut self, timers: &Timers) -> Result<(), Error> {
        if *timers.started() != self.replica().timers {
            self.crash_at(Point::Timers)?;
            self.replica().timers.clone_from(timers.started());
        }
        Ok(())
    }

    fn note(&mut self, _: Note) {}
}

impl<'a> Remote<Desk<'a>> for Shown {
    fn name(&self) -> &str {
        "server"
    }

    fn fetch(&mut self, desk: &mut Desk<'a>) -> Result<(), Error> {
        desk.crash_at(Point::Fetched)?;
        let (seat, clone) = (desk.seat, desk.clone);
        if std::mem::replace(&mut self.is_fetched, true) {
            self.lanes = desk.world.servers[self.server].shown(seat);
        }
        let World { seats, archive, .. } = &mut *desk.world;
        for no in self.lanes.values() {
            seats[seat].clones[clone].take(archive, *no);
        }
        let own = self.lanes.get(&seats[seat].member);
        self.own = own.map(|no| archive.minted[*no].oid);
        Ok(())
    }

    /// Returns the end of the member's own lane, the only ref that the writer asks for.
    fn value(&self, name: &str) -> Option<Oid> {
        self.own.filter(|_| name.contains("/lane/"))
    }

    fn push(&mut self, desk: &mut Desk<'a>, _: &[RefUpdate]) -> Result<PushOutcome, Error> {
        let Some(no) = desk.own_news(&self.lanes) else {
            return Ok(PushOutcome::Done);
        };
        let lane = desk.me().member;
        match desk.world.push_lane((desk.seat, self.server), (lane, no)) {
            Answer::Taken => {
                desk.crash_at(Point::Pushed)?;
                desk.shown = None;
                self.lanes.insert(lane, no);
                Ok(PushOutcome::Done)
            }
            Answer::Refused => {
                desk.world.saw("lane that moved meanwhile");
                let (reasons, lines) = (BTreeMap::new(), vec![]);
                Ok(PushOutcome::Behind { reasons, lines })
            }
            Answer::None => Err(Error::new(Code::Unreachable, "The server did not answer.")),
        }
    }

    fn pass_on(&mut self, desk: &mut Desk<'a>) {
        let lanes = desk.news_of_others(&self.lanes);
        if !lanes.is_empty() {
            desk.world.send(desk.seat, self.server, lanes);
        }
    }
}
