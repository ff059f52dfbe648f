//! `CODEOWNERS` as GitLab reads it: sections, each of which asks for approvals by itself.

use std::collections::{BTreeMap, BTreeSet};

use crate::ownership::{
    Effect, Owner, OwnerLine, Ownership, Place, Remark, Section, lines, split_pattern,
};
use crate::paths::{Paths, Reach};
use git_quorum_core::charter::PathPatternError;

/// The first line of a section, such as `^[Docs][2] @writers`.
#[derive(Debug)]
struct Heading {
    /// Where it is. `None` before the first heading.
    place: Option<Place>,
    /// The name. `None` before the first heading.
    name: Option<String>,
    is_optional: bool,
    count: usize,
    /// The default owners, for lines below the heading that name none.
    owners: BTreeSet<Owner>,
}

/// Everything below the headings of one name.
#[derive(Debug)]
struct Draft {
    name: Option<String>,
    /// Where the section begins.
    place: Place,
    is_optional: bool,
    lines: Vec<OwnerLine>,
    /// Lines with `!`. Their paths have no owners, whatever other lines say.
    exclusions: Vec<OwnerLine>,
}

/// Reads the text of a file. Lines that GitLab ignores are ignored, with a remark.
pub fn parse(file: &str, text: &str) -> Ownership {
    // Names of sections are the same in upper and lower case. Blanks count.
    let mut drafts: BTreeMap<Option<String>, Draft> = BTreeMap::new();
    let mut heading = Heading {
        place: None,
        name: None,
        is_optional: false,
        count: 1,
        owners: BTreeSet::new(),
    };
    let mut remarks = Vec::new();
    for (place, line) in lines(file, text) {
        if line.starts_with('[') || line.starts_with("^[") {
            match Heading::parse(&place, line) {
                Some(found) => heading = found,
                None => {
                    let text = "GitLab ignores this heading, because it is malformed.";
                    remarks.push(Remark::new(&place, Effect::LeftOut, text));
                }
            }
            continue;
        }
        let owned = match owner_line(&place, line, &heading) {
            Ok(owned) => owned,
            Err(error) => {
                remarks.push(Remark::new(&place, Effect::Laxer, format!("{error}.")));
                continue;
            }
        };
        let is_exclusion = line.starts_with('!');
        if owned.owners.is_empty() && !is_exclusion {
            let text = "GitLab finds no owner here, so nobody has to approve.";
            remarks.push(Remark::new(&place, Effect::LeftOut, text));
        }
        let key = heading.name.as_ref().map(|name| name.to_lowercase());
        let draft = drafts.entry(key).or_insert_with(|| Draft {
            name: heading.name.clone(),
            place: heading.place.clone().unwrap_or(place),
            is_optional: true,
            lines: Vec::new(),
            exclusions: Vec::new(),
        });
        // One line below a heading without `^` makes the whole section required.
        draft.is_optional &= heading.is_optional;
        if is_exclusion {
            draft.exclusions.push(owned);
        } else {
            draft.lines.push(owned);
        }
    }
    let mut sections = Vec::new();
    for draft in drafts.into_values() {
        if draft.is_optional {
            let text = "The section is optional, so nobody has to approve.";
            remarks.push(Remark::new(&draft.place, Effect::LeftOut, text));
        } else {
            sections.push(Section {
                name: draft.name.filter(|name| !name.trim().is_empty()),
                not_author: true,
                lines: draft.lines.into_iter().chain(draft.exclusions).collect(),
            });
        }
    }
    Ownership {
        sections,
        remarks,
        ..Ownership::default()
    }
}

impl Heading {
    /// Reads a heading. `None` if it is malformed.
    fn parse(place: &Place, line: &str) -> Option<Self> {
        let optional = line.strip_prefix('^');
        let text = optional.unwrap_or(line).strip_prefix('[')?;
        let (name, rest) = text.split_once(']')?;
        let (count, rest) = split_count(rest);
        let owners = rest.split(ends_owners).next().unwrap_or_default();
        Some(Self {
            place: Some(place.clone()),
            name: Some(name.to_owned()),
            is_optional: optional.is_some(),
            count,
            owners: owners.split_whitespace().filter_map(Owner::parse).collect(),
        })
    }
}

/// GitLab reads owners up to the first character that no name has, such as `#`.
fn ends_owners(c: char) -> bool {
    !(c.is_ascii_alphanumeric() || "@_.-/".contains(c) || c.is_whitespace())
}

/// Reads the number of approvals behind a name, such as `[2]`, and returns what follows it.
fn split_count(rest: &str) -> (usize, &str) {
    let Some((inside, after)) = rest.strip_prefix('[').and_then(|rest| rest.split_once(']')) else {
        return (1, rest);
    };
    if inside.contains(|c: char| !c.is_ascii_digit() && !c.is_whitespace()) {
        return (1, rest);
    }
    let number = inside.split_whitespace().next().unwrap_or("1");
    // Only a number that is too large does not parse. Then nobody can approve.
    let count = number.parse().unwrap_or(usize::MAX);
    (count.max(1), after)
}

fn owner_line(place: &Place, line: &str, heading: &Heading) -> Result<OwnerLine, PathPatternError> {
    let excluded = line.strip_prefix('!');
    let (pattern, rest) = split_pattern(excluded.unwrap_or(line));
    // GitLab ignores words that are no owners. It knows no comments behind a pattern.
    let mut owners: BTreeSet<_> = rest.split_whitespace().filter_map(Owner::parse).collect();
    if rest.trim().is_empty() {
        owners.clone_from(&heading.owners);
    }
    if excluded.is_some() {
        owners.clear();
    }
    Ok(OwnerLine {
        place: place.clone(),
        paths: paths(&pattern)?,
        owners,
        count: heading.count,
    })
}

fn paths(pattern: &str) -> Result<Paths, PathPatternError> {
    let pattern = match pattern.strip_prefix("\\#") {
        Some(rest) => format!("#{rest}"),
        None => pattern.to_owned(),
    };
    if pattern == "/" {
        return Paths::new("**", true, Reach::Directory);
    }
    let path = pattern.strip_prefix('/');
    let (path, is_anchored) = (path.unwrap_or(&pattern), path.is_some());
    if let Some(directory) = path.strip_suffix('/') {
        return Paths::new(directory, is_anchored, Reach::Directory);
    }
    // At the end of a pattern `**` means the same as `*` here.
    if let Some(start) = path.strip_suffix("**")
        && (start.is_empty() || start.ends_with('/'))
    {
        return Paths::new(&format!("{start}*"), is_anchored, Reach::File);
    }
    Paths::new(path, is_anchored, Reach::File)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The sections by name, each with the patterns, owners and counts of its lines.
    fn read(text: &str) -> Vec<(Option<String>, Vec<String>)> {
        let line = |line: &OwnerLine| {
            let owners: Vec<_> = line.owners.iter().map(ToString::to_string).collect();
            let owners = owners.join(" ");
            format!("{} {owners} {}", line.paths.pattern(), line.count)
        };
        let sections = parse("CODEOWNERS", text).sections.into_iter();
        sections
            .map(|section| (section.name, section.lines.iter().map(line).collect()))
            .collect()
    }

    #[test]
    fn patterns_mean_what_gitlab_says() {
        for (line, pattern) in [
            ("*", "**"),
            ("/", "**"),
            ("README.md", "README.md"),
            ("internal/README.md", "**/internal/README.md"),
            ("/docs/", "/docs/"),
            ("docs/", "docs/"),
            ("/docs/*", "/docs/*"),
            ("/docs/**", "/docs/*"),
            ("/docs/**/*", "/docs/"),
            ("/docs/**/*.md", "/docs/**/*.md"),
            (r"\#a", "**/#a"),
            (r"a\ b/*.md", "**/a b/*.md"),
        ] {
            let expected = format!("{pattern} @x 1");
            assert_eq!(
                read(&format!("{line} @x"))[0].1,
                [expected.as_str()],
                "{line}"
            );
        }
    }

    #[test]
    fn sections_have_default_owners_and_counts_and_are_joined_by_name() {
        let text = "* @all\n[Docs][2] @writers\n*.md\nTHANKS @boss\n[Code] @devs\n*.rs\n\
                    [DOCS]\n*.txt @eve\n[broken\n*.c\n";
        let lines = |lines: &[&str]| -> Vec<String> {
            lines.iter().map(|line| (*line).to_owned()).collect()
        };
        assert_eq!(
            read(text),
            [
                (None, lines(&["** @all 1"])),
                (Some("Code".to_owned()), lines(&["*.rs @devs 1"])),
                (
                    Some("Docs".to_owned()),
                    lines(&[
                        "*.md @writers 2",
                        "THANKS @boss 2",
                        "*.txt @eve 1",
                        "*.c  1"
                    ])
                ),
            ]
        );
        let lines: Vec<_> = parse("F", text)
            .remarks
            .iter()
            .filter_map(|remark| remark.place.line)
            .collect();
        assert_eq!(lines, [9, 10]);
    }

    #[test]
    fn an_optional_section_asks_for_nothing_unless_its_name_is_required_elsewhere() {
        let text = "^[Go]\n*.go @go\n[go]\n^[Docs]\n*.md @docs\n[docs]\n*.txt @docs\n";
        let sections = read(text);
        assert_eq!(sections.len(), 1);
        assert_eq!(sections[0].0.as_deref(), Some("Docs"));
    }

    #[test]
    fn headings_are_read_as_gitlab_reads_them() {
        for (heading, owners, count) in [
            ("[A][2] @a", "@a", 2),
            ("[A][ 2 ] @a", "@a", 2),
            ("[A][] @a", "@a", 1),
            ("[A][0]@a", "@a", 1),
            ("[A] @a # @b", "@a", 1),
            ("[A] [2] @a", "", 1),
            ("[A][two] @a", "", 1),
        ] {
            let expected = format!("x {owners} {count}");
            assert_eq!(read(&format!("{heading}\nx"))[0].1, [expected], "{heading}");
        }
    }

    #[test]
    fn sections_whose_names_differ_in_blanks_each_ask_for_approvals() {
        for (first, second) in [("[Docs]", "[Docs ]"), ("[Docs]", "[]"), ("", "[]")] {
            let text = format!("{first}\n* @all\n{second}\n* @docs\n");
            assert_eq!(read(&text).len(), 2, "{text}");
        }
    }

    #[test]
    fn a_word_that_is_no_owner_does_not_bring_in_the_default_owners() {
        assert_eq!(read("[A] @a\nx nobody\ny # @b\n")[0].1, ["x  1", "y @b 1"]);
    }

    #[test]
    fn an_exclusion_holds_against_later_lines() {
        let sections = read("* @all\n!*.rb @x\n/special/*.rb @ruby\n");
        assert_eq!(
            sections[0].1,
            ["** @all 1", "/special/*.rb @ruby 1", "*.rb  1"]
        );
    }
}
