//! Tests what the command of `git quorum check` finds, and when it does not run.

use serde_json::json;
use sha2::{Digest as _, Sha256};
use testutils::fixtures::checks::reports;
use testutils::world::{Seat, Team, id};

use super::conditions::{condition, guarded, propose};

fn check<'a>(proposal: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    [&["check", proposal, "--name", "unit"], more].concat()
}

#[test]
fn a_command_that_cannot_start_is_named_and_nothing_is_signed() {
    let team = guarded();
    let (alice, robot) = (&team.seats[0], &team.seats[4]);
    let proposal = propose(alice, "tests.sh");
    let broken = team.world.path("broken");
    let broken = broken.to_str().unwrap();
    team.world.script(broken, "");
    std::fs::write(broken, "#!/no/such/interpreter\n").unwrap();
    for (command, why) in [
        ("nosuchcommand", "no directory in PATH has a program"),
        ("tests.sh", "write ./ before it"),
        ("./tests.sh", "lacks its executable bit"),
        ("./nothing", "there is no such file"),
        ("/", "it is a directory"),
        (broken, "the interpreter that its first line names"),
    ] {
        let refused = robot.no(1, "NO_COMMAND", &check(&proposal, &["--", command]));
        let text = format!("{} {}", refused["message"], refused["hint"]);
        assert!(text.contains(why), "{command}: {text}");
        for other in ["disk", "room", "publish"] {
            assert!(!text.contains(other), "{command}: {text}");
        }
    }
    assert_eq!(reports(&team, &proposal), 0);
}

/// Gitea, CVE-2026-66877: a cancelled run counted as passed.
#[test]
fn a_command_that_is_killed_does_not_pass() {
    let team = guarded();
    let (alice, robot) = (&team.seats[0], &team.seats[4]);
    let proposal = propose(alice, "src/a");
    for signal in ["TERM", "KILL"] {
        let kill = format!("kill -{signal} $$");
        let run = robot.run(&check(&proposal, &["--", "sh", "-c", &kill]));
        assert_ne!(run.code, 0, "{}", run.out);
        alice.sync();
        let shown = alice.ok(&["status", &proposal]);
        assert_eq!(condition(&shown, "unit")["satisfied"], false, "{shown}");
    }
}

/// Alice proposes a submodule and a file of Git LFS. Returns the proposal, the submodule's
/// repository and the SHA-256 of the file.
fn propose_parts(team: &Team) -> (String, String, String) {
    let (world, alice) = (&team.world, &team.seats[0]);
    let sub = world.seat("sub", world.server("sub.git").to_str().unwrap());
    sub.commit("input", "from the submodule");
    sub.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.git(&["fetch", "-q", "origin"]);
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    let url = world.path("sub.git");
    let url = url.to_str().unwrap().to_owned();
    add_submodule(alice, &url);
    let digest = hex::encode(Sha256::digest("large"));
    let pointer =
        format!("version https://git-lfs.github.com/spec/v1\noid sha256:{digest}\nsize 5\n");
    std::fs::write(alice.dir.join(".gitattributes"), "*.bin filter=lfs -text\n").unwrap();
    // Without the attribute, the same text is an ordinary file.
    std::fs::write(alice.dir.join("sample.txt"), &pointer).unwrap();
    alice.commit("a.bin", &pointer);
    let proposal = id(&alice.ok(&["propose", "-m", "parts"]));
    (proposal, url, digest)
}

fn add_submodule(seat: &Seat, url: &str) {
    let allow = "protocol.file.allow=always";
    seat.git(&["-c", allow, "submodule", "--quiet", "add", url, "lib/sub"]);
}

#[test]
fn a_check_runs_on_submodules_and_lfs_files_or_says_which_are_missing() {
    let team = guarded();
    let robot = &team.seats[4];
    let (proposal, url, digest) = propose_parts(&team);
    let reads = "grep -q submodule lib/sub/input && grep -qx large a.bin && grep -q oid sample.txt";
    let run = check(&proposal, &["--", "sh", "-c", reads]);
    let refused = robot.no(1, "FILES_MISSING", &run);
    assert_eq!(
        refused["data"]["submodules"],
        json!(["lib/sub"]),
        "{refused}"
    );
    assert_eq!(refused["data"]["lfs"], json!(["a.bin"]), "{refused}");
    assert_eq!(reports(&team, &proposal), 0);

    let ran = check(&proposal, &["--incomplete", "-m", "fine", "--", "true"]);
    robot.ok(&ran);
    let shown = robot.run(&["show", &proposal]).out;
    assert!(
        shown.contains("without 1 submodule (\"lib/sub\") and 1 file of Git LFS (\"a.bin\")"),
        "{shown}"
    );

    // The submodule is in this clone for another branch, and its working tree is gone.
    add_submodule(robot, &url);
    robot.git(&["reset", "-q", "--hard"]);
    std::fs::remove_dir_all(robot.dir.join("lib")).unwrap();
    let refused = robot.no(1, "FILES_MISSING", &run);
    assert_eq!(refused["data"]["submodules"], json!([]), "{refused}");

    let store = robot.dir.join(".git/lfs/objects");
    let store = store.join(&digest[..2]).join(&digest[2..4]);
    std::fs::create_dir_all(&store).unwrap();
    std::fs::write(store.join(&digest), "other").unwrap();
    robot.no(1, "FILES_MISSING", &run);
    std::fs::write(store.join(&digest), "large").unwrap();
    robot.ok(&run);
}
