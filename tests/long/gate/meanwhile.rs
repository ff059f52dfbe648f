//! The long stories that go with `tests/program/gate/meanwhile.rs`.

use git_quorum_core::id::Oid;
use testutils::lab::*;
use testutils::server::*;

/// A command of a push: the old value that the client expects, the new one, and the ref.
type Command<'a> = (Option<Oid>, Option<Oid>, &'a str);

fn send(site: &mut Site, commands: &[Command<'_>], features: &str) -> String {
    let commands: Vec<_> = commands
        .iter()
        .map(|(old, new, name)| (*old, *new, name.as_bytes()))
        .collect();
    site.raw_push(&commands, features)
}

/// Sends a command with false old values, which the gate refuses as stale, and then with the value
/// that the ref has.
fn check_old_value(site: &mut Site, beside: &[Command<'_>], new: Oid, name: &str) {
    let features = if beside.is_empty() { "" } else { "atomic" };
    let (current, before) = (site.at(name), site.server_refs());
    assert!(current.is_some_and(|current| current != new));
    let other = site.commit(&[], "what the client has seen");
    for old in [None, Some(other)] {
        let commands = [beside, &[(old, Some(new), name)]].concat();
        let said = send(site, &commands, features);
        assert!(said.contains("STALE"), "{name} from {old:?}: {said}");
        assert_eq!(site.server_refs(), before, "{name} from {old:?}");
    }
    let commands = [beside, &[(current, Some(new), name)]].concat();
    let said = send(site, &commands, features);
    assert_eq!(site.at(name), Some(new), "{said}");
}

#[test]
fn a_push_that_expects_another_old_value_is_stale() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let p = site.propose(site.lab.ledger, first, second);
    site.decide(p);
    let mut all = site.lanes();
    all.extend([site.proposal_ref(p), format!("{first}:refs/heads/x")]);
    site.accepted(&parts(&all));
    check_old_value(&mut site, &[], second, MAIN);

    let lane = site.refs.lane(&name("a"));
    let next = site.lab.say("a", vec![]);
    let next = site.oid(next);
    check_old_value(&mut site, &[], next, &lane);

    // The gate moves an ordinary branch only in an atomic push with a ref of its own.
    let (before, next) = (site.at(&lane), site.lab.say("a", vec![]));
    let lane_moves = (before, Some(site.oid(next)), lane.as_str());
    check_old_value(&mut site, &[lane_moves], second, "refs/heads/x");
}
