//! The stricter manners of `propose`, which only clones of `start` have (ADR 0039).

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Keeper;

use super::branch::Branch;
use super::squash::Squash;
use crate::changes::state::proposal::ProposalView;
use crate::{Result, Session};

/// The provided methods are the lenient ones.
pub(super) trait Manners {
    /// Returns whether a change must be proposed again, so that its author hears that it is
    /// built on an old version of a change that has landed.
    fn needs_rebase(&self, _: &Session, _: &ProposalView, _tip: Oid) -> Result<bool> {
        Ok(false)
    }

    /// May replace the title that the author has given.
    fn fit_title(&self, _: &Squash<'_>, _title: &mut String) {}

    /// Returns whether a single commit may keep its subject. Otherwise `commit-msg` hooks see the
    /// new one.
    fn keeps_subject(&self, _: &Squash<'_>, _title: &str) -> bool {
        true
    }
}

impl Session {
    pub(super) fn manners(&self) -> Result<&'static dyn Manners> {
        Ok(match self.repo.kind()?.keeper {
            Keeper::Team => &Lenient,
            Keeper::Panel { .. } => &Strict,
        })
    }
}

struct Lenient;

impl Manners for Lenient {}

struct Strict;

impl Manners for Strict {
    /// A rejected change may be built on another one whose revision has landed, and that may have
    /// fixed the finding.
    fn needs_rebase(&self, session: &Session, view: &ProposalView, tip: Oid) -> Result<bool> {
        if !view.rejections.is_empty()
            && let Some(change) = session.loaded.tally.ref_change(view.id)
            && let Some(from) = session.ref_value(change.name.as_str())?
        {
            let branch = Branch::read(session, &change.name, (from, tip), true)?;
            return Ok(branch.repeated.iter().any(|it| it.commit != tip));
        }
        Ok(false)
    }

    /// The commit may land as it is, and its cherry-pick gets the title. Both must agree.
    fn fit_title(&self, squash: &Squash<'_>, title: &mut String) {
        if let Some(subject) = squash.only_subject() {
            *title = subject;
        }
    }

    fn keeps_subject(&self, squash: &Squash<'_>, title: &str) -> bool {
        squash.has_subject(title)
    }
}
