//! The statement `propose`: proposes a value of a protected ref.

use serde::de::Error as _;
use serde::ser::SerializeStruct as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::form::Form;
use super::text::{check_count, check_text, check_title};
use crate::charter::{ConditionName, RefName, limits};
use crate::id::{Digest, EntryId, Oid};
use crate::ledger::limits as ledger_limits;
use crate::ledger::reject::{Reject, RejectReason};

/// A proposed value of a protected ref.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefProposal {
    /// The decision that the proposal builds on: the last decided proposal of the ref, or the
    /// charter that protects the ref first.
    pub base: EntryId,
    /// The decided answers that the proposal rests on, sorted.
    pub because: Vec<EntryId>,
    /// The parts of a batch: the proposals whose changes it brings into the ref, sorted. Empty for
    /// all other proposals. Then the field is absent in JSON.
    #[serde(default, deserialize_with = "read_parts")]
    pub carries: Vec<EntryId>,
    /// The digest of the change from `from` to `to`.
    pub change: Digest,
    /// The value that the ref is expected to have. `None` if the ref is to be created.
    pub from: Option<Oid>,
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The first version of this proposal, if this one renews it: the same change on a later
    /// decision. `None` for all other proposals.
    pub renews: Option<EntryId>,
    /// Whether `to` does not descend from `from`.
    pub rewrite: bool,
    /// The digest of the ref's whole content after the change, chained to the state before.
    pub state: Digest,
    /// A description for reviewers.
    pub text: String,
    /// A title for reviewers.
    pub title: String,
    /// The commit or tag that becomes the ref's value. `None` to delete the ref.
    pub to: Option<Oid>,
    /// The names of the charter's requirements and checks that the change touches, sorted.
    pub touches: Vec<ConditionName>,
}

/// Reads the parts of a batch. In JSON an empty list must be left out, so that a proposal has one
/// form.
fn read_parts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<EntryId>, D::Error> {
    let is_json = deserializer.is_human_readable();
    let parts = Vec::deserialize(deserializer)?;
    if is_json && parts.is_empty() {
        return Err(D::Error::custom("a batch without parts"));
    }
    Ok(parts)
}

impl Serialize for RefProposal {
    /// Leaves `carries` out of JSON if it is empty. The bytes of a snapshot name no fields, so
    /// there every field is present.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self {
            base,
            because,
            carries,
            change,
            from,
            name,
            renews,
            rewrite,
            state,
            text,
            title,
            to,
            touches,
        } = self;
        let is_absent = serializer.is_human_readable() && carries.is_empty();
        let count = if is_absent { 12 } else { 13 };
        let mut fields = serializer.serialize_struct("RefProposal", count)?;
        fields.serialize_field("base", base)?;
        fields.serialize_field("because", because)?;
        if is_absent {
            fields.skip_field("carries")?;
        } else {
            fields.serialize_field("carries", carries)?;
        }
        fields.serialize_field("change", change)?;
        fields.serialize_field("from", from)?;
        fields.serialize_field("ref", name)?;
        fields.serialize_field("renews", renews)?;
        fields.serialize_field("rewrite", rewrite)?;
        fields.serialize_field("state", state)?;
        fields.serialize_field("text", text)?;
        fields.serialize_field("title", title)?;
        fields.serialize_field("to", to)?;
        fields.serialize_field("touches", touches)?;
        fields.end()
    }
}

impl Form for RefProposal {
    fn subject_words(&self) -> String {
        "propose".to_owned()
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_title(&self.title)?;
        check_text(&self.text)?;
        self.check_because()?;
        self.check_carries()?;
        self.check_touches()?;
        self.check_move()
    }

    fn objects(&self) -> Vec<Oid> {
        self.from.into_iter().chain(self.to).collect()
    }
}

impl RefProposal {
    /// Returns the title of a batch with this many parts.
    pub fn batch_title(parts: usize) -> String {
        format!("{parts} changes")
    }

    /// Returns whether the proposal is a batch: it brings the changes of several others.
    pub fn is_batch(&self) -> bool {
        !self.carries.is_empty()
    }

    /// Returns whether the proposal brings changes of other proposals: as a renewal, or as a batch.
    /// The rules determine its commits, and nobody has to approve it.
    pub fn is_renewal_or_batch(&self) -> bool {
        self.renews.is_some() || self.is_batch()
    }

    fn check_because(&self) -> Result<(), Reject> {
        let cited = self.because.len();
        check_count("cited answers", cited, ledger_limits::CITED_ANSWERS)?;
        if !self.because.is_sorted_by(|a, b| a < b) {
            let why = "because must be sorted and without repetition";
            return Err(RejectReason::BadStatement.because(why));
        }
        Ok(())
    }

    /// Checks that a batch says nothing of its own. Its parts say what changes, and nobody reviews
    /// the batch.
    fn check_carries(&self) -> Result<(), Reject> {
        let parts = self.carries.len();
        check_count("parts in a batch", parts, ledger_limits::PARTS)?;
        let is_silent = self.renews.is_none()
            && self.because.is_empty()
            && self.text.is_empty()
            && self.title == Self::batch_title(parts);
        let is_batch = parts > 1 && is_silent && self.carries.is_sorted_by(|a, b| a < b);
        if parts == 0 || is_batch {
            return Ok(());
        }
        let why = "a batch has two or more parts, sorted, and no text or reasons of its own";
        Err(RejectReason::BadStatement.because(why))
    }

    /// Returns the first version that a renewal renews, or the parts of a batch. The list is empty for
    /// every other proposal.
    pub fn brings(&self) -> &[EntryId] {
        match &self.renews {
            Some(first) => std::slice::from_ref(first),
            None => &self.carries,
        }
    }

    fn check_touches(&self) -> Result<(), Reject> {
        if self.touches.len() > limits::CONDITIONS {
            let why = "the change touches more requirements and checks than a charter has";
            return Err(RejectReason::LimitExceeded.because(why));
        }
        if !self.touches.is_sorted_by(|a, b| a < b) {
            let why = "touches must be sorted and without repetition";
            return Err(RejectReason::BadStatement.because(why));
        }
        Ok(())
    }

    fn check_move(&self) -> Result<(), Reject> {
        if self.objects().iter().any(Oid::is_zero) {
            return Err(RejectReason::BadStatement.because("an absent value is null, not zeros"));
        }
        if self.from == self.to {
            return Err(
                RejectReason::BadStatement.because("from and to are the same: nothing is proposed")
            );
        }
        if self.rewrite && (self.from.is_none() || self.to.is_none()) {
            return Err(
                RejectReason::BadStatement.because("a creation or deletion is not a rewrite")
            );
        }
        Ok(())
    }
}
