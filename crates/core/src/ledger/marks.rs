//! Sets of statements, so that one search finds whether an entry knows a statement of the set. The
//! statements are sorted by segment, like the tables of what entries know (`ancestry/`). Knows
//! nothing of what the statements say.

use serde::{Deserialize, Serialize};

/// The positions of statements, each with a value of the caller.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Marks<T> {
    /// Sorted by position.
    marks: Vec<Mark<T>>,
}

/// The position of a statement in the segments of a ledger, and a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Mark<T> {
    /// The segment of the statement's entry.
    pub(super) segment: u32,
    /// The entry's position in the segment, from 0.
    pub(super) position: u32,
    /// The statement's number in the entry, from 0.
    pub(super) statement: usize,
    pub(super) value: T,
}

impl<T> Mark<T> {
    fn rank(&self) -> (u32, u32, usize) {
        (self.segment, self.position, self.statement)
    }
}

impl<T> Default for Marks<T> {
    fn default() -> Self {
        Self { marks: Vec::new() }
    }
}

impl<T> Marks<T> {
    pub(super) fn add(&mut self, mark: Mark<T>) {
        // Later segments have higher numbers, so most marks go to the end.
        let index = self
            .marks
            .partition_point(|other| other.rank() <= mark.rank());
        self.marks.insert(index, mark);
    }

    /// Returns all marks, sorted by position.
    pub(super) fn in_order(&self) -> &[Mark<T>] {
        &self.marks
    }

    /// Returns the values, sorted by position.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.marks.iter().map(|mark| &mark.value)
    }

    /// Returns the marks on one segment.
    pub(super) fn on(&self, segment: u32) -> &[Mark<T>] {
        let first = self.marks.partition_point(|mark| mark.segment < segment);
        let end = self.marks.partition_point(|mark| mark.segment <= segment);
        self.marks.get(first..end).unwrap_or_default()
    }
}
