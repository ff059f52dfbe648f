//! The statement `precommit`: a vote of the second phase.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::vote::{Phase, VoteStatement};
use crate::id::EntryId;
use crate::ledger::round::Round;

/// A vote of the second phase.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Precommit {
    /// The proposal.
    pub proposal: EntryId,
    /// The round.
    pub round: Round,
    /// The member's ed25519 signature over the DSSE pre-authentication encoding of the agreement
    /// statement. In JSON it is lowercase hexadecimal.
    #[serde(with = "hex_signature")]
    pub signature: [u8; 64],
}

impl Form for Precommit {
    fn subject_words(&self) -> String {
        format!("precommit {} round {}", self.proposal.short(), self.round)
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }

    fn vote(&self) -> Option<VoteStatement> {
        Some(VoteStatement {
            phase: Phase::Precommit,
            round: self.round,
            proposal: self.proposal,
        })
    }
}

/// The encodings of a signature: hexadecimal in JSON, and plain bytes in a snapshot.
mod hex_signature {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(
        bytes: &[u8; 64],
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.serialize_str(&hex::encode(bytes))
        } else {
            serializer.serialize_bytes(bytes)
        }
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<[u8; 64], D::Error> {
        if !deserializer.is_human_readable() {
            return <&[u8]>::deserialize(deserializer)?
                .try_into()
                .map_err(serde::de::Error::custom);
        }
        let mut bytes = [0; 64];
        hex::decode_to_slice(String::deserialize(deserializer)?, &mut bytes)
            .map_err(serde::de::Error::custom)?;
        Ok(bytes)
    }
}
