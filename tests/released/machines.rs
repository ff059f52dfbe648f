//! The ledger of four machines and a maintainer keeps its meaning, and those machines go on.

use std::fs;

use serde_json::{Value, json};

use super::gitea::{ADDRESS, Gitea, backed_requests};
use super::panel::{in_namespaces, unpack, unpacked_clone};
use super::released;
use super::verifiers::{Published, column, second_result};

const RELEASE: &str = "68018691";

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

// The numbers of the requests that the README of the release describes.
const MERGED: [u64; 6] = [2, 3, 4, 5, 6, 7];
const CLEARED: u64 = 8;
const REJECTED: u64 = 9;

/// The number of the request that the test opens.
const NEW: u64 = 10;

struct Machine {
    name: &'static str,
    clone: &'static str,
    home: &'static str,
}

fn recorded() -> Value {
    serde_json::from_slice(&fs::read(released(RELEASE, "machines.json")).unwrap()).unwrap()
}

/// Asserts that `new` has every fact of `old`. Objects may gain fields, and reword their `text`.
fn assert_keeps(old: &Value, new: &Value, path: &str) {
    match (old, new) {
        (Value::Object(fields), Value::Object(_)) => {
            for (name, field) in fields.iter().filter(|(name, _)| *name != "text") {
                assert_keeps(field, &new[name], &format!("{path}.{name}"));
            }
        }
        (Value::Array(items), Value::Array(new_items)) if items.len() == new_items.len() => {
            for (index, item) in items.iter().enumerate() {
                assert_keeps(item, &new[index], &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(new, old, "{path}"),
    }
}

#[test]
fn an_audit_finds_the_recorded_acts_of_a_maintainer_and_of_four_machines() {
    let Published {
        auditor, ledger, ..
    } = &Published::unpack(RELEASE, "machines.tgz");
    let old = recorded();
    let verified = auditor.ok(&["verify", "--genesis", ledger]);
    assert_eq!(verified["charter"], old["charter"]);
    assert_eq!(verified["entries"], old["entries"]);
    let decisions = column(&verified["decisions"]["shown"], "proposal");
    assert_eq!(json!(decisions), old["decisions"]);
    assert_eq!(
        verified["forge_branches"][0]["counts"]["backed"],
        MERGED.len()
    );
    let audit = auditor.ok(&["audit", "--genesis", ledger]);
    assert_keeps(&old["records"], &audit["records"], "records");
}

#[test]
#[ignore = "takes long, and needs Python with PyNaCl"]
fn the_second_verifier_counts_every_statement_of_four_machines() {
    let Published {
        forge,
        auditor,
        ledger,
    } = &Published::unpack(RELEASE, "machines.tgz");
    let old = recorded();
    let found = second_result(&auditor.world, forge, &["--ledger", ledger]);
    assert_eq!(found["charter"], old["charter"]);
    assert_eq!(found["entries"], old["entries"]);
    assert_eq!(
        json!(column(&found["decisions"], "proposal")),
        old["decisions"]
    );
    for problems in ["discounted", "evidence", "broken"] {
        assert_eq!(found[problems], json!([]), "{problems}");
    }
    let commits = &found["branches"]["refs/heads/main"]["commits"];
    assert_eq!(column(commits, "result"), MERGED.map(|_| "backed"));
}

#[test]
#[ignore = "takes long, and needs Gitea, Landlock and namespaces"]
fn four_old_machines_go_on_and_obey_a_command_with_an_old_code() {
    in_namespaces(|| {
        let solo = unpack(RELEASE, "machines.tgz");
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
        let command = format!("{} It is fine.", recorded()["command"].as_str().unwrap());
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
    });
}
