//! Puts the jobs of GitLab CI together from `include`, `default`, `extends` and `!reference`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::job::Job;
use super::reader::Reader;
use super::yaml::{items, text_at, texts};
use crate::detection::patterns::matches;

/// How deep templates, references and includes may be nested. GitLab allows as many templates.
const DEPTH: usize = 11;

/// The keys at the top that each job inherits.
const INHERITED: [&str; 4] = ["before_script", "after_script", "services", "variables"];

/// The other keys at the top that are no jobs.
const SETTINGS: [&str; 7] = [
    "default", "include", "stages", "workflow", "image", "cache", "spec",
];

/// The entries at the top of all files.
#[derive(Default)]
struct Pipeline {
    entries: Map<String, Value>,
    /// The file that defines each entry last.
    files: BTreeMap<String, String>,
    included: BTreeSet<String>,
}

pub(super) fn read<'a>(reader: &mut Reader<'a>, outer: &Job<'a>, documents: &[Value]) {
    let mut pipeline = Pipeline::default();
    pipeline.included.insert(outer.file.clone());
    pipeline.add(reader, &outer.file, documents, DEPTH);
    for (name, file) in &pipeline.files {
        let key = name.as_str();
        if name.starts_with('.') || INHERITED.contains(&key) || SETTINGS.contains(&key) {
            continue;
        }
        let mut settings = pipeline.job(name);
        if !reader.spend(file, settings.to_string().len()) {
            return;
        }
        pipeline.resolve(reader, file, &mut settings, DEPTH);
        let mut job = outer.named(name);
        job.file.clone_from(file);
        reader.walk(&settings, &job);
    }
}

impl Pipeline {
    fn add(&mut self, reader: &mut Reader<'_>, file: &str, documents: &[Value], depth: usize) {
        for document in documents {
            for include in document.get("include").into_iter().flat_map(items) {
                self.include(reader, include, depth);
            }
            for (name, value) in document.as_object().into_iter().flatten() {
                merge(self.entries.entry(name).or_insert(Value::Null), value);
                self.files.insert(name.clone(), file.to_owned());
            }
        }
    }

    fn include(&mut self, reader: &mut Reader<'_>, include: &Value, depth: usize) {
        let local = include.as_str().or(text_at(include, &["local"]));
        let pattern = local.unwrap_or_default().trim_start_matches('/');
        let project = reader.project;
        let files = Vec::from_iter(project.files.iter().filter(|it| matches(pattern, it)));
        if files.is_empty() {
            let keys = [
                "local",
                "remote",
                "template",
                "component",
                "project",
                "file",
            ];
            let parts = keys.iter().filter_map(|key| include.get(key));
            let name = Vec::from_iter(parts.flat_map(texts)).join(" ");
            reader.give_up(local.unwrap_or(&name), "it is not in this repository");
        }
        for file in files {
            if depth == 0 {
                reader.give_up(file, "it is nested too deeply");
            } else if self.included.insert(file.clone()) {
                let documents = reader.load(file);
                self.add(reader, file, &documents, depth - 1);
            }
        }
    }

    /// Returns a job with all that it inherits.
    fn job(&self, name: &str) -> Value {
        let mut inherited = Map::new();
        for key in INHERITED {
            if let Some(value) = self.entries.get(key) {
                inherited.insert(key.to_owned(), value.clone());
            }
        }
        let mut job = Value::Object(inherited);
        let mut seen = BTreeSet::new();
        self.extend(&mut job, "default", &mut seen, DEPTH);
        self.extend(&mut job, name, &mut seen, DEPTH);
        job
    }

    fn extend(&self, job: &mut Value, name: &str, seen: &mut BTreeSet<String>, depth: usize) {
        let Some(entry) = self.entries.get(name) else {
            return;
        };
        if depth > 0 && seen.insert(name.to_owned()) {
            for template in entry.get("extends").into_iter().flat_map(texts) {
                self.extend(job, &template, seen, depth - 1);
            }
            merge(job, entry);
        }
    }

    /// Replaces each `!reference [entry, key]`. The parser drops the tag, so any list that is such a
    /// path counts.
    fn resolve(&self, reader: &mut Reader<'_>, file: &str, value: &mut Value, depth: usize) {
        if let Some(target) = self.target_of(value) {
            if depth == 0 {
                reader.give_up(file, "its references are nested too deeply");
            } else if reader.spend(file, target.to_string().len()) {
                *value = target.clone();
                self.resolve(reader, file, value, depth - 1);
            }
        } else if let [Value::String(entry), Value::String(key)] = items(value)
            && entry.starts_with('.')
            && key.ends_with("script")
        {
            // The entry is in a file that was not read.
            *value = format!("!reference [{entry}, {key}]").into();
        } else if let Value::Array(items) = value {
            for item in items {
                self.resolve(reader, file, item, depth);
            }
        } else if let Value::Object(map) = value {
            for item in map.values_mut() {
                self.resolve(reader, file, item, depth);
            }
        }
    }

    fn target_of(&self, reference: &Value) -> Option<&Value> {
        let [entry, key, rest @ ..] = reference.as_array()?.as_slice() else {
            return None;
        };
        let mut target = self.entries.get(entry.as_str()?)?.get(key.as_str()?)?;
        for key in rest {
            target = target.get(key.as_str()?)?;
        }
        Some(target)
    }
}

/// Merges maps key by key. Any other value replaces the earlier one.
fn merge(earlier: &mut Value, later: &Value) {
    if let (Value::Object(map), Value::Object(others)) = (&mut *earlier, later) {
        for (key, value) in others {
            merge(map.entry(key).or_insert(Value::Null), value);
        }
    } else {
        *earlier = later.clone();
    }
}
