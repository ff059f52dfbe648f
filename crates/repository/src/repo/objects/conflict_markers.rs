//! Finds the conflict markers that a change adds (`ledger-spec/duties.md`, "Guards").

use std::collections::hash_map::{Entry, HashMap};

use git_quorum_core::id::Oid;

use super::changed_lines::LineCounts;
use crate::repo::text::clean_bytes;
use crate::repo::{Objects, RepoError, TreeFile};

/// The length of Git's markers, unless an attribute sets another one.
const USUAL_SIZE: usize = 7;

/// Where a conflict marker is.
#[derive(Debug, PartialEq, Eq)]
pub struct MarkerPlace {
    pub path: String,
    /// Counted from 1.
    pub line: usize,
}

impl Objects {
    /// Returns the first new conflict marker of each file. One that only moves is not new.
    pub fn new_conflict_markers(&self, from: Oid, to: Oid) -> Result<Vec<MarkerPlace>, RepoError> {
        let mut removed = LineCounts::default();
        let mut added = Vec::new();
        // Many names can share one content.
        let mut read = HashMap::new();
        let mut markers_in = |side: Option<TreeFile>| {
            let key = side.map(|it| (it.mode, it.oid));
            let found = match read.entry(key) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(free) => free.insert(markers(&self.small_text(side)?)),
            };
            Ok::<_, RepoError>(found.clone())
        };
        for file in self.changed_files(Some(from), Some(to))? {
            let before = markers_in(file.old)?;
            let mut old = LineCounts::of(before.iter().map(|it| it.text.as_str()));
            let mut new = markers_in(file.new)?;
            new.retain(|it| !old.take(&it.text));
            removed.add(old);
            if !new.is_empty() {
                added.push((file.path, new));
            }
        }
        let paths = Vec::from_iter(added.iter().map(|(path, _)| path.as_slice()));
        let sizes = self.attribute_in(from, &paths, "conflict-marker-size")?;
        let mut places = Vec::new();
        for (path, mut new) in added {
            let size = sizes
                .get(&path)
                .and_then(|it| it.parse().ok())
                .unwrap_or(USUAL_SIZE);
            // Git adds signs in a nested conflict, and where both sides have renamed the file.
            let possible = size..=size.saturating_add(2);
            new.retain(|it| possible.contains(&it.size) && !removed.take(&it.text));
            places.extend(new.first().map(|it| MarkerPlace {
                path: clean_bytes(&path),
                line: it.line,
            }));
        }
        Ok(places)
    }
}

/// A line that looks like a marker of some size.
#[derive(Clone)]
struct Marker {
    line: usize,
    size: usize,
    text: String,
}

/// A line of `=` is no marker here, because it also underlines headings.
fn markers(text: &str) -> Vec<Marker> {
    let mut found = Vec::new();
    for (index, line) in text.lines().enumerate() {
        if let Some(sign @ ('<' | '|' | '>')) = line.chars().next()
            && let rest = line.trim_start_matches(sign)
            && let size = line.len() - rest.len()
            && size >= USUAL_SIZE
            && rest.starts_with(' ')
        {
            found.push(Marker {
                line: index + 1,
                size,
                text: line.to_owned(),
            });
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    const CONFLICT: &str = "a\n<<<<<<< HEAD\nb\n=======\nc\n>>>>>>> main\n";

    fn found(before: &[(&str, &str)], after: &[(&str, &str)]) -> String {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let [from, to] = [before, after].map(|files| sandbox.commit_text(&repo, &[], files));
        let places = repo
            .objects()
            .unwrap()
            .new_conflict_markers(from, to)
            .unwrap();
        Vec::from_iter(places.iter().map(|it| format!("{}:{}", it.path, it.line))).join(" ")
    }

    #[test]
    fn a_whole_conflict_and_a_forgotten_marker_are_found() {
        let crlf = CONFLICT.replace('\n', "\r\n");
        let files = [
            ("a", CONFLICT),
            ("b", &crlf),
            ("c", "1\n2\n>>>>>>> 1f3a (Fix)"),
            ("d", "||||||| base\n"),
            ("e", "<<<<<<<< HEAD:e\n"),
        ];
        assert_eq!(found(&[], &files), "a:2 b:2 c:3 d:1 e:1");
        assert_eq!(
            found(&[("a", CONFLICT)], &[("a", &CONFLICT.repeat(2))]),
            "a:8"
        );
    }

    #[test]
    fn headings_quotations_and_markers_that_were_there_are_not() {
        let page = "Heading\n=======\n    <<<<<<< HEAD\n>>> 1\n>>>>>>>>>>>> banner\n|||||||\n";
        assert_eq!(
            found(&[], &[("a", page), ("b", &format!("\0{CONFLICT}"))]),
            ""
        );
        let edited = format!("more\n{CONFLICT}");
        for path in ["a", "moved"] {
            assert_eq!(found(&[("a", CONFLICT)], &[(path, &edited)]), "");
        }
    }

    #[test]
    fn only_the_branch_can_give_a_file_longer_markers() {
        let rule = (".gitattributes", "*.md conflict-marker-size=10\n");
        let after = [rule, ("a.md", CONFLICT), ("b.md", "<<<<<<<<<< HEAD\n")];
        assert_eq!(found(&[rule], &after), "b.md:1");
        assert_eq!(found(&[], &after), "a.md:2");
    }
}
