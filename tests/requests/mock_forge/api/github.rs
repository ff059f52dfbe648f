//! The same state in the form of GitHub's API, as far as an App needs it to clear a request.
//!
//! Each call and response must match GitHub's OpenAPI description. There are no rules, no CI, no
//! reviews and no GraphQL. The adapter's own tests cover those, and check the App's signature.

#[path = "../../../../crates/forge/tests/github/openapi.rs"]
mod openapi;

use std::time::{Duration, SystemTime};

use serde_json::{Value, json};

use super::{Api, Call, Pull, Request, Response, account, account_named, timestamp};

/// The account of the installed App.
pub const APP: &str = "panel[bot]";

/// The fields that GitHub shares with Gitea.
const OF_PULL: &str = "number html_url title body user state draft updated_at merged_at \
                       merge_commit_sha";
const OF_COMMENT: &str = "id html_url body user created_at updated_at";
const OF_STATUS: &str = "id context description target_url";

impl Api {
    /// Answers a call of a path below `/api/v3`.
    pub fn respond_as_github(&mut self, path: &str, request: &Request) -> Response {
        let Some(token) = request.token() else {
            return Response::error(401, "Requires authentication");
        };
        let target = format!("{path}?{}", request.url.query().unwrap_or_default());
        let body: Value = serde_json::from_slice(&request.body).unwrap_or_default();
        let route = openapi::Call::parse(&request.method, &target, body).expect(&target);
        let answer = match (route.operation, &self.holder_of(&token)) {
            ("apps/get-repo-installation", None) => Some(json!({"id": 1, "app_slug": "panel"})),
            ("apps/create-installation-access-token", None) => Some(json!({
                "token": self.log_in(APP).token,
                "expires_at": timestamp(SystemTime::now() + Duration::from_secs(3600)),
                "permissions": {"contents": "write"},
            })),
            (_, None) => return Response::error(401, "Bad credentials"),
            ("users/get-authenticated", Some(user)) if user.name == APP => {
                return Response::error(403, "Resource not accessible by integration");
            }
            (_, Some(user)) => self.carry_out(&route, &Call::new(user, request)),
        };
        let Some(mut answer) = answer else {
            return Response::error(404, "Not Found");
        };
        let status = if request.method == "POST" { 201 } else { 200 };
        route.complete_response(status, &mut answer).expect(&target);
        Response::new(status, &answer)
    }

    fn carry_out(&mut self, route: &openapi::Call, call: &Call) -> Option<Value> {
        let given = |name| route.parameter(name).expect(name);
        Some(match route.operation {
            "users/get-by-username" => account_named(&self.users, given("username"))?,
            "users/get-by-id" => {
                account(self.users.iter().find(|it| it.id == given("account_id"))?)
            }
            "repos/get" => json!({
                "html_url": format!("{}/ann/app", self.site),
                "owner": account_named(&self.users, "ann")?,
                "default_branch": "main",
            }),
            "repos/get-branch" => json!({"protection": {"enabled": false}}),
            "repos/get-collaborator-permission-level" => self.permission_of(given("username"))?,
            "pulls/list" => self
                .listed(call)
                .into_iter()
                .map(|it| self.github_pull(it))
                .collect(),
            "pulls/get" => {
                let pull = self.pull(given("pull_number"))?;
                let mut answer = self.github_pull(pull);
                answer["merged_by"] = json!(pull.merged_by.as_ref().map(account));
                answer
            }
            // `start` tries its permission on a request that cannot exist.
            "pulls/update" if given("pull_number") == "0" => return None,
            "issues/list-comments" => {
                let all = self.comments(given("issue_number"), None)?;
                all.as_array()?
                    .iter()
                    .map(|it| only(OF_COMMENT, it))
                    .collect()
            }
            "issues/create-comment" => {
                self.add_comment(given("issue_number"), call)?;
                route.body.clone()
            }
            "issues/update-comment" => {
                self.edit_comment(given("comment_id"), call)?;
                route.body.clone()
            }
            "repos/create-commit-status" => {
                self.add_status(given("sha"), call);
                route.body.clone()
            }
            "repos/get-combined-status-for-ref" => {
                // Without CI, all statuses have one context.
                let newest = self.statuses_of(given("ref")).first();
                json!({"statuses": Vec::from_iter(newest.map(github_status))})
            }
            "actions/list-workflow-runs-for-repo" | "checks/list-for-ref" => {
                json!({"total_count": 0})
            }
            "issues/list-events"
            | "pulls/list-reviews"
            | "repos/get-branch-rules"
            | "repos/list-activities" => json!([]),
            other => panic!("the mock lacks {other}"),
        })
    }

    fn github_pull(&self, pull: &Pull) -> Value {
        let of_gitea = self.describe(pull);
        let mut answer = only(OF_PULL, &of_gitea);
        for name in ["base", "head"] {
            let side = &of_gitea[name];
            answer[name] = json!({"ref": side["label"], "sha": side["sha"], "repo": {"id": 1}});
        }
        answer
    }
}

fn github_status(of_gitea: &Value) -> Value {
    let mut status = only(OF_STATUS, of_gitea);
    status["state"] = of_gitea["status"].clone();
    status
}

fn only(fields: &str, object: &Value) -> Value {
    fields
        .split(' ')
        .map(|it| (it, object[it].clone()))
        .collect()
}
