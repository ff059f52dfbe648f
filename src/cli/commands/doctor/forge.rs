//! The findings of `doctor` about the forge of a panel in pull-request mode.

use git_quorum_forge::Answer as Told;

use crate::cli::environment;
use crate::cli::run_options::host;
use crate::client::{Answer, Code, NextStep, Outcome, Result, Session};
use crate::doctor::{Diagnosis, Finding, Status, Weight};
use crate::service::forge::requests::STATUS;
use crate::setup::{Access, examine_forge, token_advice};
use crate::wording::with_and;

/// Adds the findings about the forge. The result turns negative if a needed one is not proven.
pub(super) fn add_findings(
    mut answer: Answer<Diagnosis>,
    session: &Session,
) -> Result<Answer<Diagnosis>> {
    let found = match examine_forge(session, &environment::home()?, &host(false)?) {
        Ok(None) => return Ok(answer),
        Ok(Some(access)) => findings(&access),
        Err(error) => {
            let mend = "git quorum start --token-file FILE";
            vec![api(Status::NotTestable, error.message, mend)]
        }
    };
    answer.view.findings.extend(found);
    if answer.outcome != Outcome::Yes {
        return Ok(answer);
    }
    let Some(mend) = answer.view.unproven().next().map(|it| it.mend.clone()) else {
        return Ok(answer);
    };
    let negative = Answer::no(Code::NotSound, answer.view).next(NextStep::Do(mend));
    Ok(negative.notes(answer.notes))
}

fn findings(access: &Access) -> Vec<Finding> {
    let mut findings = reads(access);
    if access.repository.is_none() {
        return findings;
    }
    findings.push(required_status(access));
    let url = &access.rules_url;
    let rules = access.rules.as_ref();
    if rules.is_some_and(|it| it.requires_requests == Told::No) {
        findings.push(Finding {
            check: "forge-direct-pushes",
            status: Status::Missing,
            weight: Weight::Advised,
            found: "the forge does not require pull requests, and each direct push is a gap"
                .to_owned(),
            mend: format!("require pull requests: {url}"),
        });
    }
    if access.has_merge_queue() {
        findings.push(Finding {
            check: "forge-merge-queue",
            status: Status::Missing,
            weight: Weight::Needed,
            found: "the branch has a merge queue, whose commits get no status from the panel"
                .to_owned(),
            mend: format!("turn the merge queue off: {url}"),
        });
    }
    if access.allows_fast_forward() {
        findings.push(Finding {
            check: "forge-fast-forward",
            status: Status::Missing,
            weight: Weight::Advised,
            found:
                "the forge allows fast-forward merges, and one that brings a merge commit makes \
                    the branch count as rewritten"
                    .to_owned(),
            mend:
                "turn fast-forward merges off in the repository's settings, or rebase such requests"
                    .to_owned(),
        });
    }
    findings
}

/// Returns one finding for the reads that work, and one for each problem.
fn reads(access: &Access) -> Vec<Finding> {
    let mut findings = Vec::new();
    let working = access.reads.iter().filter(|read| read.error.is_none());
    let names = Vec::from_iter(working.map(|read| read.what));
    if !names.is_empty() {
        let found = format!("the panel can read from the forge: {}", with_and(names));
        findings.push(api(Status::Proven, found, ""));
    }
    let (status, mend) = match access.outage() {
        Some(_) => (
            Status::NotTestable,
            "run this again when the forge responds".to_owned(),
        ),
        None => (Status::Missing, token_advice(access.kind)),
    };
    for problem in access.problems() {
        findings.push(api(status, problem, &mend));
    }
    findings
}

fn api(status: Status, found: String, mend: &str) -> Finding {
    Finding {
        check: "forge-api",
        status,
        weight: Weight::Needed,
        found,
        mend: mend.to_owned(),
    }
}

/// This is only advice, because a team may read the reviews for a while before it enforces them.
fn required_status(access: &Access) -> Finding {
    let url = &access.rules_url;
    let (status, found, mend) = match access.requires_status() {
        Some(true) => (
            Status::Proven,
            format!("the forge requires the status \"{STATUS}\" for a merge"),
            String::new(),
        ),
        Some(false) => (
            Status::Missing,
            format!(
                "the forge does not require the status \"{STATUS}\", so findings stop no merge"
            ),
            format!("require the status: {url}"),
        ),
        None => (
            Status::NotTestable,
            format!("the token cannot tell whether the forge requires the status \"{STATUS}\""),
            format!("look it up: {url}"),
        ),
    };
    Finding {
        check: "forge-status",
        status,
        weight: Weight::Advised,
        found,
        mend,
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_forge::{Kind, Repository, Rules};

    use super::*;

    #[test]
    fn a_merge_queue_fails_and_hidden_rules_do_not() {
        let access = Access {
            kind: Kind::GitHub,
            unwritable: Vec::new(),
            reads: Vec::new(),
            account: None,
            repository: Some(Repository {
                may_push: true,
                ..Repository::default()
            }),
            rules: Some(Rules {
                has_merge_queue: Told::Yes,
                ..Rules::default()
            }),
            rules_url: String::new(),
        };
        let found = findings(&access).into_iter();
        assert_eq!(
            Vec::from_iter(found.map(|it| (it.check, it.status, it.weight))),
            [
                ("forge-status", Status::NotTestable, Weight::Advised),
                ("forge-merge-queue", Status::Missing, Weight::Needed),
            ]
        );
    }
}
