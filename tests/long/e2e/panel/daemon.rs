//! `serve` as a process: the thin path, crashes, several panels, and settings that cannot work.

use testutils::fixtures::panel::{Panel, read};

#[test]
fn a_change_lands_with_nobody_else_present_and_the_evidence_names_the_program() {
    let panel = Panel::new("notify = ['sh', '-c', 'cat >>notified']");
    let change = panel.propose_with(
        &[("code", "fine"), ("logo.png", &"\0".repeat(600))],
        &["-m", "Add"],
    );
    let mut serving = panel.serve();
    let landed = panel.lands(&change);
    assert_eq!(landed["approvals"].as_array().unwrap().len(), 3);
    assert_eq!(panel.runs(), [1, 1, 1]);
    panel.ann.verify();

    for command in [
        "why origin/main --all",
        "audit --all",
        "audit --all --format md",
        "audit --format html",
    ] {
        let shown = panel.ann.run(&Vec::from_iter(command.split(' '))).out;
        for words in ["review.sh sha256:", "m1", "logo.png (asset)"] {
            assert!(shown.contains(words), "{words}: {shown}");
        }
    }
    panel.wait(|| read(panel.world.path("notified")).contains(r#""event":"landed""#));

    let pid = serving.0.id().to_string();
    let mut kill = panel.world.command("sh", &panel.ann.dir);
    kill.args(["-c", "kill $0", &pid]).status().unwrap();
    assert_eq!(serving.0.wait().unwrap().code(), Some(0));
    let left = std::fs::read_dir(panel.world.path("tmp")).unwrap();
    assert_eq!(left.count(), 0, "a clean stop leaves no temporary file");
}

#[test]
fn after_sigkill_only_the_unfinished_review_runs_again() {
    let panel = Panel::new("");
    panel.before("rev-c", "sleep 600");
    let change = panel.propose("code", "fine");
    let serving = panel.serve();
    panel.wait(|| panel.events("reviewed").len() == 2 && panel.runs() == [1, 1, 1]);
    let held = panel.until(&change, |_| true);
    assert!(held["approvals"][0].is_null(), "one still reads: {held}");

    let again = ["serve", &panel.file(), "--unconfined"];
    panel.clone.no(4, "LOCKED", &again);
    drop(serving);
    panel.before("rev-c", "");
    let _serving = panel.serve();
    panel.lands(&change);
    assert_eq!(panel.runs(), [1, 1, 2]);
    let left = std::fs::read_dir(panel.world.path("tmp"))
        .unwrap()
        .flatten();
    let of_jobs = left.filter(|it| it.file_name().to_string_lossy().starts_with("gq-"));
    assert_eq!(of_jobs.count(), 1, "the killed one's files are gone");
}

#[test]
fn two_panels_share_one_process_and_its_limit_of_jobs() {
    let panels = [Panel::new(""), Panel::new("")];
    let busy = panels[0].world.path("busy").display().to_string();
    let mut changes = Vec::new();
    for panel in &panels {
        for reviewer in testutils::fixtures::panel::REVIEWERS {
            panel.before(
                reviewer,
                &format!("mkdir {busy} || exit 1; sleep 0.3; rmdir {busy}"),
            );
        }
        changes.push(panel.propose("code", "fine"));
    }
    // Its own sign state lacks nothing: the remote has all that the founder signed.
    let _serving = panels[0].serve_with(&[&panels[1].file(), "--unconfined", "--jobs", "1"]);
    for (panel, change) in panels.iter().zip(changes) {
        panel.lands(&change);
        assert_eq!(panel.runs(), [1, 1, 1]);
    }
}

#[test]
fn settings_that_cannot_work_are_refused_with_their_file() {
    let panel = Panel::new("");
    let (file, good) = (panel.file(), read(panel.world.path("panel.toml")));
    for (old, new, code, words) in [
        ("reads_files", "read_files", "BAD_CONFIG", "line 7"),
        (
            "./review.sh",
            "./missing.sh",
            "BAD_CONFIG",
            "does not exist",
        ),
        (
            "./review.sh",
            "sh missing.sh",
            "BAD_CONFIG",
            "does not exist",
        ),
        ("./review.sh", "cat | ./review.sh", "BAD_CONFIG", "no shell"),
        ("command = './review.sh'", "", "BAD_CONFIG", "claude, codex"),
        (
            "reviewers.rev-a",
            "reviewers.nobody",
            "NOT_A_MEMBER",
            "nobody",
        ),
        ("keys/rev-a", "keys/rev-b", "WRONG_KEY", "rev-a"),
    ] {
        // As Notepad saves it.
        let text = format!(
            "\u{feff}{}",
            good.replacen(old, new, 1).replace('\n', "\r\n")
        );
        std::fs::write(&file, text).unwrap();
        let run = panel.clone.run(&["serve", &file, "--unconfined", "--json"]);
        for expected in [code, words, "panel.toml"] {
            assert!(
                run.code != 0 && run.out.contains(expected),
                "{new}: {run:?}"
            );
        }
    }
}
