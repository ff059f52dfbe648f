//! Walks through the YAML of CI files, and collects their commands, services and systems.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::job::Job;
use super::rules::{Rules, System, has_word};
use super::shell::{Command, Shell, file_inside};
use super::yaml::{self, items, text_at, texts};
use super::{Purpose, Step};
use crate::detection::files::Project;
use crate::detection::patterns::matches;

/// How many bytes are read in all. A file counts each time that it is called, and with at least
/// `LEAST_BYTES`, because a few files that call each other can stand for any number of steps.
const TOTAL_BYTES: usize = 8 << 20;
const LEAST_BYTES: usize = 4 << 10;

/// How many commands are kept, and how deep files may call each other.
const MOST_STEPS: usize = 10_000;
const MOST_CALLERS: usize = 10;

const TOO_MUCH: &str = "the CI files are too large in all";

/// The keys whose maps have names as their keys.
const NAMED: [&str; 3] = ["jobs", "steps", "commands"];

pub(super) struct Reader<'a> {
    pub project: &'a Project<'a>,
    rules: &'a Rules,
    bytes: usize,
    pub called: BTreeSet<String>,
    pub steps: Vec<Step>,
    pub services: BTreeSet<String>,
    pub variables: BTreeSet<String>,
    pub systems: BTreeSet<String>,
    pub unread: BTreeMap<String, String>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(project: &'a Project<'a>, rules: &'a Rules) -> Self {
        Self {
            project,
            rules,
            bytes: 0,
            called: BTreeSet::new(),
            steps: Vec::new(),
            services: BTreeSet::new(),
            variables: BTreeSet::new(),
            systems: BTreeSet::new(),
            unread: BTreeMap::new(),
        }
    }

    /// Parses a file. If that fails, it records the reason and returns no documents.
    pub(crate) fn load(&mut self, file: &str) -> Vec<Value> {
        if !self.spend(file, LEAST_BYTES) {
            return Vec::new();
        }
        let text = (self.project.read)(file);
        let documents = yaml::parse(&text).unwrap_or_else(|why| {
            self.give_up(file, &why);
            Vec::new()
        });
        let expanded = documents.iter().map(|it| it.to_string().len()).sum();
        self.bytes += usize::max(expanded, text.len().min(TOTAL_BYTES / 8));
        documents
    }

    /// Counts work for a file. Returns `false`, and records the file, if the limit is reached.
    pub(crate) fn spend(&mut self, file: &str, bytes: usize) -> bool {
        self.bytes = self.bytes.saturating_add(bytes);
        if self.bytes > TOTAL_BYTES {
            self.give_up(file, TOO_MUCH);
        }
        self.bytes <= TOTAL_BYTES
    }

    /// Records that commands of a file are unknown. The first reason stays.
    pub(crate) fn give_up(&mut self, file: &str, why: &str) {
        let reason = self.unread.entry(file.to_owned());
        reason.or_insert_with(|| why.to_owned());
    }

    pub(crate) fn walk(&mut self, node: &Value, outer: &Job<'a>) {
        if let Value::Array(items) = node {
            for item in items {
                self.walk(item, outer);
            }
        }
        let Value::Object(map) = node else {
            return;
        };
        let job = outer.within(node);
        if job.purpose == Purpose::Check {
            self.note_surroundings(node, &job);
        }
        let format = job.format;
        if !self.read_scripts(node, &job) {
            for action in format.actions.iter().filter_map(|key| map.get(key)) {
                self.read_action(&texts(action).join(" "), &job);
            }
        }
        for (key, value) in map {
            if key == "services" || format.data.contains(key) || format.variables.contains(key) {
                continue;
            }
            let is_named = NAMED.contains(&key.as_str());
            if is_named && let Value::Object(entries) = value {
                for (name, entry) in entries {
                    self.walk(entry, &job.named(name));
                }
                continue;
            }
            if is_named && format.system == System::Circle {
                self.read_orbs(value, &job);
            }
            self.walk(value, &job);
        }
    }

    /// Reads the scripts of a map, which share one shell. Returns whether it has any.
    fn read_scripts(&mut self, map: &Value, job: &Job<'a>) -> bool {
        let mut shell = Shell {
            directory: job.directory.clone(),
            stops_at_errors: true,
        };
        let values = job.format.scripts.iter().filter_map(|key| map.get(key));
        let scripts = Vec::from_iter(values.filter(|it| !it.is_object()).flat_map(texts));
        for script in &scripts {
            for command in shell.read(script) {
                self.add(command, job);
            }
        }
        !scripts.is_empty()
    }

    /// Reads the steps of a file of this repository, or else lists the action itself.
    fn read_action(&mut self, action: &str, job: &Job<'a>) {
        let before = self.steps.len();
        if let Some(file) = self.local_file(action, job) {
            if job.callers.contains(&file) || job.callers.len() == MOST_CALLERS {
                self.give_up(&file, "it calls itself, or is nested too deeply");
            } else {
                for document in self.load(&file) {
                    self.walk(&document, &job.calling(&file));
                }
                self.called.insert(file);
            }
        }
        if self.steps.len() == before {
            let command = Command {
                text: format!("uses: {action}"),
                directory: String::new(),
                is_decisive: false,
            };
            self.add(command, job);
        }
    }

    fn local_file(&self, action: &str, job: &Job<'a>) -> Option<String> {
        let path = match job.format.system {
            System::Actions => file_inside("", action.strip_prefix("./")?),
            System::Azure => match action.strip_prefix('/') {
                Some(from_top) => file_inside("", from_top),
                None => file_inside(&job.file, &format!("../{action}")),
            },
            _ => return None,
        };
        let names = ["", "action.yml", "action.yaml"];
        let mut files = names.iter().map(|name| file_inside(&path, name));
        files.find(|file| self.project.files.contains(file))
    }

    /// Lists the steps and jobs that CircleCI takes from an orb. Their names have a slash.
    fn read_orbs(&mut self, list: &Value, job: &Job<'a>) {
        for item in items(list) {
            let key = item.as_object().and_then(|map| map.keys().next());
            if let Some(name) = item.as_str().or(key.map(String::as_str))
                && name.contains('/')
            {
                self.read_action(name, job);
            }
        }
    }

    fn add(&mut self, command: Command, job: &Job<'a>) {
        if self.steps.len() == MOST_STEPS {
            self.give_up(&job.file, TOO_MUCH);
            return;
        }
        let own = self.rules.purpose_of(&command.text, job.step.as_deref());
        let purpose = job.purpose.max(own);
        let may_propose = purpose == Purpose::Check
            && job.may_propose
            && command.is_decisive
            && !job.runs_elsewhere();
        self.steps.push(Step {
            file: job.file.clone(),
            job: job.name.clone(),
            name: job.step.clone(),
            may_propose,
            purpose,
            command,
        });
    }

    fn note_surroundings(&mut self, map: &Value, job: &Job<'a>) {
        self.systems
            .extend(job.systems.iter().map(ToString::to_string));
        let mut services = Vec::new();
        match map.get("services") {
            Some(Value::Object(named)) => services.extend(named.values()),
            Some(list) => services.extend(items(list)),
            None => {}
        }
        // In CircleCI, the first image runs the steps.
        services.extend(map.get("docker").into_iter().flat_map(items).skip(1));
        for service in services {
            let image = service.as_str().or(text_at(service, &["image", "name"]));
            self.services.insert(image.unwrap_or("?").to_owned());
        }
        for values in job.format.variables.iter().filter_map(|key| map.get(key)) {
            for (name, value) in variables(values) {
                if matches(&self.rules.service_variables, &name) && !has_word(&name, "version")
                    || matches("*localhost*|*127.0.0.1*", &value)
                {
                    self.variables.insert(name);
                }
            }
        }
    }
}

/// Returns the variables in a map, in a list of maps, or in a list of `NAME=VALUE`.
fn variables(values: &Value) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for item in items(values) {
        if let Some(name) = text_at(item, &["name"]) {
            found.push((name.to_owned(), yaml::json_at(item, &["value"])));
        } else if let Value::Object(map) = item {
            for (name, value) in map {
                // Travis has lists under `global` and `jobs`.
                match value {
                    Value::Array(_) => found.extend(variables(value)),
                    _ => found.push((name.clone(), value.to_string())),
                }
            }
        } else if let Value::String(text) = item {
            let pairs = text.split_whitespace().filter_map(|it| it.split_once('='));
            found.extend(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
        }
    }
    found
}
