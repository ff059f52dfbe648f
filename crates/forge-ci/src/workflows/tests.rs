use git_quorum_forge::{Kind, Request};
use serde_json::json;

use super::filter::Filter;
use super::*;

const ALWAYS: &str = "on: pull_request";
const FOR_DOCS: &str = "on: {pull_request: {paths: ['docs/**']}}";
const BROKEN: &str = "on: [";

const ALL: Choice<'_> = Choice {
    named: &[],
    ignored: &[],
    disabled: &[],
    ignores_advice: true,
    awaits_workflows: true,
};

/// Returns a commit whose only workflow is `ci.yml`. An empty text stands for no file.
fn with(text: &str) -> Workflows {
    let mut workflows = Workflows::default();
    if !text.is_empty() {
        workflows.add(Kind::GitHub, "ci.yml", text);
    }
    workflows
}

/// Returns the jobs of `0.yml` in a commit whose workflows are `0.yml`, `1.yml` and so on.
pub(super) fn jobs_of_first(texts: &[&str]) -> Jobs {
    let mut workflows = Workflows {
        directory: ".github/workflows",
        ..Workflows::default()
    };
    for (number, text) in texts.iter().enumerate() {
        workflows.add(Kind::GitHub, &format!("{number}.yml"), text);
    }
    workflows.jobs_of("0.yml")
}

/// The request changes `src/a.rs`.
fn expect([target, base, head]: [&str; 3], choice: &Choice<'_>, is_fork: bool) -> Expectation {
    let request = Request {
        target: "main".to_owned(),
        branch: "topic".to_owned(),
        is_fork,
        ..Request::default()
    };
    let versions = Versions {
        target: &with(target),
        base: &with(base),
        head: &with(head),
    };
    Expectation::of(
        versions,
        &Occasion::of(&request, &["src/a.rs".to_owned()]),
        choice,
    )
}

/// The patterns and the matches are those of GitHub's "Filter pattern cheat sheet".
#[test]
fn patterns_match_as_github_documents() {
    let table = r"
        feature/* | feature/my-branch | feature/a/b
        feature/** | feature/beta-a/my-branch feature/your-branch | features/a
        main | main | main2 a/main Main
        * | main README.md | a/b
        ** | all/the/files.md |
        *feature | mona-feature feature | a/feature
        v2* | v2 v2.0 | v1
        v[12].[0-9]+.[0-9]+ | v1.10.1 v2.0.0 | v3.0.0 v1..1 v1x0x0
        [CB]at | Cat Bat | Hat
        *.jsx? | page.js page.jsx | page.jsxx
        *.js | app.js | js/app.js
        **.js | index.js src/js/app.js | a.json
        docs/* | docs/README.md | docs/a/b
        docs/** | docs/README.md docs/mona/octocat.txt | a/docs/b
        docs/**/*.md | docs/README.md docs/a/markdown/file.md | docs/a.txt
        **/docs/** | docs/hello.md space/docs/plan/space.doc | mydocs/a
        **/README.md | README.md js/README.md | NOT-README.md
        **/*src/** | a/src/app.js my-src/code/js/app.js | srcs/a
        **/*-post.md | my-post.md path/their-post.md | post.md
        **/migrate-*.sql | migrate-10909.sql db/sept/migrate-v1.sql | migrate-/a.sql
        *.md !README.md | hello.md | README.md docs/hello.md
        *.md !README.md README* | hello.md README.md README.doc | a.doc
        a!\* | a!* | a!b";
    for row in table.trim().lines() {
        let columns = Vec::from_iter(
            row.split('|')
                .map(|it| Vec::from_iter(it.split_whitespace())),
        );
        for (key, wants_matches) in [("paths", true), ("paths-ignore", false)] {
            let filter = Filter::parse(Kind::GitHub, &json!({key: columns[0]}), "paths").unwrap();
            for name in columns[1..].concat() {
                let is_admitted = columns[1].contains(&name) == wants_matches;
                assert_eq!(filter.admits(&[name]), is_admitted, "{key} {name}: {row}");
            }
        }
    }
}

#[test]
fn the_summary_says_for_which_requests_a_workflow_is_awaited() {
    let applies = |text| with(text).summary("main").remove("ci.yml").unwrap();
    assert_eq!(applies(FOR_DOCS), Applies::DependsOnPaths);
    assert_eq!(
        applies("on: {push: , pull_request: {paths: [a]}}"),
        Applies::Always
    );
    for text in [
        "on: {push: {branches: [main]}}",
        "on: {pull_request: {types: [opened]}}",
        "on: pull_request_target",
    ] {
        assert_eq!(applies(text), Applies::Never, "{text}");
    }
    for text in [BROKEN, "jobs: {}", "on: {push: {paths: ['[a']}}"] {
        assert_eq!(applies(text), Applies::Unreadable, "{text}");
        let basis = &expect([text; 3], &ALL, false).awaited["ci.yml"];
        let has_cure = matches!(basis, Basis::Unreadable(it) if it.contains("triggers of ci.yml"));
        assert!(has_cure, "{text}");
    }
}

#[test]
fn the_target_decides_unless_the_request_changes_the_triggers() {
    use Demand::{Filtered, NoWorkflow, Run};
    let on_push = "on: {push: {paths: ['src/**']}}";
    let cases = [
        ("is behind", [ALWAYS, "", ""], Some(Basis::NewOnTarget), Run),
        (
            "has an old filter",
            [ALWAYS, FOR_DOCS, FOR_DOCS],
            Some(Basis::NewOnTarget),
            Run,
        ),
        ("has a deleted file", ["", ALWAYS, ALWAYS], None, NoWorkflow),
        ("adds", ["", "", ALWAYS], Some(Basis::Trigger), NoWorkflow),
        ("deletes", [ALWAYS, ALWAYS, ""], None, Run),
        ("excludes itself", [ALWAYS, ALWAYS, FOR_DOCS], None, Run),
        (
            "repairs",
            [BROKEN, BROKEN, ALWAYS],
            Some(Basis::Trigger),
            Run,
        ),
        ("comments out", [BROKEN, BROKEN, "# on: ["], None, Run),
        ("is excluded", [FOR_DOCS; 3], None, Filtered),
        ("is pushed", [on_push; 3], Some(Basis::PathsOfPush), Run),
    ];
    for (case, texts, basis, demand) in cases {
        let mut expectation = expect(texts, &ALL, false);
        assert_eq!(expectation.awaited.remove("ci.yml"), basis, "{case}");
        assert_eq!(expectation.demand, demand, "{case}");
    }
}

#[test]
fn a_fork_starts_no_run_for_a_push_and_so_needs_a_waiver() {
    let expectation = expect(["on: push"; 3], &ALL, true);
    assert!(expectation.awaited.is_empty());
    assert_eq!(expectation.demand, Demand::Run);
}

#[test]
fn a_name_is_awaited_unless_its_own_triggers_exclude_the_request() {
    let cases = [
        ("ci.yml", [ALWAYS; 3], true),
        ("ci.yml", ["on: pull_request_target"; 3], true),
        ("ci.yml", [FOR_DOCS; 3], false),
        ("ci.yml", [ALWAYS, ALWAYS, ""], false),
        ("ci.yml", ["", ALWAYS, ALWAYS], false),
        ("ci.yml / a (pull_request)", [ALWAYS; 3], true),
        ("ci.yml / a (push)", [ALWAYS; 3], false),
        ("jenkins", [ALWAYS; 3], true),
    ];
    for (name, texts, is_awaited) in cases {
        let named = &[name.to_owned()];
        let choice = Choice {
            named,
            awaits_workflows: false,
            ..ALL
        };
        let awaited = Vec::from_iter(expect(texts, &choice, false).awaited.into_keys());
        assert_eq!(awaited, is_awaited.then_some(name).as_slice(), "{texts:?}");
        let ignoring = Choice {
            ignored: named,
            ..choice
        };
        assert!(expect(texts, &ignoring, false).awaited.is_empty());
    }
}

#[test]
fn neither_a_commented_out_file_nor_an_odd_number_makes_a_request_wait() {
    for text in [
        format!("# {ALWAYS}\n\n"),
        format!("---\n# {ALWAYS}\n"),
        format!("{FOR_DOCS}\nenv: {{A: 1234e567}}"),
    ] {
        assert!(expect([&text; 3], &ALL, false).awaited.is_empty(), "{text}");
    }
}

#[test]
fn a_request_that_breaks_a_commented_out_file_waits_for_it() {
    let mut expectation = expect(["# on: push", "# on: push", BROKEN], &ALL, false);
    let basis = expectation.awaited.remove("ci.yml");
    assert!(matches!(basis, Some(Basis::Unreadable(_))), "{basis:?}");
}

#[test]
fn a_file_is_read_however_it_was_saved_or_abbreviated() {
    for text in [
        "\u{feff}on:\r\n  pull_request:\r\n    paths: [docs/**]\r\n",
        "---\n'on':\t\n  pull_request:\t# Why.\n    paths: [\n    docs/**,\n    ]",
        "on: {push: {paths: &same [docs/**]}, pull_request: {paths: *same}}",
        "on: {push: &same {paths: [docs/**]}, pull_request: {<<: *same}}",
    ] {
        let expectation = expect([text; 3], &ALL, false);
        assert_eq!(expectation.demand, Demand::Filtered, "{text}");
    }
}

#[test]
fn a_branch_that_looks_like_a_number_keeps_its_last_zero() {
    let workflows = with("on: {pull_request: {branches: [3.10, 22.06, 1.0, 7]}}");
    for (target, applies) in [
        ("3.10", Applies::Always),
        ("22.06", Applies::Always),
        ("1.0", Applies::Always),
        ("3.11", Applies::Never),
        ("70", Applies::Never),
    ] {
        assert_eq!(workflows.summary(target)["ci.yml"], applies, "{target}");
    }
}

#[test]
fn only_a_workflow_that_does_nothing_but_review_is_advice() {
    // A link to docs/panels/action.md, so that the packaged crate has a copy.
    let guide = include_str!("action_guide.txt");
    let advice = guide
        .split("```")
        .nth(1)
        .unwrap()
        .strip_prefix("yaml")
        .unwrap();
    let with_steps = |steps| format!("{ALWAYS}\njobs: {{a: {{steps: [{steps}]}}}}");
    let by_command = with_steps("{run: git quorum preview --post}");
    let with_tests = with_steps("{run: npm install a && mvn install}, {uses: a/git-quorum@1}");
    let with_action = with_steps("{uses: a/lint@1}, {uses: a/git-quorum@1}");
    let with_job = format!("{advice}  test: {{uses: ./tests.yml}}");
    for (texts, is_ci) in [
        ([advice; 3], false),
        (["", "", advice], false),
        ([by_command.as_str(); 3], false),
        ([with_tests.as_str(); 3], true),
        ([with_action.as_str(); 3], true),
        ([with_job.as_str(); 3], true),
        ([ALWAYS, ALWAYS, advice], true),
    ] {
        let expectation = expect(texts, &ALL, false);
        assert_eq!(
            expectation.awaited.contains_key("ci.yml"),
            is_ci,
            "{texts:?}"
        );
        assert_eq!(expectation.ignored.is_empty(), is_ci, "{texts:?}");
    }
}
