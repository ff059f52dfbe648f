//! Finds the trusted files that tools read through an untrusted one (`ledger-spec/trust.md`, "Doubts").

use git_quorum_core::charter::TrustedPaths;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{ChangedFile, Destination, Links, Objects, fold};
use git_quorum_repository::store::text_of;

use crate::Result;
use crate::agent_program::OBEYED;

/// A link, or an import such as `@notes/style.md` in the instructions of an agent.
struct Reference {
    source: String,
    /// Where it leads, as [`folded_with_slash`] spells it.
    target: String,
}

/// The references that begin at an untrusted path, and all that these lead to in turn.
pub(crate) struct References(Vec<Reference>);

impl References {
    pub(crate) fn of(objects: &Objects, trust: &TrustedPaths, commit: Oid) -> Result<Self> {
        let files = objects.changed_files(None, Some(commit))?;
        let links = Links::default().after(objects, &files)?;
        let mut unread = Vec::from_iter(files.iter().filter(|file| may_refer(file)));
        let mut found = Self(Vec::new());
        let mut due = Vec::from_iter(unread.extract_if(.., |file| is_start(file, trust)));
        // `.cursor` may be a link to `docs/a`, and `docs/a/rules` one to `docs/b`.
        while !due.is_empty() {
            for file in due {
                found.add(objects, &links, file)?;
            }
            let reached = unread.extract_if(.., |file| {
                found
                    .leading_to(&String::from_utf8_lossy(&file.path))
                    .is_some()
            });
            due = reached.collect();
        }
        Ok(found)
    }

    fn add(&mut self, objects: &Objects, links: &Links, file: &ChangedFile) -> Result<()> {
        let source = String::from_utf8_lossy(&file.path);
        let paths = match text_of(objects, file.new)? {
            Some(text) => imports(&source, &String::from_utf8_lossy(&text)),
            None => vec![source.to_string()],
        };
        for path in paths {
            if let Destination::Inside(way) = links.follow(&path) {
                self.0.push(Reference {
                    source: source.to_string(),
                    target: folded_with_slash(&way.end),
                });
            }
        }
        Ok(())
    }

    /// Returns a file that refers to this path, or to one of its directories.
    pub(crate) fn leading_to(&self, path: &str) -> Option<&str> {
        let folded = folded_with_slash(path);
        let reference = self
            .0
            .iter()
            .find(|reference| folded.starts_with(&reference.target))?;
        Some(&reference.source)
    }
}

fn is_link(file: &ChangedFile) -> bool {
    file.new.is_some_and(|new| new.is_link())
}

fn may_refer(file: &ChangedFile) -> bool {
    is_link(file) || file.path.to_ascii_lowercase().ends_with(b".md")
}

fn is_start(file: &ChangedFile, trust: &TrustedPaths) -> bool {
    let name = file
        .path
        .rsplit(|byte| *byte == b'/')
        .next()
        .unwrap_or_default();
    let is_obeyed = OBEYED
        .iter()
        .any(|obeyed| name.eq_ignore_ascii_case(obeyed.as_bytes()));
    (is_link(file) || is_obeyed) && !trust.covers(&file.path)
}

/// Returns the paths that follow an `@`. They start at the directory of the importing file.
fn imports(source: &str, text: &str) -> Vec<String> {
    let directory = source
        .rsplit_once('/')
        .map_or("", |(directory, _)| directory);
    let named = text
        .split_whitespace()
        .filter_map(|word| word.strip_prefix('@'));
    let paths = named.map(|path| path.trim_end_matches(|c: char| c.is_ascii_punctuation()));
    paths
        .filter(|path| !path.is_empty())
        .map(|path| format!("{directory}/{path}"))
        .collect()
}

/// Spells a path so that it is a prefix of itself, and of all that is below it, on any file system.
fn folded_with_slash(path: &str) -> String {
    let names = path.split('/').filter(|name| !name.is_empty());
    names.map(|name| fold(name) + "/").collect()
}
