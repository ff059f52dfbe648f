//! Compares the expected workflows with those that other programs start.

use std::collections::BTreeSet;

use git_quorum_core::id::Oid;
use git_quorum_forge::ci::runs_of_jobs;
use git_quorum_forge::testing::{Gitea, eventually};
use git_quorum_forge::{Kind, Request, Run};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::repo::testing::Sandbox;

use super::{Choice, Expectation, Occasion, Versions, read_workflows};

/// The `on` of one workflow in each line.
const TRIGGERS: &str = r"push
    [pull_request, workflow_dispatch]
    workflow_dispatch
    {push: {branches: [main]}}
    {push: {branches: ['*']}}
    {push: {branches: ['**', '!topic/**']}}
    {push: {branches-ignore: ['topic/*']}}
    {push: {tags: ['**']}}
    {push: {tags-ignore: ['v*']}}
    {push: {tags: ['v*'], branches: [docs]}}
    {push: {paths: ['src/**']}}
    {pull_request: {branches: main}}
    {pull_request: {branches: [docs]}}
    {pull_request: {branches-ignore: ['ma*']}}
    {pull_request: {tags: ['v*']}}
    {pull_request: {types: [closed]}}
    {pull_request: {types: [labeled]}}
    {pull_request: {types: [opened, synchronize]}}
    {pull_request: {paths: ['*.md']}}
    {pull_request: {paths: ['**/*.md', '!README.md']}}
    {pull_request: {paths: ['**', '!**.md', 'READ*']}}
    {pull_request: {paths: ['**.jsx?']}}
    {pull_request: {paths: ['src/v[0-9]+/*']}}
    {pull_request: {paths: ['**.{js,md}', src, src/, ./README.md]}}
    {pull_request: {paths-ignore: ['**.md']}}
    {pull_request: {paths-ignore: ['docs/**', '!docs/a.md']}}
    {pull_request: {paths: ['docs/**'], paths-ignore: ['**.md']}}";

fn expectation(
    objects: &Objects,
    forge: Kind,
    request: &Request,
    commits: Versions<Oid>,
) -> Expectation {
    let read = |commit| read_workflows(objects, forge, commit).unwrap();
    let versions = Versions {
        target: &read(commits.target),
        base: &read(commits.base),
        head: &read(commits.head),
    };
    let changed = objects
        .changed_paths(Some(commits.base), Some(commits.head))
        .unwrap();
    let paths = Vec::from_iter(changed.into_iter().map(|it| String::from_utf8(it).unwrap()));
    let choice = Choice {
        named: &[],
        ignored: &[],
        disabled: &[],
        ignores_advice: true,
        awaits_workflows: true,
    };
    Expectation::of(versions, &Occasion::of(request, &paths), &choice)
}

fn workflow(title: &str, on: &str) -> String {
    format!("{title}\non: {on}\njobs: {{test: {{runs-on: none, steps: [{{run: 'true'}}]}}}}\n")
}

fn files_of(runs: Vec<Run>) -> BTreeSet<String> {
    runs.into_iter().map(|it| it.workflow).collect()
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn gitea_starts_exactly_the_expected_workflows() {
    let gitea = Gitea::start();
    let ann = gitea.user("ann");
    let bot = gitea.user("bot");
    let project = ann.create_empty_project("app");
    project.add_collaborator(&bot, "write");
    let owners_api = project.connect(&ann);
    let bots_api = project.connect(&bot);
    let sandbox = Sandbox::new();
    let repo = sandbox.bare("app.git");
    let push = |commit: Oid, url: &str, branch: &str| {
        sandbox.git(
            repo.git_dir(),
            &["push", url, &format!("{commit}:refs/heads/{branch}")],
        );
    };

    // Gitea handles the files in order, so the jobs of the last one show that it has finished.
    let mut workflows = vec![
        (
            ".gitea/workflows/z/last.yaml".to_owned(),
            workflow("name: Last", "[push, pull_request]"),
        ),
        (
            ".gitea/workflows/notes.txt".to_owned(),
            workflow("", "push"),
        ),
        (
            ".github/workflows/hidden.yml".to_owned(),
            workflow("", "push"),
        ),
    ];
    for (index, on) in TRIGGERS.lines().enumerate() {
        let title = if index == 0 {
            String::new()
        } else {
            format!("name: Row {index}")
        };
        workflows.push((
            format!(".gitea/workflows/{index}.yml"),
            workflow(&title, on),
        ));
    }
    let on_main = Vec::from_iter(workflows.iter().map(|(path, text)| (&**path, &**text)));
    let base = sandbox.commit_text(&repo, &[], &on_main);
    push(base, &project.clone_url(&ann), "main");

    let added = workflow("name: Added", "pull_request");
    let narrowed = workflow("name: Row 1", "workflow_dispatch");
    let changes: [(&str, &[(&str, &str)]); 4] = [
        ("docs", &[("README.md", "a")]),
        ("topic/code", &[("src/v10/a.js", "a"), ("docs/a.md", "a")]),
        (
            "ci",
            &[
                (".gitea/workflows/added.yml", &added),
                (".gitea/workflows/1.yml", &narrowed),
            ],
        ),
        ("bot:forked", &[("docs/a.md", "b")]),
    ];
    for (branch, change) in changes {
        let head = sandbox.commit_text(&repo, &[base], &[&on_main, change].concat());
        match branch.strip_prefix("bot:") {
            Some(name) => push(head, &project.fork(&bot).clone_url(&bot), name),
            None => push(head, &project.clone_url(&ann), branch),
        }
        let request = owners_api
            .request(project.open(&bot, branch, "main", branch))
            .unwrap();
        let statuses = eventually("the last workflow", || {
            let statuses = bots_api.statuses(&request.head).unwrap();
            let events = statuses
                .iter()
                .filter(|it| it.context.starts_with("Last /"))
                .count();
            (events == if request.is_fork { 1 } else { 2 }).then_some(statuses)
        });
        let commits = Versions {
            target: base,
            base,
            head,
        };
        let expected = expectation(&repo.objects().unwrap(), Kind::Gitea, &request, commits);
        let awaited = BTreeSet::from_iter(expected.awaited.into_keys());
        assert_eq!(
            awaited,
            files_of(owners_api.runs(&request.head).unwrap()),
            "{branch}"
        );
        assert_eq!(bots_api.visible_runs(&request.head), Ok(None));
        assert_eq!(
            awaited,
            files_of(runs_of_jobs(&statuses, &expected.titles)),
            "{statuses:#?}"
        );
    }
}

mod on_demand {
    use std::collections::BTreeMap;
    use std::path::PathBuf;

    use git_quorum_repository::repo::Repo;
    use serde::Deserialize;

    use super::*;

    /// One line of the output of `bench/panels/triggers`.
    #[derive(Deserialize)]
    struct Change {
        repository: PathBuf,
        branch: String,
        target: Oid,
        base: Oid,
        head: Oid,
        started: BTreeSet<String>,
        started_by_last_commit: BTreeSet<String>,
    }

    #[test]
    #[ignore = "a benchmark; see bench/README.md"]
    fn requests_of_public_projects_wait_only_for_workflows_that_start() {
        let file =
            std::env::var("GIT_QUORUM_TRIGGERS").expect("the output of bench/panels/triggers");
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for line in std::fs::read_to_string(file).unwrap().lines() {
            let change: Change = serde_json::from_str(line).unwrap();
            let Change {
                target, base, head, ..
            } = change;
            let objects = Repo::open(&change.repository).unwrap().objects().unwrap();
            let request = Request {
                target: change.branch,
                branch: "topic".to_owned(),
                ..Request::default()
            };
            let expected = expectation(
                &objects,
                Kind::GitHub,
                &request,
                Versions { target, base, head },
            );
            let awaited = BTreeSet::from_iter(expected.awaited.into_keys());
            if awaited != change.started {
                eprintln!("{awaited:?} are awaited for {line}");
            }
            for (what, holds) in [
                ("changes", true),
                ("start nothing", change.started.is_empty()),
                (
                    "start more than is awaited",
                    !change.started.is_subset(&awaited),
                ),
                ("wait in vain", !awaited.is_subset(&change.started)),
                (
                    "wait in vain, pushed one by one",
                    !awaited.is_subset(&change.started_by_last_commit),
                ),
            ] {
                *counts.entry(what).or_default() += usize::from(holds);
            }
        }
        eprintln!("{counts:#?}");
        assert_eq!(counts["wait in vain"], 0);
    }
}
