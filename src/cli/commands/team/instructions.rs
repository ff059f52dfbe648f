//! What `team new` says about the new team, and the steps that put it to work.

use super::first_tests::Readiness;
use git_quorum_core::charter::{Charter, History, MemberName, RefName, Threshold};
use git_quorum_repository::analysis::absences::{describe_absences, describe_machines};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::{counted, describe_approvals, with_and, with_or};
use git_quorum_team::approver::{approvers, needs_no_watcher};
use git_quorum_team::setup::team::Team;

pub(super) fn summary(
    team: &Team,
    charter: &Charter,
    readiness: &Readiness,
    steps: &[String],
) -> String {
    let protected = charter.protected().iter();
    let refs = with_and(protected.map(|it| RefName::shorten(it.as_str())));
    let tests = if team.checks {
        ", and must pass the tests"
    } else {
        ""
    };
    let needed = needed_approvals(charter);
    let mut lines = vec![
        format!(
            "{} A change to {refs} needs {needed}{tests}.",
            readiness.sentence()
        ),
        describe_absences(charter),
        format!("ledger {}", team.founded.ledger),
        format!("keys in {}", quote::path(&team.keys)),
    ];
    if team.hooks {
        lines.push("hooks installed in this clone".to_owned());
    }
    lines.push(describe_machines(charter));
    if charter.policy().history == History::Linear {
        let history = "Each change lands as one commit. Squashing drops commit signatures, which \
                       --history merges keeps.";
        lines.push(history.to_owned());
    }
    if charter.version().has_approval && team.founded.pushed_to.is_some() {
        lines.push(format!(
            "Members and servers need a git-quorum that knows format {}. An older one refuses the ledger.",
            charter.version().number
        ));
    }
    lines.push("To put the team to work:".to_owned());
    for (number, step) in (1..).zip(steps) {
        lines.push(format!("  {number}. {step}"));
    }
    lines.join("\n")
}

fn needed_approvals(charter: &Charter) -> String {
    let threshold = charter.approval_of_changes();
    if !threshold.is_quorum() {
        return describe_approvals(threshold);
    }
    let Threshold { n, q, .. } = charter.threshold();
    let people = approvers(charter);
    if !people.is_empty() {
        let voters = counted(n, "voter");
        format!("the approval of {q} of {voters} and of {}", with_or(people))
    } else if n < charter.members().len() {
        format!("the approval of {q} of {}", counted(n, "voter"))
    } else {
        format!("the approval of {q} of {}", counted(n, "member"))
    }
}

/// Names the two ways to protect a branch.
fn protection(team: &Team, charter: &Charter) -> String {
    let mut lines = vec![
        "Make the server refuse other changes. On your own server, run in its repository:"
            .to_owned(),
        "  git --git-dir=. quorum install --server".to_owned(),
    ];
    match Vec::from_iter(charter.voters()).as_slice() {
        [voter] => lines.push(format!(
            "On a hosted forge, let only the account of {} push to protected branches.",
            voter.name
        )),
        _ => lines.extend([
            "On a hosted forge, let only one landing account push to protected branches. Run in its clone:"
                .to_owned(),
            format!(
                "  git quorum watch --land --genesis {} --background",
                team.founded.ledger
            ),
        ]),
    }
    lines.join("\n     ")
}

/// `elsewhere` are the members that keep their own keys.
pub(super) fn steps(
    team: &Team,
    elsewhere: &[MemberName],
    charter: &Charter,
    repo: &Repo,
    needs_gate: bool,
) -> Vec<String> {
    let mut steps = Vec::new();
    if needs_gate {
        steps.push(protection(team, charter));
    }
    let ledger = team.founded.ledger;
    let (others, voters): (Vec<_>, Vec<_>) = elsewhere
        .iter()
        .partition(|it| needs_no_watcher(charter, it));
    if !voters.is_empty() {
        steps.push(format!(
            "Send this command to {}:\n       git quorum team watch --genesis {ledger} --background",
            with_and(voters)
        ));
    }
    if !others.is_empty() {
        steps.push(format!(
            "Members without a vote need no watcher. Send this command to {}:\n       git quorum join --genesis {ledger}",
            with_and(others)
        ));
    }
    match team.members.as_slice() {
        [own] if own.folder == repo.work_dir() => steps.extend(steps_in_clone(charter, &own.name)),
        _ => steps.extend(steps_in_directories(team, charter)),
    }
    steps
}

/// The start of the step that starts the watchers of this machine.
const WATCH: &str = "Keep `git quorum team watch` running here. It lands approved changes";

/// Returns the steps of the member to which this clone belongs.
fn steps_in_clone(charter: &Charter, member: &MemberName) -> Vec<String> {
    if charter.votes(member) && !charter.approval_of_changes().has_holder(member) {
        return vec![format!(
            "This clone tests, votes and lands as {member}. Keep that running:\n       git quorum team watch --background"
        )];
    }
    let mut steps = Vec::new();
    if !needs_no_watcher(charter, member) {
        steps.push(format!("{WATCH}."));
    }
    steps.push(format!(
        "You are {member} in this clone. Commit on a branch, and run: git quorum propose --wait"
    ));
    steps
}

/// Returns the steps of members that each have a directory on this machine.
fn steps_in_directories(team: &Team, charter: &Charter) -> Vec<String> {
    let checks = if team.checks { " --checks" } else { "" };
    let mut watch = format!("{WATCH}, by running:");
    for member in &team.members {
        if !needs_no_watcher(charter, &member.name) {
            let directory = quote::shell_path(&member.folder);
            watch += &format!("\n       git -C {directory} quorum watch --land{checks}");
        }
    }
    let work = "Each member works in its own directory, where `git quorum prime` says what to do.";
    let mut steps = vec![watch, work.to_owned()];
    let mut here = approvers(charter);
    here.retain(|name| team.members.iter().any(|it| it.name == **name));
    if let [approver] = here.as_slice() {
        steps.push(format!(
            "To review changes as {approver}, run: git quorum review"
        ));
    }
    steps
}
