//! What needs the owner, according to the ledger and to the health of her panel. `next` and the
//! dashboard show the result.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::attention::{
    Need, NeedKind, needs_in_ledger, owner_here, pause_step,
};
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::session::Session;
use git_quorum_team::session::machines::Machine;
use git_quorum_team::{Result, hints};

use crate::service::forge::{MirrorCondition, MirrorState};
use crate::service::health::{Dismissed, PanelHealth};
use crate::service::replaced_design::replacement_notices;
use crate::service::state::{Home, Limits, MainCheck, ReviewerHealth, ReviewerState, StateFile};

/// Returns what needs the owner, the most urgent first. `open` has all open proposals. Without the
/// panel's health, only the ledger is read.
pub fn attention(
    session: &Session,
    open: &[ProposalView],
    health: Option<&PanelHealth>,
) -> Result<Vec<Need>> {
    let mut needs = needs_in_ledger(session, open)?;
    if let Some(health) = health {
        let owner = owner_here(session)?;
        let paused = session.paused_reviewers();
        needs.extend(needs_of_panel(session, health, owner, &paused));
        if let Some(limits) = &health.work.limits {
            needs.extend(needs_of_limits(session, limits)?);
        }
        needs.extend(replacement_notices(&session.loaded.tally));
        needs.retain(|need| !health.dismissed.contains(&need.subject()));
        for notice in needs.iter_mut().filter(|need| need.is_notice()) {
            notice
                .hints
                .push(Hint::command("git quorum next --dismiss"));
        }
    }
    needs.sort_by_key(|need| need.kind);
    Ok(needs)
}

/// Hides the present notices of a panel, also on its dashboard.
pub fn dismiss(session: &Session, home: &Home, health: &mut PanelHealth) -> Result<()> {
    // Only present notices are kept, so the file does not grow.
    health.dismissed.clear();
    let open = session.open_proposals(usize::MAX)?.shown;
    let needs = attention(session, &open, Some(health))?;
    let notices = needs.iter().filter(|need| need.is_notice());
    health.dismissed = notices.map(Need::subject).collect();
    let file = Dismissed {
        notices: health.dismissed.clone(),
    };
    StateFile::DISMISSED.write(&home.panel(session.ledger()).0, &file)
}

/// Returns the needs of a panel. A `paused` reviewer has none.
fn needs_of_panel(
    session: &Session,
    health: &PanelHealth,
    owner: Option<&MemberName>,
    paused: &BTreeSet<MemberName>,
) -> Vec<Need> {
    if let Some((why, step)) = health.state.obstacle() {
        let title = "The panel does not run";
        return vec![Need::of(NeedKind::Stopped, title, why, vec![step])];
    }
    let mut needs: Vec<_> = health.work.red_checks().map(red_main).collect();
    for failure in &health.failures {
        let title = "Something fails in the panel";
        needs.push(Need::of(NeedKind::Failure, title, failure, Vec::new()));
    }
    if health.readiness.is_failing() && health.readiness.spare_machines.is_some() {
        let hint = Hint::words("run `git quorum doctor` on each machine that is down");
        let why = health.readiness.problems.join("\n");
        needs.push(Need::with_hint(
            NeedKind::Failure,
            "This machine clears nothing",
            &why,
            hint,
        ));
    }
    if let Some(why) = &health.warm_off {
        let title = "The checks run cold";
        needs.push(Need::of(NeedKind::Failure, title, why, Vec::new()));
    }
    if let Some(why) = &health.work.unpublished {
        let title = "The forge refuses a part of the ledger";
        needs.push(Need::of(NeedKind::Failure, title, why, Vec::new()));
    }
    for (name, reviewer) in &health.work.reviewers {
        if !paused.contains(name) {
            needs.extend(need_of_reviewer(owner, name, reviewer));
        }
    }
    if let Some(mirror) = &health.mirror {
        needs.extend(need_of_mirror(mirror));
        needs.extend(landed_merge(session, mirror));
    }
    needs
}

/// Names each limit that holds changes up, with a command that doubles it.
fn needs_of_limits(session: &Session, limits: &Limits) -> Result<Vec<Need>> {
    /// Twice the jobs that a service has by default.
    const MORE_THAN_SHARED: u16 = 16;
    let mut needs = Vec::new();
    if limits.held_by_reviews_per_day > 0 {
        let reason = format!(
            "the limit of {} a day for each author holds up {} until midnight UTC",
            counted(limits.reviews_per_day as usize, "review"),
            counted(limits.held_by_reviews_per_day, "change")
        );
        let more = limits.reviews_per_day.max(1).saturating_mul(2);
        let command = if Machine::all_in(session.charter()?.1).is_empty() {
            format!("git quorum start --reviews-per-day {more}")
        } else {
            format!("git quorum machines settings --reviews-per-day {more}")
        };
        needs.push(Need::with_hint(
            NeedKind::Budget,
            "Today's reviews are used up",
            &reason,
            Hint::command(command),
        ));
    }
    if limits.held_by_parallel_reviews > 0 {
        let reason = format!(
            "the limit on parallel reviews holds up {}",
            counted(limits.held_by_parallel_reviews, "change")
        );
        let more = limits
            .parallel_reviews
            .map_or(MORE_THAN_SHARED, |it| it.get().saturating_mul(2));
        let command = format!("git quorum start --parallel-reviews {more}");
        needs.push(Need::with_hint(
            NeedKind::Busy,
            "The reviewers are busy",
            &reason,
            Hint::command(command),
        ));
    }
    Ok(needs)
}

fn red_main(check: &MainCheck) -> Need {
    let text = format!("{check}\n{}", check.text);
    Need::of(
        NeedKind::RedMain,
        &check.branch,
        &text,
        vec![hints::fix_and_propose()],
    )
}

fn need_of_mirror(mirror: &MirrorState) -> Option<Need> {
    // A merge that is under review has a need of its own.
    if matches!(mirror.condition, MirrorCondition::Merging { .. }) {
        return None;
    }
    let mut steps = vec![mirror.next_step()?];
    steps.extend(mirror.other_step());
    Some(Need::of(
        NeedKind::Mirror,
        &mirror.url,
        &mirror.describe(),
        steps,
    ))
}

/// A merge can land before the owner looks, so the mirror remembers it for a while.
fn landed_merge(session: &Session, mirror: &MirrorState) -> Option<Need> {
    let view = session.view(mirror.recent_merge?.change).ok()?;
    if !view.state.is_decided() {
        return None;
    }
    let reason = "it has brought commits that reached the forge another way";
    let steps = vec![hints::show(view.change_id)];
    Some(Need {
        change_id: Some(view.change_id),
        ..Need::of(NeedKind::Merge, &view.title, reason, steps)
    })
}

fn need_of_reviewer(
    owner: Option<&MemberName>,
    name: &MemberName,
    reviewer: &ReviewerHealth,
) -> Option<Need> {
    let (kind, mut steps) = match reviewer.state {
        ReviewerState::NeedsLogin if reviewer.has_login => (
            NeedKind::Login,
            vec![Hint::command(format!("git quorum start --login {name}"))],
        ),
        ReviewerState::NeedsLogin => (NeedKind::Login, Vec::new()),
        ReviewerState::OutOfQuota | ReviewerState::CannotStart => {
            (NeedKind::Unavailable, Vec::new())
        }
        ReviewerState::Ready | ReviewerState::Reviewing | ReviewerState::Paused => return None,
    };
    steps.extend(owner.map(|owner| pause_step(owner, name, false)));
    let reason = reviewer.cause.as_deref().unwrap_or_default();
    Some(Need::of(kind, name.as_str(), reason, steps))
}
