//! Runs the workflow of a push, with the workflows that it calls.
//!
//! It knows `if`, `needs`, `uses` with inputs, and the `run` of steps. It shares no code with our
//! own reading of workflow files, because it has real values where that has unknown ones.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use github_actions_expressions::{Evaluation, Expr};
use serde_json::{Value, json};

use super::State;

/// A push, whose commit is checked out in `directory`.
pub struct Push<'a> {
    pub directory: &'a Path,
    pub branch: &'a str,
    pub commit: &'a str,
}

/// A file of a run.
struct Call<'a> {
    path: &'a str,
    /// What the names of its jobs begin with.
    prefix: String,
    /// The values of `github` and `inputs`.
    contexts: Value,
}

impl State {
    /// Runs a workflow to its end. Returns the conclusion of each job by its name.
    pub fn run_workflow(&mut self, push: &Push<'_>, file: &str) -> BTreeMap<String, Value> {
        let id = self.runs.len() + 1;
        let path = format!(".github/workflows/{file}");
        let github = json!({
            "event_name": "push",
            "ref": format!("refs/heads/{}", push.branch),
            "ref_name": push.branch,
            "repository": "acme/app",
        });
        let call = Call {
            path: &path,
            prefix: String::new(),
            contexts: json!({ "github": github }),
        };
        let conclusion = self.run_file(push, &call);
        self.runs.push(json!({
            "id": id,
            "head_sha": push.commit,
            "head_branch": push.branch,
            "path": path,
            "event": "push",
            "run_attempt": 1,
            "status": "completed",
            "conclusion": conclusion,
            "html_url": format!("https://github.test/runs/{id}"),
        }));
        let jobs = self.jobs.iter().filter(|job| job["run_id"] == id);
        jobs.map(|job| {
            (
                job["name"].as_str().unwrap().to_owned(),
                job["conclusion"].clone(),
            )
        })
        .collect()
    }

    fn run_file(&mut self, push: &Push<'_>, call: &Call<'_>) -> &'static str {
        let workflow = read(push, call.path);
        let jobs = workflow["jobs"].as_object().cloned().unwrap_or_default();
        let mut ended = BTreeMap::new();
        while let Some((key, job)) = jobs.iter().find(|(key, job)| {
            !ended.contains_key(key.as_str())
                && needs_of(job).all(|needed| ended.contains_key(needed))
        }) {
            let name = format!("{}{key}", call.prefix);
            let condition = job["if"].as_str().unwrap_or("true");
            let may_start = condition == "always()"
                || (needs_of(job).all(|needed| ended[needed] == "success")
                    && evaluate(condition, &call.contexts).as_boolean());
            let conclusion = if !may_start {
                self.add_job(&name, "skipped", "")
            } else if let Some(uses) = job["uses"].as_str() {
                let path = uses.strip_prefix("./").expect("a workflow of this commit");
                let mut contexts = call.contexts.clone();
                contexts["inputs"] = inputs_of(job, &read(push, path), &call.contexts);
                let prefix = format!("{name} / ");
                self.run_file(
                    push,
                    &Call {
                        path,
                        prefix,
                        contexts,
                    },
                )
            } else {
                self.run_steps(push, &name, job)
            };
            ended.insert(key.as_str(), conclusion);
        }
        let mut worst_first = ["failure", "success"].into_iter();
        worst_first
            .find(|conclusion| ended.values().any(|other| other == conclusion))
            .unwrap_or("skipped")
    }

    fn run_steps(&mut self, push: &Push<'_>, name: &str, job: &Value) -> &'static str {
        let steps = job["steps"].as_array().into_iter().flatten();
        let script = Vec::from_iter(steps.filter_map(|step| step["run"].as_str())).join("\n");
        let output = Command::new("sh")
            .args(["-ec", &script])
            .current_dir(push.directory)
            .output()
            .unwrap();
        let log = String::from_utf8_lossy(&output.stdout);
        if output.status.success() {
            return self.add_job(name, "success", &log);
        }
        self.add_job(
            name,
            "failure",
            &format!("{log}##[error]Process completed."),
        )
    }

    /// Adds a job to the run that is under way.
    fn add_job(&mut self, name: &str, conclusion: &'static str, log: &str) -> &'static str {
        let id = self.jobs.len() + 1;
        self.jobs.push(json!({
            "id": id,
            "run_id": self.runs.len() + 1,
            "name": name,
            "status": "completed",
            "conclusion": conclusion,
            "steps": [{ "conclusion": conclusion }],
        }));
        self.logs.insert(id.to_string(), log.to_owned());
        conclusion
    }
}

fn read(push: &Push<'_>, path: &str) -> Value {
    let text = std::fs::read_to_string(push.directory.join(path)).unwrap();
    // Otherwise `on` is a truth value.
    let options = serde_saphyr::options! { strict_booleans: true };
    serde_saphyr::from_str_with_options(&text, options).unwrap()
}

fn needs_of(job: &Value) -> impl Iterator<Item = &str> {
    let list = job["needs"].as_array().into_iter().flatten();
    list.chain([&job["needs"]]).filter_map(Value::as_str)
}

/// Returns the inputs of a call, which must be truth values.
fn inputs_of(job: &Value, called: &Value, contexts: &Value) -> Value {
    let mut inputs = json!({});
    let declared = called["on"]["workflow_call"]["inputs"].as_object();
    for (name, input) in declared.into_iter().flatten() {
        inputs[name] = match &job["with"][name] {
            Value::Null => input["default"].clone(),
            Value::String(text) => json!(evaluate(text, contexts).as_boolean()),
            given => given.clone(),
        };
    }
    inputs
}

/// A context without a value is null, as on GitHub.
fn evaluate(text: &str, contexts: &Value) -> Evaluation {
    let bare = text.trim_start_matches("${{").trim_end_matches("}}");
    let mut filled = bare.to_owned();
    for (_, origin) in Expr::parse(bare).unwrap().contexts().into_iter().rev() {
        let pointer = format!("/{}", origin.raw.replace('.', "/"));
        let value = contexts.pointer(&pointer).unwrap_or(&Value::Null);
        let literal = value.to_string().replace('"', "'");
        filled.replace_range(origin.span.start..origin.span.end, &literal);
    }
    Expr::parse(&filled).unwrap().consteval().unwrap()
}
