//! Carries out the operations of the API.

use serde_json::{Value, json};
use testutils::openapi::Call;

use super::{Reply, State, app, commit, user};

pub fn carry_out(state: &mut State, call: &Call) -> Reply {
    let number = call.parameter("pull_number");
    if let Some(number) = number.or(call.parameter("issue_number")) {
        return on_request(state, call, number.parse().unwrap());
    }
    match call.operation {
        "apps/get-repo-installation" => app::installation(state),
        "apps/create-installation-access-token" => app::issue_token(state, call),
        "users/get-authenticated" if state.app.is_some() => {
            Reply::failure(403, "Resource not accessible by integration")
        }
        "users/get-authenticated" => ok(user(1, "owner")),
        "users/get-by-username" | "users/get-by-id" => account(state, call),
        "issues/update-comment" | "pulls/update-review-comment" => update_comment(state, call),
        "repos/list-activities" => {
            let newest_first = state.activities.iter().rev();
            ok(newest_first
                .filter(|it| passes(call, "ref", &it["ref"]))
                .cloned()
                .collect())
        }
        "repos/get" => ok(state.repository.clone()),
        "repos/get-collaborator-permission-level" => permission(state, call),
        "repos/get-branch" => branch(state, &call.parameters["branch"]),
        "repos/get-branch-rules" if call.parameters["branch"] == "main" => ok(json!(state.rules)),
        "repos/get-branch-rules" => ok(json!([])),
        "repos/get-branch-protection" => match &state.protection {
            Some(protection) if state.is_admin => ok(protection.clone()),
            _ => not_found(),
        },
        "git/delete-ref" => delete_ref(state, &call.parameters["ref"]),
        "pulls/list" => list_pulls(state, call),
        "pulls/create" => create_pull(state, &call.body),
        "repos/create-commit-status" => create_status(state, call),
        "repos/list-commit-statuses-for-ref" => {
            let all = state.status_history.get(&call.parameters["ref"]);
            ok(all.into_iter().flatten().cloned().collect())
        }
        "repos/get-combined-status-for-ref" => {
            let all = state.statuses.get(&call.parameters["ref"]);
            counted("statuses", all.into_iter().flatten())
        }
        "checks/list-for-ref" => counted("check_runs", state.check_runs.iter()),
        "actions/list-workflow-runs-for-repo" => {
            let runs = state.runs.iter();
            let is_wanted = |run: &&Value| passes(call, "head_sha", &run["head_sha"]);
            counted("workflow_runs", runs.filter(is_wanted))
        }
        "actions/list-jobs-for-workflow-run" => {
            let run: u64 = call.parameters["run_id"].parse().unwrap();
            counted("jobs", state.jobs.iter().filter(|job| job["run_id"] == run))
        }
        "actions/download-job-logs-for-workflow-run" => {
            let job = &call.parameters["job_id"];
            if !state.logs.contains_key(job) {
                return not_found();
            }
            Reply::new(302, Value::Null).header("location", format!("{}/storage/{job}", state.site))
        }
        other => panic!("the mock lacks {other}"),
    }
}

fn on_request(state: &mut State, call: &Call, number: usize) -> Reply {
    if !(1..=state.pulls.len()).contains(&number) {
        return not_found();
    }
    match call.operation {
        "pulls/get" => ok(state.pulls[number - 1].clone()),
        "pulls/update" => {
            let pull = state.edit(number);
            pull["state"] = call.body["state"].clone();
            ok(pull.clone())
        }
        "pulls/merge" => merge(state, number, &call.body),
        "pulls/update-branch" => update_branch(state, number, &call.body),
        "pulls/create-review" => create_review(state, number, &call.body),
        "pulls/list-reviews" => ok(json!(state.reviews.entry(number).or_default())),
        "pulls/list-review-comments" => ok(json!(state.line_comments)),
        "issues/list-comments" => ok(json!(state.comments.entry(number).or_default())),
        "issues/list-events" => ok(json!(state.events.entry(number).or_default())),
        "issues/create-comment" => create_comment(state, number, &call.body),
        "issues/remove-label" => {
            let labels = state.edit(number)["labels"].as_array_mut().unwrap();
            let count = labels.len();
            labels.retain(|label| label["name"] != call.parameters["name"]);
            if labels.len() == count {
                return Reply::failure(404, "Label does not exist");
            }
            ok(json!(labels))
        }
        other => panic!("the mock lacks {other}"),
    }
}

fn ok(body: Value) -> Reply {
    Reply::new(200, body)
}

fn not_found() -> Reply {
    Reply::failure(404, "Not Found")
}

fn counted<'a>(name: &str, items: impl Iterator<Item = &'a Value>) -> Reply {
    let items: Vec<&Value> = items.collect();
    ok(json!({ "total_count": items.len(), name: items }))
}

/// Returns whether a value passes a filter that the call may lack.
fn passes(call: &Call, filter: &str, value: &Value) -> bool {
    call.parameter(filter).is_none_or(|wanted| value == wanted)
}

fn account(state: &State, call: &Call) -> Reply {
    let is_wanted = |account: &&Value| match call.parameter("username") {
        Some(login) => login.eq_ignore_ascii_case(account["login"].as_str().unwrap()),
        None => account["id"] == call.parameters["account_id"].parse::<u64>().unwrap(),
    };
    state
        .accounts
        .iter()
        .find(is_wanted)
        .cloned()
        .map_or_else(not_found, ok)
}

fn permission(state: &State, call: &Call) -> Reply {
    let login = &call.parameters["username"];
    let mut all = state.collaborators.iter();
    match all.find(|(user, _)| user["login"] == *login) {
        Some((user, permission)) => ok(json!({ "user": user, "permission": permission })),
        None => not_found(),
    }
}

fn branch(state: &State, name: &str) -> Reply {
    if !state.branches.iter().any(|branch| branch == name) {
        return Reply::failure(404, "Branch not found");
    }
    let classic = state.protection.as_ref().filter(|_| name == "main");
    let statuses = match classic.and_then(|all| all.get("required_status_checks")) {
        Some(required) => {
            json!({
                "enforcement_level": "non_admins",
                "contexts": required["contexts"],
                "checks": required.get("checks").unwrap_or(&json!([])),
            })
        }
        None => json!({ "enforcement_level": "off" }),
    };
    ok(json!({
        "name": name,
        "protected": classic.is_some() || !state.rules.is_empty(),
        "protection": { "enabled": classic.is_some(), "required_status_checks": statuses },
    }))
}

fn delete_ref(state: &mut State, name: &str) -> Reply {
    let name = name.strip_prefix("heads/").unwrap();
    if name == "main" {
        return Reply::failure(422, "Cannot delete the default branch");
    }
    let Some(index) = state.branches.iter().position(|branch| branch == name) else {
        return Reply::failure(422, "Reference does not exist");
    };
    state.branches.remove(index);
    Reply::new(204, Value::Null)
}

fn list_pulls(state: &State, call: &Call) -> Reply {
    let wanted = call.parameter("state").unwrap_or("open");
    let mut pulls = state.pulls.clone();
    pulls.retain(|pull| {
        (wanted == "all" || pull["state"] == wanted)
            && passes(call, "base", &pull["base"]["ref"])
            && passes(call, "head", &pull["head"]["label"])
    });
    let sort = call.parameter("sort").unwrap_or("created");
    if sort == "updated" {
        pulls.sort_by_key(|pull| pull["updated_at"].to_string());
    }
    let usual_direction = if sort == "created" { "desc" } else { "asc" };
    if call.parameter("direction").unwrap_or(usual_direction) == "desc" {
        pulls.reverse();
    }
    for pull in &mut pulls {
        let fields = pull.as_object_mut().unwrap();
        fields.retain(|name, _| !name.starts_with("mergeable"));
    }
    ok(json!(pulls))
}

fn create_pull(state: &mut State, body: &Value) -> Reply {
    let is_same = |pull: &Value| pull["state"] == "open" && pull["head"]["ref"] == body["head"];
    if state.pulls.iter().any(is_same) {
        let errors = json!([{ "code": "custom", "message": "A pull request already exists" }]);
        let body = json!({ "message": "Validation Failed", "errors": errors });
        return Reply::new(422, body);
    }
    let pull = state.open(body["head"].as_str().unwrap());
    pull["title"] = body["title"].clone();
    pull["body"] = body["body"].clone();
    pull["base"]["ref"] = body["base"].clone();
    Reply::new(201, pull.clone())
}

fn create_status(state: &mut State, call: &Call) -> Reply {
    let description = call.body["description"].as_str().unwrap_or_default();
    if description.chars().count() > 140 || description.chars().any(|c| c.len_utf8() == 4) {
        return Reply::failure(422, "Validation Failed");
    }
    let commit = call.parameters["sha"].clone();
    let mut posted = call.body.clone();
    posted["creator"] = user(1, "owner");
    state
        .status_history
        .entry(commit.clone())
        .or_default()
        .insert(0, posted);
    let statuses = state.statuses.entry(commit).or_default();
    statuses.retain(|status| status["context"] != call.body["context"]);
    statuses.push(call.body.clone());
    Reply::new(201, call.body.clone())
}

fn create_comment(state: &mut State, number: usize, body: &Value) -> Reply {
    state.edit(number);
    let comment = new_comment(state, state.clock, body.clone());
    let comments = state.comments.entry(number).or_default();
    comments.push(comment.clone());
    Reply::new(201, comment)
}

/// Adds the fields that GitHub gives to a comment of either kind.
fn new_comment(state: &State, id: u64, mut comment: Value) -> Value {
    comment["id"] = json!(id);
    comment["node_id"] = json!(format!("C_{id}"));
    comment["user"] = user(1, "owner");
    comment["created_at"] = json!(state.now());
    comment["updated_at"] = json!(state.now());
    comment
}

fn update_comment(state: &mut State, call: &Call) -> Reply {
    let id: u64 = call.parameters["comment_id"].parse().unwrap();
    let now = state.now();
    let comments: Vec<&mut Value> = match call.operation {
        "issues/update-comment" => state.comments.values_mut().flatten().collect(),
        _ => state.line_comments.iter_mut().collect(),
    };
    let Some(comment) = comments.into_iter().find(|it| it["id"] == id) else {
        return not_found();
    };
    comment["body"] = call.body["body"].clone();
    comment["updated_at"] = json!(now);
    state.edited.push(comment["node_id"].clone());
    ok(comment.clone())
}

fn create_review(state: &mut State, number: usize, body: &Value) -> Reply {
    let comments = body["comments"].as_array().cloned().unwrap_or_default();
    let is_in_diff = |comment: &Value| {
        comment["path"] == "a.rs" && (1..=10).contains(&comment["line"].as_u64().unwrap())
    };
    let refusal = |reason| {
        let body = json!({ "message": "Unprocessable Entity", "errors": [reason] });
        Reply::new(422, body)
    };
    let mut earlier = state.reviews.get(&number).into_iter().flatten();
    if earlier.any(|it| it["state"] == "PENDING" && it["user"]["id"] == 1) {
        return refusal("User can only have one pending review per pull request");
    }
    if !comments.iter().all(is_in_diff) {
        return refusal("Line could not be resolved");
    }
    if body["body"].as_str().unwrap().chars().count() > 65_536 {
        return refusal("Body is too long");
    }
    state.edit(number);
    for mut comment in comments {
        comment["pull_request_review_id"] = json!(state.clock);
        let id = (1 << 32) + state.line_comments.len() as u64;
        state.line_comments.push(new_comment(state, id, comment));
    }
    let review = json!({
        "id": state.clock,
        "user": user(1, "owner"),
        "state": if body["event"] == "COMMENT" { "COMMENTED" } else { "PENDING" },
        "submitted_at": state.now(),
        "commit_id": body["commit_id"],
        "body": body["body"],
    });
    let reviews = state.reviews.entry(number).or_default();
    reviews.push(review.clone());
    ok(review)
}

fn merge(state: &mut State, number: usize, body: &Value) -> Reply {
    let pull = &state.pulls[number - 1];
    if body
        .get("sha")
        .is_some_and(|sha| *sha != pull["head"]["sha"])
    {
        return Reply::failure(409, "Head branch was modified.");
    }
    let readiness = pull["mergeable_state"].as_str().unwrap();
    if pull["state"] != "open" || readiness == "dirty" {
        return Reply::failure(405, "Pull Request is not mergeable");
    }
    if matches!(readiness, "blocked" | "behind") && !state.is_admin {
        return Reply::failure(405, "Required status check \"ci\" is expected.");
    }
    state.merges.push(body["merge_method"].clone());
    ok(json!({ "merged": true, "sha": state.merge(number)["merge_commit_sha"] }))
}

fn update_branch(state: &mut State, number: usize, body: &Value) -> Reply {
    let pull = &state.pulls[number - 1];
    let expected = body.get("expected_head_sha");
    if expected.is_some_and(|sha| *sha != pull["head"]["sha"]) {
        return Reply::failure(422, "expected head sha didn't match current head ref.");
    }
    if pull["mergeable_state"] == "dirty" {
        return Reply::failure(422, "merge conflict between base and head");
    }
    let pull = state.edit(number);
    pull["head"]["sha"] = json!(commit(2000 + number));
    pull["mergeable_state"] = json!("clean");
    Reply::new(202, json!({ "message": "Updating pull request branch." }))
}
