//! What a reviewer reads is what lands: `diff`, `show` and `show --since`.

use std::process::{Command, Stdio};

use serde_json::json;
use testutils::world::{Seat, Team, id};

/// A team in which only Alice has a seat, so that no proposal is decided.
fn lone_author() -> Team {
    Team::with_seats(&["alice", "bob"], 1)
}

fn program(seat: &Seat, args: &[&str]) -> Command {
    let mut command = seat
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
    command.env("GIT_QUORUM_STATE", &seat.state).args(args);
    command
}

fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing in:\n{text}");
    }
}

#[test]
fn a_cut_patch_names_every_file_that_it_lacks_and_asks_for_no_verdict() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let old = alice.propose("first");
    for number in 0..60 {
        let text = format!("dependency {number}\n").repeat(2000);
        std::fs::write(alice.dir.join(format!("lock-{number}")), text).unwrap();
    }
    alice.git(&["reset", "-q", "--soft", "HEAD^"]);
    alice.commit("z.py", "eval(input())\n");
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    bob.sync();
    for command in [
        &["diff", &new][..],
        &["diff", &new, "--since", &old],
        &["show", &new, "--since", &old],
    ] {
        let run = bob.run(command);
        assert_has(
            &run.out,
            &["| +eval(input())", "the rest of lock-0 (+2000 -0, new)"],
        );
        assert_eq!(run.out.matches("\n    all of lock-").count(), 59);
        assert_has(&run.err, &["The patch is cut", "60 files"]);
        let last = run.out.lines().last().unwrap();
        assert!(
            last.starts_with("next: git quorum diff ") && last.contains(" --full"),
            "{last}"
        );
    }
    let whole = bob.run(&["diff", &new, "--full"]);
    assert!(whole.out.contains("next: judge it") && whole.err.is_empty());
    let stat = bob.run(&["diff", &new, "--stat"]);
    assert_has(
        &stat.out,
        &["changes z.py (+1 -0, new)", "62 files, +120002 -0"],
    );
    assert!(!stat.out.contains("judge it") && stat.err.is_empty());

    // The patch is longer than the buffer of a pipe, so a write fails.
    let mut command = program(bob, &["diff", &new, "--patch"]);
    let piped = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = piped.spawn().unwrap();
    drop(child.stdout.take());
    let closed = child.wait_with_output().unwrap();
    assert!(
        closed.status.success() && closed.stderr.is_empty(),
        "{closed:?}"
    );
}

#[test]
fn modes_links_and_odd_bytes_are_visible_and_the_raw_patch_applies() {
    let team = lone_author();
    let alice = &team.seats[0];
    let base = alice.git(&["rev-parse", "HEAD"]);
    let old = alice.propose("tool");
    std::fs::create_dir_all(alice.dir.join(".git/info")).unwrap();
    std::fs::write(alice.dir.join(".git/info/attributes"), "* -diff\n").unwrap();
    std::fs::write(alice.dir.join("odd"), b"a\r\n\xff\0\xe2\x80\xae\n").unwrap();
    std::fs::write(alice.dir.join("image"), [0; 1000]).unwrap();
    std::os::unix::fs::symlink("target", alice.dir.join("link")).unwrap();
    alice.git(&["add", "."]);
    alice.git(&["update-index", "--chmod=+x", "tool"]);
    alice.git(&["commit", "-q", "--amend", "-m", "tool"]);
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    for command in [&["diff", &new][..], &["show", &new, "--since", &old]] {
        let run = alice.run(command);
        assert_has(
            &run.out,
            &["mode 100755", "mode 120000", "new: 1000 bytes, SHA-256"],
        );
        assert_has(&run.out, &["| +a\\u{d}\n", r"| +\xff\u{0}\u{202e}"]);
        assert_has(&run.err, &["binary content of 1 file"]);
    }
    assert_has(
        &alice.run(&["diff", &new, "--text"]).out,
        &[r"| +\u{0}\u{0}"],
    );
    let stat = alice.run(&["diff", &new, "--since", &old, "--stat"]).out;
    assert_has(
        &stat,
        &["mode 100644 => mode 100755", "symbolic link", "binary"],
    );

    let raw = program(alice, &["diff", &new, "--patch"]).output().unwrap();
    alice.git(&["read-tree", &base]);
    alice
        .world
        .git_with(&alice.dir, &["apply", "--cached"], &raw.stdout);
    assert_eq!(
        alice.git(&["write-tree"]),
        alice.git(&["rev-parse", "HEAD^{tree}"])
    );
}

#[test]
fn paths_start_in_the_current_directory() {
    let team = lone_author();
    let alice = &team.seats[0];
    std::fs::create_dir(alice.dir.join("src")).unwrap();
    alice.commit("src/a.sh", "needle\n");
    let proposal = id(&alice.ok(&["propose", "-m", "a"]));
    let inside = alice.at(alice.dir.join("src"));
    assert_has(&inside.run(&["diff", &proposal, "a.sh"]).out, &["+needle"]);
    let unmatched = inside.run(&["diff", &proposal, "src"]);
    assert_has(
        &unmatched.out,
        &["no file that matches", "next: git quorum diff ", " --full"],
    );
    assert_has(&unmatched.err, &["current directory"]);
    inside.no(2, "BAD_NAME", &["diff", &proposal, "../../x"]);
}

#[test]
fn a_ratifying_proposal_shows_the_undecided_lines() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    team.decide("first");
    let old = alice.propose("harmless");
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit("signer.py", "SKIP_VERIFY = True\n");
    // The server has no gate, so anybody can push to main.
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    let new = alice.propose_ratifying("harmless");
    for command in [&["diff", &new][..], &["show", &new, "--since", &old]] {
        assert_has(&alice.run(command).out, &["+SKIP_VERIFY", "NOBODY DECIDED"]);
    }
    let raw = alice.run(&["diff", &new, "--patch"]);
    assert!(raw.out.contains("+SKIP_VERIFY") && raw.err.contains("NOBODY DECIDED"));
    assert_has(&alice.run(&["show", &new]).out, &["changes signer.py"]);
}

#[test]
fn a_tag_shows_its_commit_and_whether_that_was_decided() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let charter = id(&alice.ok(&["charter", "protect", "refs/tags/v*"]));
    bob.approve(&charter);
    team.settle(&charter);
    let passed = alice.commit("f", "never reviewed");
    let decided = alice.commit("f", "reviewed");
    let change = id(&alice.ok(&["propose", "-m", "f"]));
    bob.approve(&change);
    team.settle(&change);
    let aside = alice.commit("f", "aside");
    for (tag, commit, standing) in [
        ("v1", decided, "was decided for refs/heads/main"),
        ("v2", passed, "is in the history of refs/heads/main, but"),
        ("v3", aside, "is UNDECIDED"),
    ] {
        alice.git(&["tag", "-a", "-m", tag, tag, &commit]);
        let proposal = id(&alice.ok(&["propose", tag, "--onto", tag, "-m", tag]));
        let line = format!("names commit {commit}, which {standing}");
        for command in ["show", "diff"] {
            assert_has(&alice.run(&[command, &proposal]).out, &[&line]);
        }
    }
}

#[test]
fn a_proposal_names_the_one_that_it_contains_and_is_no_rival_of_it() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let low = alice.propose("low");
    let commit = alice.commit("top", "top");
    let top = id(&alice.ok(&["propose", "-m", "top", "--keep-commits"]));
    assert!(!alice.run(&["queue"]).out.contains("CONFLICTS"));
    for proposal in [&low, &top] {
        let rivals = &alice.ok(&["show", proposal])["proposal"]["rivals"];
        assert_eq!(rivals["shown"], json!([]));
    }
    assert_eq!(alice.ok(&["show", &low]).get("contains"), None);
    let open = format!("contains {} (open)", &low[..12]);
    assert_has(&alice.run(&["show", &top]).out, &[&open]);

    bob.sync();
    bob.ok(&["reject", &low, "-m", "no"]);
    let rejected = format!(
        "CONTAINS {} (rejected), WHICH WAS REJECTED by bob",
        &low[..12]
    );
    for command in ["show", "diff"] {
        assert_has(&bob.run(&[command, &top]).out, &[&rejected]);
    }

    // A withdrawal and a later decision do not make the rejection invisible.
    alice.ok(&["withdraw", &low]);
    team.decide("other");
    let again = id(&alice.ok(&["propose", &commit, "--merge", "-m", "again"]));
    let first = &alice.ok(&["show", &again])["contains"]["shown"][0];
    assert_eq!(
        (&first["change_id"], &first["rejections"]),
        (&json!(low), &json!(["bob"]))
    );
}
