//! Finds what could make a request wait in vain, or make the panel miss a failure.

use std::collections::BTreeSet;

use git_quorum_forge_ci::workflows::Applies;
use git_quorum_repository::quote;
use git_quorum_repository::wording::{with_and, with_commas};

use super::choice::CiChoice;
use super::overview::CiOverview;
use super::survey::{CiSurvey, Sample};
use crate::service::forge::requests::{CiRule, OutsideCi};
use crate::start::forge::advice::Advice;

/// How many names are suggested for one that matches nothing.
const NEAREST: usize = 3;

pub(crate) fn warnings(choice: &CiChoice, survey: &CiSurvey) -> Vec<Advice> {
    let mut warnings = of_files(choice, survey);
    if choice.rule.is_none() {
        warnings.push(Advice {
            check: "forge-ci-rule",
            problem: "the panel waits only for the names in its settings, and not for each \
                      workflow that a request starts"
                .to_owned(),
            cure: "let the owner run this on her terminal: git quorum start --pull-requests"
                .to_owned(),
        });
    }
    if choice.rule == Some(CiRule::Workflows) && !choice.requires_run {
        warnings.push(Advice {
            check: "forge-ci-skipped",
            problem: "any success clears a request, even that of a scanner or a review while all \
                      expected workflows were skipped"
                .to_owned(),
            cure: "let the owner run `git quorum start --pull-requests`, or with several machines \
                   `git quorum machines settings --require-run`"
                .to_owned(),
        });
    }
    warnings.extend(switched_workflows(choice, survey));
    match &survey.sample {
        None => {}
        Some(Ok(sample)) => {
            warnings.extend(unknown_names(choice, survey, sample));
            warnings.extend(late_ci(choice, survey));
            warnings.extend(hidden_ci(survey, sample));
        }
        Some(Err(error)) => warnings.push(Advice {
            check: "forge-ci-names",
            problem: format!("the names of CI were not compared with what has run: {error}"),
            cure: "run `git quorum doctor` when the forge responds".to_owned(),
        }),
    }
    warnings
}

fn of_files(choice: &CiChoice, survey: &CiSurvey) -> Vec<Advice> {
    let mut warnings = Vec::new();
    if choice.awaits_nothing() {
        return warnings;
    }
    for (file, applies) in survey.files() {
        if applies == Applies::Unreadable && !choice.ignore.contains(&file) {
            warnings.push(Advice {
                check: "forge-ci-workflows",
                problem: format!(
                    "the triggers of {file} are unknown, because {}",
                    survey.workflows.why_unreadable(&file).unwrap_or_default()
                ),
                cure: format!(
                    "repair the file in a pull request, or add {} to --ignore-ci; until then, \
                     every request waits for it",
                    quote::shell_word(&file)
                ),
            });
        }
    }
    for name in &choice.expect {
        if survey.workflows.skips_heads(name, &survey.branch) {
            warnings.push(Advice {
                check: "forge-ci-workflows",
                problem: format!("--expect names {name}, which an ordinary request does not start"),
                cure: "give it the trigger pull_request, or take it off that list".to_owned(),
            });
        }
    }
    warnings
}

/// Compares the workflows that are disabled now with those that the settings leave out.
fn switched_workflows(choice: &CiChoice, survey: &CiSurvey) -> Vec<Advice> {
    let Some(disabled) = &survey.disabled else {
        return Vec::new();
    };
    let overview = CiOverview::of(choice, survey, None);
    let expected = overview.always.iter().chain(&overview.by_paths);
    let awaited_in_vain = expected
        .filter(|it| disabled.contains(it))
        .map(|file| Advice {
            check: "forge-ci-workflows",
            problem: format!("{file} is disabled on the forge, but requests wait for it"),
            cure: format!(
                "enable it, or add {} to --ignore-ci",
                quote::shell_word(file)
            ),
        });
    let left_out = overview.disabled.iter();
    let enabled = left_out
        .filter(|it| !disabled.contains(it))
        .map(|file| Advice {
            check: "forge-ci-workflows",
            problem: format!("{file} is enabled again, but no request waits for it"),
            cure: "let the owner run `git quorum start`, or with several machines \
               `git quorum machines settings --token-file FILE`"
                .to_owned(),
        });
    awaited_in_vain.chain(enabled).collect()
}

fn unknown_names(choice: &CiChoice, survey: &CiSurvey, sample: &Sample) -> Vec<Advice> {
    let mut known = sample.names.clone();
    known.extend(survey.files().into_keys());
    let mut warnings = Vec::new();
    for (option, names) in [
        ("--expect", &choice.expect),
        ("--ignore-ci", &choice.ignore),
    ] {
        for name in names.iter().filter(|it| !survey.knows(it)) {
            let mut problem = format!(
                "{option} names \"{name}\", which matches no workflow file and no recent status"
            );
            if !known.is_empty() {
                problem += &format!(" (nearest: {})", with_commas(nearest(name, &known)));
            }
            warnings.push(Advice {
                check: "forge-ci-names",
                problem,
                cure: format!(
                    "unless that CI is new, run `git quorum start` with a corrected {option}"
                ),
            });
        }
    }
    warnings
}

/// People also type a workflow's path or its title, so a name that contains the other comes first.
fn nearest<'a>(name: &str, known: &'a BTreeSet<String>) -> Vec<&'a String> {
    let typed = name.to_lowercase();
    let mut names = Vec::from_iter(known);
    names.sort_by_cached_key(|it| {
        let other = it.to_lowercase();
        let overlaps = other.contains(&typed) || typed.contains(&other);
        (!overlaps, strsim::osa_distance(&typed, &other))
    });
    names.truncate(NEAREST);
    names
}

fn late_ci(choice: &CiChoice, survey: &CiSurvey) -> Option<Advice> {
    let statuses = match choice.undecided(survey).as_slice() {
        [] if choice.outside != OutsideCi::Seen => return None,
        [] => String::new(),
        names => format!(" ({})", with_commas(names)),
    };
    Some(Advice {
        check: "forge-ci-outside",
        problem: format!(
            "the owner has not said which outside statuses to expect{statuses}, so one that \
             appears late can be missed"
        ),
        cure: "name those that every request gets: git quorum start --expect NAME".to_owned(),
    })
}

fn hidden_ci(survey: &CiSurvey, sample: &Sample) -> Vec<Advice> {
    let mut warnings = Vec::new();
    if sample.hides_runs && !survey.files().is_empty() {
        warnings.push(Advice {
            check: "forge-ci-hidden",
            problem: "the token cannot see workflow runs, so the panel shows no logs, and relies \
                      on the jobs' statuses, which any writer can post"
                .to_owned(),
            cure: "use the token of an owner of the repository, on Gitea 1.25 or later".to_owned(),
        });
    }
    if sample.hides_runs {
        for files in survey.workflows.namesakes(&survey.branch) {
            warnings.push(Advice {
                check: "forge-ci-hidden",
                problem: format!(
                    "the token cannot tell the jobs of {} apart, so a pass in one workflow can \
                     hide a failure in another",
                    with_and(&files)
                ),
                cure: "give each of these workflows a `name` of its own".to_owned(),
            });
        }
    }
    if sample.hides_check_runs {
        warnings.push(Advice {
            check: "forge-ci-hidden",
            problem:
                "the token cannot see check runs, so the panel misses outside CI that reports \
                      only through them"
                    .to_owned(),
            cure: "let the forge require those checks, or use a classic token".to_owned(),
        });
    }
    warnings
}
