//! Compares the events of watchers with the ledger, through batches, renewals and restarts.
//!
//! `EVENT_STORIES` says how many stories are generated, and `EVENT_SEED` is the first seed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::process::Child;

use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Statement, Verdict};
use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::running::FOUR;
use testutils::fixtures::team::{NEW, app, seats, soon};
use testutils::rng::{Rng, cases};
use testutils::world::{Seat, Team, id};

/// An event without what depends on the moment at which it is seen.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Fact {
    kind: String,
    change: String,
    member: Option<String>,
}

/// How often each fact occurs.
type Facts = BTreeMap<Fact, usize>;

/// Returns what the entries and the decisions say, once all decisions have landed.
fn facts_in_ledger(tally: &Tally) -> Facts {
    let mut facts = Facts::new();
    let mut add = |kind: &str, id, member: Option<String>| {
        let fact = Fact {
            kind: kind.to_owned(),
            change: tally.first_version(id).to_string(),
            member,
        };
        *facts.entry(fact).or_default() += 1;
    };
    for (_, entry) in tally.dag().entries() {
        let member = || Some(entry.member.to_string());
        for statement in &entry.statements {
            match statement {
                Statement::Propose(it) if it.renews.is_none() => {
                    add("proposed", entry.id, member());
                }
                Statement::Review(it)
                    if tally.proposal(it.proposal).unwrap().author != entry.member =>
                {
                    match it.verdict {
                        Verdict::Approve => add("approved", it.proposal, member()),
                        Verdict::Reject => add("rejected", it.proposal, member()),
                        Verdict::Abstain => {}
                    }
                }
                // What members have seen on the server is a comment on the charter.
                Statement::Comment(it) if tally.ref_change(it.proposal).is_some() => {
                    add("commented", it.proposal, member());
                }
                Statement::Withdraw(it) => add("withdrawn", it.proposal, member()),
                _ => {}
            }
        }
        if tally.is_decided(entry.id) && tally.ref_change(entry.id).is_some() {
            for change in [[entry.id].as_slice(), tally.parts(entry.id)].concat() {
                add("decided", change, None);
                add("landed", change, None);
            }
        }
    }
    facts
}

fn facts_in_log(events: &[Value]) -> Facts {
    let mut facts = Facts::new();
    // A watcher leaves out the renewals that are over when it looks.
    for event in events.iter().filter(|it| it["reason"] != "renewed") {
        let fact = Fact {
            kind: event["event"].as_str().unwrap().to_owned(),
            change: event["change_id"].as_str().unwrap_or("").to_owned(),
            member: event["member"].as_str().map(str::to_owned),
        };
        if !["failed", "recovered"].contains(&fact.kind.as_str()) {
            *facts.entry(fact).or_default() += 1;
        }
    }
    facts
}

/// A clone whose watchers all write to one log.
struct Log<'a> {
    seat: &'a Seat,
    running: Option<Watching>,
    /// Only then may an event repeat.
    was_killed: bool,
}

impl Log<'_> {
    fn spawn(&self, option: &str) -> Child {
        let seat = self.seat;
        let mut file = File::options();
        file.create(true).append(true);
        let mut command = seat.world.command(testutils::program(), &seat.dir);
        command.env("GIT_QUORUM_STATE", &seat.state);
        command.stdout(file.open(seat.dir.with_extension("events")).unwrap());
        command.args(["watch", "--json", option]).spawn().unwrap()
    }

    /// Runs a watcher for one sync, unless one is running.
    fn catch_up(&self) {
        if self.running.is_none() {
            assert!(self.spawn("--once").wait().unwrap().success());
        }
    }

    fn start_or_kill(&mut self) {
        if self.running.take().is_some() {
            self.was_killed = true;
        } else {
            self.running = Some(Watching(self.spawn("--interval=1")));
        }
    }

    fn events(&self) -> Vec<Value> {
        let text = fs::read_to_string(self.seat.dir.with_extension("events")).unwrap();
        let lines = text.split_inclusive('\n').filter(|it| it.ends_with('\n'));
        let data = lines.map(|it| serde_json::from_str::<Value>(it).unwrap()["data"].take());
        data.filter(|it| it["event"].is_string()).collect()
    }

    fn assert_agrees_with(&self, tally: &Tally, seed: u64) {
        let expected = facts_in_ledger(tally);
        let is_complete = || {
            let found = facts_in_log(&self.events());
            let mut facts = expected.iter();
            facts.all(|(fact, count)| found.get(fact) >= Some(count))
        };
        let explain = || {
            let found = facts_in_log(&self.events());
            let mut text = format!("EVENT_SEED={seed}: in {}", self.seat.dir.display());
            for fact in BTreeSet::from_iter(found.keys().chain(expected.keys())) {
                let counts = [&found, &expected].map(|it| it.get(fact));
                if counts[0] != counts[1] {
                    text += &format!("\n{fact:?}: log and ledger have {counts:?}");
                }
            }
            text
        };
        if self.running.is_some() {
            soon(is_complete, explain);
        }
        assert!(is_complete(), "{}", explain());
        let events = self.events();
        let found = facts_in_log(&events);
        assert!(found.keys().eq(expected.keys()), "{}", explain());
        assert!(self.was_killed || found == expected, "{}", explain());
        let mut decided = BTreeSet::new();
        for event in &events {
            if event["event"] == "decided" {
                decided.insert(event["change_id"].to_string());
            } else if event["event"] == "landed" {
                assert!(decided.contains(&event["change_id"].to_string()));
                assert_names_its_decision(event, tally);
            }
        }
    }
}

fn assert_names_its_decision(landed: &Value, tally: &Tally) {
    let change = landed["change_id"].as_str().unwrap().parse().unwrap();
    let decision = tally.current_version(change);
    let commit = tally.ref_change(decision).unwrap().to.unwrap();
    assert_eq!(landed["commit"], commit.to_string());
    let batch = tally.deciding_batch(change).map(|it| it.to_string());
    assert_eq!(landed["batch"].as_str(), batch.as_deref());
    let parts = landed["parts"].as_array().map_or(0, Vec::len);
    assert_eq!(parts, tally.parts(change).len());
}

/// Lets a random clone do what has an effect on its events, or nothing.
fn disturb(logs: &mut [Log<'_>], rng: &mut Rng) {
    let index = rng.below(logs.len());
    match rng.below(5) {
        0 | 1 => logs[index].catch_up(),
        2 => drop(logs[index].seat.sync()),
        // A killed Git leaves locks for a while, which must not hold up a voter.
        3 => logs.last_mut().unwrap().start_or_kill(),
        _ => {}
    }
}

/// Returns the ledger of a story whose logs are right.
fn play(seed: u64) -> Tally {
    let mut rng = Rng::new(seed);
    let team = Team::new(&FOUR[..2]);
    team.patience("200ms");
    let observer = team.world.seat("observer", team.server.to_str().unwrap());
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    observer.ok(&["join", "--genesis", &ledger]);
    let clones = team.seats.iter().chain([&observer]);
    let mut logs = Vec::from_iter(clones.map(|seat| Log {
        seat,
        running: None,
        was_killed: false,
    }));
    logs.iter().for_each(Log::catch_up);
    // Two changes of one slot need a renewal, and more need a batch.
    for (round, size) in [2, 3 + rng.below(2)].into_iter().enumerate() {
        let mut changes = Vec::new();
        for number in 0..=size {
            let author = rng.below(2);
            let change = team.seats[author].propose(&format!("change-{round}-{number}"));
            changes.push((author, change));
            disturb(&mut logs, &mut rng);
        }
        rng.shuffle(&mut changes);
        let (author, unwanted) = changes.pop().unwrap();
        team.seats[author].ok(&["withdraw", &unwanted]);
        for (author, change) in &changes {
            let reviewer = &team.seats[1 - author];
            reviewer.sync();
            match rng.below(3) {
                0 => drop(reviewer.ok(&["reject", change, "-m", "Not yet."])),
                1 => drop(reviewer.ok(&["comment", change, "-m", "Why?"])),
                _ => {}
            }
        }
        // The reviews arrive together, so that several changes wait for one slot.
        for (author, change) in &changes {
            team.seats[1 - author].ok(&["approve", change, "--local"]);
        }
        for (_, change) in &changes {
            let is_decided = || {
                team.sync(1);
                disturb(&mut logs, &mut rng);
                ["decided", "landed"].contains(&team.seats[0].state(change).as_str())
            };
            soon(is_decided, || {
                format!("EVENT_SEED={seed}: {change} is stuck")
            });
        }
        // One watcher sees the decisions before they land.
        logs[rng.below(2)].catch_up();
        team.seats[0].ok(&["land"]);
        disturb(&mut logs, &mut rng);
    }
    team.sync(1);
    logs.iter().for_each(Log::catch_up);
    let tally = team.world.load(&team.server).tally;
    for log in &logs {
        log.assert_agrees_with(&tally, seed);
    }
    tally
}

#[test]
fn each_watcher_reports_what_the_ledger_says_through_batches_renewals_and_restarts() {
    let first = cases("EVENT_SEED", 0);
    let mut batches = 0;
    let mut renewals = 0;
    for seed in first..first + cases("EVENT_STORIES", 2) {
        let tally = play(seed);
        for decision in tally.proposals().filter(|it| tally.is_decided(it.id)) {
            batches += usize::from(!tally.parts(decision.id).is_empty());
            renewals += usize::from(tally.first_version(decision.id) != decision.id);
        }
    }
    println!("{batches} batches and {renewals} renewals have landed");
    assert!(batches > 0 && renewals > 0);
}

#[test]
fn a_team_prints_each_event_once_and_names_withdrawals_and_commits() {
    let app = app();
    let [alice, bob] = seats(&app, &app.ok(&NEW));
    let watch = || app.works("git quorum team watch --once");
    let mut log = watch();
    let old = alice.propose("one");
    alice.commit("one", "better");
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    bob.approve(&new);
    let has_landed = || {
        log += &watch();
        log.contains("landed: ")
    };
    soon(has_landed, String::new);
    let main = app.works("git --git-dir=../server.git rev-parse main");
    let (old, new, main) = (&old[..12], &new[..12], &main[..12]);
    for line in [
        format!(r#"withdrawn by alice: {old} "one" (replaced by {new})"#),
        format!(r#"approved by bob: {new} "one""#),
        format!(r#"landed: {new} "one" (commit {main}; approved by alice and bob)"#),
    ] {
        assert_eq!(log.lines().filter(|it| *it == line).count(), 1, "{log}");
    }
}

#[test]
fn the_approval_of_a_member_without_a_vote_is_an_event() {
    let team = Team::new(&FOUR[..1]);
    let alice = &team.seats[0];
    let key = format!("{}.pub", team.world.key("erin").display());
    alice.works(&format!(
        "git quorum charter add-member erin {key} --no-vote --role lead &&
         git quorum charter require leads --role lead"
    ));
    let erin = team.world.seat("erin", team.server.to_str().unwrap());
    erin.join("erin");
    erin.approve(&alice.propose("a"));
    let log = alice.works("git quorum watch --once");
    assert!(log.contains("approved by erin"), "{log}");
}

#[test]
#[cfg(target_os = "linux")]
fn each_line_of_a_log_has_a_time_unless_the_journal_adds_one() {
    use testutils::fixtures::team::Watcher;

    let team = Team::new(&FOUR[..2]);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let stream = bob.works("touch ../bob.log && stat --printf %d:%i ../bob.log");
    for (variable, has_time) in [("1:1", true), (stream.as_str(), false)] {
        alice.propose(&format!("{has_time}"));
        let watcher = Watcher::start(&bob.with("JOURNAL_STREAM", variable), &[]);
        watcher.wait_for(&format!("\"{has_time}\""));
        let log = watcher.output();
        let line = log.lines().find(|it| it.contains("proposed by")).unwrap();
        let (start, _) = line.split_once("proposed by").unwrap();
        assert_eq!(start.ends_with("Z "), has_time, "{log}");
    }
}
