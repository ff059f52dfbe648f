//! The long stories that go with `tests/program/released/machines.rs`.

use std::fs;

use serde_json::json;
use testutils::fixtures::released::machines::{MERGED, recorded};
use testutils::fixtures::released::verifiers::{Published, column, second_result};

use super::gitea::{ADDRESS, Gitea, backed_requests};
use super::panel::{in_namespaces, unpack, unpacked_clone};

/// The directories of each machine.
const MACHINES: [Machine; 4] = [
    Machine {
        name: "m1",
        clone: "app",
        home: "home",
    },
    Machine {
        name: "m2",
        clone: "m2",
        home: "home-m2",
    },
    Machine {
        name: "m3",
        clone: "m3",
        home: "home-m3",
    },
    Machine {
        name: "m4",
        clone: "m4",
        home: "home-m4",
    },
];
const CLEARED: u64 = 8;
const REJECTED: u64 = 9;

/// The number of the request that the test opens.
const NEW: u64 = 10;

struct Machine {
    name: &'static str,
    clone: &'static str,
    home: &'static str,
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_second_verifier_counts_every_statement_of_four_machines() {
    assert_statements_count("0.5.0-68018691");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_second_verifier_counts_every_statement_of_machines_of_0_6_0() {
    assert_statements_count("0.6.0-adc4772c");
}

fn assert_statements_count(release: &str) {
    let Published {
        forge,
        auditor,
        ledger,
    } = &Published::unpack(release, "machines.tgz");
    let old = recorded(release);
    let found = second_result(&auditor.world, forge, &["--ledger", ledger]);
    assert_eq!(found["charter"], old["charter"]);
    assert_eq!(found["entries"], old["entries"]);
    assert_eq!(found["no_entries"], json!({}));
    // `git quorum verify` does not list clearances among its decisions.
    let clearances = found["clearances"].as_array().unwrap();
    let mut decisions = column(&found["decisions"], "proposal");
    decisions.retain(|id| !clearances.contains(&json!(id)));
    assert_eq!(json!(decisions), old["decisions"]);
    for problems in ["discounted", "evidence", "broken"] {
        assert_eq!(found[problems], json!([]), "{problems}");
    }
    let commits = &found["branches"]["refs/heads/main"]["commits"];
    assert_eq!(column(commits, "result"), MERGED.map(|_| "backed"));
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_namespaces)),
    ignore = "needs Gitea, Landlock and namespaces"
)]
fn four_old_machines_go_on_and_obey_a_command_with_an_old_code() {
    in_namespaces(|| go_on_and_obey("0.5.0-68018691"));
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_namespaces)),
    ignore = "needs Gitea, Landlock and namespaces"
)]
fn four_machines_of_0_6_0_go_on_and_obey_a_command_with_an_old_code() {
    in_namespaces(|| go_on_and_obey("0.6.0-adc4772c"));
}

fn go_on_and_obey(release: &str) {
    let solo = unpack(release, "machines.tgz");
    let world = &solo.world;
    fs::remove_file(world.path("owner")).unwrap();
    let gitea = Gitea::start(&solo);
    let ledger = solo.app.git(&["config", "quorum.ledger"]);
    let old_posts = gitea.posts(REJECTED);
    assert_eq!(old_posts.state, "failure");

    let clones = MACHINES.map(|it| unpacked_clone(world, it.clone, it.home));
    for clone in &clones {
        assert_eq!(clone.ok(&["start"])["machine"]["state"], "admitted");
    }
    let maintainer = fs::read_to_string(world.path("token-bea")).unwrap();
    let command = format!(
        "{} It is fine.",
        recorded(release)["command"].as_str().unwrap()
    );
    Gitea::comment(&maintainer, REJECTED, &command);
    solo.app.git(&["switch", "-q", "-c", "new", "origin/main"]);
    let new_head = solo.app.commit("new", "work that is new\n");
    solo.app.git(&["push", "-q", "origin", "new"]);
    gitea.open(&solo, "new");
    gitea.pass_ci(&new_head);

    // The forge merges only with the panel's status. `CLEARED` comes last, because the machines
    // would have revoked it by then if they had lost the maintainer's acceptance.
    for number in [REJECTED, NEW, CLEARED] {
        gitea.merge(&solo, number);
    }
    let auditor = world.seat("auditor", &format!("http://{ADDRESS}/ann/app.git"));
    let all = [&MERGED[..], &[CLEARED, REJECTED, NEW]].concat();
    assert_eq!(backed_requests(&auditor, &ledger), all);
    for clone in &clones {
        clone.ok(&["stop"]);
    }

    // The page has gained only the command and its answer.
    let posts = gitea.posts(REJECTED);
    assert_eq!(
        posts.comments.len(),
        old_posts.comments.len() + 2,
        "{posts:#?}"
    );
    assert_eq!(posts.reviews, old_posts.reviews);

    for Machine { name, home, .. } in MACHINES {
        let panel = world.path(&format!("{home}/.local/share/git-quorum/panels/{ledger}"));
        let read = fs::read_to_string(panel.join(format!("homes/{name}/read"))).unwrap();
        for words in ["that is accepted", "that is rejected", "that is new"] {
            assert_eq!(read.matches(words).count(), 1, "{name}: {read}");
        }
        let events = fs::read_to_string(panel.join("events.jsonl")).unwrap();
        assert!(!events.contains("damaged"), "{name}: {events}");
    }
}
