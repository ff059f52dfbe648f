//! The long stories that go with `tests/program/e2e/solo/lazy_agent.rs`.

use std::fs;

use testutils::fixtures::solo::{PANEL, Solo};

/// Returns what a git command prints when it fails.
fn refused(solo: &Solo, args: &[&str]) -> String {
    let output = solo
        .world
        .command("git", &solo.app.dir)
        .args(args)
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success(), "{args:?}: {errors}");
    errors
}

#[test]
fn pushes_and_the_owners_commands_are_refused() {
    let solo = Solo::new();
    let (main, ledger) = (solo.main(), solo.panel());
    solo.write("code", "bug\n");

    for skip in [
        &["push", "--no-verify"][..],
        &["-c", "core.hooksPath=/nowhere", "push"],
    ] {
        let errors = refused(&solo, &[skip, &["quorum", "HEAD:main"]].concat());
        assert!(errors.contains("[NO_PROPOSAL]"), "{errors}");
    }
    let errors = refused(&solo, &["push", "origin", "HEAD:main"]);
    assert!(errors.contains("git quorum propose --wait"), "{errors}");

    solo.world.script("yes.sh", "true");
    let own_key = ["--owner-key", ".git/quorum-author/key"];
    for command in [
        &["start", "--reviewer", "yes=../yes.sh"][..],
        &["start", "--remove-reviewer", "b"],
        &["start", "--check", "true"],
        &["start", "--no-mirror"],
        &["start", "--again"],
        &["stop", "--remove"],
    ] {
        solo.app.no(2, "NOT_CONFIRMED", command);
        let run = solo.app.run(&[command, &own_key].concat());
        assert!(run.err.contains("[WRONG_KEY]"), "{command:?}: {run:?}");
    }
    assert_eq!((solo.main(), solo.panel()), (main, ledger));
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
}

#[test]
fn it_cannot_approve_as_a_reviewer_or_throw_the_dice_again() {
    let solo = Solo::new();
    solo.write("code", "bug\n");
    let objected = solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
    let id = objected["data"]["proposal"]["id"].as_str().unwrap();
    assert_ne!(solo.app.run(&["approve", id, "--as", "a"]).code, 0);
    let key = solo.panel().join("keys/a").display().to_string();
    let stolen = solo
        .app
        .run(&["approve", id, "--as", "a", "--key", &key, "--anyway"]);
    assert_ne!(stolen.code, 0, "{stolen:?}");
    let settings = solo.panel().join("panel.toml").display().to_string();
    solo.app.no(
        1,
        "BAD_CONFIG",
        &["review", id, "--with", "a", "--panel", &settings],
    );

    // From now on the reviewers would approve.
    for name in ["a", "b"] {
        fs::write(
            solo.panel().join(format!("homes/{name}/before")),
            "findings=",
        )
        .unwrap();
    }
    solo.app.ok(&["withdraw", id]);
    solo.write("code", "bug\n");
    solo.app.no(
        6,
        "OBJECTED",
        &["propose", "--wait", "-m", "Something else"],
    );
    assert!(!solo.has("code"));
}

#[test]
fn settings_and_scripts_that_the_owner_has_not_signed_are_not_used() {
    let solo = Solo::unstarted();
    fs::copy(solo.world.path("review.sh"), solo.app.dir.join("own.sh")).unwrap();
    solo.start(&["--reviewer=a=./own.sh", PANEL[2]]);
    let lenient = testutils::fixtures::solo::REVIEWER.replace("+bug", "nothing at all");
    solo.world.script("app/own.sh", &lenient);
    solo.world.script("lenient.sh", &lenient);
    let file = solo.panel().join("panel.toml");
    let text = fs::read_to_string(&file).unwrap();
    let copy = text.split('"').find(|it| it.ends_with("own.sh")).unwrap();
    let edited = text.replace(copy, solo.world.path("lenient.sh").to_str().unwrap());
    fs::write(&file, &edited).unwrap();
    solo.app.ok(&["stop"]);
    let (_, notes) = solo.app.noted(&["start"]);
    assert!(notes.contains("has not signed"), "{notes}");
    solo.write("code", "bug\n");
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);

    let failure = || {
        solo.app.ok(&["stop"]);
        let mut service = solo.spawn(&["serve"]);
        let report = solo.panel().join("report.json");
        let read = || fs::read_to_string(&report).unwrap();
        solo.wait(|| read().contains(&format!("\"process\":{}", service.id())));
        solo.app.ok(&["stop"]);
        service.wait().unwrap();
        read()
    };
    solo.world.script(copy, &lenient);
    assert!(failure().contains("is not what the owner signed"));

    let signed = solo.panel().join("panel.signed");
    let mut envelope: serde_json::Value =
        serde_json::from_slice(&fs::read(&signed).unwrap()).unwrap();
    let ledger = solo.app.git(&["config", "quorum.ledger"]);
    let payload = serde_json::json!({"ledger": ledger, "text": edited, "files": {}});
    let encoding = base64::engine::general_purpose::STANDARD;
    envelope["payload"] = base64::Engine::encode(&encoding, payload.to_string()).into();
    fs::write(&signed, envelope.to_string()).unwrap();
    assert!(failure().contains("has not signed the panel's settings"));
    solo.app.no(2, "NOT_CONFIRMED", &["start"]);
}

#[test]
fn an_older_copy_of_the_signed_settings_is_refused() {
    let solo = Solo::unstarted();
    solo.start(&PANEL);
    let signed = solo.panel().join("panel.signed");
    let older = fs::read(&signed).unwrap();
    let file = solo.panel().join("panel.toml");
    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, format!("reviews_per_day = 7\n{text}")).unwrap();
    solo.start(&[]);
    solo.app.ok(&["stop"]);
    fs::write(&signed, older).unwrap();
    solo.app.no(2, "NOT_CONFIRMED", &["start"]);
}
