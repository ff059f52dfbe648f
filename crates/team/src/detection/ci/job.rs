//! What a workflow, a job and a step pass on to the commands inside them.

use serde_json::Value;

use super::Purpose;
use super::rules::{Format, Rules, System, has_word};
use super::shell::inside;
use super::yaml::{items, json_at, text_at};

const NAMES: [&str; 2] = ["name", "displayName"];
const JOB_NAMES: [&str; 3] = ["job", "stage", "deployment"];
const CONDITIONS: [&str; 5] = ["if", "when", "condition", "only", "rules"];
const MAY_FAIL: [&str; 4] = [
    "continue-on-error",
    "continueOnError",
    "allow_failure",
    "failure",
];
const DIRECTORIES: [&str; 4] = [
    "working-directory",
    "working_directory",
    "workingDirectory",
    "directory",
];
const MACHINES: [&str; 6] = ["runs-on", "os", "tags", "pool", "executor", "labels"];

/// The events of a workflow that stand for a change.
const REQUEST_EVENTS: [&str; 3] = ["pull_request", "pull_request_target", "merge_group"];

/// The surroundings of a value in a CI file.
#[derive(Clone)]
pub(super) struct Job<'a> {
    pub rules: &'a Rules,
    pub format: &'a Format,
    pub file: String,
    /// The files that have called this one.
    pub callers: Vec<String>,
    /// Empty outside of a job.
    pub name: String,
    pub step: Option<String>,
    pub directory: String,
    /// Empty if the file does not name them.
    pub systems: Vec<&'a str>,
    pub purpose: Purpose,
    pub may_propose: bool,
}

impl<'a> Job<'a> {
    pub(crate) fn new(rules: &'a Rules, format: &'a Format, file: &str) -> Self {
        Self {
            rules,
            format,
            file: file.to_owned(),
            callers: Vec::new(),
            name: String::new(),
            step: None,
            directory: String::new(),
            systems: Vec::new(),
            purpose: Purpose::Check,
            may_propose: true,
        }
    }

    /// Applies the events of a workflow, and its name.
    pub(crate) fn start_workflow(&mut self, workflow: &Value) {
        let events = workflow.get("on").unwrap_or(&Value::Null);
        if REQUEST_EVENTS.iter().any(|it| has_event(events, it)) {
            return;
        }
        if !events.is_null() && !runs_for_branches(events) {
            self.purpose = Purpose::OtherEvent;
        }
        let file = self.file.clone();
        self.note_name(&file);
        self.note_name(text_at(workflow, &NAMES).unwrap_or_default());
    }

    /// Returns the surroundings of an entry in a map of jobs or steps.
    pub(crate) fn named(&self, name: &str) -> Self {
        let mut job = self.clone();
        job.name = name.to_owned();
        job.note_name(name);
        job
    }

    /// Returns the surroundings of the file that a step calls.
    pub(crate) fn calling(&self, file: &str) -> Self {
        let mut job = self.clone();
        job.callers.push(self.file.clone());
        job.file = file.to_owned();
        job.step = None;
        job.directory = String::new();
        job
    }

    /// Returns the surroundings of the values in a map.
    pub(crate) fn within(&self, map: &Value) -> Self {
        let mut job = self.clone();
        for name in JOB_NAMES.iter().filter_map(|key| map.get(key)?.as_str()) {
            job.note_name(name);
        }
        if let Some(name) = text_at(map, &["job", "deployment"]) {
            job.name = name.to_owned();
        }
        // A workflow "Test and release" has both kinds of job.
        if let Some(name) = text_at(map, &NAMES)
            && map.get("jobs").is_none()
        {
            job.note_name(name);
            job.step = Some(name.to_owned());
        }
        if map.get("steps").is_some() {
            job.step = None;
        }
        if self.format.releases.iter().any(|it| map.get(it).is_some()) {
            // Tests also name an environment, to get its secrets.
            let name = format!("deploy {}", job.name);
            job.note_name(&name);
        }
        job.note_conditions(map);
        job.note_directory(map);
        job.note_systems(map);
        job
    }

    fn note_name(&mut self, name: &str) {
        if self.rules.words.mentions_release(name) {
            self.may_propose = false;
        }
        if self.rules.words.is_release(name) {
            self.purpose = self.purpose.max(Purpose::Release);
        }
    }

    fn note_conditions(&mut self, map: &Value) {
        let words = &self.rules.words;
        let conditions = json_at(map, &CONDITIONS);
        let is_rare = conditions == "false"
            || has_word(&conditions, &words.conditions)
            || words.mentions_release(&conditions);
        let mut switches = MAY_FAIL.iter().filter_map(|key| map.get(key));
        let may_fail = switches.any(|it| it.as_bool() != Some(false));
        let needs_secret = map.get("run").is_some() && json_at(map, &["env"]).contains("secrets.");
        if is_rare || may_fail || needs_secret {
            self.may_propose = false;
        }
    }

    fn note_directory(&mut self, map: &Value) {
        let holder = map.pointer("/defaults/run").unwrap_or(map);
        let Some(path) = text_at(holder, &DIRECTORIES) else {
            return;
        };
        // CircleCI checks the repository out into the directory of the job, such as `~/project`.
        let is_checkout = self.format.system == System::Circle
            && map.get("steps").is_some()
            && path.strip_prefix("~/").is_some_and(|it| !it.contains('/'));
        if !is_checkout {
            self.directory = inside("", path);
        }
    }

    fn note_systems(&mut self, map: &Value) {
        let mut text = json_at(map, &MACHINES);
        if text.contains('$') || map.get("uses").is_some() {
            text += &json_at(map, &["strategy"]);
        }
        if map.get("macos").is_some() {
            text += " macos";
        }
        let mut systems = Vec::new();
        for (name, patterns) in &self.rules.systems {
            if has_word(&text, patterns) {
                systems.push(name.as_str());
            }
        }
        if !systems.is_empty() {
            self.systems = systems;
        }
    }

    /// Returns whether the job runs only on systems that are neither Linux nor this one.
    pub(crate) fn runs_elsewhere(&self) -> bool {
        let mut systems = self.systems.iter();
        !self.systems.is_empty() && systems.all(|it| *it != "Linux" && !is_this_system(it))
    }
}

pub(super) fn is_this_system(name: &str) -> bool {
    match name {
        "Linux" => cfg!(target_os = "linux"),
        "macOS" => cfg!(target_os = "macos"),
        "FreeBSD" => cfg!(target_os = "freebsd"),
        _ => false,
    }
}

/// Returns whether a workflow runs only when another one calls it.
pub(super) fn is_only_called(workflow: &Value) -> bool {
    let Some(events) = workflow.get("on") else {
        return false;
    };
    has_event(events, "workflow_call")
        && !runs_for_branches(events)
        && !REQUEST_EVENTS.iter().any(|it| has_event(events, it))
}

fn has_event(events: &Value, name: &str) -> bool {
    events.get(name).is_some() || items(events).iter().any(|it| it == name)
}

/// Returns whether a push to a branch starts a workflow. With a filter for tags alone, it does not.
fn runs_for_branches(events: &Value) -> bool {
    let Some(filters) = events.get("push") else {
        return has_event(events, "push");
    };
    json_at(filters, &["tags", "tags-ignore"]).is_empty()
        || !json_at(filters, &["branches", "branches-ignore"]).is_empty()
}
