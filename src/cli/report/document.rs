//! A report before it has a format. Any string here can contain untrusted text, so each renderer
//! escapes them all. Each line begins with words of this program, so that nobody can forge one.

use crate::cli::style::{Role, Text};
pub use crate::client::evidence::finding::Severity;
use crate::id::EntryId;

pub struct Document {
    pub title: String,
    /// Names the period and the ledger.
    pub scope: String,
    pub verdict: Verdict,
    pub sections: Vec<Section>,
}

/// The answer, as in "Verified: a quorum approved all 14 changes on main."
pub struct Verdict {
    pub role: Role,
    pub word: &'static str,
    pub sentence: String,
    /// What qualifies the answer, a sentence each.
    pub details: Vec<String>,
}

pub struct Section {
    pub heading: String,
    pub blocks: Vec<Block>,
}

impl Section {
    /// Returns `None` if there is nothing to show.
    pub fn of(heading: impl Into<String>, mut blocks: Vec<Block>) -> Option<Self> {
        blocks.retain(|block| !block.is_empty());
        let heading = heading.into();
        (!blocks.is_empty()).then_some(Self { heading, blocks })
    }
}

pub enum Block {
    Lines(Vec<String>),
    Items(Vec<Item>),
    Table(Table),
    /// Lines that keep their layout. Untrusted text in them is quoted already.
    Verbatim(Text),
}

impl Block {
    /// Says that a list was cut. It is empty if `count` is 0.
    pub fn left_out(count: usize) -> Self {
        let line = (count > 0).then(|| format!("… and {count} more, which --all lists"));
        Self::Lines(Vec::from_iter(line))
    }

    fn is_empty(&self) -> bool {
        match self {
            Self::Lines(lines) => lines.is_empty(),
            Self::Items(items) => items.is_empty(),
            Self::Table(table) => table.rows.is_empty(),
            Self::Verbatim(text) => text.is_empty(),
        }
    }
}

/// Something that needs attention.
pub struct Item {
    pub severity: Severity,
    pub label: &'static str,
    pub subject: Cell,
    pub details: Vec<String>,
}

impl Item {
    pub fn role(&self) -> Role {
        match self.severity {
            Severity::Breach => Role::Bad,
            Severity::Unknown | Severity::Exception | Severity::Note => Role::Pending,
        }
    }
}

pub struct Table {
    pub head: Vec<&'static str>,
    pub rows: Vec<Row>,
}

impl Table {
    /// Leaves out the columns that are empty in every row.
    pub fn new(head: &[&'static str], mut rows: Vec<Row>) -> Self {
        let mut head = head.to_vec();
        for column in (0..head.len()).rev() {
            if rows
                .iter()
                .all(|row| row.cells.get(column).is_some_and(|it| it.text.is_empty()))
            {
                head.remove(column);
                for row in &mut rows {
                    row.cells.remove(column);
                }
            }
        }
        Self { head, rows }
    }
}

pub struct Row {
    pub cells: Vec<Cell>,
    /// Lines below the cells.
    pub notes: Vec<String>,
}

impl Row {
    pub fn new(cells: impl IntoIterator<Item = impl Into<Cell>>) -> Self {
        Self {
            cells: cells.into_iter().map(Into::into).collect(),
            notes: Vec::new(),
        }
    }

    pub fn with_notes(self, notes: Vec<String>) -> Self {
        Self { notes, ..self }
    }
}

pub struct Cell {
    pub text: String,
    pub link: Option<Link>,
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self { text, link: None }
    }
}

pub enum Link {
    /// A plain http or https address.
    Web(String),
    /// The reviews and votes of a proposal, if the format has them.
    Decision(EntryId),
}
