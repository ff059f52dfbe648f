//! `git quorum log`: the entries of the ledger here, as lines or as a graph. Reads; does no
//! network.

mod graph;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use git_quorum_repository::wording::fill_lines;
use git_quorum_team::entry::EntryView;
use git_quorum_team::evidence::log::{Log, LogView, log};
use git_quorum_team::excerpt::start_of;

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};
use graph::Node;

/// The width of the graph and its texts, in columns.
const WIDTH: usize = 80;

/// The smallest width of a text beside the graph, in columns.
const MIN_TEXT_WIDTH: usize = 30;

/// The largest number of lines for one entry beside the graph.
const MAX_LINES: usize = 4;

/// List entries, newest first. With --graph, draw which entries cite which.
///
/// An entry comes before everything that it builds on. Entries that do not build on each other are
/// ordered by the times that their authors claim. The graph has a column for each lane: `*` is an
/// entry, a line down from `.` or `+` in its row leads to an entry of that lane that it cites, `'`
/// ends a line, and `-|-` crosses a line without joining it.
#[derive(Debug, clap::Args)]
pub(crate) struct LogArgs {
    /// The largest number of entries to list.
    #[arg(short = 'n', long, value_name = "COUNT", default_value_t = 50)]
    count: usize,
    /// Only entries of this member.
    #[arg(long, value_name = "NAME")]
    member: Option<String>,
    /// Only entries about this proposal; the first digits of its id are enough.
    #[arg(long, value_name = "ID")]
    proposal: Option<String>,
    /// Only proposals that were decided.
    #[arg(long)]
    decisions: bool,
    /// Draw the graph of the entries, each with its number in its lane.
    #[arg(long, conflicts_with_all = ["member", "proposal", "decisions"])]
    graph: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum log", "The latest entries."),
    (
        "git quorum log --graph -n 30",
        "The same as a graph with a column for each member.",
    ),
    (
        "git quorum log --proposal 1f3a",
        "All entries about one proposal.",
    ),
    (
        "git quorum log --decisions",
        "What was decided, the newest proposal first.",
    ),
];

pub(crate) const DATA: Data = Data::of::<LogView>();

pub(crate) fn run(args: LogArgs) -> CommandResult {
    let session = shell::open_session_to_read()?;
    let request = Log {
        count: args.count,
        member: args.member,
        proposal: args.proposal,
        decisions: args.decisions,
    };
    let answer = log(&session, &request)?;
    reply(answer, |view| text(view, &request, args.graph), never)
}

fn text(view: &LogView, request: &Log, graph: bool) -> Text {
    let mut lines = if graph {
        with_graph(&view.entries)
    } else {
        view.entries.iter().map(line).collect()
    };
    if view.more > 0 {
        let twice = request.count.saturating_mul(2).max(1);
        let only = if request.decisions {
            " --decisions"
        } else {
            ""
        };
        let older = format!("… and {} older: git quorum log -n {twice}{only}", view.more);
        lines.push(Text::of(Role::Faint, older));
    }
    Text::lines(lines)
}

fn line(entry: &EntryView) -> Text {
    let said = texts::entry::summary(entry);
    let rest = format!("  {}  {:<12} {said}", entry.time, entry.member);
    Text::of(Role::Id, entry.id.short()).with(Role::Plain, rest)
}

/// The entries beside their graph. The text of each takes a few lines.
fn with_graph(entries: &[EntryView]) -> Vec<Text> {
    let rows = graph::draw(&nodes(entries));
    let mut lines = Vec::new();
    for (entry, row) in entries.iter().zip(rows) {
        let id = entry.id.short();
        // One space comes before the id, and two after it.
        let taken = row.first.chars().count() + id.len() + 3;
        let room = WIDTH.saturating_sub(taken).max(MIN_TEXT_WIDTH);
        let said = texts::entry::summary(entry);
        let text = format!("{} {}: {said}", entry.member, entry.seq);
        for (number, said) in wrap(&text, room).into_iter().enumerate() {
            let (graph, id) = if number == 0 {
                (&row.first, id.clone())
            } else {
                (&row.more, " ".repeat(id.len()))
            };
            let line = Text::of(Role::Faint, format!("{graph} "))
                .with(Role::Id, id)
                .with(Role::Plain, format!("  {said}"));
            lines.push(line);
        }
    }
    lines
}

/// The entries as nodes of the graph. Lanes are in the order of their names.
fn nodes(entries: &[EntryView]) -> Vec<Node> {
    let members: BTreeSet<_> = entries.iter().map(|entry| &entry.member).collect();
    let numbered = members.into_iter().enumerate();
    let lanes: BTreeMap<_, _> = numbered.map(|(lane, member)| (member, lane)).collect();
    let numbered = entries.iter().enumerate();
    let rows: HashMap<_, _> = numbered.map(|(row, entry)| (entry.id, row)).collect();
    let mut nodes = Vec::new();
    for entry in entries {
        let parents = entry.parents.iter().filter_map(|id| rows.get(id).copied());
        nodes.push(Node {
            lane: lanes.get(&entry.member).copied().unwrap_or_default(),
            parents: parents.collect(),
        });
    }
    nodes
}

/// Splits a text into a few lines at spaces. Rare kinds of spaces stay, so that they are escaped.
fn wrap(text: &str, width: usize) -> Vec<String> {
    let filled = fill_lines(text.split_ascii_whitespace(), width, ("", ""));
    if filled.is_empty() {
        return vec![String::new()];
    }
    let mut lines: Vec<_> = filled.iter().map(|line| start_of(line, width)).collect();
    if lines.len() > MAX_LINES {
        lines.truncate(MAX_LINES);
        if let Some(last) = lines.last_mut() {
            last.push_str(" …");
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_texts_are_cut_into_a_few_lines() {
        assert_eq!(wrap("a bc def", 4), ["a bc", "def"]);
        assert_eq!(wrap("", 4), [""]);
        assert_eq!(wrap("abcdef g", 4), ["abc…", "g"]);
        assert_eq!(
            wrap(&"word ".repeat(9), 5),
            ["word", "word", "word", "word …"]
        );
    }
}
