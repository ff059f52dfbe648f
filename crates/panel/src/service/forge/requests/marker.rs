//! The hidden lines by which a panel knows what it has posted.

use std::fmt;

pub(super) const START: &str = "<!-- git-quorum ";
const END: &str = " -->";

/// What a post of the panel is for. A key has no white space.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Marker {
    pub purpose: Purpose,
    pub key: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// The key is the commit to which the lines of the findings refer.
    Summary,
    /// The key is the id of one of the thread's findings.
    Thread,
    /// It wakes a coding agent. The key is the digest of the change, as in the reviews of 0.4.0.
    Wake,
    /// It mentions people. The key names the need.
    Call,
    /// It answers a command, which the key names.
    Answer,
    /// The same for a command that must never take effect.
    Refusal,
    /// It answers the account with this id, which may not write.
    Stranger,
    /// The summary is final. The key says how the request has ended.
    End,
}

impl Purpose {
    const ALL: [Self; 8] = [
        Self::Summary,
        Self::Thread,
        Self::Wake,
        Self::Call,
        Self::Answer,
        Self::Refusal,
        Self::Stranger,
        Self::End,
    ];

    pub(crate) fn marker(self, key: impl ToString) -> Marker {
        Marker {
            purpose: self,
            key: key.to_string(),
        }
    }

    fn word(self) -> &'static str {
        match self {
            Self::Summary => "summary",
            Self::Thread => "thread",
            Self::Wake => "review",
            Self::Call => "call",
            Self::Answer => "answer",
            Self::Refusal => "refusal",
            Self::Stranger => "stranger",
            Self::End => "end",
        }
    }
}

impl Marker {
    /// Returns whether one machine posts it for all. Each speaker has a summary of its own.
    pub(crate) fn is_for_all_machines(&self) -> bool {
        !matches!(self.purpose, Purpose::Summary | Purpose::End)
    }

    /// Returns whether a post with this marker is needless after one with `old`.
    pub(crate) fn repeats(&self, old: &Self) -> bool {
        let answers = |it: &Self| matches!(it.purpose, Purpose::Answer | Purpose::Refusal);
        self.is_for_all_machines()
            && self.key == old.key
            && (self.purpose == old.purpose || (answers(self) && answers(old)))
    }

    /// Returns the markers of a post. Each is a whole line, so a quotation has none.
    pub(crate) fn all_in(body: &str) -> impl Iterator<Item = Self> {
        body.lines().filter_map(|line| {
            let (word, key) = line
                .strip_prefix(START)?
                .strip_suffix(END)?
                .split_once(' ')?;
            let purpose = Purpose::ALL.into_iter().find(|it| it.word() == word)?;
            Some(purpose.marker(key))
        })
    }
}

impl fmt::Display for Marker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{START}{} {}{END}", self.purpose.word(), self.key)
    }
}
