//! The subject of a decision, and the slot that the decision fills.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::charter::{RefName, RefNameError, parsed};
use crate::id::{Digest, EntryId};
use crate::ledger::{Content, Round};

/// The subject of decisions: a protected ref, the charter, or a question.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Subject {
    /// The charter itself.
    Charter,
    /// The answer to the question with this id.
    Question(EntryId),
    /// The value of a protected ref.
    Ref(RefName),
}

/// The start of a question's text form. Its id follows.
const QUESTION: &str = "question/";

impl Subject {
    /// Returns the subject of a proposal with this content.
    pub fn of(content: Content<'_>) -> Self {
        match content {
            Content::Ref(change) => Self::Ref(change.name.clone()),
            Content::Charter(_) => Self::Charter,
            Content::Answer(answer) => Self::Question(answer.question),
        }
    }

    /// Returns the ref that decisions about this subject move, or `None` if they move none.
    pub fn ref_name(&self) -> Option<&RefName> {
        match self {
            Self::Ref(name) => Some(name),
            Self::Charter | Self::Question(_) => None,
        }
    }

    /// Returns whether decisions about this subject change the charter.
    pub fn is_charter(&self) -> bool {
        matches!(self, Self::Charter)
    }
}

impl From<RefName> for Subject {
    fn from(name: RefName) -> Self {
        Self::Ref(name)
    }
}

/// A subject with a base. Proposals for one slot are rivals, and at most one of them is decided.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Slot {
    /// The subject of the decision.
    pub subject: Subject,
    /// The last decided proposal of the subject, or the root of its chain.
    pub base: EntryId,
}

impl Slot {
    /// Returns the slot of a proposal with this content. A forge proposal has a slot of its own
    /// instead, whose base is its id.
    pub fn of(content: Content<'_>) -> Self {
        Self {
            subject: Subject::of(content),
            base: content.base(),
        }
    }

    /// Returns the slot id: the SHA-256 of `git-quorum slot v1`, the subject and the base, each on
    /// a line.
    pub fn id(&self) -> Digest {
        Digest::of(format!("git-quorum slot v1\n{}\n{}\n", self.subject, self.base).as_bytes())
    }

    /// Returns the index of a round's leader among `n` voting members (rule 5c). The index is the
    /// round plus the first eight bytes of the slot id, as a big-endian number, modulo n.
    pub(super) fn leader_index(&self, round: Round, n: usize) -> usize {
        let id = self.id();
        let number = id
            .bytes()
            .iter()
            .take(8)
            .fold(0u64, |sum, byte| (sum << 8) | u64::from(*byte));
        let n = n.max(1) as u64;
        ((u64::from(round.number()) + number % n) % n) as usize
    }
}

/// The text form. The alternate form, `{:#}`, is for people: it shortens the id of a question.
impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Question(id) if f.alternate() => write!(f, "question {}", id.short()),
            Self::Charter => f.write_str("charter"),
            Self::Question(id) => write!(f, "{QUESTION}{id}"),
            Self::Ref(name) => name.fmt(f),
        }
    }
}

impl Serialize for Subject {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Subject {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parsed(deserializer)
    }
}

impl FromStr for Subject {
    type Err = RefNameError;

    fn from_str(text: &str) -> Result<Self, RefNameError> {
        if text == "charter" {
            return Ok(Self::Charter);
        }
        // No ref name begins so, because all of them begin with `refs/`.
        let question = text.strip_prefix(QUESTION).and_then(|id| id.parse().ok());
        match question {
            Some(id) => Ok(Self::Question(id)),
            None => text.parse().map(Self::Ref),
        }
    }
}
