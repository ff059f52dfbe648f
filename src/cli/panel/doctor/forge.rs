//! The findings of `doctor` about the forge of a panel in pull-request mode.

use git_quorum_forge::Answer as Told;
use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_panel::service::forge::requests::STATUS;
use git_quorum_panel::start::{
    Access, Advice, CiOverview, ExaminedForge, OWN_ACCOUNT_ADVICE, PLAN_ADVICE, StatusSource,
    examine_forge,
};
use git_quorum_repository::wording::with_and;
use git_quorum_team::{Result, Session};

use crate::cli::panel::home::home;
use crate::cli::run_options::host;

/// Calls the forge, and returns the findings about it. There are none in direct mode.
pub(super) fn examine(session: &Session) -> Result<Vec<Finding>> {
    Ok(match examine_forge(session, &home()?, &host(false)?) {
        Ok(None) => Vec::new(),
        Ok(Some(forge)) => findings(forge),
        Err(error) => {
            let mend = "git quorum start --token-file FILE";
            vec![api(Status::NotTestable, error.message, mend)]
        }
    })
}

fn findings(forge: ExaminedForge) -> Vec<Finding> {
    let mut findings = of_access(&forge.access);
    findings.extend(maintainers(&forge));
    findings.extend(forge.ci.as_ref().map(expected_ci));
    findings.extend(forge.advice.into_iter().map(advised));
    findings
}

fn expected_ci(overview: &CiOverview) -> Finding {
    let mut sentences = vec![overview.headline()];
    sentences.extend(overview.details());
    Finding {
        check: "forge-ci",
        status: Status::Proven,
        weight: Weight::Advised,
        found: sentences.join(" "),
        mend: String::new(),
    }
}

fn advised(advice: Advice) -> Finding {
    Finding {
        check: advice.check,
        status: Status::Missing,
        weight: Weight::Advised,
        found: advice.problem,
        mend: advice.cure,
    }
}

fn maintainers(forge: &ExaminedForge) -> Option<Finding> {
    if forge.maintainers.is_empty() {
        return None;
    }
    let logins = with_and(forge.maintainers.iter().map(|it| &it.login));
    let (status, found, mend) = match forge.access.own_account_among(&forge.maintainers) {
        Some(own) => (
            Status::Missing,
            format!("the panel's token belongs to the maintainer {}", own.login),
            OWN_ACCOUNT_ADVICE,
        ),
        None => (
            Status::Proven,
            format!("these maintainers decide on the forge: {logins}"),
            "",
        ),
    };
    Some(Finding {
        check: "forge-maintainers",
        status,
        weight: Weight::Needed,
        found,
        mend: mend.to_owned(),
    })
}

fn of_access(access: &Access) -> Vec<Finding> {
    let mut findings = reads(access);
    if access.repository.is_none() {
        return findings;
    }
    findings.push(required_status(access));
    findings.extend(status_source(access));
    findings.extend(access.advice_on_workflows().map(advised));
    let url = &access.rules_url;
    let rules = access.rules.as_ref();
    if rules.is_some_and(|it| it.requires_requests == Told::No) && !access.plan_lacks_rules {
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
        None => (Status::Missing, access.login_advice()),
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
        _ if access.plan_lacks_rules => (
            Status::Missing,
            "the repository's plan has no rules for branches, so findings stop no merge".to_owned(),
            PLAN_ADVICE.to_owned(),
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

fn status_source(access: &Access) -> Option<Finding> {
    let source = StatusSource::of(access)?;
    let (status, weight) = match source {
        StatusSource::OwnApp => (Status::Proven, Weight::Advised),
        StatusSource::AnyWriter => (Status::Missing, Weight::Advised),
        StatusSource::OtherApp(_) => (Status::Missing, Weight::Needed),
    };
    Some(Finding {
        check: StatusSource::CHECK,
        status,
        weight,
        found: source.describe(),
        mend: StatusSource::advice(access)
            .map(|it| it.cure)
            .unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use git_quorum_forge::{Kind, Repository, Rules};

    use super::*;

    #[test]
    fn a_required_status_should_be_tied_to_the_panels_app_and_must_not_be_tied_to_another() {
        for (app_id, required_apps, expected) in [
            (Some(7), vec![7], Some((Status::Proven, Weight::Advised))),
            (Some(7), vec![], Some((Status::Missing, Weight::Advised))),
            (Some(7), vec![7, 8], Some((Status::Missing, Weight::Needed))),
            (None, vec![7], Some((Status::Missing, Weight::Needed))),
            (None, vec![], None),
        ] {
            let access = Access {
                app_id,
                required_apps,
                rules: Some(Rules {
                    required_statuses: Some(vec![STATUS.to_owned()]),
                    ..Rules::default()
                }),
                ..Access::untried(Kind::GitHub, String::new())
            };
            assert_eq!(
                status_source(&access).map(|it| (it.status, it.weight)),
                expected
            );
        }
    }

    #[test]
    fn a_plan_without_rules_is_not_told_to_add_a_rule() {
        let access = Access {
            plan_lacks_rules: true,
            ..Access::untried(Kind::GitHub, String::new())
        };
        assert_eq!(required_status(&access).mend, PLAN_ADVICE);
    }

    #[test]
    fn a_merge_queue_fails_and_hidden_rules_do_not() {
        let access = Access {
            repository: Some(Repository {
                may_push: true,
                ..Repository::default()
            }),
            rules: Some(Rules {
                has_merge_queue: Told::Yes,
                ..Rules::default()
            }),
            ..Access::untried(Kind::GitHub, String::new())
        };
        let found = of_access(&access).into_iter();
        assert_eq!(
            Vec::from_iter(found.map(|it| (it.check, it.status, it.weight))),
            [
                ("forge-status", Status::NotTestable, Weight::Advised),
                ("forge-merge-queue", Status::Missing, Weight::Needed),
            ]
        );
    }
}
