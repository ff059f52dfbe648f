//! `CODEOWNERS` as GitHub reads it. The last line that matches a file names its owners.

use std::collections::BTreeSet;

use crate::ownership::{
    Effect, Owner, OwnerLine, Ownership, Place, Remark, Section, lines, split_pattern,
};
use crate::paths::{Paths, Reach};
use git_quorum_core::charter::PathPatternError;

/// Reads the text of a file. Lines that GitHub skips are skipped, with a remark.
pub fn parse(file: &str, text: &str) -> Ownership {
    let mut section = Section {
        name: None,
        not_author: true,
        lines: Vec::new(),
    };
    let mut remarks = Vec::new();
    for (place, line) in lines(file, text) {
        match owner_line(&place, line) {
            Ok(line) => section.lines.push(line),
            Err((effect, why)) => remarks.push(Remark::new(&place, effect, why)),
        }
    }
    Ownership {
        sections: vec![section],
        remarks,
        ..Ownership::default()
    }
}

/// Reads a line, or says why the draft has nothing for it.
fn owner_line(place: &Place, line: &str) -> Result<OwnerLine, (Effect, String)> {
    let (pattern, rest) = split_pattern(line);
    if pattern.starts_with(['!', '\\']) || pattern.contains('[') {
        let why = "GitHub skips lines with '!', '[' or '\\#' in their pattern.";
        return Err((Effect::LeftOut, why.to_owned()));
    }
    let words = rest.split_whitespace();
    let mut owners = BTreeSet::new();
    for word in words.take_while(|word| !word.starts_with('#')) {
        let Some(owner) = Owner::parse(word) else {
            let why = format!("GitHub skips this line, because {word:?} is no owner.");
            return Err((Effect::LeftOut, why));
        };
        owners.insert(owner);
    }
    Ok(OwnerLine {
        place: place.clone(),
        paths: paths(&pattern).map_err(|error| (Effect::Laxer, format!("{error}.")))?,
        owners,
        count: 1,
    })
}

fn paths(pattern: &str) -> Result<Paths, PathPatternError> {
    let path = pattern.strip_prefix('/').unwrap_or(pattern);
    let directory = path.strip_suffix('/');
    let names = directory.unwrap_or(path);
    let is_anchored = pattern.starts_with('/') || names.contains('/');
    // Unlike in .gitignore, `docs/*` does not match files in subdirectories of `docs`.
    let is_flat = is_anchored && (names == "*" || names.ends_with("/*"));
    let reach = match directory {
        Some(_) => Reach::Directory,
        None if is_flat => Reach::File,
        None => Reach::Both,
    };
    Paths::new(names, is_anchored, reach)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Vec<(String, Vec<String>)> {
        let ownership = parse("CODEOWNERS", text);
        let lines = &ownership.sections[0].lines;
        let owners = |line: &OwnerLine| line.owners.iter().map(ToString::to_string).collect();
        lines
            .iter()
            .map(|line| (line.paths.pattern().to_string(), owners(line)))
            .collect()
    }

    #[test]
    fn patterns_mean_what_github_says() {
        for (line, pattern) in [
            ("*", "**"),
            ("*.js", "*.js"),
            ("/build/logs/", "/build/logs/"),
            ("docs/*", "/docs/*"),
            ("/*", "/*"),
            ("apps/", "apps/"),
            ("/apps/github", "/apps/github"),
            ("**/logs", "logs"),
            (r"/a\ b/", "/a b/"),
        ] {
            assert_eq!(read(line), [(pattern.to_owned(), vec![])], "{line}");
        }
    }

    #[test]
    fn owners_end_at_a_comment() {
        let owners = |line| read(line)[0].1.clone();
        assert_eq!(
            owners("* @a docs@example.org # @c"),
            ["@a", "docs@example.org"]
        );
        assert_eq!(owners("*.rs #@c"), Vec::<String>::new());
    }

    #[test]
    fn a_line_that_github_skips_counts_for_nothing_and_is_named() {
        let text = "# a comment\n!a @x\n\n[ab].rs @x\n\\#a @x\n* nobody\n/ @x\n* @x\n";
        assert_eq!(read(text).len(), 1);
        let remarks = parse("CODEOWNERS", text).remarks;
        let lines: Vec<_> = remarks
            .iter()
            .map(|remark| remark.place.line.unwrap())
            .collect();
        assert_eq!(lines, [2, 4, 5, 6, 7]);
    }
}
