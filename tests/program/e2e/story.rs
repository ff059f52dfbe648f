//! Tests the whole story, from keys to a verified landing.

use testutils::fixtures::story::tell;
use testutils::world::Team;

#[test]
fn the_whole_story_over_a_path() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    tell(&team);
    for dir in team.seats.iter().map(|s| &s.dir).chain([&team.server]) {
        let found = team.world.git(dir, &["fsck", "--strict", "--no-dangling"]);
        assert_eq!(found, "", "{}", dir.display());
    }
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn stock_git_verifies_every_entry_of_the_story() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    tell(&team);
    let seat = &team.seats[3];
    let signers = seat.dir.join(".git/signers");
    std::fs::write(&signers, seat.run(&["allowed-signers"]).out).unwrap();
    let setting = format!("gpg.ssh.allowedSignersFile={}", signers.display());
    let log = seat.ok(&["log", "-n", "1000"]);
    let entries = log["entries"].as_array().unwrap();
    assert_eq!(
        entries.len(),
        9,
        "genesis, proposal, three reviews, and four more entries with votes"
    );
    for entry in entries {
        let commit = entry["commit"].as_str().unwrap();
        seat.git(&["-c", &setting, "verify-commit", commit]);
        let raw = seat.git(&["cat-file", "commit", commit]) + "\n";
        let tampered = raw.replace("\"v\":2}", "\"v\":3}");
        assert_ne!(raw, tampered);
        let forged = team
            .world
            .store(&seat.dir.join(".git"), "commit", tampered.as_bytes());
        let mut command = team.world.command("git", &seat.dir);
        assert!(
            !command
                .args(["-c", &setting, "verify-commit", &forged])
                .output()
                .unwrap()
                .status
                .success()
        );
    }
    let shown = seat.git(&[
        "-c",
        &setting,
        "log",
        "--show-signature",
        &team.ledger_ref("remote/origin/carol"),
    ]);
    assert!(
        shown.contains("Good \"git\" signature for carol@git-quorum.invalid"),
        "{shown}"
    );
    assert!(!shown.contains("No principal matched"));
}
