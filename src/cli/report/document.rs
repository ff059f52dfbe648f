//! A report before it has a format. Any string here can contain untrusted text, so each renderer
//! escapes them all. Each line begins with words of this program, so that nobody can forge one.

use std::iter::once;

use crate::cli::style::{Role, Text};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::{self, Untrusted};
pub(crate) use git_quorum_team::evidence::findings::kind::Severity;
use git_quorum_team::evidence::register::model::Question;

pub(crate) struct Document {
    pub title: String,
    /// Names the period and the ledger.
    pub scope: String,
    pub ledger: EntryId,
    pub verdict: Verdict,
    pub sections: Vec<Section>,
    /// The sections that readers get on request. They come last, and HTML folds them.
    pub details: Vec<Section>,
}

impl Document {
    pub(crate) fn all_sections(&self) -> impl Iterator<Item = &Section> {
        self.sections.iter().chain(&self.details)
    }
}

/// The answer, as in "Verified: a quorum approved all 14 changes on main."
pub(crate) struct Verdict {
    pub role: Role,
    pub word: &'static str,
    pub sentence: String,
    /// What qualifies the answer, a sentence each.
    pub details: Vec<String>,
}

pub(crate) struct Section {
    pub heading: String,
    pub blocks: Vec<Block>,
}

impl Section {
    /// Returns `None` if there is nothing to show.
    pub(crate) fn of(heading: impl Into<String>, mut blocks: Vec<Block>) -> Option<Self> {
        blocks.retain(|block| !block.is_empty());
        let heading = heading.into();
        (!blocks.is_empty()).then_some(Self { heading, blocks })
    }
}

pub(crate) enum Block {
    Lines(Vec<String>),
    Items(Vec<Item>),
    Table(Table),
    /// Lines that keep their layout. Untrusted text in them is quoted already.
    Verbatim(Text),
    /// A document has at most one such list, and each [`Link::Decision`] leads into it.
    Decisions(Decisions),
}

impl Block {
    /// Says that a list was cut. It is empty if `count` is 0.
    pub(crate) fn left_out(count: usize) -> Self {
        let line = (count > 0).then(|| format!("… and {count} more, which --all lists"));
        Self::Lines(Vec::from_iter(line))
    }

    fn is_empty(&self) -> bool {
        match self {
            Self::Lines(lines) => lines.is_empty(),
            Self::Items(items) => items.is_empty(),
            Self::Table(table) => table.rows.is_empty(),
            Self::Verbatim(text) => text.is_empty(),
            Self::Decisions(decisions) => decisions.list.is_empty(),
        }
    }
}

/// Something that needs attention.
pub(crate) struct Item {
    pub severity: Severity,
    pub label: &'static str,
    pub subject: Cell,
    pub details: Vec<String>,
}

impl Item {
    pub(crate) fn role(&self) -> Role {
        match self.severity {
            Severity::Breach => Role::Bad,
            Severity::Unknown | Severity::Exception | Severity::Note => Role::Pending,
        }
    }
}

pub(crate) struct Decisions {
    pub list: Vec<Decision>,
    /// When the charter changed, in RFC 3339.
    pub charter_changes: Vec<String>,
}

impl Decisions {
    pub(crate) fn text(&self) -> Text {
        Text::lines(self.list.iter().map(Decision::text))
    }
}

/// A decision with its reviews and votes. The fields before `events` let a format index it.
pub(crate) struct Decision {
    pub id: EntryId,
    pub number: usize,
    pub subject: Subject,
    pub title: String,
    pub author: String,
    /// Who approved it, as the table of changes says. Empty if nobody had to.
    pub approvers: String,
    /// In RFC 3339.
    pub time: String,
    /// The questions that find it.
    pub tags: Vec<(Question, Emphasis)>,
    pub events: Vec<Event>,
    /// For a format that can attach a file.
    pub certificate: Option<String>,
}

impl Decision {
    pub(crate) fn emphasis(&self) -> Emphasis {
        let of_tags = self.tags.iter().map(|(_, emphasis)| *emphasis);
        of_tags.max().unwrap_or(Emphasis::Plain)
    }

    pub(crate) fn text(&self) -> Text {
        let about = format!(
            "  {:#}  {}",
            self.subject,
            Untrusted(&self.title).last_field()
        );
        let head = Text::of(Role::Id, self.id.short())
            .with(Role::Good, "  decided")
            .with(Role::Plain, quote::line(&about));
        let events = self.events.iter().map(Event::text);
        let remarks = self.tags.iter().map(|(it, _)| Event::remark(*it).text());
        Text::lines(once(head).chain(events).chain(remarks))
    }
}

/// How much a decision stands out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Emphasis {
    Plain,
    /// With an exception that most decisions do not have.
    Unusual,
    /// After a move of the ref that nobody decided.
    Alarm,
}

/// One line about a proposal.
pub(crate) struct Event {
    pub words: Cell,
    pub is_bad: bool,
    /// What a member wrote, in any number of lines.
    pub quote: String,
}

impl Event {
    pub(crate) fn new(words: impl Into<Cell>) -> Self {
        Self {
            words: words.into(),
            is_bad: false,
            quote: String::new(),
        }
    }

    /// Says that a question finds the proposal.
    pub(crate) fn remark(question: Question) -> Self {
        Self::new(format!("{}: {}", question.code(), question.meaning()))
    }

    pub(crate) fn bad(words: String) -> Self {
        Self {
            is_bad: true,
            ..Self::new(words)
        }
    }

    pub(crate) fn text(&self) -> Text {
        let role = if self.is_bad { Role::Bad } else { Role::Plain };
        Text::of(role, format!("    {}", quote::line(&self.words.text)))
            .with(Role::Plain, Untrusted(&self.quote).barred())
    }
}

pub(crate) struct Table {
    pub head: Vec<&'static str>,
    pub rows: Vec<Row>,
}

impl Table {
    /// Leaves out the columns that are empty in every row.
    pub(crate) fn new(head: &[&'static str], mut rows: Vec<Row>) -> Self {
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

    /// Leaves out a column if it has the same text as the `original` in every row.
    pub(crate) fn without_repetition(mut self, name: &str, original: &str) -> Self {
        let position = |name: &str| self.head.iter().position(|it| *it == name);
        let Some((column, original)) = position(name).zip(position(original)) else {
            return self;
        };
        let is_repeated = self.rows.iter().all(|row| {
            let text = |column: usize| row.cells.get(column).map(|it| &it.text);
            text(column) == text(original)
        });
        if is_repeated {
            self.head.remove(column);
            for row in &mut self.rows {
                row.cells.remove(column);
            }
        }
        self
    }
}

pub(crate) struct Row {
    pub cells: Vec<Cell>,
    /// Lines below the cells.
    pub notes: Vec<String>,
    /// What became of the change, as a word to search for. `None` if the row is no change.
    pub kind: Option<&'static str>,
}

impl Row {
    pub(crate) fn new(cells: impl IntoIterator<Item = impl Into<Cell>>) -> Self {
        Self {
            cells: cells.into_iter().map(Into::into).collect(),
            notes: Vec::new(),
            kind: None,
        }
    }

    pub(crate) fn with_notes(self, notes: Vec<String>) -> Self {
        Self { notes, ..self }
    }

    pub(crate) fn of_kind(self, kind: &'static str) -> Self {
        Self {
            kind: Some(kind),
            ..self
        }
    }
}

pub(crate) struct Cell {
    pub text: String,
    pub link: Option<Link>,
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self { text, link: None }
    }
}

pub(crate) enum Link {
    /// A plain http or https address.
    Web(String),
    /// The reviews and votes of a proposal, if the format has them.
    Decision(EntryId),
}
