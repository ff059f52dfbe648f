use std::cell::RefCell;
use std::collections::VecDeque;

use git_quorum_forge::{Kind, Rules};
use git_quorum_team::Result;
use zeroize::Zeroizing;

use super::questions::{Caller, choose_as};
use super::survey::Sample;
use super::*;
use crate::service::forge::requests::{CiRule, OutsideCi};
use crate::service::state::PanelHome;
use crate::start::document::Document;
use crate::start::request::{Person, Start};

/// A person who expects a part of each question, and has an answer for it.
struct Answers(RefCell<VecDeque<(&'static str, &'static str)>>);

impl Person for Answers {
    fn ask(&self, lines: &[String], question: &str) -> Result<String> {
        let (part, answer) = self.0.borrow_mut().pop_front().expect(question);
        assert!(lines.concat().contains(part), "{lines:?}");
        Ok(answer.to_owned())
    }

    fn new_passphrase(&self) -> Result<Zeroizing<String>> {
        unreachable!()
    }

    fn tell(&self, _: &str) {}

    fn show_progress(&self, _: &str) {}
}

fn names<T: FromIterator<String>>(texts: &[&str]) -> T {
    texts.iter().map(ToString::to_string).collect()
}

/// Returns a project with three workflows, whose requests had these outside statuses.
fn project(outside: &[&str]) -> CiSurvey {
    let mut survey = CiSurvey {
        branch: "main".to_owned(),
        sample: Some(Ok(Sample {
            names: names(&[outside, &["codeql"]].concat()),
            outside: names(outside),
            outside_of_requests: names(outside),
            ..Sample::default()
        })),
        ..CiSurvey::default()
    };
    for (file, text) in [
        ("ci.yml", "on: [push, pull_request]"),
        ("code.yml", "on: {pull_request: {paths-ignore: ['*.md']}}"),
        ("release.yml", "on: {push: {branches: [main]}}"),
    ] {
        survey.workflows.add(Kind::GitHub, file, text);
    }
    survey
}

fn options(expect: Option<&[&str]>, ignore: Option<&[&str]>) -> Start {
    let mut request = Start::default();
    request.requests.expect = expect.map(names);
    request.requests.ignore = ignore.map(names);
    request
}

fn pull_requests() -> Start {
    Start {
        pull_requests: Some(true),
        ..Start::default()
    }
}

fn of_0_4_0(expect: &[&str]) -> CiChoice {
    CiChoice {
        expect: names(expect),
        ..CiChoice::default()
    }
}

/// Returns the choice as the settings store it.
fn by_script(earlier: Option<CiChoice>, request: &Start, survey: &CiSurvey) -> CiChoice {
    let mut document = Document::parse(None, &PanelHome("panel".into())).unwrap();
    let choice = choose_as(Caller::Script, earlier, request, survey).unwrap();
    choice.store(&mut document).unwrap();
    CiChoice::of(&document)
}

fn by_person(
    earlier: Option<CiChoice>,
    survey: &CiSurvey,
    answers: &[(&'static str, &'static str)],
) -> CiChoice {
    let person = Answers(RefCell::new(answers.iter().copied().collect()));
    let choice = choose_as(Caller::Person(&person), earlier, &pull_requests(), survey).unwrap();
    assert!(person.0.borrow().is_empty());
    choice
}

fn problems(choice: &CiChoice, survey: &CiSurvey) -> String {
    Vec::from_iter(warnings(choice, survey).into_iter().map(|it| it.problem)).join("\n")
}

#[test]
fn a_new_panel_follows_the_triggers_and_not_what_has_run() {
    let survey = project(&[]);
    let choice = by_script(None, &pull_requests(), &survey);
    assert!(choice.expect.is_empty());
    let rules = Rules {
        required_statuses: Some(names(&["git-quorum", "licence"])),
        ..Rules::default()
    };
    let overview = CiOverview::of(&choice, &survey, Some(&rules));
    assert_eq!(
        overview.headline(),
        "Expected CI: ci.yml; depending on the changed paths, code.yml."
    );
    assert_eq!(
        overview.details(),
        ["The forge itself also requires: licence."]
    );
    assert_eq!(problems(&choice, &survey), "");
}

#[test]
fn a_comma_separates_names_unless_it_is_part_of_one() {
    let survey = project(&["lint, format"]);
    let request = options(Some(&["a, b,", "lint, format", "test (linux, 3),a"]), None);
    let choice = by_script(None, &request, &survey);
    assert_eq!(choice.expect, ["a", "b", "lint, format", "test (linux, 3)"]);
    let own = options(Some(&["a,git-quorum"]), None);
    assert!(choose_as(Caller::Script, None, &own, &survey).is_err());
}

#[test]
fn a_name_is_expected_or_ignored_as_the_later_option_says() {
    let survey = project(&[]);
    let old = of_0_4_0(&["ci.yml"]);
    let ignored = by_script(Some(old), &options(None, Some(&["ci.yml"])), &survey);
    assert!(ignored.expect.is_empty());
    assert_eq!(ignored.rule, Some(CiRule::Named));
    let expected = by_script(Some(ignored), &options(Some(&["ci.yml"]), None), &survey);
    assert!(expected.ignore.is_empty());
}

#[test]
fn an_empty_expect_awaits_nothing_until_she_names_something() {
    let survey = project(&["jenkins"]);
    let new = by_script(None, &options(Some(&[]), None), &survey);
    for earlier in [new, of_0_4_0(&[])] {
        let repeated = by_script(Some(earlier), &pull_requests(), &survey);
        assert!(!CiOverview::of(&repeated, &survey, None).tests_changes());
        let named = by_script(Some(repeated), &options(Some(&["jenkins"]), None), &survey);
        assert!(CiOverview::of(&named, &survey, None).tests_changes());
    }
}

#[test]
fn an_old_panel_keeps_its_rule_until_the_owner_asks_for_the_mode_again() {
    let survey = project(&["jenkins"]);
    let old = of_0_4_0(&["ci.yml"]);
    for (caller, request) in [
        (Caller::Agent, Start::default()),
        (Caller::Agent, pull_requests()),
        (Caller::Script, Start::default()),
        (Caller::Script, options(Some(&["ci.yml"]), None)),
    ] {
        let choice = choose_as(caller, Some(old.clone()), &request, &survey);
        assert_eq!(choice.unwrap(), old);
    }
    let signed = by_script(Some(old), &pull_requests(), &survey);
    assert_eq!(signed.rule, Some(CiRule::Workflows));
}

#[test]
fn she_sees_the_new_rule_and_each_stored_name_without_a_file() {
    for (answer, rule) in [("y", CiRule::Workflows), ("", CiRule::Named)] {
        let old = of_0_4_0(&["ci.yml", "codeql", "jenkins"]);
        let answers = [("codeql", "y"), ("jenkins", ""), ("code.yml", answer)];
        let choice = by_person(Some(old), &project(&["jenkins"]), &answers);
        assert_eq!(choice.expect, ["ci.yml", "jenkins"]);
        assert_eq!(choice.rule, Some(rule));
    }
}

#[test]
fn only_an_answer_about_outside_statuses_ends_the_warning() {
    let survey = project(&["build", "lint"]);
    for (answer, expect, outside) in [
        ("all", &["build", "lint"][..], OutsideCi::Named),
        ("lint", &["lint"], OutsideCi::Named),
        ("none", &[], OutsideCi::Named),
        ("", &[], OutsideCi::Seen),
    ] {
        let choice = by_person(None, &survey, &[("build, lint", "y"), ("build", answer)]);
        assert_eq!(choice.expect, expect);
        assert_eq!(choice.outside, outside);
        assert_eq!(
            problems(&choice, &survey).contains("late"),
            answer.is_empty()
        );
    }
}

#[test]
fn wrong_names_broken_files_and_hidden_ci_get_warnings() {
    let mut survey = project(&["build"]);
    survey.workflows.add(Kind::GitHub, "broken.yml", "name: x");
    let sample = survey.sample.as_mut().unwrap().as_mut().unwrap();
    sample.hides_runs = true;
    sample.hides_check_runs = true;
    let expect = ["release.yml", ".github/workflows/ci.yml"];
    let choice = by_script(None, &options(Some(&expect), Some(&["biuld"])), &survey);
    let found = problems(&choice, &survey);
    for part in [
        "triggers of broken.yml are unknown, because it",
        "release.yml, which an ordinary request does not start",
        "(nearest: ci.yml,",
        "(nearest: build,",
        "cannot see workflow runs",
        "cannot see check runs",
    ] {
        assert!(found.contains(part), "{found}");
    }
}

#[test]
fn a_named_workflow_or_job_is_shown_as_the_panel_awaits_it() {
    let mut survey = project(&[]);
    for (file, text) in [
        ("e2e.yml", "on: pull_request_target"),
        ("slow.yml", "on: {pull_request: {types: [labeled]}}"),
    ] {
        survey.workflows.add(Kind::GitHub, file, text);
    }
    let job = "code.yml / a (pull_request)";
    let choice = CiChoice {
        rule: Some(CiRule::Named),
        ..of_0_4_0(&["e2e.yml", "slow.yml", job, "release.yml / a (push)"])
    };
    assert_eq!(
        CiOverview::of(&choice, &survey, None).headline(),
        format!("Expected CI: e2e.yml, slow.yml; depending on the changed paths, {job}.")
    );
    assert_eq!(
        problems(&choice, &survey),
        "--expect names slow.yml, which an ordinary request does not start\n\
         --expect names release.yml / a (push), which an ordinary request does not start"
    );
}

#[test]
fn workflows_with_one_title_get_a_warning_if_the_token_sees_only_their_jobs() {
    let mut survey = project(&[]);
    let choice = by_script(None, &pull_requests(), &survey);
    assert_eq!(problems(&choice, &survey), "");
    let sample = survey.sample.as_mut().unwrap().as_mut().unwrap();
    sample.hides_runs = true;
    let found = problems(&choice, &survey);
    assert!(found.contains("of ci.yml and code.yml apart"), "{found}");
    survey
        .workflows
        .add(Kind::Gitea, "ci.yml", "{name: CI, on: push}");
    assert!(!problems(&choice, &survey).contains("apart"));
}

#[test]
fn only_the_owners_start_leaves_a_disabled_workflow_out_or_takes_it_back() {
    let mut survey = project(&[]);
    let mut choice = by_script(None, &pull_requests(), &survey);
    for (disabled, warning) in [(&["ci.yml"][..], "is disabled"), (&[], "is enabled again")] {
        survey.disabled = Some(names(disabled));
        let by_agent = choose_as(
            Caller::Agent,
            Some(choice.clone()),
            &pull_requests(),
            &survey,
        );
        assert_eq!(by_agent.unwrap(), choice);
        assert!(problems(&choice, &survey).contains(warning));
        choice = by_script(Some(choice), &Start::default(), &survey);
        assert_eq!(CiOverview::of(&choice, &survey, None).disabled, disabled);
        assert_eq!(problems(&choice, &survey), "");
    }
}

#[test]
fn advice_counts_as_ci_with_a_warning_until_the_owner_signs_the_stricter_rule() {
    let mut survey = CiSurvey::default();
    let text = "{on: pull_request, jobs: {a: {steps: [{uses: ann/git-quorum@1}]}}}";
    survey.workflows.add(Kind::GitHub, "review.yml", text);
    let old = CiChoice {
        rule: Some(CiRule::Workflows),
        ..CiChoice::default()
    };
    for (request, is_kept) in [(Start::default(), true), (pull_requests(), false)] {
        let choice = by_script(Some(old.clone()), &request, &survey);
        assert_eq!(
            CiOverview::of(&choice, &survey, None).tests_changes(),
            is_kept
        );
        assert_eq!(problems(&choice, &survey).contains("any success"), is_kept);
    }
}
