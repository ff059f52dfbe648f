//! The part of the summary that says who must act, and how.

use std::time::Duration;

use git_quorum_core::consensus::{ConditionKind, ConditionReport};
use git_quorum_forge::text;
use git_quorum_repository::backoff::time_between;
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::versions::notices::is_disputed;
use git_quorum_team::changes::versions::request_versions::{
    VERSIONS, rejected_versions, rejections_of_version,
};

use super::context::Page;
use super::markdown::{paragraphs, prose, some_of};
use super::problems::Fate;
use crate::service::forge::requests::reconciler::checks::{self, Ci};
use crate::service::forge::requests::reconciler::plan::LiveVersion;
use crate::service::forge::requests::reconciler::{cure, live};
use crate::service::forge::requests::settings::{CI_CHECK, MAINTAINER_REQUIREMENT};
use crate::service::forge::requests::verb::Verb;
use crate::service::forge::requests::view::Refusal;
use crate::service::state::request::{CiHold, Decision, HeadState, OpenRequest};

/// How many files, requirements and maintainers a sentence names.
const NAMED: usize = 5;

/// The most lines from the end of a log, and the most bytes.
const LOG_LINES: usize = 12;
const LOG_BYTES: usize = 4200;

/// For how long a forge may refuse a merge only because it is still looking for conflicts.
const BRIEF_REFUSAL: Duration = Duration::from_secs(30);

const SKIPPED: &str = "The author must start a run that is not skipped. If CI skips drafts, mark the \
    request as ready and then push a commit, which may be empty. Marking it usually starts no run.";

pub(super) fn text(page: &Page<'_>) -> String {
    let Some(open) = page.open else {
        return String::new();
    };
    let Some(version) = page.live else {
        return prose(&open.sentence());
    };
    if let Some(number) = page.held_by {
        return format!(
            "#{number} has the same commit, and a commit has only one status. It turns green once \
             that request is cleared or closed."
        );
    }
    if !live::rejecting_owners(page.input, version.report.id).is_empty() {
        return "The author can close the request, or push a new version. The owner must then \
                approve that one."
            .to_owned();
    }
    let mut steps = vec![on_findings(page, version), on_ci(page, version)];
    steps.extend(on_local_check(page, version));
    if version.report.meets_approval_rule()
        && live::awaits_owners_answer(page.input, version.report.id)
    {
        steps.push(format!(
            "An owner has rejected this request before. To allow this version, {}.",
            owners_way(page, OwnersAct::Approve)
        ));
    }
    let conditions = version.report.conditions.iter();
    let lacking = conditions.filter(|it| it.kind == ConditionKind::Requirement && !it.satisfied);
    let for_files = Vec::from_iter(
        lacking
            .take(NAMED)
            .map(|it| on_requirement(page, version, it)),
    );
    let is_explained = if for_files.is_empty() {
        steps.iter().any(|it| !it.is_empty())
    } else {
        version.report.meets_approval_rule() || !page.problems_with(Fate::Open).is_empty()
    };
    if !is_explained {
        steps.push(on_state(page, open));
    }
    paragraphs([steps, for_files].concat())
}

fn on_state(page: &Page<'_>, open: &OpenRequest) -> String {
    match &open.state {
        HeadState::Deciding | HeadState::WaitsForCi { .. } => {
            "Nobody needs to do anything yet.".to_owned()
        }
        HeadState::NeedsOwner { reason } => format!(
            "No program takes it further: {}. The owner sees her choices with `git quorum next`.",
            prose(without_member(reason).trim_end_matches('.'))
        ),
        HeadState::Cleared {
            has_conflict,
            avoid,
            ..
        } => match &open.not_merged {
            Some(why) => prose(&why.sentence(&open.branch)),
            None if *has_conflict || !avoid.is_empty() => prose(&open.sentence()),
            None if page.live.is_some_and(|it| it.is_automatic) => on_merge(page),
            None if page.conversation.objector().is_some() => {
                "The author should answer that review before anybody merges.".to_owned()
            }
            None => "Anybody with write access can merge it, as far as the panel is concerned."
                .to_owned(),
        },
        _ => prose(&open.sentence()),
    }
}

fn on_merge(page: &Page<'_>) -> String {
    match &page.seen.refusal {
        Some(Refusal::Because { message, since })
            if time_between(*since, page.input.now) >= BRIEF_REFUSAL =>
        {
            format!(
                "The panel will merge it once the forge allows that. {}",
                prose(message)
            )
        }
        _ => "The panel will merge it.".to_owned(),
    }
}

fn on_findings(page: &Page<'_>, version: &LiveVersion<'_>) -> String {
    let tally = page.input.tally;
    let id = version.report.id;
    let rejections = rejections_of_version(tally, id);
    let waits_for_person = matches!(
        page.state(),
        Some(HeadState::NeedsOwner { .. } | HeadState::NeedsMaintainer { .. })
    );
    let is_for_maintainer = matches!(
        page.state(),
        Some(HeadState::NeedsMaintainer {
            decision: Decision::Findings,
            ..
        })
    );
    let count = page.problems_with(Fate::Open).len();
    if count == 0 && !is_for_maintainer && version.held_for.is_empty() {
        return String::new();
    }
    let (subject, defects) = if count == 1 {
        ("this", "this defect")
    } else {
        ("one of these", "all of these defects")
    };
    let silent = Vec::from_iter(
        page.maintainers()
            .into_iter()
            .flat_map(|it| &it.earlier_objectors),
    );
    let for_author = if rejections.is_empty() && !silent.is_empty() {
        String::new()
    } else if rejected_versions(tally, id) >= VERSIONS {
        format!(
            "{VERSIONS} or more versions were rejected. You can still push a fix. But from now \
             on, a problem stays open until you change its file or a person decides."
        )
    } else if !rejections
        .iter()
        .any(|it| is_disputed(tally, id, it.entry.id))
    {
        format!(
            "Push a fix, or reply {} if {subject} is wrong.",
            Verb::Dispute.usage("")
        )
    } else if waits_for_person {
        "The dispute has not ended the objection. Push a fix, or wait for a person to decide."
            .to_owned()
    } else {
        "The reviewers are judging the dispute.".to_owned()
    };
    let accept =
        way_to(page, Verb::Accept).unwrap_or_else(|| owners_way(page, OwnersAct::Override));
    let mut step = match count {
        0 => format!("To merge it all the same, {accept}."),
        _ => format!("To merge with {defects}, {accept}."),
    };
    if let Some(code) = page.maintainers().and_then(|it| it.code_for(Verb::Dismiss)) {
        step += &format!(
            " If the reviewers are wrong, they use {} instead.",
            Verb::Dismiss.usage(code)
        );
    }
    step += &why_two(page);
    let mut parts = vec![for_author];
    for member in silent {
        parts.push(format!(
            "{member} has rejected an earlier version, and has not reviewed this one. Its \
             objection stands until it does, and the command below ends that objection too."
        ));
    }
    parts.push(step);
    paragraphs(parts)
}

fn on_ci(page: &Page<'_>, version: &LiveVersion<'_>) -> String {
    let mut parts = Vec::new();
    match &version.ci {
        Ci::Failed { name, log, .. } => {
            parts.extend(log.iter().map(|it| end_of_log(&it.tail)));
            let is_unread = version.report.opinions.is_empty() && !page.is_being_read();
            let review = if is_unread {
                " The review starts after that."
            } else {
                ""
            };
            parts.push(format!("Push a fix, or run CI again.{review}"));
            if checks::ci_check(&version.report).is_none() {
                parts.push(prose(&cure::way_to_ignore(page.input, name)));
            }
        }
        Ci::Pending(wait) => {
            let names = some_of(&wait.names, NAMED);
            parts.push(match (wait.hold, &wait.cure) {
                (Some(CiHold::NeedsWriter), _) => {
                    format!("Somebody with write access must start or approve {names}.")
                }
                (Some(CiHold::Skipped), _) => SKIPPED.to_owned(),
                (None, Some(cure)) => prose(&cure.text(page.input)),
                (None, None) if wait.overdue.is_some() && !names.is_empty() => {
                    format!("CI still has no result for {names}. Check that it has a runner.")
                }
                (None, None) => return String::new(),
            });
        }
        Ci::Passed { .. } | Ci::NothingRan(_) | Ci::Waived => return String::new(),
    }
    if checks::ci_check(&version.report).is_some() {
        let waive = way_to(page, Verb::Waive)
            .unwrap_or_else(|| owners_way(page, OwnersAct::Waive(CI_CHECK)));
        parts.push(format!(
            "To merge this commit without CI, {waive}.{}",
            why_two(page)
        ));
    }
    paragraphs(parts)
}

fn on_local_check(page: &Page<'_>, version: &LiveVersion<'_>) -> Option<String> {
    let report = &version.report;
    let Some(name) = checks::failed_check(report) else {
        return on_check_of_fork(page, version);
    };
    let failure = report
        .checks
        .iter()
        .find(|it| !it.passed && it.check.as_str() == name)?;
    let signed = signed_report(page.input.tally, report.id, failure)?;
    let waive = owners_way(page, OwnersAct::Waive(name));
    Some(paragraphs([
        format!("The panel's own check `{name}` has failed:"),
        end_of_log(&page.input.history.text_with_log(signed)),
        format!("Push a fix. To merge without this check, {waive}."),
    ]))
}

fn on_check_of_fork(page: &Page<'_>, version: &LiveVersion<'_>) -> Option<String> {
    if !version.is_from_fork || !page.input.tally.is_reviewed(version.report.id) {
        return None;
    }
    let due = page.input.tally.due_checks(&version.report);
    let name = due.iter().find(|it| it.has_command)?.name.as_str();
    Some(format!(
        "The panel's own check `{name}` does not run the code of a fork. To merge without it, {}.",
        owners_way(page, OwnersAct::Waive(name))
    ))
}

fn on_requirement(
    page: &Page<'_>,
    version: &LiveVersion<'_>,
    requirement: &ConditionReport,
) -> String {
    let input = page.input;
    // The files only explain the step, so it is shown without them too.
    let mut paths = input
        .history
        .paths_of(version.report.id)
        .unwrap_or_default();
    paths.retain(|path| {
        let touched = input.charter.touched(&input.period.name, || {
            Ok::<_, ()>(vec![path.clone().into_bytes()])
        });
        touched.is_ok_and(|names| names.iter().any(|it| Some(it) == requirement.name.as_ref()))
    });
    let is_for_maintainers = requirement
        .name
        .as_ref()
        .is_some_and(|it| it.as_str() == MAINTAINER_REQUIREMENT);
    let how = if is_for_maintainers
        && page
            .maintainers()
            .is_some_and(|it| it.can_make(Decision::Approval))
    {
        format!(
            "{} can do that with an approving review of this version, for this target branch",
            qualified(page).join(" or ")
        )
    } else if requirement
        .missing
        .iter()
        .any(|it| input.charter.may_override(it))
    {
        format!(
            "no approval on this page counts for that, but {}",
            owners_way(page, OwnersAct::Approve)
        )
    } else {
        format!(
            "{} can do that with `git quorum approve '#{}'`",
            with_and(&requirement.missing),
            page.seen.request.number
        )
    };
    let files = if paths.is_empty() {
        "this branch".to_owned()
    } else {
        some_of(&paths, NAMED)
    };
    format!("A person must approve the change to {files}: {how}.")
}

/// Says how maintainers give a command. `None` if too few of them qualify.
fn way_to(page: &Page<'_>, verb: Verb) -> Option<String> {
    let maintainers = page.maintainers()?;
    let command = verb.usage(maintainers.code_for(verb)?);
    let logins = qualified(page);
    Some(match (maintainers.needed(), logins.len()) {
        (1, _) => format!("{} can comment {command}", logins.join(" or ")),
        (_, 2) => format!("{} must both comment {command}", with_and(logins)),
        _ => format!("two of {} must each comment {command}", with_and(logins)),
    })
}

/// Returns a sentence to append. It is empty if one maintainer is enough, or if there is none.
fn why_two(page: &Page<'_>) -> String {
    if let Some(maintainers) = page.maintainers()
        && let Some(why) = maintainers.why_two
        && !maintainers.logins.is_empty()
    {
        return format!(" A command here takes two maintainers, because {why}.");
    }
    String::new()
}

#[derive(Clone, Copy)]
enum OwnersAct<'a> {
    Approve,
    Override,
    Waive(&'a str),
}

fn owners_way(page: &Page<'_>, act: OwnersAct<'_>) -> String {
    let charter = page.input.charter;
    let mut members = Vec::from_iter(charter.members());
    members.retain(|it| charter.may_override(&it.name));
    if let OwnersAct::Waive(name) = act
        && let Some(check) = charter
            .rules()
            .checks
            .iter()
            .find(|it| it.name.as_str() == name)
    {
        members.retain(|it| check.by.include(it));
    }
    let owners = Vec::from_iter(members.iter().map(|it| &it.name));
    let number = page.seen.request.number;
    let command = match act {
        OwnersAct::Approve => format!("git quorum approve '#{number}'"),
        OwnersAct::Override => format!("git quorum approve '#{number}' --override"),
        OwnersAct::Waive(check) => {
            format!("git quorum check '#{number}' {check} --pass -m Waived.")
        }
    };
    match owners.as_slice() {
        [] => "the charter must change, because it lets no owner decide that".to_owned(),
        [owner] => format!(
            "the panel's owner (the person who has set up these reviews) can run this in a clone: \
             `{command} --as {owner} -m WHY`"
        ),
        _ => format!(
            "one of the panel's owners ({}) can run this in a clone, with her name: \
             `{command} --as NAME -m WHY`",
            with_and(&owners)
        ),
    }
}

fn qualified(page: &Page<'_>) -> Vec<String> {
    let logins = page.maintainers().into_iter().flat_map(|it| &it.logins);
    logins.take(NAMED).map(|it| prose(it)).collect()
}

fn end_of_log(log: &str) -> String {
    let lines = Vec::from_iter(log.trim_end().lines());
    let last = lines.rchunks(LOG_LINES).next().unwrap_or_default();
    text::block(&last.join("\n"), LOG_BYTES)
        .trim_end()
        .to_owned()
}

/// A reason begins with the member that has signed it, which means nothing to a colleague.
fn without_member(reason: &str) -> &str {
    reason.split_once(": ").map_or(reason, |(_, why)| why)
}
