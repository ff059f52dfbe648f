//! What `doctor` says about the forge.

use std::fs;

use serde_json::{Value, json};
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;

/// Returns the name and the result of each finding about the forge.
fn about_forge(data: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    for finding in data["findings"].as_array().unwrap() {
        let check = finding["check"].as_str().unwrap();
        if check.starts_with("forge-") {
            lines.push(format!("{check} {}", finding["standing"].as_str().unwrap()));
        }
    }
    lines
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_doctor_reads_the_forges_rules_and_names_the_reads_that_fail() {
    let mut hosted = Hosted::on(Host::own_gitea(), &[]);
    let app = hosted.solo.app.clone();
    let allow_fast_forward = |is_allowed: bool| {
        let body = json!({"has_pull_requests": true, "allow_fast_forward_only_merge": is_allowed});
        hosted.ann.api("PATCH", &hosted.project.path(""), body);
    };
    allow_fast_forward(false);
    assert_eq!(
        about_forge(&app.ok(&["doctor"])),
        ["forge-api proven", "forge-status proven", "forge-ci proven"]
    );

    allow_fast_forward(true);
    hosted.project.unprotect("main");
    assert_eq!(
        about_forge(&app.ok(&["doctor"])),
        [
            "forge-api proven",
            "forge-status missing",
            "forge-direct-pushes missing",
            "forge-fast-forward missing",
            "forge-ci proven"
        ]
    );

    let narrow = hosted.write_token(&["write:repository", "read:user"]);
    let file = hosted.solo.panel().join("forge/token");
    let token = fs::read(&file).unwrap();
    fs::write(&file, &narrow).unwrap();
    let run = app.run(&["doctor"]);
    assert_eq!(run.code, 7, "{run:?}");
    assert!(run.out.contains("cannot read comments"), "{run:?}");
    assert!(!run.out.contains(&narrow));
    fs::write(&file, token).unwrap();

    hosted.host.gitea_mut().stop();
    let envelope = app.no(7, "NOT_SOUND", &["doctor"]);
    assert_eq!(about_forge(&envelope["data"]), ["forge-api not-testable"]);
    assert_eq!(envelope["hint"], "run this again when the forge responds");
    hosted.host.gitea_mut().restart();
    hosted.solo.wait(|| app.run(&["doctor"]).code == 0);
}

#[test]
fn a_new_token_cures_one_that_is_invalid_missing_or_a_maintainers() {
    let hosted = Hosted::new(&["--maintainer=bob"]);
    let solo = &hosted.solo;
    let file = solo.panel().join("forge/token");
    let follow_hint = |finding: &str, options: &[&str]| {
        let error = solo.app.no(7, "NOT_SOUND", &["doctor"]);
        assert!(
            about_forge(&error["data"]).contains(&finding.to_owned()),
            "{error}"
        );
        let command = format!("git quorum start {} FILE", options.join(" "));
        assert!(
            error["hint"].as_str().unwrap().ends_with(&command),
            "{error}"
        );
        solo.start(&[options, &["../token"]].concat());
        solo.wait(|| solo.app.run(&["doctor"]).code == 0);
    };

    fs::write(&file, "0".repeat(40)).unwrap();
    follow_hint("forge-api missing", &["--pull-requests", "--token-file"]);
    fs::write(&file, &hosted.bob.token).unwrap();
    follow_hint("forge-maintainers missing", &["--token-file"]);
    fs::remove_file(&file).unwrap();
    follow_hint("forge-api not-testable", &["--token-file"]);
}
