//! Many members, many proposals, large entries, and a member that floods the server. No push is
//! lost, and no push waits for the work of another one.
//!
//! The tests count steps and do not measure time. `bench/ledgers/gate.rs` measures time.

use std::path::PathBuf;
use std::process::Child;

use testutils::fixtures::gate::load::{proposing, start, times, trace, wait_until, went_through};
use testutils::lab::*;
use testutils::server::*;

/// A push that waits at a fault point of `proc-receive`.
struct Held {
    go: PathBuf,
    push: Child,
}

fn hold(site: &mut Site, specs: &[String], point: &str) -> Held {
    let go = site.path(&format!("go-{point}"));
    // Without `pre-receive`, because the early judgement does not take the lock.
    run_bit(&site.server().join("hooks/pre-receive"), false);
    let push = start(site, specs, &format!("{point}@{}", go.display()));
    wait_until(|| go.with_extension("here").exists());
    run_bit(&site.server().join("hooks/pre-receive"), true);
    Held { go, push }
}

impl Held {
    fn release(self) -> bool {
        std::fs::write(&self.go, "").unwrap();
        went_through(self.push)
    }
}

/// The gate can take long to examine the objects of one proposal. Others can push meanwhile.
#[test]
fn others_can_push_while_the_gate_looks_at_the_objects_of_a_proposal() {
    let (mut site, first) = Site::new();
    let (_, specs) = proposing(&mut site, first);
    let held = hold(&mut site, &specs, "gate.objects");
    let ledger = site.lab.ledger;
    site.set("quorum.gatePatience", "0");
    site.lab.entry("b", ledger, &[ledger], vec![]);
    let lane = site.lane("b");
    site.accepted(&[&lane]);
    site.accepted(&[&format!("{first}:refs/heads/x")]);
    assert!(held.release());
    let held = site.server_refs();
    assert!(
        ["a", "b"]
            .iter()
            .all(|member| held.contains_key(&site.refs.lane(&name(member))))
    );
}

/// Checks that the gate examined objects only before the push took the lock.
fn assert_looked_before_the_lock(points: &[String], least: usize) {
    let looks: Vec<_> = (0..points.len())
        .filter(|place| points[*place] == "gate.objects")
        .collect();
    assert!(looks.len() >= least, "{points:?}");
    for place in looks {
        let next = points[place..]
            .iter()
            .find(|point| *point != "gate.objects");
        assert_eq!(
            next.map(String::as_str),
            Some("gate.unlocked"),
            "{points:?}"
        );
    }
}

#[test]
fn the_gate_looks_at_no_object_under_the_lock() {
    let (mut site, first) = Site::with(charter(&FOUR), &["--auto-land"]);
    let (p, specs) = proposing(&mut site, first);
    let (ok, points) = trace(&mut site, &specs, |_| ());
    assert!(ok);
    assert_looked_before_the_lock(&points, 1);
    // The gate examines the proposal again when it lands.
    site.decide(p);
    let lanes = site.lanes();
    let (ok, points) = trace(&mut site, &lanes, |_| ());
    assert!(ok && site.at(MAIN) != Some(first));
    assert_looked_before_the_lock(&points, 1);
    assert_eq!(times(&points, "gate.locked"), 1);
}

/// While a push waits for the lock, others can change which proposals matter. The gate does not
/// examine these proposals under the lock either. The push starts again instead.
#[test]
fn a_proposal_that_matters_only_later_is_still_checked_before_the_lock() {
    let (mut site, first) = Site::new();
    let (p, specs) = proposing(&mut site, first);
    // The proposal's ref is missing, so the gate does not examine its objects yet. The ref arrives
    // while the push waits, with the lane of a member that builds on the proposal.
    site.lab.say("b", vec![approve(p)]);
    let others = [site.lane("b"), specs[1].clone()];
    let (ok, points) = trace(&mut site, &specs[..1], |site| {
        let (server, desk) = (site.server(), site.desk());
        site.git(
            &server,
            &[
                &["fetch", "-q", desk.to_str().unwrap()],
                &parts(&others)[..],
            ]
            .concat(),
            b"",
        );
    });
    assert!(ok);
    assert_eq!(
        (times(&points, "gate.locked"), times(&points, "gate.marked")),
        (2, 1),
        "{points:?}"
    );
    assert_looked_before_the_lock(&points, 1);
    assert_eq!(site.at(&site.refs.lane(&name("a"))), Some(site.oid(p)));
}
