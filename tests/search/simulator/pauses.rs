//! Tests the policy of the tick: how long it pauses, and what it reports of failures.

use std::time::Duration;

use git_quorum_core::consensus::Tally;
use git_quorum_team::runtime::events::{Event, EventKind};
use git_quorum_team::runtime::tick::{Node, Ticker};
use git_quorum_team::{Code, Error};
use testutils::lab::{self, Lab};

use crate::simulator::member::{Desk, SeatWriter, Shown};

/// An observer whose syncs and landings fail as the test says.
struct Observer {
    lab: Lab,
    sync: Option<Code>,
    landing: Option<Code>,
}

fn fail(code: Option<Code>) -> Result<(), Error> {
    code.map_or(Ok(()), |code| Err(Error::new(code, "It failed.")))
}

impl Node for Observer {
    type Workspace = Desk<'static>;
    type Remote = Shown;

    fn sync(&mut self, _: bool) -> Result<bool, Error> {
        fail(self.sync).map(|()| true)
    }

    fn writer(&mut self) -> Option<&mut SeatWriter<'static>> {
        None
    }

    fn tally(&self) -> &Tally {
        &self.lab.tally
    }

    fn collect_jobs(&mut self) -> Result<Vec<Event>, Error> {
        Ok(Vec::new())
    }

    fn land(&mut self) -> Result<(), Error> {
        fail(self.landing)
    }
}

fn observer(sync: Option<Code>, landing: Option<Code>) -> Observer {
    let lab = Lab::new(&["a", "b", "c", "d"]);
    Observer { lab, sync, landing }
}

/// Ticks when the ticker asks for it. Returns the pauses in milliseconds, and the events.
fn run(node: &mut Observer, ticks: usize) -> (Vec<u128>, Vec<EventKind>) {
    let mut ticker = Ticker::new(Duration::from_secs(10));
    let (mut now, mut pauses, mut events) = (0, Vec::new(), Vec::new());
    for _ in 0..ticks {
        let tick = ticker.tick(node, now).unwrap();
        now += tick.pause.as_millis() as i64;
        pauses.push(tick.pause.as_millis());
        events.extend(tick.events.iter().map(|event| event.kind));
    }
    (pauses, events)
}

#[test]
fn an_idle_member_slows_down_sooner_than_one_with_an_open_change() {
    let mut node = observer(None, None);
    assert_eq!(
        run(&mut node, 7).0,
        [250, 500, 1000, 2000, 4000, 8000, 10_000]
    );
    let base = node.lab.tally.dag().ledger();
    node.lab.say("a", vec![lab::propose(base, 1)]);
    let pauses = run(&mut node, 18).0;
    assert!(pauses[6] < 1000 && pauses[17] == 10_000, "{pauses:?}");
}

#[test]
fn an_outage_is_reported_once_and_a_rate_limit_gets_long_pauses() {
    for (code, seconds) in [
        (Code::Unreachable, [1, 2, 4, 8, 16, 32, 60]),
        (Code::RateLimited, [60, 120, 240, 480, 900, 900, 900]),
    ] {
        let (pauses, events) = run(&mut observer(Some(code), None), 7);
        assert_eq!(pauses, seconds.map(|it| it * 1000));
        assert_eq!(events, [EventKind::Failed]);
    }
}

#[test]
fn a_refused_landing_slows_no_sync_and_a_removal_ends_the_loop() {
    let (pauses, events) = run(&mut observer(None, Some(Code::Refused)), 30);
    assert_eq!(pauses.iter().max(), Some(&10_000));
    assert_eq!(events, [EventKind::Failed]);
    let mut removed = observer(Some(Code::MemberRemoved), None);
    assert!(Ticker::new(Duration::MAX).tick(&mut removed, 0).is_err());
}
