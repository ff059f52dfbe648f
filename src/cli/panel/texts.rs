//! The health of a panel, in words.

use git_quorum_core::charter::MemberName;
use git_quorum_panel::service::forge::MirrorCondition;
use git_quorum_panel::service::health::{PanelHealth, PanelState};
use git_quorum_panel::service::state::request::OpenRequest;
use git_quorum_panel::service::state::{
    HealthStatus, ReviewerHealth, ReviewerState, RunningJob, Usage,
};
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{counted, duration};
use git_quorum_team::Bounded;
use git_quorum_team::changes::standing::proposal::ProposalView;

use crate::cli::style::{Role, Text};

/// How many pull requests [`requests`] lists.
const LISTED: usize = 5;

/// Returns the verdict on the panel, its details, and what its reviewers have used.
/// All times in this file are in seconds since 1970.
pub(crate) fn lines(health: &PanelHealth, now: u64, all: bool) -> Text {
    let role = match health.readiness.status {
        HealthStatus::Healthy => Role::Plain,
        HealthStatus::Degraded | HealthStatus::Starting | HealthStatus::Stopped => Role::Pending,
        HealthStatus::Failing => Role::Bad,
    };
    let mut lines = vec![Text::of(
        role,
        quote::continued(&health.readiness.to_string()),
    )];
    lines.extend(details(health, now, all));
    if health.work.week.runs > 0 {
        lines.push(indented(&usage(
            &health.work.week,
            "of reviewers this week",
        )));
    }
    if let Some((_, step)) = health.state.obstacle() {
        lines.push(indented(&step.text));
    }
    Text::lines(lines)
}

/// Returns a line for each job, and for each trouble that the verdict does not tell. `all` adds the
/// reviewers, the checks and the mirror that are fine.
pub(crate) fn details(health: &PanelHealth, now: u64, all: bool) -> Vec<Text> {
    let mut details = jobs(health, now);
    for (name, it) in &health.work.reviewers {
        let is_fine = it.state == ReviewerState::Ready && it.cause.is_none();
        if it.state != ReviewerState::Reviewing && (all || !is_fine) {
            details.push(reviewer(name, it, now));
        }
    }
    let checks = health.work.main.iter().filter(|it| all || !it.passed);
    details.extend(checks.map(ToString::to_string));
    if let Some(mirror) = &health.mirror
        && (all || mirror.condition != MirrorCondition::Current)
    {
        details.push(format!("since {}, {}", mirror.since, mirror.describe()));
    }
    details.extend(health.work.unpublished.clone());
    for failure in &health.failures {
        if !health.readiness.problems.contains(failure) {
            details.push(format!("failed: {failure}"));
        }
    }
    details.iter().map(|it| indented(it)).collect()
}

fn indented(line: &str) -> Text {
    Text::from(format!("  {}", quote::continued(line)))
}

/// Says what reviewers have used. `which` follows the number of runs.
pub(crate) fn usage(usage: &Usage, which: &str) -> String {
    let mut parts = vec![format!("{} {which}", counted(usage.runs as usize, "run"))];
    match usage.input_tokens.saturating_add(usage.output_tokens) {
        0 => {}
        tokens @ ..10_000 => parts.push(format!("{tokens} tokens")),
        tokens @ ..1_000_000 => parts.push(format!("{}k tokens", tokens / 1000)),
        tokens => parts.push(format!("{:.1}M tokens", tokens as f64 / 1e6)),
    }
    parts.extend(cost(usage));
    parts.join(" · ")
}

/// Says what the runs have cost. `None` if no program has reported that.
pub(crate) fn cost(usage: &Usage) -> Option<String> {
    let is_whole = usage.priced_runs >= usage.runs;
    let bound = if is_whole { "" } else { "at least " };
    usage.cost.map(|dollars| match dollars {
        0.0001..0.01 => format!("{bound}${dollars:.4}"),
        _ => format!("{bound}${dollars:.2}"),
    })
}

pub(crate) fn state(state: &PanelState) -> String {
    match state.obstacle() {
        Some((why, _)) => format!("the panel does not run: {}", quote::continued(why)),
        None if *state == PanelState::Running => "the panel runs".to_owned(),
        None => "the panel starts, and may first try its tests and reviewers".to_owned(),
    }
}

/// Returns a line for each job.
pub(crate) fn jobs(health: &PanelHealth, now: u64) -> Vec<String> {
    let line = |it: &RunningJob| match it.change {
        Some(change) => format!("{} on {}", job(it, now), change.short()),
        None => format!("{} on the main branch", job(it, now)),
    };
    health.work.jobs.iter().map(line).collect()
}

/// Says what works on a change, or what it waits for in the panel. `None` if the panel has nothing
/// to say, so that the ledger says it best.
pub(crate) fn work_on(health: &PanelHealth, view: &ProposalView, now: u64) -> Option<String> {
    if health.state != PanelState::Running {
        return Some(state(&health.state));
    }
    let mut parts = Vec::from_iter(health.jobs_on(view).map(|it| job(it, now)));
    for (name, it) in &health.work.reviewers {
        let has_failed = it.cause.is_some() && it.state == ReviewerState::Ready;
        if (has_failed || it.retry_at.is_some()) && view.missing.contains(name) {
            parts.push(reviewer(name, it, now));
        }
    }
    if parts.is_empty() && health.work.jobs.iter().any(|it| it.change.is_some()) {
        parts.push(format!(
            "the panel is busy: {}",
            jobs(health, now).join("; ")
        ));
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn job(job: &RunningJob, now: u64) -> String {
    let time = duration(now.saturating_sub(job.since));
    match &job.check {
        Some(check) if check.as_str() == "tests" => format!("the tests have run for {time}"),
        Some(check) => format!("the check {check} has run for {time}"),
        None => format!("{} has been reading for {time}", job.member),
    }
}

fn reviewer(name: &MemberName, health: &ReviewerHealth, now: u64) -> String {
    let mut line = format!("{name} {}", reviewer_state(health.state));
    if let Some(cause) = &health.cause {
        line += &format!(" (no result: {})", quote::line(cause));
    }
    if let Some(left) = health.retry_at.and_then(|time| time.checked_sub(now)) {
        line += &format!(", and tries again in {}", duration(left));
    }
    if let Some(message) = &health.message {
        line += &format!(". Its message: {}", quote::continued(message));
    }
    line
}

pub(crate) fn reviewer_state(state: ReviewerState) -> &'static str {
    match state {
        ReviewerState::Ready => "is ready",
        ReviewerState::Reviewing => "is reading",
        ReviewerState::Paused => "is paused",
        ReviewerState::OutOfQuota => "has no quota left",
        ReviewerState::NeedsLogin => "needs a login",
        ReviewerState::CannotStart => "cannot start",
    }
}

/// Lists the first requests, each with the words of its commit status.
pub(crate) fn requests<'a>(
    heading: &str,
    requests: impl Iterator<Item = &'a OpenRequest>,
) -> Vec<Text> {
    let Bounded { shown, more } = Bounded::first(Vec::from_iter(requests), LISTED);
    if shown.is_empty() {
        return Vec::new();
    }
    let mut lines = vec![Text::from(heading.to_owned())];
    for request in shown {
        let title = Untrusted(&request.title).last_field();
        let state = quote::line(&request.sentence());
        lines.push(Text::from(format!(
            "#{} {title}\n    {state}",
            request.number
        )));
    }
    lines.extend(Text::left_out(more, "more on the forge"));
    lines
}
