//! Draws the entries of a ledger as a graph of ASCII characters. Does not know the statements of
//! the entries.
//!
//! Every lane has columns of its own, and they never move. So the column of a star shows whose
//! entry it is, and a lane is one straight line. `git log --graph` packs its columns instead. In a
//! ledger, each entry cites the tips of most lanes, so packed lines would cross all the time.
//!
//! A lane has one column for its line. It has more columns only where it is forked, or while an
//! entry of another lane cites an entry of this one further down.
//!
//! A line in a column leads down to one entry. The characters mean:
//!
//! | character | means |
//! | --- | --- |
//! | `*` | the entry. The line from above in its column ends here |
//! | `-` | connects the entry with other characters of its row. In `-\|-` it only crosses a line |
//! | `.` | from here a line leads down to an entry that this one cites |
//! | `+` | the same, for an entry that newer entries cite too. Their line comes from above |
//! | `'` | the line from above ends here, at this entry |
//!
//! Edges to entries that are not shown are not drawn.

use std::collections::{BTreeMap, BTreeSet};

/// An entry to draw.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Node {
    /// The number of its lane.
    pub lane: usize,
    /// The entries that it cites, by their index in the list. All of them come later in the list.
    pub parents: Vec<usize>,
}

/// The characters of an entry's row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Row {
    /// The first line.
    pub first: String,
    /// Further lines, down to the next row.
    pub more: String,
}

/// A column: a lane and the number of its column in the lane.
type Column = (usize, usize);

/// Draws entries, newest first.
pub(crate) fn draw(nodes: &[Node]) -> Vec<Row> {
    let mut layout = Layout::new(nodes);
    let mut marked = Vec::new();
    let mut columns = BTreeSet::new();
    for (row, node) in nodes.iter().enumerate() {
        let marks = layout.place(row, node);
        // Each lane has a column for its line. Each further column is a mark of some row.
        columns.extend((0..=node.lane).map(|lane| (lane, 0)));
        columns.extend(marks.own.keys().copied());
        marked.push(marks);
    }
    marked.iter().map(|marks| marks.draw(&columns)).collect()
}

/// The contents of one row.
#[derive(Debug)]
struct Marks {
    /// The star, and the ends, joints and beginnings of lines that belong to the entry.
    own: BTreeMap<Column, char>,
    /// Lines from above that continue.
    passing: BTreeSet<Column>,
    /// Lines that start here and lead down.
    below: BTreeSet<Column>,
}

/// The state of the columns at a row.
struct Layout<'a> {
    nodes: &'a [Node],
    /// The columns that are in use, each with the entry that it leads to.
    lines: BTreeMap<Column, usize>,
    /// The lane and the row of each entry that is on its lane's line, and is still to come. That
    /// line starts at the lane's newest entry and follows own parents.
    to_come: BTreeSet<(usize, usize)>,
    /// The column that the previous row left empty.
    vacated: Option<Column>,
}

impl<'a> Layout<'a> {
    fn new(nodes: &'a [Node]) -> Self {
        let mut layout = Layout {
            nodes,
            lines: BTreeMap::new(),
            to_come: BTreeSet::new(),
            vacated: None,
        };
        for lane in BTreeSet::from_iter(nodes.iter().map(|node| node.lane)) {
            let mut next = nodes.iter().position(|node| node.lane == lane);
            while let Some(row) = next {
                layout.to_come.insert((lane, row));
                next = layout
                    .parents(row)
                    .find(|parent| layout.lane(*parent) == Some(lane));
            }
        }
        layout
    }

    fn lane(&self, row: usize) -> Option<usize> {
        self.nodes.get(row).map(|node| node.lane)
    }

    /// The shown entries that this one cites, without duplicates.
    fn parents(&self, row: usize) -> impl Iterator<Item = usize> + use<'a> {
        let node = self.nodes.get(row).into_iter();
        let (count, mut seen) = (self.nodes.len(), BTreeSet::new());
        node.flat_map(|node| node.parents.iter().copied())
            .filter(move |parent| *parent > row && *parent < count && seen.insert(*parent))
    }

    /// The columns that lead to this entry. All of them are in its lane.
    fn leading_to(&self, row: usize) -> Vec<Column> {
        let leading = self.lines.iter().filter(|(_, target)| **target == row);
        leading.map(|(column, _)| *column).collect()
    }

    /// A free column beside the line of a lane, other than the given ones.
    fn beside(&self, lane: usize, taken: &[Column]) -> Column {
        let mut number = 1;
        while self.lines.contains_key(&(lane, number)) || taken.contains(&(lane, number)) {
            number += 1;
        }
        (lane, number)
    }

    /// Places an entry. Ends the lines that lead to it, and begins or joins the lines to the
    /// entries that it cites.
    fn place(&mut self, row: usize, node: &Node) -> Marks {
        let ending = self.leading_to(row);
        let is_main = self.to_come.remove(&(node.lane, row));
        let star = if is_main {
            (node.lane, 0)
        } else if let Some(column) = ending.first() {
            *column
        } else {
            // A star right below another one would look like its parent.
            self.beside(node.lane, self.vacated.as_slice())
        };
        let mut own: BTreeMap<_, _> = ending.iter().map(|column| (*column, '\'')).collect();
        let taken: Vec<_> = std::iter::once(star).chain(ending).collect();
        self.lines.retain(|column, _| !taken.contains(column));
        let passing = self.lines.keys().copied().collect();
        for parent in self.parents(row) {
            own.extend(self.lead_to(parent, is_main, &taken));
        }
        own.insert(star, '*');
        let below: BTreeSet<_> = self.lines.keys().copied().collect();
        self.vacated = if below.contains(&star) {
            None
        } else {
            Some(star)
        };
        Marks {
            own,
            passing,
            below,
        }
    }

    /// Makes sure that a line leads to this entry, and returns the character where that line meets
    /// the row. Returns `None` in the star's own column, which is the first of the taken ones.
    /// `is_main` says whether the star is on its lane's line.
    fn lead_to(
        &mut self,
        parent: usize,
        is_main: bool,
        taken: &[Column],
    ) -> Option<(Column, char)> {
        let (lane, star) = (self.lane(parent)?, *taken.first()?);
        let is_next = self.to_come.range((lane, 0)..).next() == Some(&(lane, parent));
        let line_is_free = !self.lines.contains_key(&(lane, 0));
        let known = self.leading_to(parent);
        if lane == star.0 {
            let star_is_free = !self.lines.contains_key(&star);
            let goes_on = star_is_free && (known.is_empty() || (is_main && is_next));
            if goes_on {
                self.lines.insert(star, parent);
                return None;
            }
        }
        if let Some(column) = known.first() {
            return Some((*column, '+'));
        }
        let may_take_line = is_next && line_is_free && star != (lane, 0);
        let column = if may_take_line {
            (lane, 0)
        } else {
            self.beside(lane, taken)
        };
        self.lines.insert(column, parent);
        Some((column, '.'))
    }
}

impl Marks {
    fn draw(&self, columns: &BTreeSet<Column>) -> Row {
        // Dashes join the first mark of the entry with its last one.
        let joined = self.own.keys().next()..self.own.keys().next_back();
        let (mut first, mut more) = (String::new(), String::new());
        for column in columns {
            let gap = if joined.contains(&Some(column)) {
                '-'
            } else {
                ' '
            };
            let cell = match self.own.get(column) {
                Some(mark) => *mark,
                None if self.passing.contains(column) => '|',
                None => gap,
            };
            first.extend([cell, gap]);
            let goes_on = self.below.contains(column);
            more.push_str(if goes_on { "| " } else { "  " });
        }
        Row { first, more }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn node(lane: usize, parents: &[usize]) -> Node {
        Node {
            lane,
            parents: parents.to_vec(),
        }
    }

    fn picture(nodes: &[Node]) -> Vec<String> {
        draw(nodes)
            .into_iter()
            .map(|row| row.first.trim_end().to_owned())
            .collect()
    }

    /// Reads a picture by the rules above, and returns who cites whom.
    fn read(picture: &[String]) -> BTreeSet<(usize, usize)> {
        let cell = |row: usize, at: usize| {
            picture
                .get(row)
                .and_then(|line| line.chars().nth(at))
                .unwrap_or(' ')
        };
        let star = |row: usize| picture[row].find('*').unwrap();
        // The entry that a line from here leads to.
        let arrives = |row: usize, at: usize| {
            (row + 1..picture.len())
                .find(|below| !matches!(cell(*below, at), '|' | '+'))
                .filter(|below| matches!(cell(*below, at), '*' | '\''))
        };
        let mut edges = BTreeSet::new();
        for row in 0..picture.len() {
            let in_row = |from: usize, step: isize| {
                let mut at = from;
                let mut found = Vec::new();
                while let Some(dash) = at
                    .checked_add_signed(step)
                    .filter(|dash| cell(row, *dash) == '-')
                {
                    at = dash.checked_add_signed(step).unwrap();
                    found.push(at);
                }
                found
            };
            let here = star(row);
            let ends: Vec<_> = in_row(here, 1)
                .into_iter()
                .chain(in_row(here, -1))
                .collect();
            for at in ends
                .into_iter()
                .filter(|at| matches!(cell(row, *at), '.' | '+'))
            {
                edges.insert((
                    row,
                    arrives(row, at).unwrap_or_else(|| {
                        panic!(
                            "a line from row {row} ends nowhere:\n{}",
                            picture.join("\n")
                        )
                    }),
                ));
            }
            edges.extend(arrives(row, here).map(|to| (row, to)));
        }
        edges
    }

    fn edges(nodes: &[Node]) -> BTreeSet<(usize, usize)> {
        nodes
            .iter()
            .enumerate()
            .flat_map(|(row, node)| node.parents.iter().map(move |parent| (row, *parent)))
            .filter(|(_, to)| *to < nodes.len())
            .collect()
    }

    #[test]
    fn lanes_are_columns_and_citations_are_joined_to_them() {
        // Newest first: bob cites alice, alice cites bob, carol cites both, alice creates the
        // ledger.
        let nodes = [
            node(1, &[2, 1]),
            node(0, &[3, 2]),
            node(1, &[3]),
            node(0, &[]),
        ];
        assert_eq!(
            picture(&nodes),
            [".-*", "*-+", "+-*", "*"].map(str::to_owned),
            "{:#?}",
            picture(&nodes)
        );
    }

    #[test]
    fn lines_that_cross_are_not_joined() {
        let nodes = [
            node(1, &[3]),
            node(2, &[4]),
            node(0, &[4]),
            node(1, &[4]),
            node(0, &[]),
        ];
        let expected = ["    *", "  . |   *", "*", "*"];
        let drawn = picture(&nodes);
        assert_eq!(
            read(&drawn),
            edges(&nodes),
            "{}\n{expected:?}",
            drawn.join("\n")
        );
        assert!(
            drawn.iter().any(|line| line.contains("-|-")),
            "{}",
            drawn.join("\n")
        );
    }

    #[test]
    fn a_citation_of_an_older_entry_has_its_own_line_beside_the_lane() {
        // Bob knows only alice's entry 2, not 1.
        let nodes = [node(1, &[2]), node(0, &[2]), node(0, &[])];
        assert_eq!(picture(&nodes), ["  .-*", "* |", "*-'"].map(str::to_owned));
    }

    #[test]
    fn a_fork_stands_beside_its_lane_until_it_is_joined() {
        let nodes = [node(0, &[1, 2]), node(0, &[3]), node(0, &[3]), node(0, &[])];
        assert_eq!(
            picture(&nodes),
            ["*-.", "* |", "+-*", "*"].map(str::to_owned)
        );
        let open = [node(0, &[2]), node(0, &[2]), node(0, &[])];
        assert_eq!(picture(&open), ["*", "+-*", "*"].map(str::to_owned));
    }

    #[test]
    fn no_line_leads_to_an_entry_that_is_not_shown() {
        assert_eq!(
            picture(&[node(0, &[7]), node(0, &[9, 1])]),
            ["*", "  *"].map(str::to_owned)
        );
        assert!(picture(&[]).is_empty());
    }

    proptest! {
        #[test]
        fn the_picture_shows_every_citation_and_no_other(
            rows in proptest::collection::vec((0_usize..5, proptest::collection::vec(1_usize..9, 0..5)), 0..30)
        ) {
            let count = rows.len();
            let nodes: Vec<_> = rows.iter().enumerate().map(|(row, (lane, steps))| {
                let parents: BTreeSet<_> = steps.iter().map(|step| row + step).filter(|parent| *parent < count).collect();
                Node { lane: *lane, parents: parents.into_iter().collect() }
            }).collect();
            let drawn = draw(&nodes);
            let lines: Vec<_> = drawn.iter().map(|row| row.first.trim_end().to_owned()).collect();
            prop_assert_eq!(read(&lines), edges(&nodes), "{}", lines.join("\n"));
            // Further lines change nothing.
            let long: Vec<_> = drawn.iter().map(|row| row.more.trim_end().to_owned()).collect();
            for (row, more) in long.iter().enumerate() {
                for (at, c) in more.chars().enumerate() {
                    let above = lines[row].chars().nth(at).unwrap_or(' ');
                    prop_assert!(c == ' ' || matches!(above, '|' | '+' | '.' | '*'), "{}\n{more}", lines[row]);
                }
            }
            // A lane has columns of its own.
            let stars: BTreeSet<_> = lines.iter().zip(&nodes).map(|(line, node)| (line.find('*').unwrap(), node.lane)).collect();
            let columns: BTreeSet<_> = stars.iter().map(|(at, _)| at).collect();
            prop_assert_eq!(columns.len(), stars.len());
        }
    }
}
