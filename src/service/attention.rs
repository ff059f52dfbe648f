//! What needs the owner, according to the ledger and to the files of her panel. `next` and the
//! dashboard show the result.

use std::collections::BTreeSet;
use std::path::Path;

use crate::charter::MemberName;
use crate::client::changes::attention::{Need, NeedKind, needs_in_ledger, owner_of, pause_step};
use crate::client::changes::proposal::ProposalView;
use crate::client::session::Session;
use crate::client::{NextStep, Result};
use crate::service::mirror::{MirrorCondition, MirrorState};
use crate::service::panel::Report;
use crate::service::state::{Health, MainCheck, ReviewerHealth, ReviewerState};

/// Returns what needs the owner, the most urgent first. `open` has all open proposals. Without the
/// panel's directory, only the ledger is read.
pub(crate) fn attention(
    session: &Session,
    open: &[ProposalView],
    panel_directory: Option<&Path>,
) -> Result<Vec<Need>> {
    let mut needs = needs_in_ledger(session, open)?;
    if let Some(directory) = panel_directory {
        let (owner, paused) = (owner_of(session.charter()?.1), session.paused_reviewers());
        needs.extend(needs_of_panel(session, directory, owner, &paused)?);
    }
    needs.sort_by_key(|need| need.kind);
    Ok(needs)
}

/// Returns the needs of the panel in a directory. A `paused` reviewer has none.
fn needs_of_panel(
    session: &Session,
    directory: &Path,
    owner: Option<&MemberName>,
    paused: &BTreeSet<MemberName>,
) -> Result<Vec<Need>> {
    if let Some(failure) = Report::read(directory)?.and_then(|report| report.failure) {
        // The other files tell of the time before.
        let steps = vec![NextStep::StartService];
        return Ok(vec![Need::of(
            NeedKind::Stopped,
            "The panel does not run",
            &failure,
            steps,
        )]);
    }
    let health = Health::read(directory)?.unwrap_or_default();
    let mut needs: Vec<_> = health.red_checks().map(red_main).collect();
    for (name, reviewer) in &health.reviewers {
        if !paused.contains(name) {
            needs.extend(need_of_reviewer(owner, name, reviewer));
        }
    }
    if let Some(mirror) = MirrorState::read(directory)? {
        needs.extend(need_of_mirror(&mirror));
        needs.extend(landed_merge(session, &mirror));
    }
    Ok(needs)
}

fn red_main(check: &MainCheck) -> Need {
    let fix = "commit a fix, and propose it: git quorum propose -m TITLE";
    let text = format!("{check}\n{}", check.text);
    Need::of(
        NeedKind::RedMain,
        &check.branch,
        &text,
        vec![NextStep::Do(fix.to_owned())],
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
    let steps = vec![NextStep::Show(view.change_id)];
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
        ReviewerState::NeedsLogin => (NeedKind::Login, vec![NextStep::LogIn(name.clone())]),
        ReviewerState::OutOfQuota | ReviewerState::CannotStart => {
            (NeedKind::Unavailable, Vec::new())
        }
        ReviewerState::Ready | ReviewerState::Reviewing | ReviewerState::Paused => return None,
    };
    steps.extend(owner.map(|owner| pause_step(owner, name, false)));
    let reason = reviewer.cause.as_deref().unwrap_or_default();
    Some(Need::of(kind, name.as_str(), reason, steps))
}
