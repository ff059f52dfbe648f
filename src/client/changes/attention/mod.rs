//! What needs the owner: the person behind a panel, who holds `override`.
//!
//! This is the only place that works it out. `next` and the dashboard show the result.

mod change;
mod need;
mod panel;

use std::path::Path;

pub(crate) use change::need_of_change;
pub(crate) use need::{Need, NeedKind};
use panel::{needs_of_panel, paused_reviewer};

use super::proposal::ProposalView;
use crate::charter::{Charter, MemberName};
use crate::client::Result;
use crate::client::session::Session;

/// Returns the owner of a ledger: a holder of `override`, preferably one without a vote.
pub(crate) fn owner_of(charter: &Charter) -> Option<&MemberName> {
    let names = charter.members().iter().map(|member| &member.name);
    let holders = names.filter(|name| charter.may_override(name));
    holders.min_by_key(|name| charter.votes(name))
}

/// Returns what needs the owner, the most urgent first. Without an owner, changes need nothing.
///
/// `open` has all open proposals. Without the panel's directory, only the ledger is read.
pub(crate) fn attention(
    session: &Session,
    open: &[ProposalView],
    panel_directory: Option<&Path>,
) -> Result<Vec<Need>> {
    let (owner, paused) = (owner_of(session.charter()?.1), session.paused_reviewers());
    let mut needs = Vec::new();
    if let Some(owner) = owner {
        let rejected = session.waiting_for_authors(None, usize::MAX)?.shown;
        for view in open.iter().chain(&rejected) {
            needs.extend(need_of_change(session, owner, view)?);
        }
        needs.extend(paused.iter().map(|name| paused_reviewer(owner, name)));
    }
    if let Some(directory) = panel_directory {
        needs.extend(needs_of_panel(session, directory, owner, &paused));
    }
    needs.sort_by_key(|need| need.kind);
    Ok(needs)
}
