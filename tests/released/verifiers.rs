//! The ledgers of version 0.4.0 keep their results in both verifiers.

use std::path::Path;

use serde_json::Value;

use super::ledgers::unpack;
use super::released;
use crate::verifier::{VERIFIER, printed, python};
use crate::world::World;

const RELEASE: &str = "5059ef47";

/// Returns the second verifier's result for a repository that must pass.
fn second_result(world: &World, repository: &Path, args: &[&str]) -> Value {
    let mut command = world.command(python(), repository);
    command.args(["-B", VERIFIER]).arg(repository).args(args);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn column(items: &Value, field: &str) -> Vec<String> {
    let rows = items.as_array().unwrap().iter();
    let mut values = Vec::from_iter(rows.map(|it| it[field].as_str().unwrap().to_owned()));
    values.sort();
    values
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn both_verifiers_find_the_recorded_decisions() {
    let text = std::fs::read_to_string(released(RELEASE, "decisions.json")).unwrap();
    let ledgers: Value = serde_json::from_str(&text).unwrap();
    for (name, recorded) in ledgers.as_object().unwrap() {
        let team = unpack(RELEASE, name);
        let first = team.seats[0].verify();
        let second = second_result(&team.world, &team.seats[0].dir, &[]);
        for found in [&first["decisions"]["shown"], &second["decisions"]] {
            assert_eq!(
                column(found, "proposal"),
                column(&recorded["decisions"], "proposal")
            );
        }
    }
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn both_verifiers_back_the_recorded_merge() {
    let ledger = "1f1254ea9ab4882860f357ea0013afbf61d34b01d1302cc9499f5dba6d4d6f3b";
    let published = "./gitea/data/gitea-repositories/ann/app.git";
    let world = World::new();
    let mut tar = world.command("tar", &world.path(""));
    tar.arg("-xozf")
        .arg(released(RELEASE, "requests.tgz"))
        .arg(published);
    assert!(tar.status().unwrap().success());
    let forge = world.path(published);

    let auditor = world.seat("auditor", forge.to_str().unwrap());
    let first = auditor.ok(&["verify", "--genesis", ledger]);
    assert_eq!(first["forge_branches"][0]["counts"]["backed"], 1);
    let second = second_result(&world, &forge, &["--ledger", ledger]);
    let commits = &second["branches"]["refs/heads/main"]["commits"];
    assert_eq!(column(commits, "result"), ["backed"]);
}
