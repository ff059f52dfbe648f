//! Finds the CI files of a commit, and reads each in the format of its system.

use serde_json::Value;

use super::job::{Job, is_only_called};
use super::reader::Reader;
use super::rules::{Rules, System};
use super::{Ci, gitlab};
use crate::Result;
use crate::detection::files::Project;
use crate::detection::patterns::{matches, table};

impl Ci {
    pub fn read(project: &Project<'_>) -> Result<Self> {
        let rules: Rules = table(include_str!("rules.toml"))?;
        let mut reader = Reader::new(project, &rules);
        read_all(&mut reader, &rules);
        Ok(Self {
            steps: reader.steps,
            services: reader.services,
            variables: reader.variables,
            systems: reader.systems,
            unread: reader.unread,
            rules,
        })
    }
}

fn read_all<'a>(reader: &mut Reader<'a>, rules: &'a Rules) {
    let mut reusable = Vec::new();
    for file in &reader.project.files {
        if matches(&rules.other_systems, file) {
            reader.give_up(file, "git-quorum does not know its format");
        }
        let Some(format) = rules.formats.iter().find(|it| matches(&it.files, file)) else {
            continue;
        };
        let job = Job::new(rules, format, file);
        let documents = reader.load(file);
        if documents.iter().any(is_only_called) {
            reusable.push((job, documents));
        } else {
            read_file(reader, &job, &documents);
        }
    }
    for (job, documents) in reusable {
        if !reader.called.contains(&job.file) {
            read_file(reader, &job, &documents);
        }
    }
}

fn read_file<'a>(reader: &mut Reader<'a>, outer: &Job<'a>, documents: &[Value]) {
    let before = reader.steps.len();
    if outer.format.system == System::Gitlab {
        gitlab::read(reader, outer, documents);
    } else {
        for document in documents {
            let mut job = outer.clone();
            job.start_workflow(document);
            reader.walk(document, &job);
        }
    }
    if reader.steps.len() == before {
        reader.give_up(&outer.file, "no command was found in it");
    }
    if outer.format.system == System::Travis
        && !documents.iter().any(|it| it.get("script").is_some())
    {
        reader.give_up(&outer.file, "Travis chooses the script of some jobs");
    }
}
