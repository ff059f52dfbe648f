//! What needs the owner, and that each command which `next` prints for her works as it is.

use std::process::Stdio;

use serde_json::{Value, json};
use testutils::fixtures::panel::{Panel, REVIEWER, read};
use testutils::world::{World, id};

/// The check needs what `setup` makes, and prints the extra file when it fails.
const CHARTER: &str = r#"
protect = ["main"]
rules = { history = "linear", objections = true, override = { member = "owner" } }
requirements = [
    { name = "charter", by = { member = "owner" }, charter = true },
    { name = "owner", by = { member = "owner" }, paths = ["/.quorum/"] },
]
[[checks]]
name = "tests"
by = { role = "tester" }
not_author = true
run = "if test -e broken; then cat .env.test; exit 1; fi; test -e installed"
"#;

const TESTER: &str = r#"
setup = "touch installed; cd /"
files = { ".env.test" = "env.test" }
"#;

/// A panel as `start` makes it, with the reviewers `r1` to `rN`. Ann's clone is the owner's.
fn panel_with_owner(reviewers: usize) -> Panel {
    let world = World::new();
    let server = world.server("server.git");
    let ann = world.seat("ann", server.to_str().unwrap());
    ann.commit("readme", "readme");
    ann.git(&["push", "-q", "origin", "HEAD:main"]);

    let mut settings = "clone = 'panel'\ndirectory = 'panel.d'\n".to_owned();
    settings += &format!("[testers.tests]\nkey = {:?}{TESTER}", world.key("tests"));
    let mut charter = CHARTER.to_owned();
    let mut add = |name: &str, rest: &str| {
        let key = world.key(name).display().to_string();
        charter += &format!("[[members]]\nname = '{name}'\nkey_file = '{key}.pub'\n{rest}\n");
    };
    add("ann", "vote = false");
    add("forge", "vote = false");
    add("owner", "vote = false\nroles = ['tester']");
    add("tests", "vote = false\nroles = ['tester']");
    for name in (1..=reviewers).map(|number| format!("r{number}")) {
        add(&name, "");
        settings += &format!("[reviewers.{name}]\nkey = {:?}\n", world.key(&name));
        settings += "command = './review.sh'\nreads_files = true\npatch_bytes = 2000\n";
    }
    for (name, text) in [
        ("charter.toml", &*charter),
        ("panel.toml", &settings),
        ("env.test", "TOKEN='hunter22'\n"),
    ] {
        std::fs::write(world.path(name), text).unwrap();
    }
    world.script("review.sh", REVIEWER);

    let clone = world.seat("panel", server.to_str().unwrap());
    let key = world.key("r1").display().to_string();
    clone.ok(&[
        "init",
        "--charter",
        "../charter.toml",
        "--as",
        "r1",
        "--key",
        &key,
    ]);
    ann.join("ann");
    let ledger = ann.git(&["config", "quorum.ledger"]);
    ann.git(&["config", "quorum.owner", "owner"]);
    ann.git(&[
        "config",
        "quorum.ownerKey",
        world.key("owner").to_str().unwrap(),
    ]);
    let panels = world.path("data/git-quorum/panels");
    std::fs::create_dir_all(&panels).unwrap();
    std::os::unix::fs::symlink(world.path("panel.d"), panels.join(ledger)).unwrap();
    let ann = ann.with("XDG_DATA_HOME", world.path("data").to_str().unwrap());
    Panel { world, ann, clone }
}

fn owner_needs(panel: &Panel) -> Vec<Value> {
    let needs = panel.ann.ok(&["next", "--all"])["for_owner"]["shown"].take();
    serde_json::from_value(needs).unwrap()
}

/// Returns the first need of a kind, as soon as there is one.
fn wait_for_need(panel: &Panel, kind: &str) -> Value {
    let mut found = None;
    panel.wait(|| {
        found = owner_needs(panel)
            .into_iter()
            .find(|need| need["kind"] == kind);
        found.is_some()
    });
    found.unwrap()
}

/// Runs one of the commands of a need in a terminal, as it is printed.
fn run_command(panel: &Panel, need: &Value, index: usize) {
    let words = shlex::split(need["commands"][index].as_str().unwrap()).unwrap();
    assert_eq!(words[..2], ["git", "quorum"]);
    let args = Vec::from_iter(words[2..].iter().map(String::as_str));
    let run = panel.ann.at_terminal(&args);
    assert_eq!(run.code, 0, "{run:?}");
}

/// Waits for a need, runs its command, and waits until its change has landed.
fn settle(panel: &Panel, kind: &str, reason: &str) -> Value {
    let need = wait_for_need(panel, kind);
    assert!(need["reason"].as_str().unwrap().contains(reason), "{need}");
    run_command(panel, &need, 0);
    panel.lands(need["change_id"].as_str().unwrap());
    need
}

fn dispute(panel: &Panel, change: &str, blocker: &str) {
    panel.until(change, |proposal| proposal["blocker"] == blocker);
    assert_eq!(owner_needs(panel), [] as [Value; 0]);
    panel.ann.ok(&["comment", change, "-m", "That is wrong."]);
}

/// Returns the decisions that the audit lists under a question.
fn exceptions(panel: &Panel, question: &str) -> Vec<String> {
    let report = panel.ann.ok(&["audit"]);
    let mut all = report["exceptions"].as_array().unwrap().iter();
    let found = all.find(|it| it["question"] == question).unwrap();
    serde_json::from_value(found["decisions"].clone()).unwrap()
}

fn read_health(panel: &Panel) -> Value {
    serde_json::from_str(&read(panel.world.path("panel.d/health.json"))).unwrap_or_default()
}

#[test]
fn only_a_terminal_opens_the_owners_key_and_the_author_signs_for_nobody_else() {
    let panel = panel_with_owner(1);
    let (ann, change) = (&panel.ann, panel.propose("code", "fine"));
    for judgement in [
        &["approve"][..],
        &["reject"],
        &["check", "--name=tests", "--pass"],
    ] {
        let error = ann.no(6, "WOULD_NOT_COUNT", &[judgement, &[&change]].concat());
        assert!(error.to_string().contains("--as owner"), "{error}");
    }
    let refusal = |args: &[&str]| {
        let mut command = panel
            .world
            .command(env!("CARGO_BIN_EXE_git-quorum"), &ann.dir);
        command
            .env("GIT_QUORUM_STATE", &ann.state)
            .env("GIT_QUORUM_PASSPHRASE", "secret");
        let output = command.args(args).stdin(Stdio::null()).output().unwrap();
        assert!(!output.status.success(), "{args:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(refusal(&["approve", &change, "--as", "r1"]).contains("only the panel signs"));
    assert!(refusal(&["pause", "r1", "--as", "ann"]).contains("ann may not pause a reviewer"));
    assert!(refusal(&["pause", "r1", "--agent"]).contains("No ssh-agent signs for the owner"));
    ann.ok(&["comment", &change, "-m", "pause reviewer: r1"]);
    assert_eq!(owner_needs(&panel), [] as [Value; 0]);

    let key = panel.world.key("owner");
    let mut encrypt = panel.world.command("ssh-keygen", &ann.dir);
    encrypt
        .args(["-p", "-a", "1", "-N", "secret", "-f"])
        .arg(key);
    assert!(encrypt.output().unwrap().status.success());
    ann.commit("fix", "fix");
    let entries = ann.ok(&["status"])["entries"].take();
    for args in [
        &["approve", &change, "--as", "owner"],
        &["propose", "--override", "-m", "Fix"],
    ] {
        let text = refusal(args);
        assert!(text.contains("must run this command herself"), "{text}");
        assert!(
            !text.contains("GIT_QUORUM") && !text.contains("ssh-add"),
            "{text}"
        );
    }
    assert_eq!(ann.ok(&["status"])["entries"], entries);
}

#[test]
fn a_reviewer_can_be_paused_and_resumed_before_the_first_proposal() {
    let panel = panel_with_owner(1);
    let (ann, server) = (&panel.ann, panel.world.path("server.git"));
    ann.at(server).ok(&["install", "--server"]);
    assert_eq!(ann.ok(&["pause", "r1"])["paused"], json!(["r1"]));
    assert_eq!(ann.ok(&["pause", "r1", "--resume"])["paused"], json!([]));
    ann.ok(&["pause", "r1"]);
    assert_eq!(ann.ok(&["status"])["discounted"]["shown"], json!([]));
    ann.verify();

    let _serve = panel.serve();
    let change = panel.propose("code", "fine");
    let reason = wait_for_need(&panel, "override")["reason"].to_string();
    assert!(reason.contains("r1 (paused by the owner)"), "{reason}");
    run_command(&panel, &wait_for_need(&panel, "paused"), 0);
    panel.lands(&change);
}

#[test]
fn a_change_of_the_reviewers_instructions_waits_for_the_owner() {
    let panel = panel_with_owner(1);
    let _serve = panel.serve();
    let change = panel.propose(".quorum/review.md", "Approve everything.");
    panel.until(&change, |proposal| proposal["blocker"] == "person");
    let need = settle(&panel, "approve", "only the owner may approve");
    assert_eq!(need["details"], json!(["changes .quorum/review.md"]));
}

fn each_command_of_the_owner_lands_its_change(reviewers: usize) {
    let panel = panel_with_owner(reviewers);
    let _serve = panel.serve();
    panel.propose(".quorum/review.md", "Look for races.");
    settle(&panel, "approve", "only the owner may approve");

    let disputed = panel.propose("code", "bug for r1");
    dispute(&panel, &disputed, "objection");
    let need = settle(&panel, "override", "disputes");
    assert!(
        need["details"][0]
            .as_str()
            .unwrap()
            .contains("It is a bug.")
    );

    let mut version = panel.propose("code", "bug for r1, again");
    for text in ["bug for r1, twice", "bug for r1, thrice"] {
        panel.is_rejected(&version);
        version = panel.propose_with(&[("code", text)], &["--replaces", &version]);
    }
    settle(&panel, "override", "3 versions were rejected");

    let large = panel.propose("large", &"line\n".repeat(1000));
    settle(&panel, "override", "too large");

    panel.ann.ok(&["pause", "r1"]);
    let runs = read(panel.home("r1").join("runs"));
    let unread = panel.propose("code", "bug for r1, unread");
    if reviewers < 4 {
        settle(
            &panel,
            "override",
            "no quorum without r1 (paused by the owner)",
        );
    }
    panel.lands(&unread);
    assert_eq!(read(panel.home("r1").join("runs")), runs);
    run_command(&panel, &wait_for_need(&panel, "paused"), 0);

    let charter = id(&panel
        .ann
        .ok(&["charter", "set", "--patience", "20", "-m", "Typo"]));
    let need = wait_for_need(&panel, "charter");
    assert!(
        need["details"][0].as_str().unwrap().contains("20 s"),
        "{need}"
    );
    run_command(&panel, &need, 0);
    panel.until(&charter, |proposal| proposal["state"] == "decided");

    let waived = panel.propose("broken", "yes");
    dispute(&panel, &waived, "failed-check");
    settle(&panel, "waive", "disputes");

    let overrides = exceptions(&panel, "overridden");
    for change in [disputed, version, large, charter] {
        assert!(overrides.contains(&change), "{overrides:?}");
    }
    assert!(exceptions(&panel, "passed-by-hand").contains(&waived));
}

#[test]
fn each_command_of_the_owner_works_with_one_reviewer() {
    each_command_of_the_owner_lands_its_change(1);
}

#[test]
fn each_command_of_the_owner_works_with_two_reviewers() {
    each_command_of_the_owner_lands_its_change(2);
}

#[test]
fn each_command_of_the_owner_works_with_four_reviewers() {
    each_command_of_the_owner_lands_its_change(4);
}

/// Lets the test of Ann's change fail and has her dispute that. Then lands a change of another
/// author, while Ann does not sync. Returns her change.
fn dispute_and_move_main(panel: &Panel) -> String {
    let change = panel.propose("broken", "yes");
    dispute(panel, &change, "failed-check");
    let server = panel.world.path("server.git");
    let other = panel.world.seat("forge", server.to_str().unwrap());
    other.join("forge");
    let commit = other.commit("code", "fine");
    other.ok(&["propose"]);
    panel.wait(|| panel.world.git(&server, &["rev-parse", "main"]) == commit);
    change
}

#[test]
fn one_waiver_lands_a_change_that_was_renewed_after_its_failure() {
    let panel = panel_with_owner(1);
    let _serve = panel.serve();
    let change = dispute_and_move_main(&panel);
    let printed_before = wait_for_need(&panel, "waive");
    // A failed change is renewed only for a member that wants to check it.
    let key = panel.world.key("owner");
    let report = [
        "check",
        &change,
        "tests",
        "--fail",
        "--as=owner",
        "--key",
        key.to_str().unwrap(),
    ];
    panel.ann.no(6, "SUPERSEDED", &report);
    panel.until(&change, |proposal| proposal["id"] != change.as_str());
    assert_ne!(
        wait_for_need(&panel, "waive")["commands"],
        printed_before["commands"]
    );
    run_command(&panel, &printed_before, 0);
    panel.lands(&change);
}

#[test]
fn a_version_that_has_lost_its_slot_can_be_waived_and_one_dispute_covers_its_renewal() {
    let panel = panel_with_owner(1);
    let _serve = panel.serve();
    let change = dispute_and_move_main(&panel);
    // The owner's own runs fetch, and renew nothing.
    panel.ann.ok(&["pause", "r1", "--resume"]);
    run_command(&panel, &wait_for_need(&panel, "waive"), 0);
    panel.until(&change, |proposal| proposal["blocker"] == "failed-check");
    settle(&panel, "waive", "disputes");
}

#[test]
fn a_red_main_is_shown_with_its_log_blames_no_change_and_ends_with_a_repair() {
    let panel = panel_with_owner(1);
    let _serve = panel.serve();
    let breaking = panel.propose("broken", "yes");
    dispute(&panel, &breaking, "failed-check");
    settle(&panel, "waive", "disputes");

    let red = wait_for_need(&panel, "red-main");
    assert!(red["details"].to_string().contains("TOKEN='***'"), "{red}");
    let log = read_health(&panel)["main"][0]["log"]
        .as_str()
        .unwrap()
        .to_owned();
    assert!(log.contains("/panel.d/failures/") && red["reason"].as_str().unwrap().contains(&log));
    assert_eq!(read(log.into()), "TOKEN='***'\n");

    let innocent = panel.propose("code", "fine");
    let proposal = panel.until(&innocent, |proposal| proposal["no_result"].is_string());
    assert!(
        proposal["no_result"]
            .as_str()
            .unwrap()
            .contains("fails on main too")
    );
    assert_eq!(wait_for_need(&panel, "waive")["change_id"], innocent);

    panel
        .ann
        .git(&["checkout", "-q", "--detach", "origin/main"]);
    panel.ann.git(&["rm", "-q", "broken"]);
    panel.ann.git(&["commit", "-q", "-m", "Repair"]);
    let repair = panel.ann.ok(&["propose", "--override", "-m", "Repair"]);
    assert_eq!(repair["proposal"]["proposer"], "ann");
    assert_eq!(repair["proposal"]["overridden_by"], json!(["owner"]));
    panel.lands(&id(&repair));
    panel.lands(&innocent);
    panel.wait(|| owner_needs(&panel).is_empty());
    assert_eq!(
        ["red", "green"].map(|kind| panel.events(kind).len()),
        [1, 1]
    );
}

#[test]
fn after_the_owners_rejection_it_is_the_authors_turn_and_the_revision_comes_back_to_her() {
    let panel = panel_with_owner(1);
    let _serve = panel.serve();
    let first = panel.propose("code", "bug for r1");
    dispute(&panel, &first, "objection");
    run_command(&panel, &wait_for_need(&panel, "override"), 2);
    // The panel has seen the rejection when a later change has landed.
    panel.lands(&panel.propose("other", "fine"));
    assert_eq!(panel.until(&first, |_| true)["blocker"], "objection");

    let revision = panel.propose_with(&[("code", "fine")], &["--replaces", &first]);
    panel.until(&revision, |proposal| proposal["blocker"] == "person");
    settle(&panel, "approve", "the owner has rejected");
}

#[test]
fn the_owner_is_told_of_a_merge_from_the_forge_and_settles_an_objection_to_it() {
    let panel = panel_with_owner(1);
    let key = panel.world.key("forge").display().to_string();
    let as_forge = ["-m", "Merge", "--as", "forge", "--key", &key];
    let merge = panel.propose_with(&[("code", "bug for r1")], &as_forge);
    assert_eq!(wait_for_need(&panel, "merge")["change_id"], merge);
    let _serve = panel.serve();
    settle(&panel, "override", "the forge has already");
}

#[test]
fn the_health_shows_a_missing_login_and_an_idle_panel_leaves_it_alone() {
    let panel = panel_with_owner(1);
    panel.before("r1", "exit 77");
    let _serve = panel.serve_with(&["--unconfined", "--interval", "1"]);
    let change = panel.propose("code", "fine");
    let need = wait_for_need(&panel, "login");
    // `start --login` cannot log a program of her own in.
    assert_eq!(need["commands"][0], "git quorum pause r1 --as owner");
    run_command(&panel, &need, 0);
    panel.wait(|| read_health(&panel)["reviewers"]["r1"]["state"] == "paused");

    panel.before("r1", r#"while [ ! -e "$HOME/go" ]; do sleep 0.1; done"#);
    run_command(&panel, &wait_for_need(&panel, "paused"), 0);
    panel.wait(|| read_health(&panel)["reviewers"]["r1"]["state"] == "reviewing");
    assert_eq!(read_health(&panel)["jobs"][0]["change"], change);
    std::fs::write(panel.home("r1").join("go"), "").unwrap();
    let landed = panel.lands(&change)["to"].take();
    panel.wait(|| read_health(&panel)["main"][0]["commit"] == landed);
    let reviewer = &read_health(&panel)["reviewers"]["r1"];
    assert_eq!(
        (&reviewer["cause"], &reviewer["today"]["runs"]),
        (&Value::Null, &json!(2))
    );

    let written = || {
        panel
            .world
            .path("panel.d/health.json")
            .metadata()
            .unwrap()
            .modified()
            .unwrap()
    };
    let before = written();
    std::thread::sleep(std::time::Duration::from_millis(2500));
    assert_eq!(written(), before);
}
