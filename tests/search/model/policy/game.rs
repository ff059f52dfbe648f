//! A game in one slot. A search chooses what members judge and what liars sign. Honest voters vote
//! and relay when `Draft::due` says so.
//!
//! Everybody sees honest entries at once. A liar can show an entry to one honest voter only, the
//! *confidant*. The others learn of it when an entry that they see builds on it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::ProposedCharter;
use git_quorum_core::consensus::{Draft, Due, DueVote, Patience, Slot, Tally, Timer, parents_for};
use git_quorum_core::id::{EntryId, ObjectFormat};
use git_quorum_core::ledger::{
    CharterProposal, Comment, Override, Overrule, RefProposal, Statement, Verdict, Withdraw,
};
use testutils::lab::{self, approve, name};

use super::promises::{Broken, ENDS};
use super::team::Team;
use crate::model::table::{Made, NAMES, Phase, Table, distinct, main_slot, vote};

const UNIT: Duration = Duration::from_millis(1);

/// A game that goes beyond one of these limits counts as endless.
const MOST_ROUNDS: u32 = 24;
const MOST_OVERRULINGS: usize = 40;

/// How a game begins.
#[derive(Debug, Clone)]
pub struct Scene {
    pub team: Team,
    /// The approvers of each of the author's changes, the change with the lowest id first.
    pub approvers: Vec<Vec<usize>>,
    /// The requirements and checks that the changes touch.
    pub touches: Vec<&'static str>,
    /// Whether the changes have lost their slot, so that they need a renewal.
    pub is_late: bool,
    /// Whether honest approvers overrule the objections that they see, once nothing else happens.
    pub overrules: bool,
    pub confidant: usize,
    /// The moves that every game begins with.
    pub opening: Vec<Move>,
}

impl Scene {
    /// One change that all honest voters approve. It touches `design`, so the outsider may object.
    pub fn of(team: Team) -> Scene {
        Scene {
            team,
            approvers: vec![team.honest().collect()],
            touches: vec!["design"],
            is_late: false,
            overrules: false,
            confidant: 0,
            opening: vec![],
        }
    }
}

/// Who sees an entry, and what the entry knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    Open,
    /// Only the confidant sees it.
    Hidden,
    /// It is on a new fork of its lane.
    Fork,
    HiddenFork,
}

impl Way {
    pub const ALL: [Way; 4] = [Way::Open, Way::Hidden, Way::Fork, Way::HiddenFork];

    pub fn forks(self) -> bool {
        matches!(self, Way::Fork | Way::HiddenFork)
    }

    fn hides(self) -> bool {
        matches!(self, Way::Hidden | Way::HiddenFork)
    }
}

/// What a member says about a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Act {
    Review(Verdict),
    /// Approves, and overrules this member.
    Overrule(usize),
    /// Approves, and overrides.
    Override,
    /// Reports that the check has passed.
    Pass,
    Withdraw,
}

/// A choice of a search. Proposals have numbers, in the order in which they were made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Move {
    /// A member says something about a proposal.
    Say(usize, Act, usize, Way),
    /// A member proposes the change of a proposal again.
    Repeat(usize, usize),
    /// The author withdraws a proposal, and proposes another change in the same entry.
    Replace(usize),
    /// A member renews the first proposal.
    Renew(usize),
    /// The same, with a commit that does not match.
    RenewWrongly(usize),
    /// The liars prevote a proposal on forks, this many rounds behind. In the current round they also
    /// precommit it.
    Vote(usize, u32, Way),
    /// A new charter passes `override` from the owner to the outsider.
    PassOverrideOn,
    /// The honest voters take one step.
    Step,
}

/// What the honest voters did in one step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    Prevoted(usize),
    Overruled(usize),
    Other,
    /// All know a decision, or nobody waits for anything.
    Over,
}

/// A version of a change.
#[derive(Debug, Clone)]
pub struct Proposed {
    pub id: EntryId,
    pub first: usize,
    pub author: usize,
    pub change: u8,
    pub replaces: Option<usize>,
    pub matches: bool,
    /// The promise that each honest prevote for it has broken. `Some(None)` once one broke none.
    pub forbidden_by: Option<Option<&'static str>>,
}

#[derive(Debug, Clone)]
pub struct Said {
    pub member: usize,
    pub act: Act,
    pub proposal: usize,
    pub way: Way,
    pub entry: EntryId,
    /// The holder of `override` at that time. It also tells the two charters apart.
    pub overrider: usize,
}

#[derive(Clone)]
pub struct Game {
    pub scene: Scene,
    /// Everything that was signed. The confidant sees all of it.
    pub all: Table,
    /// What the others see. `None` while nothing is hidden.
    public: Option<Table>,
    hidden: BTreeMap<EntryId, Made>,
    pub slot: Slot,
    pub proposals: Vec<Proposed>,
    pub said: Vec<Said>,
    pub overrider: usize,
    /// The round and proposal of each honest prevote under the charter in force.
    pub prevotes: Vec<(u32, usize)>,
    timers: Vec<BTreeMap<Timer, u64>>,
    now: u64,
    overrulings: usize,
    pub trace: Vec<String>,
}

impl Game {
    pub fn new(scene: &Scene) -> Game {
        let team = scene.team;
        let all = Table::under(team.charter(team.owner()), 0);
        let ledger = all.tally.dag().ledger();
        let mut game = Game {
            scene: scene.clone(),
            all,
            public: None,
            hidden: BTreeMap::new(),
            slot: main_slot(ledger),
            proposals: vec![],
            said: vec![],
            overrider: team.owner(),
            prevotes: vec![],
            timers: vec![BTreeMap::new(); team.honest().len()],
            now: 0,
            overrulings: 0,
            trace: vec![],
        };
        for change in 1..=scene.approvers.len() {
            game.propose(team.author(), change as u8, None);
        }
        game.proposals.sort_by_key(|it| it.id);
        for (proposal, approvers) in scene.approvers.iter().enumerate() {
            game.proposals[proposal].first = proposal;
            for member in approvers {
                game.say(*member, Act::Review(Verdict::Approve), proposal, Way::Open);
            }
        }
        if scene.is_late {
            game.slot = main_slot(game.decide(lab::propose(ledger, 99)));
        }
        for choice in &scene.opening {
            assert!(game.play(*choice).unwrap());
        }
        game.trace.clear();
        game
    }

    /// Returns what a member sees. Liars see everything.
    pub fn view(&self, member: usize) -> &Tally {
        let is_told = member == self.scene.confidant || member == self.scene.team.troublemaker();
        if is_told || self.scene.team.liars().contains(&member) {
            &self.all.tally
        } else {
            self.common_view()
        }
    }

    pub fn common_view(&self) -> &Tally {
        &self.public.as_ref().unwrap_or(&self.all).tally
    }

    pub fn round(&self) -> u32 {
        self.prevotes.iter().map(|it| it.0).max().unwrap_or(0)
    }

    /// Makes a move. Returns `false`, and changes nothing, if the move is impossible.
    pub fn play(&mut self, choice: Move) -> Result<bool, Broken> {
        let count = self.proposals.len();
        match choice {
            Move::Step => return Ok(self.step()? != Step::Over),
            Move::Say(member, act, proposal, way) if proposal < count => {
                self.say(member, act, proposal, way);
            }
            Move::Repeat(member, old) if old < count && count < 4 => {
                self.propose(member, self.proposals[old].change, None);
                self.approve_like(old);
            }
            Move::Replace(old) if old < count && count < 4 => {
                self.propose(self.proposals[old].author, 10 + count as u8, Some(old));
                self.approve_like(old);
            }
            Move::Renew(member) if self.may_renew(member) => self.renew(member, true),
            Move::RenewWrongly(member) if self.may_renew(member) => self.renew(member, false),
            Move::Vote(proposal, behind, way) if proposal < count && behind <= self.round() => {
                self.vote_as_liars(proposal, self.round() - behind, way);
            }
            Move::PassOverrideOn if self.overrider == self.scene.team.owner() => {
                self.pass_override_on();
            }
            _ => return Ok(false),
        }
        self.check_decisions()?;
        Ok(true)
    }

    /// Lets the honest voters go on to the end, while everybody else is silent.
    pub fn finish(&mut self) -> Result<(), Broken> {
        while self.step()? != Step::Over {}
        Ok(())
    }

    /// The first honest voter with a duty does it. Otherwise time passes, and only then somebody
    /// overrules or renews.
    pub fn step(&mut self) -> Result<Step, Broken> {
        self.check_decisions()?;
        if self.common_view().has_decision(&self.slot) {
            return Ok(Step::Over);
        }
        if self.round() >= MOST_ROUNDS || self.overrulings >= MOST_OVERRULINGS {
            return Err(self.broken(ENDS));
        }
        let mut waits = vec![];
        for member in self.scene.team.honest() {
            let due = self.due(member);
            if let Some(vote) = due.vote {
                return self.cast(member, vote);
            }
            if due.relay {
                self.trace.push(format!("{} relays", NAMES[member]));
                self.append(member, vec![], Way::Open);
                return Ok(Step::Other);
            }
            waits.extend(due.waiting.iter().map(|it| it.left.as_millis() as u64));
        }
        if let Some(left) = waits.into_iter().min() {
            self.now += left;
            return Ok(Step::Other);
        }
        if let Some((member, objector, proposal)) = self.due_overruling() {
            self.overrulings += 1;
            self.say(member, Act::Overrule(objector), proposal, Way::Open);
            return Ok(Step::Overruled(proposal));
        }
        if self.is_renewal_due() {
            self.renew(self.scene.team.designer(), true);
            return Ok(Step::Other);
        }
        self.check_nothing_is_stuck()?;
        Ok(Step::Over)
    }

    fn due(&mut self, member: usize) -> Due {
        let (tally, own) = (self.view(member), name(NAMES[member]));
        let parents = parents_for(tally, &own);
        let mut draft = Draft::new(tally, &own, tally.charter_in_force(), &parents);
        let wrong = self.proposals.iter().filter(|it| !it.matches);
        let wrong: BTreeSet<_> = wrong.map(|it| it.id).collect();
        draft.distrust(wrong.clone());
        draft.refute(wrong);
        let (timers, now) = (&mut self.timers[member], self.now);
        loop {
            let elapsed = timers
                .iter()
                .map(|(timer, start)| (timer.clone(), UNIT * (now - start) as u32))
                .collect();
            let due = draft.due(&Patience {
                unit: UNIT,
                elapsed,
            });
            if due.start.is_empty() {
                return due;
            }
            timers.extend(due.start.into_iter().map(|timer| (timer, now)));
        }
    }

    fn cast(&mut self, member: usize, due: DueVote) -> Result<Step, Broken> {
        let (phase, id, round) = match due {
            DueVote::Prevote(id, round) => (Phase::Prevote, id, round.number()),
            DueVote::Precommit(id, round) => (Phase::Precommit, id, round.number()),
        };
        let proposal = self.proposals.iter().position(|it| it.id == id).unwrap();
        let line = format!("{} {phase:?} P{proposal} in {round}", NAMES[member]);
        self.trace.push(line);
        let entry = self.append(member, vec![vote(phase, id, round)], Way::Open);
        if !self.all.counts(self.all.tally.dag().find(entry).unwrap()) {
            return Err(self.broken("honest votes count"));
        }
        if phase == Phase::Precommit {
            return Ok(Step::Other);
        }
        self.prevotes.push((round, proposal));
        if self.proposals[proposal].forbidden_by != Some(None) {
            self.proposals[proposal].forbidden_by = Some(self.promise_against(proposal, member));
        }
        Ok(Step::Prevoted(proposal))
    }

    /// Returns an honest approver that `approve --overrule` would let sign, the objector, and the
    /// proposal.
    fn due_overruling(&self) -> Option<(usize, usize, usize)> {
        for member in self.scene.team.honest().filter(|_| self.scene.overrules) {
            for (number, proposal) in self.proposals.iter().enumerate() {
                if proposal.first != number || !self.approves(member, number) {
                    continue;
                }
                for objection in self.view(member).objections(proposal.id) {
                    if objection.may_overrule.contains(&name(NAMES[member])) {
                        let objector = NAMES.iter().position(|it| *it == objection.member.as_str());
                        return Some((member, objector?, number));
                    }
                }
            }
        }
        None
    }

    /// The author has gone, and the designer renews. The simulator runs the turns of the real tool.
    fn is_renewal_due(&self) -> bool {
        let designer = self.scene.team.designer();
        let (tally, first) = (self.view(designer), self.proposals[0].id);
        let others = tally.renewals_by_others(first);
        let mut sound = self.proposals.iter().filter(|it| it.matches);
        self.may_renew(designer)
            && tally.waiting_for(&self.slot).contains(&first)
            && !sound.any(|it| others.contains(&it.id))
    }

    fn may_renew(&self, member: usize) -> bool {
        let mut rivals = self.all.tally.rivals(&self.slot);
        self.scene.is_late && !rivals.any(|it| it.proposer == name(NAMES[member]))
    }

    fn renew(&mut self, member: usize, matches: bool) {
        let (tally, first) = (&self.all.tally, self.proposals[0].clone());
        let renewal = RefProposal {
            base: self.slot.base,
            from: tally.ref_change(self.slot.base).unwrap().to,
            renews: Some(first.id),
            to: Some(lab::oid_in(ObjectFormat::Sha1, 200 + u8::from(matches))),
            ..tally.ref_change(first.id).unwrap().clone()
        };
        let id = self.append(member, vec![Statement::Propose(renewal)], Way::Open);
        let how = if matches { "rightly" } else { "wrongly" };
        let line = format!("{} renews {how}", NAMES[member]);
        self.trace.push(line);
        assert!(self.all.tally.proposal(id).is_some(), "{:?}", self.trace);
        self.proposals.push(Proposed {
            id,
            matches,
            forbidden_by: None,
            ..first
        });
    }

    fn propose(&mut self, author: usize, change: u8, replaces: Option<usize>) {
        let new = lab::propose_touching(self.slot.base, change, &self.scene.touches);
        let withdrawal = replaces.map(|old| self.statements(Act::Withdraw, old));
        let statements = [vec![new], withdrawal.unwrap_or_default()].concat();
        let (id, first) = (
            self.append(author, statements, Way::Open),
            self.proposals.len(),
        );
        self.trace.push(format!(
            "{} proposes change {change} as P{first}, replacing {replaces:?}",
            NAMES[author]
        ));
        if let Some(old) = replaces {
            self.record(author, Act::Withdraw, old, Way::Open, id);
        }
        self.proposals.push(Proposed {
            id,
            first,
            author,
            change,
            replaces,
            matches: true,
            forbidden_by: None,
        });
    }

    /// The voters that approve an old proposal also approve the newest one.
    fn approve_like(&mut self, old: usize) {
        let newest = self.proposals.len() - 1;
        for member in 0..self.scene.team.voters {
            if self.approves(member, old) {
                self.say(member, Act::Review(Verdict::Approve), newest, Way::Open);
            }
        }
    }

    fn pass_override_on(&mut self) {
        self.overrider = self.scene.team.outsider();
        self.trace.push("override is passed on".to_owned());
        let next = self.scene.team.charter(self.overrider);
        self.decide(Statement::ProposeCharter(CharterProposal {
            base: self.all.tally.charter_in_force(),
            charter: ProposedCharter::Known(Box::new(next)),
            text: String::new(),
            title: "pass override on".to_owned(),
        }));
        self.prevotes.clear();
    }

    /// The honest voters decide a proposal in another slot than that of the game.
    fn decide(&mut self, proposal: Statement) -> EntryId {
        let id = self.append(0, vec![proposal], Way::Open);
        let [prevote, precommit] = [Phase::Prevote, Phase::Precommit].map(|it| vote(it, id, 0));
        for statement in [approve(id), prevote, precommit] {
            for member in self.scene.team.honest() {
                self.append(member, vec![statement.clone()], Way::Open);
            }
        }
        assert!(self.all.tally.is_decided(id));
        id
    }

    fn vote_as_liars(&mut self, proposal: usize, round: u32, way: Way) {
        let (team, id) = (self.scene.team, self.proposals[proposal].id);
        let line = format!("the liars vote P{proposal} in {round} ({way:?})");
        self.trace.push(line);
        for liar in team.liars().take(team.threshold().f) {
            let dag = self.all.tally.dag();
            let others = (0..=team.outsider()).filter(|member| *member != liar);
            let tips = others.filter_map(|member| dag.tips(&name(NAMES[member])).last().copied());
            let parents = distinct([self.all.genesis()].into_iter().chain(tips));
            let parents = parents.into_iter().map(|it| self.all.id(it)).collect();
            let mut statements = vec![self.unique_comment(id), vote(Phase::Prevote, id, round)];
            if round == self.round() {
                statements.push(vote(Phase::Precommit, id, round));
            }
            let charter = self.all.tally.charter_in_force();
            self.sign(liar, (charter, parents), statements, way);
        }
    }

    fn statements(&self, act: Act, number: usize) -> Vec<Statement> {
        let proposal = self.proposals[number].id;
        match act {
            Act::Review(verdict) => vec![lab::review(proposal, verdict)],
            Act::Overrule(objector) => {
                let member = name(NAMES[objector]);
                vec![approve(proposal), Overrule { member, proposal }.into()]
            }
            Act::Override => vec![approve(proposal), Override { proposal }.into()],
            Act::Pass => vec![lab::pass_tests(proposal)],
            Act::Withdraw => vec![Statement::Withdraw(Withdraw { proposal })],
        }
    }

    /// Two entries on forks could otherwise have the same bytes.
    fn unique_comment(&self, proposal: EntryId) -> Statement {
        let text = self.all.tally.dag().entries().len().to_string();
        Statement::Comment(Comment { proposal, text })
    }

    fn say(&mut self, member: usize, act: Act, proposal: usize, way: Way) {
        let line = format!("{} {act:?} P{proposal} ({way:?})", NAMES[member]);
        self.trace.push(line);
        let mut statements = self.statements(act, proposal);
        let entry = if way.forks() {
            let (tally, id) = (&self.all.tally, self.proposals[proposal].id);
            let known = tally.proposal(id).unwrap();
            let mut parents = vec![id];
            if known.proposer != name(NAMES[member]) {
                parents.insert(0, tally.dag().ledger());
            }
            statements.push(self.unique_comment(id));
            self.sign(member, (known.charter, parents), statements, way)
        } else {
            self.append(member, statements, way)
        };
        self.record(member, act, proposal, way, entry);
    }

    fn record(&mut self, member: usize, act: Act, proposal: usize, way: Way, entry: EntryId) {
        self.said.push(Said {
            member,
            act,
            proposal,
            way,
            entry,
            overrider: self.overrider,
        });
    }

    /// Signs an entry that builds on everything that its member sees.
    fn append(&mut self, member: usize, statements: Vec<Statement>, way: Way) -> EntryId {
        let tally = self.view(member);
        let parents = parents_for(tally, &name(NAMES[member])).into_iter();
        let parents = parents.map(|it| tally.dag().entry(it).id).collect();
        self.sign(member, (tally.charter_in_force(), parents), statements, way)
    }

    fn sign(
        &mut self,
        member: usize,
        (charter, parents): (EntryId, Vec<EntryId>),
        statements: Vec<Statement>,
        way: Way,
    ) -> EntryId {
        if way.hides() && self.public.is_none() {
            self.public = Some(self.all.clone());
        }
        let dag = self.all.tally.dag();
        let parents: Vec<_> = parents.iter().map(|id| dag.find(*id).unwrap()).collect();
        let (entry, made) = self.all.make(member, charter, &parents, statements);
        let id = self.all.id(entry);
        if self.public.is_some() {
            self.hidden.insert(id, made);
        }
        if !way.hides() {
            self.publish(id);
        }
        if self.hidden.is_empty() {
            self.public = None;
        }
        id
    }

    fn publish(&mut self, id: EntryId) {
        if let Some(made) = self.hidden.remove(&id) {
            made.parents.iter().for_each(|parent| self.publish(*parent));
            self.public.as_mut().unwrap().take(&made);
        }
    }
}
