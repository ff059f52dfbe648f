//! A ledger at a glance.

use std::cmp::Reverse;

use super::Reader;
use super::progress::Progress;
use crate::charter::{MemberName, RefName, Threshold};
use crate::client::evidence::fault::{FaultView, first_faults};
use crate::client::{Bounded, Note, Result};

use crate::id::{EntryId, Oid};

/// How many changes of each kind a board has. Anybody may make a thousand proposals.
const CHANGES: usize = 200;

/// How many refs and faults it has.
const FEW: usize = 5;

pub(crate) struct Board {
    pub ledger: EntryId,
    pub voters: Vec<MemberName>,
    pub threshold: Threshold,
    /// The protected refs that exist, branches first.
    pub refs: Bounded<(RefName, Oid)>,
    /// The changes that are open, or that wait for their authors. The newest comes first.
    pub changes: Bounded<Progress>,
    /// How many questions have no answer.
    pub questions: usize,
    pub faults: Bounded<FaultView>,
    pub notes: Vec<Note>,
}

impl Reader {
    pub fn board(&self) -> Result<Board> {
        let session = &self.session;
        let (_, charter) = session.charter()?;
        Ok(Board {
            ledger: session.ledger(),
            voters: charter.voters().map(|it| it.name.clone()).collect(),
            threshold: charter.threshold(),
            refs: Bounded::first(Vec::from_iter(session.protected_values()?), FEW),
            changes: self.changes()?,
            questions: session.unanswered_questions(),
            faults: first_faults(&session.loaded.tally.faults(), FEW),
            notes: session.daily_notes(None),
        })
    }

    fn changes(&self) -> Result<Bounded<Progress>> {
        let open = self.session.open_proposals(CHANGES)?;
        let lost = self.session.waiting_for_authors(None, CHANGES)?;
        let more = open.more + lost.more;
        let views = open.shown.into_iter().chain(lost.shown);
        let mut shown = views
            .map(|view| self.progress(view))
            .collect::<Result<Vec<_>>>()?;
        shown.sort_by_key(|it| (Reverse(it.proposed), it.view.change_id));
        Ok(Bounded { shown, more })
    }
}
