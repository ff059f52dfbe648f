//! The request and the answer of `acknowledge` for a ref in direct mode.

use git_quorum_audit::account::{Acknowledgement, UnapprovedMove};
use git_quorum_audit::doubts::DoubtKind;
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::wording::required_signers;
use schemars::JsonSchema;
use serde::Serialize;

use super::unexplained::{MoveContent, cut_directories};
use crate::changes::reading::change_view::ReviewMaterial;
use crate::session::Session;
use crate::{Code, Error, Result};

/// The word for a ref that does not exist.
pub(super) const ABSENT: &str = "absent";

/// A request to accept a move.
#[derive(Debug, Clone)]
pub struct AcknowledgeMove {
    /// The ref. `None` means the only one that has such a move.
    pub name: Option<String>,
    /// The value to which the caller saw it lead, or `absent`, or the id of a decision. `None` means
    /// any.
    pub value: Option<String>,
}

/// A move without an approval, and who has accepted it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AcknowledgedMove {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The decision that has made the move, and does not count as approved. Absent if none has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decision: Option<DoubtedDecision>,
    /// Where it stood before. `None` if it was absent, or if that is not known.
    pub from: Option<Oid>,
    /// Where the move has left it. `None` if it was deleted.
    pub to: Option<Oid>,
    /// What the move brought. For a mismatch, only the files that differ from what was approved.
    pub content: MoveContent,
    /// The members that have accepted it.
    pub accepted_by: Vec<MemberName>,
    /// How many voters must accept it, or how many holders of the approval rule.
    pub quorum: usize,
    /// The same in words.
    #[serde(skip)]
    pub needed: String,
    /// The requirements whose holders have yet to accept it.
    pub unmet: Vec<MemberName>,
    /// Whether enough members have accepted it.
    pub is_accepted: bool,
    /// What `show` would print for a proposal of the same move. Absent once a reason is given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub view: Option<ReviewMaterial>,
}

/// A decision that does not count as approved.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct DoubtedDecision {
    /// The decided proposal.
    pub id: EntryId,
    /// Why it does not count.
    pub doubt: DoubtKind,
    /// The members whose votes decided it.
    pub voters: Vec<MemberName>,
}

impl AcknowledgedMove {
    pub(super) fn of(
        session: &Session,
        moved: UnapprovedMove<'_>,
        signed: &Acknowledgement,
        content: MoveContent,
    ) -> Result<Self> {
        let (_, charter) = session.charter()?;
        let threshold = charter.approval_of_changes();
        Ok(Self {
            name: moved.name.clone(),
            decision: None,
            from: moved.from,
            to: moved.to,
            content,
            quorum: threshold.needed(),
            needed: required_signers(threshold),
            unmet: moved.unmet_requirements(charter, signed),
            is_accepted: signed.counts(),
            accepted_by: signed.reasons.keys().cloned().collect(),
            view: None,
        })
    }

    /// Fails if a limit hides files of the move, unless the ref no longer has them.
    pub(super) fn check_readable(&self, session: &Session) -> Result<()> {
        let objects = session.loaded.objects();
        let moved = objects.changed_paths(self.from, self.to);
        if !moved.is_err_and(|it| it.is_about_content()) {
            return Ok(());
        }
        let present = session.ref_value(self.name.as_str())?;
        let mut cuts = objects.readable_change(self.from, present)?.cuts;
        cuts.retain(|it| it.remains);
        let Some(unread) = cut_directories(&cuts) else {
            return Ok(());
        };
        let message =
            format!("You cannot read all that you would accept: {unread}. Nothing was signed.");
        let next = format!(
            "propose a change that removes that from {}, and acknowledge again when it has landed",
            self.name.short()
        );
        Err(Error::new(Code::Incomplete, message).hint(next))
    }

    /// Returns the command that signs exactly this move, whatever reaches the ref meanwhile.
    pub(super) fn command(&self) -> String {
        if let Some(decision) = &self.decision {
            return format!("git quorum acknowledge {} -m REASON", decision.id.short());
        }
        format!(
            "git quorum acknowledge {} --ref {} -m REASON",
            self.to.map_or(ABSENT.to_owned(), |it| it.to_string()),
            shell_word(self.name.as_str())
        )
    }
}
