//! Merging, and updating and deleting branches.

use git_quorum_forge::{
    CheckState, Error, MergeMethod, MergeOutcome, Result, Status, UpdateOutcome,
};
use serde_json::json;

use crate::mock::{Mock, Reply, commit};

fn with_request(mergeable_state: &str) -> Mock {
    let mock = Mock::start();
    mock.state().open("a/b#c")["mergeable_state"] = json!(mergeable_state);
    mock
}

fn merge(mock: &Mock) -> Result<MergeOutcome> {
    mock.forge.merge(1, &commit(1), MergeMethod::Squash)
}

fn merged() -> Result<MergeOutcome> {
    let commit = commit(1001);
    Ok(MergeOutcome::Merged { commit })
}

/// Returns why the request is not merged.
fn refusal(mock: &Mock) -> String {
    let outcome = merge(mock);
    assert!(mock.state().merges.is_empty());
    match outcome {
        Ok(MergeOutcome::Refused { message }) => message,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_request_that_meets_the_rules_is_merged_with_the_given_method() {
    let cases = [
        ("clean", MergeMethod::Squash, "squash"),
        ("unstable", MergeMethod::Merge, "merge"),
        ("has_hooks", MergeMethod::Rebase, "rebase"),
    ];
    for (state, method, name) in cases {
        let mock = with_request(state);
        assert_eq!(mock.forge.merge(1, &commit(1), method), merged());
        assert_eq!(mock.state().merges, [name]);
    }
}

#[test]
fn an_administrators_token_bypasses_no_rule() {
    assert!(refusal(&with_request("blocked")).contains("rule"));
    assert!(refusal(&with_request("unknown")).contains("not yet"));
    assert!(refusal(&with_request("dirty")).contains("conflicts"));
    assert_eq!(merge(&with_request("behind")), Ok(MergeOutcome::Behind));
}

#[test]
fn a_blocked_merge_names_the_rules_but_no_status_that_has_passed() {
    let mock = with_request("blocked");
    let reviews = json!({ "required_approving_review_count": 2 });
    mock.state().rules = vec![json!({ "type": "pull_request", "parameters": reviews })];
    assert!(refusal(&mock).ends_with("Candidates: 2 writers must approve."));

    mock.state().protection = Some(json!({
        "required_status_checks": { "contexts": ["git-quorum", "licence"] },
        "required_conversation_resolution": { "enabled": true },
    }));
    let ours = Status {
        context: "git-quorum".to_owned(),
        state: CheckState::Success,
        ..Status::default()
    };
    mock.forge.post_status(&commit(1), &ours).unwrap();
    assert!(
        refusal(&mock)
            .ends_with("approve; all threads must be resolved; the check licence must pass.")
    );
}

#[test]
fn a_blocked_merge_names_no_job_that_has_passed_or_was_skipped() {
    let mock = with_request("blocked");
    let names = ["success", "skipped", "neutral", "failure"];
    mock.state().protection = Some(json!({ "required_status_checks": { "contexts": names } }));
    for name in names {
        mock.state().check_runs.push(json!({
            "name": name,
            "status": "completed",
            "conclusion": name,
            "app": { "slug": "github-actions" },
        }));
    }
    let namesake = Status {
        context: "failure".to_owned(),
        state: CheckState::Success,
        ..Status::default()
    };
    mock.forge.post_status(&commit(1), &namesake).unwrap();
    assert_eq!(
        refusal(&mock),
        "A rule of the branch is not met. The request's merge box names it. \
         Candidates: the check failure must pass."
    );
}

#[test]
fn every_rule_is_a_candidate_unless_it_is_known_to_block_no_merge() {
    let mock = with_request("blocked");
    let team = json!({
        "file_patterns": ["*"],
        "minimum_approvals": 1,
        "reviewer": { "id": 1, "type": "Team" },
    });
    mock.state().rules = vec![
        json!({ "type": "deletion" }),
        json!({ "type": "license_compliance_scanning" }),
        json!({ "type": "pull_request", "parameters": { "required_reviewers": [team] } }),
    ];
    let message = refusal(&mock);
    let candidates = "Candidates: the required teams must approve; \
                      the rule license_compliance_scanning must be met.";
    assert!(message.ends_with(candidates), "{message}");
}

/// As in Kodiak 923.
#[test]
fn a_request_in_a_stack_is_left_to_a_person() {
    let mock = with_request("clean");
    mock.state().edit(1)["stack"] = json!({ "base": { "ref": "main", "sha": commit(0) } });
    assert!(refusal(&mock).contains("a person has to merge it"));
}

#[test]
fn a_merge_queue_is_not_bypassed() {
    let by_ruleset = with_request("clean");
    by_ruleset.state().rules = vec![json!({ "type": "merge_queue" })];
    assert!(refusal(&by_ruleset).contains("merge queue"));

    let classic = with_request("clean");
    classic.state().protection = Some(json!({}));
    classic.state().has_classic_queue = true;
    assert!(refusal(&classic).contains("merge queue"));
}

#[test]
fn a_draft_or_closed_request_is_not_merged() {
    let mock = with_request("clean");
    mock.state().edit(1)["draft"] = json!(true);
    assert!(refusal(&mock).contains("draft"));
    mock.forge.close_request(1).unwrap();
    assert!(refusal(&mock).contains("closed"));
}

/// As in homu 215.
#[test]
fn a_head_that_moves_at_the_last_moment_is_not_merged() {
    let mock = with_request("clean");
    mock.after("pulls/get", |state| {
        state.edit(1)["head"]["sha"] = json!(commit(9));
    });
    assert_eq!(merge(&mock), Ok(MergeOutcome::HeadMoved));
    assert!(mock.state().merges.is_empty());
    mock.state().merge(1);
    assert_eq!(merge(&mock), Ok(MergeOutcome::HeadMoved));
}

/// As in strands-labs/robots 2538, where the request lagged behind its branch for hours.
#[test]
fn a_conflict_status_for_an_unchanged_head_is_a_refusal_with_its_reason() {
    let mock = with_request("clean");
    let reason = "Head branch is out of date. Review and try the merge again.";
    mock.reply_once("pulls/merge", Reply::failure(409, reason));
    assert_eq!(refusal(&mock), reason);
}

/// As in Kodiak 397.
#[test]
fn a_merge_whose_response_was_lost_is_found_and_not_repeated() {
    let mock = with_request("clean");
    mock.reply_once("pulls/merge", Reply::failure(500, "Server Error"));
    mock.after("pulls/merge", |state| {
        state.merge(1);
    });
    assert!(matches!(merge(&mock), Err(Error::Server { .. })));
    mock.take_calls();
    assert_eq!(merge(&mock), merged());
    assert_eq!(mock.take_calls(), [("pulls/get", 200)]);
}

#[test]
fn a_refusal_is_explained_by_what_changed_meanwhile() {
    let behind = with_request("clean");
    behind.state().is_admin = false;
    behind.after("pulls/get", |state| {
        state.edit(1)["mergeable_state"] = json!("behind");
    });
    assert_eq!(merge(&behind), Ok(MergeOutcome::Behind));

    let by_hand = with_request("clean");
    by_hand.after("pulls/get", |state| {
        state.merge(1);
    });
    assert_eq!(merge(&by_hand), merged());

    let other = with_request("clean");
    other.reply_once("pulls/merge", Reply::failure(405, "No squash merges."));
    assert_eq!(refusal(&other), "No squash merges.");
}

#[test]
fn a_branch_is_updated_only_from_the_given_head() {
    let mock = with_request("behind");
    let update = |head| mock.forge.update_branch(1, &commit(head));
    assert_eq!(update(9), Ok(UpdateOutcome::HeadMoved));
    assert_eq!(update(1), Ok(UpdateOutcome::Accepted));
    assert_eq!(mock.forge.request(1).unwrap().head, commit(2001));

    mock.state().edit(1)["mergeable_state"] = json!("dirty");
    let message = "merge conflict between base and head".into();
    assert_eq!(update(2001), Ok(UpdateOutcome::Refused { message }));
}

#[test]
fn deleting_a_branch_succeeds_only_if_it_is_gone() {
    let mock = with_request("clean");
    mock.reply_once("git/delete-ref", Reply::failure(404, "Not Found"));
    assert_eq!(mock.forge.delete_branch("a/b#c"), Err(Error::NotFound));
    assert_eq!(mock.forge.delete_branch("a/b#c"), Ok(()));
    assert_eq!(mock.forge.delete_branch("a/b#c"), Ok(()));
    let refused = mock.forge.delete_branch("main");
    assert!(matches!(refused, Err(Error::Refused { .. })), "{refused:?}");
    assert_eq!(mock.state().branches, ["main"]);
}
