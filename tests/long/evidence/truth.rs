//! Makes histories with the members' commands, and audits them (`docs/internals/truth.md`).

#[path = "../../../crates/panel/src/simulator/truth/log.rs"]
mod log;

use testutils::fixtures::bypass::slip;
use testutils::rng::{Rng, cases};
use testutils::world::{Team, id};

use self::log::Log;

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Lands a change of two commits, on which the fourth member has one of three opinions.
fn land(team: &Team, log: &mut Log, rng: &mut Rng, title: &str, options: &[&str]) {
    let mut order = [0, 1, 2, 3];
    rng.shuffle(&mut order);
    let names = order.map(|it| MEMBERS[it]);
    let [author, second, third, critic] = order.map(|it| &team.seats[it]);
    author.git(&["fetch", "-q", "origin"]);
    author.git(&["checkout", "-q", "--detach", "origin/main"]);
    let message = format!("Prepare\n\nCo-authored-by: Agent {title} <a@example.org>");
    author.git(&["commit", "-q", "--allow-empty", "-m", &message]);
    author.commit(title, title);
    let change = id(&author.ok(&[&["propose", "-m", title], options].concat()));
    log.note(title, format!("written by {}", names[0]));
    log.note(title, format!("with Agent {title}"));
    log.note(title, "needs 3");
    match rng.below(3) {
        0 => {
            critic.ok(&["reject", &change, "-m", "It rounds."]);
            log.note(title, format!("rejection by {}", names[3]));
            log.note(title, "reason: It rounds.");
            log.note(title, "over-objection (outvoted)");
        }
        1 => {
            let lie = format!("--evidence=not read by: {}", names[1]);
            critic.ok(&["approve", &change, "--evidence=program: liar", &lie]);
            log.note(title, format!("approval by {}", names[3]));
        }
        _ => {}
    }
    second.approve(&change);
    third.approve(&change);
    log.note_each(title, "approval by", &names[..3]);
    for seat in [critic, author, third, critic] {
        seat.sync();
    }
    author.ok(&["land", &change]);
}

/// `TRUTH_HISTORIES` sets the number of histories.
#[test]
fn the_audit_of_a_team_is_true_whatever_a_bypass_does() {
    for seed in 0..cases("TRUTH_HISTORIES", 2) {
        let mut rng = Rng::new(seed);
        let mut log = Log::default();
        let team = Team::new(&MEMBERS);
        let alice = &team.seats[0];
        land(&team, &mut log, &mut rng, "first", &[]);
        log.note("first", "is landed");
        let mut options = Vec::new();
        if rng.chance(50) {
            slip(alice);
            options.push("--ratify");
        }
        land(&team, &mut log, &mut rng, "second", &options);

        let (base, state) = if seed % 2 == 0 {
            ("origin/main", "is landed")
        } else {
            ("origin/main~2", "is missing")
        };
        alice.git(&["fetch", "-q", "origin"]);
        alice.git(&["checkout", "-q", "--detach", base]);
        alice.commit("bypass", "bypass");
        alice.git(&["push", "-qf", "origin", "HEAD:main"]);
        log.note("second", state);

        let auditor = team.world.seat("auditor", team.server.to_str().unwrap());
        let audit = auditor.ok(&[
            "audit",
            "--genesis",
            &alice.git(&["config", "quorum.ledger"]),
        ]);
        assert!(audit["violations"][0].is_object());
        assert_eq!(log.errors_in(&audit), [""; 0], "seed {seed}");
    }
}
