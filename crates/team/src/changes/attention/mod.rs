//! What needs the owner: the person behind a panel, who holds `override`.

mod change;
mod lone_objector;
mod lost_settings;
mod need;
mod ruling;
pub mod takeover;

pub use change::need_of_change;
pub use lost_settings::lost_settings;
pub use need::{Need, NeedKind};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_repository::hint::Hint;

use super::forge::branches::ForgeBranchView;
use crate::changes::forge::branches::forge_branches;
use crate::changes::planning::proposal_step::step_to_unblock;
use crate::changes::standing::lists::held_up_changes;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::Duty;
use crate::session::Session;
use crate::session::service::OWNER_MEMBER;
use crate::{Result, configured_owner};

/// Returns the owner of a ledger: a holder of `override`, preferably one without a vote. Among
/// several, it is the member `owner`.
pub fn owner_of(charter: &Charter) -> Option<&MemberName> {
    let names = charter.members().iter().map(|member| &member.name);
    let holders = names.filter(|name| charter.may_override(name));
    holders.min_by_key(|name| (charter.votes(name), name.as_str() != OWNER_MEMBER))
}

/// Returns the owner who works in this clone, or else [`owner_of`] its charter.
pub fn owner_here(session: &Session) -> Result<Option<&MemberName>> {
    let (_, charter) = session.charter()?;
    let configured = configured_owner(&session.repo)?.and_then(|name| charter.member(&name));
    Ok(match configured {
        Some(owner) if charter.may_override(&owner.name) => Some(&owner.name),
        _ => owner_of(charter),
    })
}

/// Returns what the ledger needs from the owner, the most urgent first. `open` has all open proposals.
pub fn needs_in_ledger(session: &Session, open: &[ProposalView]) -> Result<Vec<Need>> {
    let Some(owner) = owner_here(session)? else {
        return Ok(Vec::new());
    };
    let mut needs = Vec::new();
    for view in open.iter().chain(&held_up_changes(session)?) {
        needs.extend(need_of_change(session, owner, view)?);
        needs.extend(need_to_unblock(session, owner, view));
    }
    needs.extend(forge_branches(session)?.iter().filter_map(need_of_branch));
    let paused = session.paused_reviewers();
    needs.extend(paused.iter().map(|name| paused_reviewer(owner, name)));
    let (_, charter) = session.charter()?;
    for (name, reason) in lone_objector::lone_objectors(&session.loaded.tally, charter, &paused) {
        let steps = vec![pause_step(owner, name, false)];
        needs.push(Need::of(
            NeedKind::LoneObjector,
            name.as_str(),
            &reason,
            steps,
        ));
    }
    needs.sort_by_key(|need| need.kind);
    Ok(needs)
}

/// Returns the need to remove what keeps another party from acting on a change.
fn need_to_unblock(session: &Session, owner: &MemberName, view: &ProposalView) -> Option<Need> {
    let impediment = view.status.tasks_of(owner).find_map(|duty| match duty {
        Duty::Unblock(impediment) => Some(impediment),
        _ => None,
    })?;
    let hint = step_to_unblock(session, view.change_id, impediment).hint();
    Some(Need {
        change_id: Some(view.change_id),
        ..Need::with_hint(NeedKind::Unblock, &view.title, &impediment.reason(), hint)
    })
}

fn need_of_branch(branch: &ForgeBranchView) -> Option<Need> {
    let reason = format!("it {}", branch.trouble()?);
    let hint = Hint::after("to see what you would acknowledge", "git quorum audit");
    let title = branch.name.short();
    Some(Need::with_hint(NeedKind::Gaps, title, &reason, hint))
}

fn paused_reviewer(owner: &MemberName, name: &MemberName) -> Need {
    let reason = "it reviews nothing until it is resumed";
    Need::of(
        NeedKind::Paused,
        name.as_str(),
        reason,
        vec![pause_step(owner, name, true)],
    )
}

pub fn pause_step(owner: &MemberName, reviewer: &MemberName, resumes: bool) -> Hint {
    Hint::command(format!(
        "git quorum pause {reviewer} --as {owner}{}",
        if resumes { " --resume" } else { "" }
    ))
}
