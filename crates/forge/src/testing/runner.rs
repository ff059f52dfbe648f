//! A runner that takes real jobs from Gitea, and ends them as a test says. It runs nothing.

use serde_json::{Value, json};

use super::user::call_with;
use super::{Project, eventually};

const SERVICE: &str = "/api/actions/runner.v1.RunnerService";

/// The runner of one repository, for jobs with `runs-on: mock`.
pub struct Runner {
    site: String,
    headers: [(&'static str, String); 2],
}

/// A job that the runner has taken.
#[derive(Debug)]
pub struct Task {
    id: Value,
    /// The branch that was pushed, without `refs/heads/`.
    pub branch: String,
    /// The commit under test.
    pub commit: String,
    /// The value of the branch before the push.
    pub before: String,
    /// The key of the job.
    pub job: String,
}

/// How a job ends.
#[derive(Debug, Clone, Copy)]
pub enum Ending {
    /// It has passed.
    Success,
    /// It has failed.
    Failure,
    /// Somebody has stopped it.
    Cancelled,
    /// Its condition did not hold.
    Skipped,
}

impl Runner {
    /// Registers a runner for a repository.
    pub fn register(project: &Project) -> Self {
        let path = project.path("/actions/runners/registration-token");
        let token = &project.owner.api("POST", &path, json!({}))["token"];
        let site = project.owner.site.clone();
        let request = json!({ "name": "mock", "token": token, "labels": ["mock"] });
        let runner = &send(&site, "Register", &[], &request)["runner"];
        let field = |name: &str| runner[name].as_str().expect("a text").to_owned();
        let headers = [
            ("x-runner-uuid", field("uuid")),
            ("x-runner-token", field("token")),
        ];
        Self { site, headers }
    }

    /// Takes a job if one is waiting.
    pub fn try_take(&self) -> Option<Task> {
        let response = self.call("FetchTask", &json!({}));
        let task = response.get("task")?;
        let field = |name: &str| task["context"][name].as_str().expect("a text").to_owned();
        Some(Task {
            id: task["id"].clone(),
            branch: field("ref_name"),
            commit: field("sha"),
            job: field("job"),
            before: task["context"]["event"]["before"]
                .as_str()
                .unwrap_or_default()
                .to_owned(),
        })
    }

    /// Waits for a job, and takes it.
    pub fn take(&self) -> Task {
        eventually("a job", || self.try_take())
    }

    /// Uploads the log of a job, and ends it.
    pub fn end(&self, task: &Task, ending: Ending, log: &str) {
        let time = "2026-01-01T00:00:00Z";
        let rows = Vec::from_iter(log.lines().map(|it| json!({ "time": time, "content": it })));
        let upload = json!({ "taskId": task.id, "index": 0, "rows": rows, "noMore": true });
        self.call("UpdateLog", &upload);
        let result = format!("RESULT_{ending:?}").to_uppercase();
        let state = json!({ "id": task.id, "result": result, "stoppedAt": time });
        self.call("UpdateTask", &json!({ "state": state }));
    }

    fn call(&self, method: &str, request: &Value) -> Value {
        send(&self.site, method, &self.headers, request)
    }
}

fn send(site: &str, method: &str, headers: &[(&str, String)], request: &Value) -> Value {
    let url = format!("{site}{SERVICE}/{method}");
    let (status, response) = call_with("POST", &url, headers, request).expect(method);
    assert_eq!(status, 200, "{method}: {response}");
    response
}
