//! The long stories that go with `tests/program/requests/start.rs`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use serde_json::{Value, json};
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::{Hosted, MODE, REVIEWERS, STATUS};
use testutils::fixtures::solo::Solo;
use testutils::fixtures::solo::terminal::converse;

/// Merges a request on whose head these statuses have succeeded.
fn merge_with(hosted: &Hosted, branch: &str, statuses: &[&str]) {
    let (number, head) = hosted.request(branch, branch, "fine\n");
    for name in statuses {
        hosted
            .project
            .post_status(&hosted.ann, &head, name, "success");
    }
    hosted.project.merge(&hosted.ann, number, "squash");
}

/// Commits tests that `start` finds, and that fail.
fn add_failing_tests(hosted: &Hosted) {
    let makefile = ".PHONY: test\ntest:\n\tfalse\n";
    hosted
        .project
        .commit(&hosted.ann, "main", "Makefile", makefile);
}

/// Returns the files below the user's home that contain a text.
fn files_with(solo: &Solo, text: &str) -> Vec<String> {
    let found = solo.sh(&format!(
        "grep -rlF --exclude=git-quorum {text} ../home .git"
    ));
    found.out.lines().map(str::to_owned).collect()
}

#[test]
#[cfg_attr(not(all(has_gitea, has_landlock)), ignore = "needs gitea and Landlock")]
fn a_new_panel_begins_at_the_forges_value_and_expects_what_its_workflows_say() {
    let hosted = Hosted::unstarted_on(Host::SharedGitea);
    let solo = &hosted.solo;
    let token = hosted.write_token(&["write:repository", "write:issue", "read:user"]);
    add_failing_tests(&hosted);
    merge_with(&hosted, "one", &["build", "lint", "coverage", "docs"]);
    merge_with(&hosted, "two", &["build", "lint", "coverage"]);
    for (file, trigger) in [
        ("code.yml", "pull_request: {paths: ['src/**']}"),
        ("release.yml", "push: {tags: ['v*']}"),
    ] {
        let path = format!(".github/workflows/{file}");
        let text = format!("on:\n  {trigger}\n");
        hosted.project.commit(&hosted.ann, "main", &path, &text);
    }
    hosted.project.protect("main", &[]);
    // The clone lacks what the forge has, and has a commit of its own.
    solo.app.commit("unpushed", "mine\n");
    let tip = hosted.project.tip("main").unwrap();

    let options = ["--auto-merge=dependabot/*", "--ignore-ci=coverage"];
    let run = solo.app.run(&hosted.start_args(&options));
    assert_eq!(run.code, 0, "{run:?}");
    let page = hosted.project.address().web_url();
    let shown = run.out.replace(&page, "FORGE/ann/app");
    let (shown, rest) = shown.split_once("Dashboard: ").unwrap();
    let (_, tried) = rest.split_once('\n').unwrap();
    let claim = tried.strip_prefix("Tried: both reviewers answer, and neither can ");
    if cfg!(has_landlock_sockets) {
        assert!(claim.unwrap().starts_with("read a key.\n"), "{tried}");
    } else {
        assert!(claim.unwrap().starts_with("open a key file.\n"), "{tried}");
    }
    insta::assert_snapshot!(shown, @r#"
    Pull requests for main are now reviewed by a and b. Expected CI: depending on the changed paths, code.yml; the outside statuses that appear.
    Findings are posted on the forge. To enforce them, require the status "git-quorum": FORGE/ann/app/settings/branches
    Not expected, and ignored even after a failure: coverage.
    The panel merges the cleared requests from dependabot/*.
    The ledger is published on the forge, with the text of all findings. --no-publish-ledger ends that.
    Pull request #3 adds the agents' command to AGENTS.md: FORGE/ann/app/pulls/3
    Once the panel has reviewed it, approve it and then merge it: git quorum next
    "#);

    let charter = hosted.charter();
    let branches = json!([{"ref": "refs/heads/main", "start": tip}]);
    assert_eq!(
        charter["forge"],
        json!({"accounts": [], "branches": branches})
    );
    let checks = charter["rules"]["checks"].as_array().unwrap();
    assert_eq!(checks.len(), 1, "{checks:?}");
    assert_eq!(checks[0]["name"], "ci");
    assert_eq!(checks[0]["not_author"], false);
    let members = charter["members"].as_array().unwrap().iter();
    let holders = members.filter(|it| it["roles"].to_string().contains("forge-ci"));
    assert_eq!(
        Vec::from_iter(holders.map(|it| &it["name"])),
        ["forge", "owner"]
    );

    assert_eq!(hosted.project.tip("main").unwrap(), tip);
    assert_eq!(solo.main(), tip);
    let own = hosted.project.tip("git-quorum-start").unwrap();
    assert_eq!(
        solo.app.git(&["diff", "--name-only", &tip, &own]),
        ".quorum/ledger\nAGENTS.md"
    );

    let kept = solo.panel().join("forge/token");
    assert_eq!(fs::metadata(&kept).unwrap().permissions().mode() & 0o077, 0);
    let found = files_with(solo, &token);
    assert!(
        matches!(&found[..], [one] if one.ends_with("/forge/token")),
        "{found:?}"
    );
    assert!(!run.err.contains(&token));
    assert!(run.err.contains("(build, docs, lint)"), "{run:?}");
    assert!(run.err.contains("commits that the forge lacks"), "{run:?}");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn each_missing_permission_is_named_and_nothing_is_created() {
    let hosted = Hosted::unstarted_on(Host::SharedGitea);
    let solo = &hosted.solo;
    let refusal = || {
        let envelope = solo.app.no(1, "ACCESS_DENIED", &hosted.start_args(&[]));
        envelope["message"].as_str().unwrap().to_owned()
    };
    hosted.write_token(&["write:repository"]);
    let message = refusal();
    for permission in ["permission read:user", "permission write:issue"] {
        assert!(message.contains(permission), "{message}");
    }
    hosted.write_token(&["read:repository", "write:issue", "read:user"]);
    assert!(refusal().contains("permission write:repository, to write"));
    hosted.write_token(&["write:repository", "read:issue", "read:user"]);
    assert!(refusal().contains("permission write:issue, to write"));
    fs::write(solo.world.path("token"), "expired\n").unwrap();
    assert!(refusal().contains("does not accept the token"));

    let without = solo.start_args(&[MODE[0], REVIEWERS[0]]);
    let envelope = solo.app.no(2, "USAGE", &without);
    assert!(envelope["hint"].as_str().unwrap().contains("--token-file"));
    assert!(!solo.home().join("panels").exists());
}

#[test]
fn without_ci_the_tests_are_local_and_a_failed_trial_is_repeated_from_the_forges_new_value() {
    let hosted = Hosted::unstarted();
    let solo = &hosted.solo;
    hosted.instruct_agents();
    let args = hosted.start_args(&["--check=test -e fixed"]);
    let run = solo.app.run(&args);
    assert_eq!(run.code, 6, "{run:?}");

    let tip = hosted.project.commit(&hosted.ann, "main", "fixed", "yes\n");
    let started = solo.start(&[]);
    assert_eq!(started["pull_requests"]["expected"], json!([]));
    assert_eq!(started["pull_requests"]["own_request"], Value::Null);
    let charter = hosted.charter();
    assert_eq!(charter["forge"]["branches"][0]["start"], tip);
    assert_eq!(charter["rules"]["checks"][0]["name"], "ci");
    assert_eq!(charter["rules"]["checks"][1]["name"], "tests");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_later_run_changes_the_options_and_the_token_and_needs_no_forge_otherwise() {
    let mut hosted = Hosted::unstarted_on(Host::own_gitea());
    hosted.instruct_agents();
    let tip = hosted.project.tip("main").unwrap();
    hosted
        .project
        .post_status(&hosted.ann, &tip, "build", "success");
    hosted.project.protect("main", &[STATUS]);
    let args = hosted.start_args(&["--mention=@copilot", "--expect=build, biuld"]);
    let (started, notes) = hosted.solo.app.noted(&args);
    assert_eq!(
        started["pull_requests"]["expected"],
        json!(["build", "biuld"])
    );
    assert_eq!(started["pull_requests"]["status_required"], true);
    assert!(notes.contains("(nearest: build)"), "{notes}");

    let token = hosted.write_token(&["write:repository", "write:issue", "read:user"]);
    let kept = hosted.solo.panel().join("forge/token");
    hosted.solo.app.no(2, "NOT_CONFIRMED", &["start", MODE[1]]);
    assert!(!fs::read_to_string(&kept).unwrap().contains(&token));
    let changes = &hosted.solo.start(&[MODE[1]])["changes"];
    assert_eq!(
        *changes,
        json!(["The panel gets a new token for the forge."])
    );
    assert_eq!(fs::read_to_string(&kept).unwrap().trim(), token);

    hosted.host.gitea_mut().stop();
    let solo = &hosted.solo;
    // The settings of 0.4.0 have no rule.
    let old = hosted.settings_text().replace("await_ci", "# await_ci");
    fs::write(solo.panel().join("panel.toml"), old).unwrap();
    let (started, notes) = solo.app.noted(&solo.start_args(&["--ignore-ci=biuld"]));
    assert_eq!(started["pull_requests"]["expected"], json!(["build"]));
    assert!(notes.contains("were not compared"), "{notes}");
    solo.app.ok(&["stop"]);
    let (_, notes) = solo.app.noted(&["start"]);
    assert!(notes.contains("start --pull-requests"), "{notes}");
    solo.start(&["--expect=", "--mention=", "--no-publish-ledger"]);
    assert_eq!(hosted.charter()["rules"]["checks"][0]["name"], "ci");
    let settings = hosted.settings_text();
    assert!(!settings.contains("@copilot") && settings.contains("publish_ledger = false"));
    solo.app.no(2, "USAGE", &solo.start_args(&["--no-mirror"]));
    solo.app
        .no(2, "USAGE", &solo.start_args(&["--expect", STATUS]));
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn a_person_is_offered_the_mode_and_the_token_of_gh() {
    let hosted = Hosted::unstarted();
    let solo = &hosted.solo;
    hosted.project.protect("main", &[]);
    fs::create_dir(solo.world.path("bin")).unwrap();
    let token = solo.world.path("token");
    solo.world
        .script("bin/gh", &format!("cat {}", token.display()));
    let line = "git quorum start --port 0 --reviewer a=../review.sh";

    let declined = [("instead? [y/N] ", "y"), ("token of gh? [y/N] ", "n")];
    let shown = converse(solo, line, &declined);
    assert!(shown.contains("needs a token"), "{shown}");

    let tip = hosted.project.tip("main").unwrap();
    hosted
        .project
        .post_status(&hosted.ann, &tip, "build", "success");
    let answers = [
        ("instead? [y/N] ", "y"),
        ("token of gh? [y/N] ", "y"),
        ("wait for? ", "build"),
        ("edits the tests. [y/N] ", "y"),
        ("New passphrase: ", "sesame"),
        ("The same again: ", "sesame"),
    ];
    let shown = converse(solo, line, &answers);
    for part in ["No tests will run on this machine", "are now reviewed by a"] {
        assert!(shown.contains(part), "{shown}");
    }
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_maintainer_is_a_writer_who_never_shares_the_panels_account() {
    let hosted = Hosted::unstarted_on(Host::SharedGitea);
    let solo = &hosted.solo;
    hosted.instruct_agents();
    let refuses = |option: &str, why: &str| {
        let envelope = solo.app.no(2, "USAGE", &hosted.start_args(&[option]));
        assert!(envelope["message"].to_string().contains(why), "{envelope}");
    };
    let requirements = || hosted.charter()["rules"]["requirements"].to_string();
    hosted.host.user("stranger");
    refuses("--maintainer=stranger", "no write access");
    refuses("--maintainer=nobody", "has no account nobody");
    refuses("--maintainer=ann", "cannot be both");

    let started = hosted.start(&["--maintainer=@Bob, bob"]);
    assert_eq!(started["pull_requests"]["maintainers"], json!(["bob"]));
    assert!(requirements().contains("forge-maintainer"));
    let doctor = solo.app.run(&["doctor", "--all"]);
    assert!(doctor.out.contains("on the forge: bob"), "{doctor:?}");
    assert!(!doctor.out.contains("`writers`"), "{doctor:?}");

    fs::write(solo.world.path("token"), &hosted.bob.token).unwrap();
    refuses("--mention=", "cannot be both");
    hosted.start(&["--remove-maintainer=BOB"]);
    assert!(!requirements().contains("forge-maintainer"));

    solo.start(&["--maintainer=ann"]);
    solo.app.sync();
    let audit = solo.app.ok(&["audit"]);
    let lists = audit["maintainers"].as_array().unwrap().iter();
    let logins = Vec::from_iter(lists.map(|it| it["accounts"][0]["login"].as_str()));
    assert_eq!(logins, [Some("bob"), None, Some("ann")]);
    assert!(requirements().contains("forge-maintainer"));
}
