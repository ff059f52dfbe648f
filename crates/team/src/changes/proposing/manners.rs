//! The stricter manners of `propose`, which only clones of `start` have (ADR 0039).

use git_quorum_repository::repo::Keeper;

use crate::changes::planning::squash::Squash;
use crate::{Result, Session};

/// The provided methods are the lenient ones.
pub(super) trait Manners {
    /// May replace the title that the author has given.
    fn fit_title(&self, _: &Squash<'_>, _title: &mut String) {}

    /// Returns whether a single commit may keep its subject. Otherwise `commit-msg` hooks see the
    /// new one.
    fn keeps_subject(&self, _: &Squash<'_>, _title: &str) -> bool {
        true
    }
}

pub(super) fn manners(session: &Session) -> Result<&'static dyn Manners> {
    Ok(match session.repo.kind()?.keeper {
        Keeper::Team => &Lenient,
        Keeper::Panel { .. } => &Strict,
    })
}

struct Lenient;

impl Manners for Lenient {}

struct Strict;

impl Manners for Strict {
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
