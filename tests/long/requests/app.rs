//! A panel that logs in as a GitHub App.

use std::fs;

use git_quorum_forge::CheckState;
use serde_json::json;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::requests::mock_forge::APP;
use testutils::fixtures::requests::mock_forge::MockForge;

/// Returns a running panel that has only the key of an App.
fn start_as_app() -> Hosted {
    let hosted = Hosted::unstarted_on(Host::Mock(MockForge::like_github()));
    let solo = &hosted.solo;
    hosted.instruct_agents();
    // Git would prefer the owner's token in the URL.
    solo.app
        .git(&["remote", "set-url", "origin", &hosted.project.url()]);
    solo.works("ssh-keygen -q -t rsa -b 2048 -m PEM -N '' -f ../app.pem");
    solo.start(&[
        "--pull-requests",
        "--app-id=7",
        "--app-key-file=../app.pem",
        "--reviewer=a=../review.sh",
        "--reviewer=b=../review.sh",
    ]);
    hosted.hurry("");
    hosted
}

#[test]
fn an_app_clears_a_request_while_its_tokens_expire_and_no_reviewer_sees_its_key() {
    let hosted = start_as_app();
    let forge = hosted.host.mock();
    let panel = hosted.solo.panel();
    let read = |file| fs::read_to_string(panel.join(file)).unwrap();
    let key = panel.join("forge/token");
    let search = format!(
        "(env; cat '{}') >\"$HOME/seen\" 2>&1 || true",
        key.display()
    );
    fs::write(panel.join("homes/a/before"), search).unwrap();

    // A visit reads the request before it comments, and Git greets the forge before it fetches.
    forge.expire_token_before("/comments");
    forge.expire_token_before("/git-upload-pack");
    let (number, head) = hosted.request("work", "code", "fine\n");
    hosted.wait_for_status(&head, CheckState::Success);
    hosted.wait_for_summary(number, &head[..7]);

    forge.expire_token_before("/git-receive-pack");
    hosted.project.merge(&hosted.bob, number, "squash");
    hosted.solo.wait(|| !forge.has_pending_expiries());
    hosted.wait_until_verified();

    let posts = hosted.forge().posts(number).unwrap();
    assert_eq!(
        Vec::from_iter(posts.iter().map(|it| &it.author.login)),
        [APP]
    );

    assert!(read("forge/token").contains("PRIVATE KEY"));
    let seen = read("homes/a/seen");
    assert_eq!(
        seen.contains("PRIVATE KEY"),
        !testutils::needs::has_landlock(),
        "{seen}"
    );
}

#[test]
fn the_hints_of_doctor_cure_a_merge_queue_and_a_status_of_another_app() {
    let hosted = start_as_app();
    let app = &hosted.solo.app;
    let mock = hosted.host.mock();
    let assert_hint = |words: &str| {
        let error = app.no(7, "NOT_SOUND", &["doctor"]);
        assert!(error["hint"].as_str().unwrap().contains(words), "{error}");
    };
    let status_from = |id: u64| {
        let checks = json!([{"context": "git-quorum", "integration_id": id}]);
        json!({"type": "required_status_checks", "parameters": {"required_status_checks": checks}})
    };

    mock.set_github_rules(vec![status_from(8), json!({"type": "merge_queue"})]);
    assert_hint("change the source");
    mock.set_github_rules(vec![status_from(7), json!({"type": "merge_queue"})]);
    assert_hint("turn the merge queue off");
    mock.set_github_rules(vec![status_from(7)]);
    hosted.solo.wait(|| app.run(&["doctor"]).code == 0);
}
