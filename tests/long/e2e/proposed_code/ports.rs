//! The tests of a change reach the services of the machine only once it is approved.

use std::net::TcpListener;

use testutils::fixtures::checks::reports;
use testutils::fixtures::confinement::{team, watch};
use testutils::fixtures::panel::Panel;
use testutils::world::id;

/// Returns a service of this machine, and a command that connects to it.
fn service() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    (listener, format!("bash -c ': >/dev/tcp/127.0.0.1/{port}'"))
}

#[test]
#[cfg_attr(not(has_landlock_scopes), ignore = "needs Landlock of Linux 6.12")]
fn an_unapproved_change_reaches_no_service_but_the_proxy() {
    let (listener, connect) = service();
    let team = team(
        &["alice", "bob"],
        &format!("{connect} && echo reached; true"),
    );
    let bob = &team.seats[1];
    let check = format!("git quorum check {} tests", team.seats[0].propose("a"));
    assert!(!bob.works(&check).contains("reached"));
    let proxy = format!("http://{}", listener.local_addr().unwrap());
    assert!(
        bob.with("https_proxy", &proxy)
            .works(&check)
            .contains("reached")
    );
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn tests_that_need_a_service_wait_for_the_approvals_and_then_pass() {
    let (_listener, connect) = service();
    let team = team(&["alice", "bob"], &connect);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let change = alice.propose("a");
    assert!(!watch(bob, &[]).contains("FAILED"));
    assert_eq!(reports(&team, &change), 0);
    alice.sync();
    let status = alice.run(&["status", &change]).out;
    assert!(!status.contains("could not check"), "{status}");

    bob.approve(&change);
    assert!(watch(bob, &[]).contains("tests passed"));
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn the_author_hears_of_closed_ports_if_the_reviews_wait_for_the_tests() {
    let (_listener, connect) = service();
    let team = team(&["alice", "bob"], &connect);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let order = id(&alice.ok(&["charter", "set", "--review-after", "tests"]));
    bob.approve(&order);
    team.settle(&order);
    let change = alice.propose("a");
    watch(bob, &[]);
    alice.sync();
    let shown = alice.run(&["show", &change]).out;
    assert!(shown.contains("cannot reach the tester's"), "{shown}");
}

#[test]
#[cfg_attr(
    not(all(has_landlock_scopes, has_python)),
    ignore = "needs Landlock of Linux 6.12 and Python"
)]
fn multipath_tcp_does_not_get_around_a_closed_port() {
    let (listener, _) = service();
    let port = listener.local_addr().unwrap().port();
    let script = format!("import socket; socket.socket(2, 1, 262).connect(('127.0.0.1', {port}))");
    let team = team(
        &["alice", "bob"],
        &format!("python3 -c \"{script}\" 2>&1; true"),
    );
    let check = format!("git quorum check {} tests", team.seats[0].propose("a"));
    let said = team.seats[1].works(&check);
    assert!(said.contains("OSError"), "{said}");
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn the_early_test_of_a_panel_reaches_no_service() {
    let (_listener, connect) = service();
    let panel = Panel::with("", "sh check", &[("check", "true")]);
    let _serving = panel.serve_with(&[]);
    let change = panel.propose("check", &connect);
    panel.until(&change, |proposal| {
        assert_ne!(proposal["state"], "landed");
        proposal["blocker"] == "failed-check"
    });
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn a_panel_whose_tests_need_a_service_reviews_first_and_stays_healthy() {
    let (_listener, connect) = service();
    let panel = Panel::with("", &connect, &[]);
    let _serving = panel.serve_with(&[]);
    let change = panel.propose("code", "fine");
    panel.lands(&change);
    assert_ne!(panel.events("unchecked").len(), 0);
    assert_eq!(panel.events("red").len(), 0);
    let shown = panel.ann.run(&["show", &change]).out;
    assert!(!shown.contains("could not check"), "{shown}");
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn the_early_successes_of_several_holders_add_up_to_no_pass() {
    let (_listener, connect) = service();
    let skips = format!("if {connect}; then test ! -e broken; fi");
    let team = team(&["alice", "bob", "carol", "dave"], &skips);
    let [alice, testers @ ..] = &team.seats[..] else {
        unreachable!()
    };
    alice.commit("broken", "1\n");
    let change = id(&alice.ok(&["propose"]));
    for tester in testers {
        tester.git(&["config", "quorum.testsNeedService", "true"]);
        tester.sync();
        let said = tester.works(&format!("git quorum check {change} tests"));
        assert!(said.contains("succeeded early"), "{said}");
    }
    assert_eq!(reports(&team, &change), 0);

    for tester in testers {
        tester.approve(&change);
    }
    let runs = Vec::from_iter(testers.iter().map(|tester| watch(tester, &[])));
    assert!(runs.concat().contains("FAILED"), "{runs:?}");
    team.sync(2);
    assert_eq!(
        alice.ok(&["status", &change])["proposal"]["blocker"],
        "failed-check"
    );
}
