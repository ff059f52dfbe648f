//! Decides with the owner which CI a panel waits for.

use git_quorum_repository::wording::with_commas;
use git_quorum_team::Result;

use super::choice::CiChoice;
use super::overview::CiOverview;
use super::survey::CiSurvey;
use crate::service::forge::requests::{CiRule, OutsideCi};
use crate::start::document::Document;
use crate::start::request::{Person, Site, Start, require_yes};

/// Who runs `start`.
#[derive(Clone, Copy)]
pub(super) enum Caller<'a> {
    Person(&'a dyn Person),
    /// A script with the owner's key.
    Script,
    /// Somebody who cannot sign.
    Agent,
}

/// Returns the choice that follows from the `earlier` settings, the options and her answers.
/// Returns `None` if the panel leaves pull-request mode.
pub(crate) fn choose(
    site: &Site<'_>,
    earlier: Option<&Document>,
    request: &Start,
    survey: &CiSurvey,
) -> Result<Option<CiChoice>> {
    if request.pull_requests == Some(false) {
        return Ok(None);
    }
    let caller = match site.person {
        Some(person) => Caller::Person(person),
        None if site.has_owner() => Caller::Script,
        None => Caller::Agent,
    };
    let earlier = earlier
        .filter(|it| it.has_pull_requests())
        .map(CiChoice::of);
    choose_as(caller, earlier, request, survey).map(Some)
}

/// Only a new panel and `--pull-requests` change a rule that the options do not name.
pub(super) fn choose_as(
    caller: Caller<'_>,
    earlier: Option<CiChoice>,
    request: &Start,
    survey: &CiSurvey,
) -> Result<CiChoice> {
    let options = &request.requests;
    let can_sign = !matches!(caller, Caller::Agent);
    let sets_up = earlier.is_none() || (request.pull_requests == Some(true) && can_sign);
    let mut choice = earlier.unwrap_or(CiChoice {
        rule: Some(CiRule::Workflows),
        ..CiChoice::default()
    });
    choice.apply(options, survey)?;
    let has_named = options.expect.is_some();
    let wants_nothing = has_named && choice.awaits_nothing();
    match caller {
        _ if !sets_up || wants_nothing => {}
        Caller::Person(person) => {
            if choice.rule.is_none() && !has_named {
                ask_about_stored_names(person, &mut choice, survey)?;
            }
            offer_workflows(person, &mut choice, survey)?;
            if !has_named {
                ask_about_outside_ci(person, &mut choice, survey)?;
            }
        }
        // An empty list of 0.4.0 may come from `--expect ''`, which only a person can take back.
        _ if choice.awaits_nothing() => {}
        _ => choice.rule = choice.rule.or(Some(CiRule::Workflows)),
    }
    if choice.rule.is_some() {
        choice.requires_run |= sets_up;
        if has_named {
            choice.outside = OutsideCi::Named;
        } else if sets_up || options.ignore.is_some() {
            note_outside_ci(&mut choice, survey);
        }
    }
    if can_sign
        && choice.rule == Some(CiRule::Workflows)
        && let Some(disabled) = &survey.disabled
    {
        choice.disabled.clone_from(disabled);
    }
    Ok(choice)
}

/// Version 0.4.0 guessed these names from recent requests.
fn ask_about_stored_names(
    person: &dyn Person,
    choice: &mut CiChoice,
    survey: &CiSurvey,
) -> Result<()> {
    for name in choice.expect.clone() {
        if survey.workflows.knows(&name) {
            continue;
        }
        let line = format!("Every request waits for {name}, which has no workflow file.");
        if require_yes(&person.ask(&[line], "Stop waiting for it? [y/N] ")?).is_ok() {
            choice.expect.retain(|it| *it != name);
            choice.rule = Some(CiRule::Named);
        }
    }
    Ok(())
}

fn offer_workflows(person: &dyn Person, choice: &mut CiChoice, survey: &CiSurvey) -> Result<()> {
    let offered = CiChoice {
        rule: Some(CiRule::Workflows),
        ..choice.clone()
    };
    if *choice == offered {
        return Ok(());
    }
    let mut lines = vec!["The panel can wait for each workflow that a request starts:".to_owned()];
    let overview = CiOverview::of(&offered, survey, None);
    lines.push(overview.headline());
    lines.extend(overview.details());
    let typed = person.ask(&lines, "Let the workflow files decide? [y/N] ")?;
    choice.rule = Some(if require_yes(&typed).is_ok() {
        CiRule::Workflows
    } else if choice.awaits_nothing() {
        CiRule::Nothing
    } else {
        CiRule::Named
    });
    Ok(())
}

fn ask_about_outside_ci(
    person: &dyn Person,
    choice: &mut CiChoice,
    survey: &CiSurvey,
) -> Result<()> {
    let undecided = choice.undecided(survey);
    if undecided.is_empty() {
        return Ok(());
    }
    let lines = [
        format!(
            "These statuses come from outside the workflows: {}.",
            with_commas(&undecided)
        ),
        "Type some of them with commas, `all` or `none`. Enter leaves this open.".to_owned(),
    ];
    let names = loop {
        let typed = person.ask(&lines, "Which must every request wait for? ")?;
        match typed.to_lowercase().as_str() {
            "" => return Ok(()),
            "all" => break undecided,
            "none" => break Vec::new(),
            _ => {}
        }
        let names = survey.names_in(&[typed]);
        match names.iter().find(|it| !survey.knows(it)) {
            Some(unknown) => person.tell(&format!("{unknown} is not among them.")),
            None => break names,
        }
    };
    choice.outside = OutsideCi::Named;
    choice.add_expected(names)
}

/// Records whether requests have outside CI, so that a head without any result is not cleared.
fn note_outside_ci(choice: &mut CiChoice, survey: &CiSurvey) {
    let Some(seen) = survey.seen() else {
        return;
    };
    let counts = |name| !choice.ignore.contains(name);
    choice.outside = match choice.outside {
        OutsideCi::Named => OutsideCi::Named,
        _ if seen.outside_of_requests.iter().any(counts) => OutsideCi::Seen,
        _ => OutsideCi::Unknown,
    };
}
