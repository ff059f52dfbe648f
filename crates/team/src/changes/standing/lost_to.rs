//! A conflict with a change that was decided first, in words.

/// A conflict with a change that was decided first.
#[derive(Debug, Clone)]
pub struct LostTo {
    /// The id of that change, its quoted title and its author.
    pub other: String,
    pub has_landed: bool,
    /// The files and lines, quoted and in a row.
    pub places: String,
    /// The command that would have spared the author new reviews. `None` for a real conflict.
    pub cure: Option<String>,
}

impl LostTo {
    /// Returns words that follow "the change".
    pub fn words(&self) -> String {
        let Self { other, places, .. } = self;
        let state = if self.has_landed {
            "has landed"
        } else {
            "is decided"
        };
        format!("conflicts with {other}, which {state}, in {places}")
    }

    /// Returns a sentence about the setting that the team lacks, if that is the only cause.
    pub(crate) fn advice(&self) -> Option<String> {
        Some(format!(
            "The lines do not overlap, but your charter merges no lines. To keep the approvals of \
             such changes: {}",
            self.cure.as_ref()?
        ))
    }
}
