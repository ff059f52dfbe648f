//! The ledgers of format 4 keep their results in both verifiers.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::ledgers::unpack;
use super::released;
use crate::verifier::{VERIFIER, printed, python};
use crate::world::{Seat, World};

/// Returns the second verifier's result for a repository that must pass.
pub(super) fn second_result(world: &World, repository: &Path, args: &[&str]) -> Value {
    let mut command = world.command(python(), repository);
    command.args(["-B", VERIFIER]).arg(repository).args(args);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    serde_json::from_slice(&output.stdout).unwrap()
}

pub(super) fn column(items: &Value, field: &str) -> Vec<String> {
    let rows = items.as_array().unwrap().iter();
    let mut values = Vec::from_iter(rows.map(|it| it[field].as_str().unwrap().to_owned()));
    values.sort();
    values
}

fn assert_recorded_decisions(release: &str) {
    let text = std::fs::read_to_string(released(release, "decisions.json")).unwrap();
    let ledgers: Value = serde_json::from_str(&text).unwrap();
    for (name, recorded) in ledgers.as_object().unwrap() {
        let team = unpack(release, name);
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

/// The repository of a recorded Gitea, with a plain clone.
pub(super) struct Published {
    pub forge: PathBuf,
    pub auditor: Seat,
    pub ledger: String,
}

impl Published {
    pub fn unpack(release: &str, archive: &str) -> Self {
        let repository = "./gitea/data/gitea-repositories/ann/app.git";
        let config = "./app/.git/config";
        let world = World::new();
        let mut tar = world.command("tar", &world.path(""));
        tar.arg("-xozf").arg(released(release, archive));
        assert!(tar.args([repository, config]).status().unwrap().success());
        let forge = world.path(repository);
        Self {
            auditor: world.seat("auditor", forge.to_str().unwrap()),
            ledger: world.git(&world.path(""), &["config", "-f", config, "quorum.ledger"]),
            forge,
        }
    }
}

fn assert_recorded_merge(release: &str) {
    let Published {
        forge,
        auditor,
        ledger,
    } = &Published::unpack(release, "requests.tgz");
    let first = auditor.ok(&["verify", "--genesis", ledger]);
    assert_eq!(first["forge_branches"][0]["counts"]["backed"], 1);
    let second = second_result(&auditor.world, forge, &["--ledger", ledger]);
    let commits = &second["branches"]["refs/heads/main"]["commits"];
    assert_eq!(column(commits, "result"), ["backed"]);
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn both_verifiers_find_the_recorded_decisions() {
    assert_recorded_decisions("5059ef47");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn both_verifiers_back_the_recorded_merge() {
    assert_recorded_merge("5059ef47");
}

#[test]
#[ignore = "takes long, and needs Python with PyNaCl"]
fn both_verifiers_find_the_decisions_and_the_merge_of_0_5_0() {
    assert_recorded_decisions("68018691");
    assert_recorded_merge("68018691");
}
