//! What `doctor` prints: the verdict, what was not tested, the problems, and advice.

use git_quorum_gate::doctor::{Diagnosis, Finding, Status, Weight};
use git_quorum_repository::quote;
use git_quorum_repository::wording::counted;
use git_quorum_team::setup::server_view::LANDING_REFUSED;

use crate::cli::panel_health::WithPanel;
use crate::cli::reservation::RESERVED;
use crate::cli::style::{Role, Text};

/// The finding that says whether the panel can clear changes. It is a part of the verdict.
pub(super) const PANEL_HEALTH: &str = "panel-health";

/// The most findings that are shown for one problem. A missing hook fails every attempt.
const MAX_SYMPTOMS: usize = 3;

/// Where `doctor` runs, which determines what it cannot test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Setting {
    Server,
    /// A clone of a team's server.
    Clone,
    /// A clone of a forge that runs no gate.
    Hosted,
    /// The same, if the clone only lands, and has no hooks.
    LandingAccount,
    /// A clone for whose key the forge reserves the protected refs.
    Reserved,
    /// A clone that does not know whether its server is a hosted forge.
    UnknownServer,
    NoRemote,
    /// A clone whose panel is on this machine.
    Panel,
    PanelElsewhere,
}

impl Setting {
    fn untested(self) -> &'static str {
        match self {
            Self::Server => {
                "\nLogins were not tested. Anyone who can write to this repository's files can get past the gate."
            }
            Self::Clone => " The server was not tested, and only its gate can stop a push.",
            Self::Hosted | Self::LandingAccount => {
                " The host's rules were not tested, and only they can stop a push."
            }
            Self::UnknownServer => {
                " The server was not tested. If it is your own, run `doctor` there too."
            }
            Self::NoRemote | Self::Reserved => "",
            Self::Panel => " The panel's gate was not tested, and no reviewer was run.",
            Self::PanelElsewhere => " The panel and the forge were not tested.",
        }
    }
}

/// The failed findings that have the same fix, and so most likely the same cause.
struct Problem<'a> {
    symptoms: Vec<&'a Finding>,
    fix: &'a str,
}

fn problems(diagnosis: &Diagnosis) -> Vec<Problem<'_>> {
    let mut problems: Vec<Problem<'_>> = Vec::new();
    for finding in diagnosis.unproven().filter(|it| it.check != PANEL_HEALTH) {
        match problems.iter_mut().find(|it| it.fix == finding.mend) {
            Some(problem) => problem.symptoms.push(finding),
            None => problems.push(Problem {
                symptoms: vec![finding],
                fix: &finding.mend,
            }),
        }
    }
    problems
}

pub(super) fn verdict(diagnosis: &Diagnosis, setting: Setting) -> String {
    let count = problems(diagnosis).len();
    let problems = counted(count, "problem");
    let has_ledger = diagnosis.ledger.is_some();
    let has_jj = diagnosis.findings.iter().any(|it| it.check == "jj");
    let mut findings = diagnosis.findings.iter();
    let lacks_hooks = findings.any(|it| it.check == "installed" && it.status == Status::Missing);
    let hooks = match setting {
        Setting::Server if count == 0 => {
            "The gate works: it refused every push that it should refuse.".to_owned()
        }
        Setting::Server if !has_ledger => "This server has no working gate.".to_owned(),
        Setting::Server => format!("This server has {problems}."),
        Setting::LandingAccount if count == 0 => {
            "This clone is ready to land, and needs no hooks.".to_owned()
        }
        _ if count == 0 && lacks_hooks => "This clone is ready, and needs no hooks.".to_owned(),
        _ if count == 0 && has_jj => "This clone's hooks work for Git, but not for jj.".to_owned(),
        _ if count == 0 => "This clone's hooks work.".to_owned(),
        _ if !has_ledger => "This clone is not set up yet.".to_owned(),
        Setting::Panel => format!("This clone and its panel have {problems}."),
        _ => format!("This clone has {problems}."),
    };
    match diagnosis
        .findings
        .iter()
        .find(|it| it.check == PANEL_HEALTH)
    {
        Some(health) => format!("{}\n{hooks}", quote::line(&health.found)),
        None => hooks,
    }
}

/// Returns the whole text. `all` adds the tests that passed, and leaves nothing out.
pub(super) fn report(found: &WithPanel<Diagnosis>, setting: Setting, all: bool) -> Text {
    let diagnosis = &found.view;
    let role = if diagnosis.is_sound() {
        Role::Good
    } else {
        Role::Bad
    };
    let mut lines =
        vec![Text::of(role, verdict(diagnosis, setting)).with(Role::Plain, setting.untested())];
    if let Some(panel) = &found.panel {
        lines.extend(panel.detail_lines(all));
    }
    let problems = problems(diagnosis);
    let limit = if all { usize::MAX } else { MAX_SYMPTOMS };
    for Problem { symptoms, fix } in &problems {
        for (index, finding) in symptoms.iter().take(limit).enumerate() {
            let label = if index == 0 { "problem:" } else { "  also:" };
            lines.push(labelled(Role::Bad, label, &finding.found));
        }
        if symptoms.len() > limit {
            let more = format!("{} more, which --all lists", symptoms.len() - limit);
            lines.push(labelled(Role::Bad, "  also:", &more));
        }
        lines.extend(fix_line("  fix:", fix));
    }
    let mut passed = Vec::new();
    for finding in diagnosis
        .findings
        .iter()
        .filter(|it| it.check != PANEL_HEALTH)
    {
        let is_fixed_above = problems.iter().any(|it| it.fix == finding.mend);
        if finding.status == Status::Proven && [LANDING_REFUSED, RESERVED].contains(&finding.check)
        {
            // It is all that a member can learn about the rules of a host.
            lines.push(labelled(Role::Good, "ok:", &finding.found));
        } else if finding.status == Status::Proven {
            passed.push(labelled(Role::Good, "ok:", &finding.found));
        } else if finding.weight == Weight::Advised && (all || !is_fixed_above) {
            lines.extend(advice(finding));
        }
    }
    if all {
        lines.extend(passed);
    }
    Text::lines(lines)
}

fn advice(finding: &Finding) -> Vec<Text> {
    let (label, fix_label) = match finding.status {
        Status::NotTestable => ("not tested:", "  to find out:"),
        _ if finding.mend.is_empty() => ("note:", ""),
        _ => ("advice:", "  fix:"),
    };
    let mut lines = vec![labelled(Role::Pending, label, &finding.found)];
    lines.extend(fix_line(fix_label, &finding.mend));
    lines
}

fn fix_line(label: &str, fix: &str) -> Option<Text> {
    if fix.is_empty() {
        return None;
    }
    Some(labelled(Role::Hint, label, fix))
}

fn labelled(role: Role, label: &str, text: &str) -> Text {
    Text::of(role, label).with(Role::Plain, format!(" {}", quote::continued(text)))
}

#[cfg(test)]
mod tests {
    use git_quorum_core::id::EntryId;
    use git_quorum_gate::doctor::RepositoryKind;

    use super::*;

    fn finding(check: &'static str, status: Status, weight: Weight, fix: &str) -> Finding {
        Finding {
            check,
            status,
            weight,
            found: check.to_owned(),
            mend: fix.to_owned(),
        }
    }

    fn printed(findings: &[Finding], setting: Setting, all: bool) -> String {
        let view = Diagnosis {
            kind: RepositoryKind::Clone,
            repository: "/app".into(),
            ledger: Some(EntryId::new([7; 32])),
            findings: findings.to_vec(),
        };
        report(&WithPanel { view, panel: None }, setting, all).plain()
    }

    #[test]
    fn every_verdict_says_what_was_not_tested_and_lists_what_passed_only_on_request() {
        use Setting::{Clone, NoRemote, Panel, PanelElsewhere, Server};
        let findings = [finding("fine", Status::Proven, Weight::Needed, "")];
        for setting in [Server, Clone, NoRemote, Panel, PanelElsewhere] {
            let short = printed(&findings, setting, false);
            assert!(short.contains(" work"), "{short}");
            assert_eq!(
                short.contains(" tested"),
                !matches!(setting, NoRemote),
                "{short}"
            );
            assert_eq!(printed(&findings, setting, true), short + "\nok: fine");
        }
    }

    #[test]
    fn findings_with_one_fix_are_one_problem_and_come_before_advice() {
        let mut findings = vec![
            finding("slow", Status::Missing, Weight::Advised, "tune"),
            finding("late", Status::Missing, Weight::Advised, "install"),
        ];
        for check in ["a", "b", "c", "d"] {
            findings.push(finding(check, Status::Missing, Weight::Needed, "install"));
        }
        findings.push(finding("locked", Status::NotTestable, Weight::Needed, "rm"));
        let expected = "\
This clone has 2 problems. The server was not tested, and only its gate can stop a push.
problem: a
  also: b
  also: c
  also: 1 more, which --all lists
  fix: install
problem: locked
  fix: rm
advice: slow
  fix: tune";
        assert_eq!(printed(&findings, Setting::Clone, false), expected);
        let all = printed(&findings, Setting::Clone, true);
        assert!(
            all.contains("also: d") && all.contains("advice: late"),
            "{all}"
        );
    }

    #[test]
    fn the_health_of_a_panel_comes_first_and_is_no_problem_of_the_hooks() {
        let findings = [finding(
            PANEL_HEALTH,
            Status::Missing,
            Weight::Needed,
            "start",
        )];
        let text = printed(&findings, Setting::Panel, false);
        assert!(
            text.starts_with("panel-health\nThis clone's hooks work."),
            "{text}"
        );
        assert_eq!(text.lines().count(), 2);
    }
}
