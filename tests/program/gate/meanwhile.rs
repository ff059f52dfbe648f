//! Something changes after a client or the gate has looked at it, and before the push moves
//! anything.

use git_quorum_core::id::Digest;
use git_quorum_core::ledger::Statement;
use testutils::fixtures::gate::load::trace;
use testutils::lab::*;
use testutils::server::*;

/// Two decisions come with the push that moves main over both. The digests of the first one do not
/// match its commits.
#[test]
fn every_decision_that_main_passes_must_match_its_objects() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let third = site.commit(&[second], "third");
    let honest = site.proposal(site.lab.ledger, MAIN, Some(first), Some(second));
    let Statement::Propose(mut lie) = honest else {
        unreachable!()
    };
    lie.change = Digest::new([7; 32]);
    let p = site.lab.say("a", vec![Statement::Propose(lie)]);
    site.decide(p);
    let q = site.propose(p, second, third);
    site.decide(q);
    let mut all = site.lanes();
    all.extend([site.proposal_ref(p), site.proposal_ref(q)]);
    all.push(format!("{third}:{MAIN}"));
    site.refused(&parts(&all), &["PROPOSAL_DIFFERS", &p.short()]);
}

/// Somebody with access to the server removes entries after the gate has judged a push with them.
/// The push still waits for the lock. Then the gate must judge it again.
#[test]
fn entries_that_are_removed_while_a_push_waits_back_nothing() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let p = site.propose(site.lab.ledger, first, second);
    site.decide(p);
    let mut all = site.lanes();
    all.push(site.proposal_ref(p));
    site.accepted(&parts(&all));
    let main = [format!("{second}:{MAIN}")];
    let lane = site.refs.lane(&name("c"));
    for (changed, value) in [
        (lane.clone(), format!("{lane}~1")),
        (site.refs.genesis(), String::new()),
    ] {
        let held = site.at(&changed).unwrap().to_string();
        let set = |site: &Site, value: &str| {
            let args = if value.is_empty() {
                vec!["update-ref", "-d", &changed]
            } else {
                vec!["update-ref", &changed, value]
            };
            site.git(&site.server(), &args, b"");
        };
        let (ok, _) = trace(&mut site, &main, |site| set(site, &value));
        assert!(!ok && site.at(MAIN) == Some(first), "{changed}");
        set(&site, &held);
    }
    site.accepted(&parts(&main));
}

/// The setting distinguishes a server that lost its genesis from one that never had it. So the gate
/// writes the setting first, in case the server crashes in between.
#[test]
fn the_server_records_a_ledger_before_it_stores_the_genesis() {
    let mut site = Site::bare(charter(&FOUR), &[]);
    let seen = site.path("seen");
    let record = format!("git config quorum.founded >'{}'", seen.display());
    let script =
        format!("#!/bin/sh\ngrep -q /genesis && test \"$1\" = prepared && {record}\nexit 0\n");
    site.hook("reference-transaction", &script);
    let genesis = site.genesis();
    site.accepted(&[&genesis]);
    assert_eq!(std::fs::read_to_string(seen).unwrap(), "true\n");
}
