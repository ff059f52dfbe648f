//! The design decisions of a ledger.

use git_quorum_team::Bounded;
use git_quorum_team::design::Design;
use git_quorum_team::questions::design_list::DesignDecisionView;

use super::Reader;

impl Reader {
    /// Returns design decisions in any state, the latest first, without the first `skip`.
    pub fn design(&self, skip: usize, limit: usize) -> Bounded<DesignDecisionView> {
        let design = Design::of(&self.session.loaded.tally);
        let latest = Vec::from_iter(design.all().iter().rev().skip(skip));
        Bounded::first(latest, limit).map(|it| self.session.design_view(it))
    }
}
