//! The process of a panel, in place of `running`. A crash loses all of it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::branch::Branch;
use super::programs::Programs;
use super::promises;
use super::visit::Visit;
use super::world::{PROPOSER, VOTERS, World};
use crate::backoff::{Backoff, time_between};
use crate::id::EntryId;
use crate::ledger::{Statement, Withdraw};
use crate::service::forge::requests::SigningPlan;
use crate::service::forge::requests::attempts::Attempts;
use crate::service::forge::requests::reader::Reader;
use crate::service::forge::requests::reconciler::{Input, Plan, reconcile};
use crate::service::simulator::panel::{Signers, TESTS, millis, name};

/// How many milliseconds a visit takes. All its calls happen at its end.
const VISIT: i64 = 1000;

/// The longest pause after a visit that has failed.
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

pub struct Process {
    pub plan: Plan,
    reader: Reader,
    /// The number of entries and the running reviews on which the plan rests.
    basis: Option<(usize, BTreeSet<EntryId>)>,
    attempts: Attempts,
    visit: Option<Visit>,
    visited_at: Option<i64>,
    outage: Backoff,
    /// Whether a call of the last visit has failed.
    has_failed: bool,
    signers: Signers,
    programs: Programs,
}

impl Process {
    pub fn new(world: &World) -> Self {
        let names = VOTERS.into_iter().chain([PROPOSER, TESTS]).map(name);
        Self {
            plan: Plan::default(),
            reader: Reader::default(),
            basis: None,
            attempts: Attempts::default(),
            visit: None,
            visited_at: None,
            outage: Backoff::default(),
            has_failed: false,
            signers: Signers::new(names, world.power.clone(), world.now),
            programs: Programs::default(),
        }
    }

    /// Returns when it takes its next step.
    pub fn next_wake(&self, world: &World) -> i64 {
        if self.basis != Some(self.present_basis(world)) {
            return world.now;
        }
        let visit = match &self.visit {
            Some(visit) => visit.now + VISIT,
            None => world.now + millis(self.pause(world)),
        };
        let timer = self.signers.pause(world.now);
        let timer = timer.map(|it| world.now + millis(it).max(1));
        let others = timer.into_iter().chain(self.programs.next_end());
        others.fold(visit, i64::min)
    }

    pub fn step(&mut self, world: &mut World) {
        if let Some(visit) = self.visit.take_if(|it| it.now + VISIT <= world.now) {
            self.finish_visit(visit, world);
        }
        let basis = self.present_basis(world);
        if self.basis.as_ref() != Some(&basis) {
            self.reconcile(world, &basis.1);
            self.basis = Some(basis);
        }
        if self.visit.is_none() && self.pause(world).is_zero() {
            self.start_visit(world);
        }
        let statements = self.programs.step(world, &self.plan.live);
        let orders = self.orders(world);
        let known = world.tally().forge_statement_count();
        let work = (orders, statements);
        let failures = self.signers.tick(&mut world.ledger, work, world.now);
        assert!(failures.is_empty() || world.power.is_off(), "{failures:?}");
        promises::check_revocations(world, known, self.has_failed);
    }

    fn present_basis(&self, world: &World) -> (usize, BTreeSet<EntryId>) {
        (world.ledger.len(), self.programs.reading())
    }

    /// Returns how long it takes until the next visit is due.
    fn pause(&self, world: &World) -> Duration {
        let now = world.now;
        let mut pause = Duration::ZERO;
        if let Some(at) = self.visited_at
            && self.plan.intents.is_empty()
        {
            let interval = self.reader.interval(&world.settings, now);
            pause = interval.saturating_sub(time_between(at, now));
        }
        for action in &self.plan.actions {
            pause = pause.min(self.attempts.pause_before(action, now));
        }
        pause.max(self.outage.left(now))
    }

    fn reconcile(&mut self, world: &World, reading: &BTreeSet<EntryId>) {
        let view = &self.reader.view;
        let Some(value) = view.value else {
            return;
        };
        let mut plan = reconcile(&Input {
            tally: world.tally(),
            charter: world.ledger.charter(),
            period: &world.period,
            settings: &world.settings,
            proposer: &name(PROPOSER),
            voters: &world.voters,
            view,
            value,
            history: &Branch::walk(world, value),
            reading,
            now: world.now,
        });
        if view.is_current {
            self.attempts.keep(&plan.actions);
        } else {
            plan.live = std::mem::take(&mut self.plan.live);
            plan.requests.extend(view.requests.keys());
            plan.commits = std::mem::take(&mut self.plan.commits);
        }
        self.plan = plan;
    }

    fn start_visit(&mut self, world: &World) {
        let now = world.now;
        let mut actions = self.plan.actions.clone();
        actions.retain(|action| self.attempts.pause_before(action, now).is_zero());
        promises::check_actions(world, &self.reader.view, &actions);
        self.visited_at = Some(now);
        self.reader.view.prepared.clear();
        self.visit = Some(Visit {
            actions,
            intents: self.plan.intents.clone(),
            requests: self.plan.requests.clone(),
            commits: self.plan.commits.clone(),
            now,
        });
    }

    fn finish_visit(&mut self, visit: Visit, world: &mut World) {
        let report = visit.run(&mut self.reader, world);
        let first_pause = world.settings.active_interval();
        self.basis = None;
        self.has_failed = report.outage.is_some();
        for (action, failure) in report.attempts {
            self.has_failed |= failure.is_some();
            self.attempts
                .record(action, failure, world.now, first_pause);
        }
        match report.outage {
            Some(_) => self.outage.fail(world.now, first_pause, LONGEST_PAUSE),
            None => self.outage = Backoff::default(),
        }
    }

    fn orders(&self, world: &mut World) -> SigningPlan {
        let mut entries = Vec::new();
        for new in &self.plan.proposals {
            let proposal = world.proposal((new.from, new.tree), &new.title);
            let mut entry = vec![proposal.into(), new.request.clone().into()];
            entry.extend(new.receipt.map(Statement::from));
            entry.extend(new.replaces.map(|proposal| Withdraw { proposal }.into()));
            entries.push(entry);
        }
        SigningPlan {
            proposals: BTreeMap::from([(name(PROPOSER), entries)]),
            statements: self.plan.statements.clone(),
            ready: self.plan.ready.clone(),
        }
    }
}
