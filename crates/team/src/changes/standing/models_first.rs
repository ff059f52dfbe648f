//! Lets the models read a change after its tests, and before anybody else does (`ledger-spec/duties.md`,
//! "A model reads first").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::facts::MachineFacts;
use super::status::Status;
use super::turn::Duty;
use super::value::{Rejection, Standing};
use crate::changes::versions::model_reviews::{
    is_rejected_by_model, models_with_say, why_no_result,
};
use crate::changes::versions::notices::needs_person;
use crate::changes::versions::request_versions::standing_verdict;

/// How far the models are with a change whose review is due.
#[derive(Default)]
pub(super) struct FirstReading {
    /// The models that have yet to read it.
    pub unread: Vec<MemberName>,
    /// Those of them for which the other reviews wait.
    pub awaited: Vec<MemberName>,
    /// Whether a model has sent it back to its author, who has not disputed that.
    pub is_sent_back: bool,
}

impl FirstReading {
    pub(super) fn of(tally: &Tally, id: EntryId, status: &Status, machine: &MachineFacts) -> Self {
        let mut reading = Self::default();
        if !status.is_due(&Duty::Review) {
            return reading;
        }
        if status.has_turn_of_author() {
            // A stacked change keeps its standing although a model has called for a person.
            reading.is_sent_back = status.standing == Standing::Rejected(Rejection::Stops)
                && is_rejected_by_model(tally, id)
                && needs_person(tally, id).is_none();
            return reading;
        }
        for model in models_with_say(tally, id) {
            if machine.paused_models.contains(model) || standing_verdict(tally, id, model).is_some()
            {
                continue;
            }
            reading.unread.push(model.clone());
            // A model that has failed tries again, and its verdict counts if it comes before hers.
            if machine.running_models.contains(model) && why_no_result(tally, id, model).is_none() {
                reading.awaited.push(model.clone());
            }
        }
        reading
    }
}
