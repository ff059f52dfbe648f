//! The design decisions of a ledger.

use super::Reader;
use crate::client::Bounded;
use crate::client::design::Design;
use crate::client::questions::design_list::DesignDecisionView;

impl Reader {
    /// Returns design decisions in any state, the latest first, without the first `skip`.
    pub fn design(&self, skip: usize, limit: usize) -> Bounded<DesignDecisionView> {
        let design = Design::of(&self.session.loaded.tally);
        let latest = Vec::from_iter(design.all().iter().rev().skip(skip));
        Bounded::first(latest, limit).map(|it| self.session.design_view(it))
    }
}
