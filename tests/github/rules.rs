//! Settings, rulesets, classic protection and permissions.

use git_quorum_forge::Answer::{No, Unknown, Yes};
use git_quorum_forge::MergeMethod::{Merge, Rebase, Squash};
use git_quorum_forge::{Account, Answer, Error, Repository, Rules};
use serde_json::{Value, json};

use crate::mock::{Mock, Reply, user};

fn rules(requests: Answer, statuses: &[&str], up_to_date: Answer, queue: Answer) -> Rules {
    Rules {
        requires_requests: requests,
        required_statuses: Some(statuses.iter().map(|name| name.to_string()).collect()),
        requires_up_to_date: up_to_date,
        has_merge_queue: queue,
    }
}

fn status_rule(context: &str, is_strict: bool) -> Value {
    let parameters = json!({
        "required_status_checks": [{ "context": context }],
        "strict_required_status_checks_policy": is_strict,
    });
    json!({ "type": "required_status_checks", "ruleset_id": 1, "parameters": parameters })
}

fn classic() -> Option<Value> {
    Some(json!({
        "required_status_checks": { "strict": true, "contexts": ["ci"] },
        "required_pull_request_reviews": {},
    }))
}

#[test]
fn an_unprotected_or_missing_branch_has_no_rules() {
    let mock = Mock::start();
    assert_eq!(mock.forge.rules("main"), Ok(rules(No, &[], No, No)));
    assert_eq!(mock.forge.rules("release/1"), Ok(rules(No, &[], No, No)));
}

#[test]
fn rulesets_are_read_without_being_an_administrator() {
    let mock = Mock::start();
    mock.state().is_admin = false;
    mock.state().rules = vec![
        json!({ "type": "deletion" }),
        json!({ "type": "pull_request", "parameters": {} }),
        status_rule("git-quorum", true),
    ];
    let expected = rules(Yes, &["git-quorum"], Yes, No);
    assert_eq!(mock.forge.rules("main"), Ok(expected));
    mock.state().rules = vec![json!({ "type": "merge_queue", "parameters": {} })];
    assert_eq!(mock.forge.rules("main"), Ok(rules(Yes, &[], No, Yes)));
}

#[test]
fn classic_protection_adds_to_the_rulesets() {
    let mock = Mock::start();
    mock.state().protection = classic();
    mock.state().rules = vec![status_rule("lint", false), status_rule("ci", false)];
    let expected = rules(Yes, &["ci", "lint"], Yes, No);
    assert_eq!(mock.forge.rules("main"), Ok(expected));
}

#[test]
fn what_only_an_administrator_sees_is_unknown_to_others() {
    let mock = Mock::start();
    mock.state().protection = classic();
    mock.state().is_admin = false;
    let expected = Ok(rules(Unknown, &["ci"], Unknown, No));
    assert_eq!(mock.forge.rules("main"), expected);
    let refusal = Reply::failure(403, "Resource not accessible by personal access token");
    mock.reply_once("repos/get-branch-protection", refusal);
    assert_eq!(mock.forge.rules("main"), expected);
}

#[test]
fn a_failed_question_about_the_queue_does_not_mean_that_there_is_none() {
    let mock = Mock::start();
    mock.state().protection = classic();
    let queue_after = |error: &str| {
        let data = json!({ "repository": { "mergeQueue": null } });
        let body = json!({ "data": data, "errors": [{ "type": error }] });
        mock.reply_once("graphql", Reply::new(200, body));
        mock.forge.rules("main").map(|rules| rules.has_merge_queue)
    };
    assert_eq!(queue_after("FORBIDDEN"), Ok(Unknown));
    for error in ["RATE_LIMIT", "RATE_LIMITED"] {
        assert_eq!(queue_after(error), Err(Error::BudgetSpent));
    }
}

#[test]
fn a_plan_without_rulesets_has_none_but_other_refusals_are_errors() {
    let mock = Mock::start();
    let fail = |operation, status, text| mock.reply_once(operation, Reply::failure(status, text));
    let upgrade = "Upgrade to GitHub Pro or make this repository public to enable this feature.";
    assert_eq!(mock.forge.plan_has_rules("main"), Ok(true));
    fail("repos/get-branch-rules", 403, upgrade);
    assert_eq!(mock.forge.plan_has_rules("main"), Ok(false));
    fail("repos/get-branch-rules", 403, upgrade);
    assert_eq!(mock.forge.rules("main"), Ok(rules(No, &[], No, No)));

    fail("repos/get-branch-rules", 403, "Resource not accessible");
    let refused = mock.forge.rules("main");
    assert!(matches!(refused, Err(Error::Forbidden { .. })));

    for operation in ["repos/get-branch-rules", "repos/get-branch", "repos/get"] {
        fail(operation, 404, "Not Found");
    }
    assert_eq!(mock.forge.rules("main"), Err(Error::NotFound));
}

#[test]
fn the_merge_methods_are_those_that_settings_and_rules_allow() {
    let mock = Mock::start();
    let expected = Repository {
        url: format!("{}/acme/app", mock.state().site),
        default_branch: "main".into(),
        merge_methods: vec![Squash, Merge, Rebase],
        allows_fast_forward: false,
        may_push: true,
    };
    assert_eq!(
        mock.forge.settings_url(),
        expected.url.clone() + "/settings/rules"
    );
    assert_eq!(mock.forge.repository(), Ok(expected));

    let methods = || mock.forge.repository().unwrap().merge_methods;
    for (setting, rest) in [
        ("allow_squash_merge", [Merge, Rebase]),
        ("allow_merge_commit", [Squash, Rebase]),
        ("allow_rebase_merge", [Squash, Merge]),
    ] {
        mock.state().repository[setting] = json!(false);
        assert_eq!(methods(), rest);
        mock.state().repository[setting] = json!(true);
    }

    let parameters = json!({ "allowed_merge_methods": ["rebase"] });
    mock.state().rules = vec![json!({ "type": "pull_request", "parameters": parameters })];
    assert_eq!(methods(), [Rebase]);
    mock.state().rules = vec![json!({ "type": "required_linear_history" })];
    assert_eq!(methods(), [Squash, Rebase]);
    mock.state().rules.clear();
    mock.state().protection = Some(json!({ "required_linear_history": { "enabled": true } }));
    assert_eq!(methods(), [Squash, Rebase]);
}

#[test]
fn write_access_belongs_to_an_id_and_not_to_a_name() {
    let mock = Mock::start();
    mock.state().collaborators = vec![
        (user(1, "owner"), "admin"),
        (user(2, "ann"), "write"),
        (user(3, "bob"), "read"),
        (user(4, "renovate[bot]"), "none"),
    ];
    let cases = [
        ("1", "owner", Yes),
        ("2", "ann", Yes),
        ("3", "bob", No),
        ("4", "renovate[bot]", Unknown),
        ("5", "ann", Unknown),
        ("6", "renamed", Unknown),
    ];
    for (id, login, expected) in cases {
        let account = Account {
            id: id.into(),
            login: login.into(),
        };
        assert_eq!(mock.forge.may_write(&account), Ok(expected), "{account:?}");
    }
}
