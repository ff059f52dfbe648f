//! The statement `acknowledge`: an owner accepts gaps (`ledger-spec/pull-requests.md`, section 8).

use serde::{Deserialize, Serialize};

use crate::charter::{PathPattern, RefName, limits};
use crate::id::Oid;
use crate::ledger::reject::{Reject, RejectReason};
use crate::ledger::statement::form::Form;
use crate::ledger::statement::text::{check_count, check_text};

/// An owner's acceptance of gaps: a range, a standing rule, or a starting point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Acknowledge {
    /// The commit after which gaps are accepted. `None` for a starting point.
    pub from: Option<Oid>,
    /// The paths that an accepted gap may change, sorted. Empty if it may change any.
    pub paths: Vec<PathPattern>,
    /// The branch.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The reason. No rule reads it.
    pub text: String,
    /// The last commit whose gap is accepted. `None` for a standing rule.
    pub to: Option<Oid>,
}

impl Acknowledge {
    /// Returns whether the owner accepts the whole history up to `to`.
    pub fn is_starting_point(&self) -> bool {
        self.from.is_none()
    }

    /// Returns whether the owner accepts all later gaps that change only `paths`.
    pub fn is_standing_rule(&self) -> bool {
        self.to.is_none()
    }
}

impl Form for Acknowledge {
    fn subject_words(&self) -> String {
        "acknowledge".to_owned()
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_count("paths", self.paths.len(), limits::PATTERNS)?;
        check_text(&self.text)?;
        if !self.paths.is_sorted_by(|a, b| a.as_str() < b.as_str()) {
            let why = "paths must be sorted and without repetition";
            return Err(RejectReason::BadStatement.because(why));
        }
        let has_form = match (self.from, self.to) {
            (Some(_), Some(_)) => true,
            (Some(_), None) => !self.paths.is_empty(),
            (None, Some(_)) => self.paths.is_empty(),
            (None, None) => false,
        };
        if !has_form {
            let why = "an acknowledgement is a range, a standing rule with paths, or a starting \
                       point without paths";
            return Err(RejectReason::BadStatement.because(why));
        }
        Ok(())
    }

    fn objects(&self) -> Vec<Oid> {
        self.from.into_iter().chain(self.to).collect()
    }
}
