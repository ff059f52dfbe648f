//! The record of a panel's last move between machines (`ledger-spec/steps.md`, "Moved panels").

use git_quorum_core::id::LedgerNonce;
use git_quorum_team::{Code, Error, Result};
use serde::{Deserialize, Serialize};

use super::{PanelHome, StateFile};

/// One move, as this machine takes part in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Move {
    /// Names the move. Only the old machine and the file know it before the claim.
    pub id: LedgerNonce,
    /// Tells the claim of this machine from that of any other.
    pub claimant: LedgerNonce,
    pub stage: MoveStage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum MoveStage {
    /// The panel is leaving, and this machine has seen no claim.
    Exported,
    /// Another machine has claimed the move.
    Gone,
    /// This machine may have claimed the move, and the panel's files may be incomplete.
    Importing,
    /// This machine has claimed the move, and has all the files.
    Arrived,
}

impl Move {
    /// Returns `None` if the panel has never moved.
    pub(crate) fn read(panel: &PanelHome) -> Result<Option<Self>> {
        StateFile::MOVE.read(&panel.0)
    }

    /// Durably records that the move has reached a stage.
    pub(crate) fn advance(self, panel: &PanelHome, stage: MoveStage) -> Result<Self> {
        let advanced = Self { stage, ..self };
        StateFile::MOVE.write(&panel.0, &advanced)?;
        Ok(advanced)
    }

    pub(crate) fn may_sign(self) -> bool {
        self.stage == MoveStage::Arrived
    }

    pub(crate) fn ensure_may_sign(self) -> Result<()> {
        let (message, next) = match self.stage {
            MoveStage::Arrived => return Ok(()),
            MoveStage::Exported => (
                "This panel is exported, so it signs nothing here.",
                "import it on the new machine; to keep it here, the owner runs: \
                 git quorum start --cancel-export",
            ),
            MoveStage::Gone => (
                "This panel has moved to another machine, and this clone works through the forge.",
                "run `git quorum start` on that machine; if it is lost, the owner runs: \
                 git quorum start --again",
            ),
            MoveStage::Importing => (
                "The import of this panel was interrupted, so it signs nothing yet.",
                "repeat it: git quorum start --import FILE",
            ),
        };
        Err(Error::new(Code::Usage, message).hint(next))
    }
}
