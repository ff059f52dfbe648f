//! The members of a panel without its planner, for the simulation of pull requests.

use std::collections::BTreeMap;
use std::time::Duration;

use super::ledger::{Desk, Ledger, NoRemote, Power, SimWriter};
use crate::backoff::time_between;
use crate::charter::MemberName;
use crate::client::runtime::events::EventKind;
use crate::client::{Error, Result, Retry, Timers};
use crate::consensus::Tally;
use crate::ledger::Statement;
use crate::service::forge::requests::SigningPlan;
use crate::service::panel::members::{Keys, Members};

pub struct Signers {
    members: Members,
    timers: BTreeMap<MemberName, Timers>,
    power: Power,
    started: i64,
}

/// The keys during one tick.
struct Keyring<'a> {
    ledger: &'a mut Ledger,
    timers: &'a mut BTreeMap<MemberName, Timers>,
    power: &'a Power,
    now: i64,
}

impl Signers {
    pub fn new(names: impl IntoIterator<Item = MemberName>, power: Power, now: i64) -> Self {
        Self {
            members: Members::new(names),
            timers: BTreeMap::new(),
            power,
            started: now,
        }
    }

    /// Signs the orders, the other statements and the votes that are due. Returns the failures.
    pub fn tick(
        &mut self,
        ledger: &mut Ledger,
        (orders, statements): (SigningPlan, BTreeMap<MemberName, Vec<Statement>>),
        now: i64,
    ) -> Vec<String> {
        self.members.assign(orders, &ledger.tally);
        let mut keys = Keyring {
            ledger,
            timers: &mut self.timers,
            power: &self.power,
            now,
        };
        let uptime = time_between(self.started, now);
        let mut events = self.members.tick(&mut keys, statements, (now, uptime));
        events.retain(|it| it.kind == EventKind::Failed);
        events.into_iter().map(|it| it.reason).collect()
    }

    /// Returns how long it takes until a timer of a member ends.
    pub fn pause(&self, now: i64) -> Option<Duration> {
        self.members.pause(time_between(self.started, now))
    }
}

impl Keys for Keyring<'_> {
    type Workspace = Desk;
    type Remote = NoRemote;

    fn tally(&self) -> &Tally {
        &self.ledger.tally
    }

    fn open(&mut self, member: &MemberName) -> Result<SimWriter> {
        let timers = self.timers.remove(member);
        let timers = timers.unwrap_or_else(|| Timers::new(None, BTreeMap::new()));
        let power = self.power.clone();
        Ok(self.ledger.writer(member, self.now, timers, power))
    }

    fn close(&mut self, writer: SimWriter, _: bool) {
        let member = writer.member().clone();
        let (desk, timers) = writer.into_parts();
        *self.ledger = desk.ledger;
        self.timers.insert(member, timers);
    }

    fn check(_: &SimWriter, _: &Statement) -> Result<()> {
        Ok(())
    }

    fn fetch_landings(_: &mut SimWriter) -> Result<()> {
        Ok(())
    }

    fn may_pass(&self, error: &Error) -> bool {
        error.retry() != Retry::Never
    }
}
