//! A tree of `OWNERS` files as Prow reads it. Approvers of a directory approve changes below it,
//! and so do approvers of the directories above.

use std::collections::{BTreeMap, BTreeSet};

use crate::ownership::{
    Effect, LISTED, Owner, OwnerLine, Ownership, Place, Remark, Section, SourceError, listed,
};
use crate::paths::{Paths, Reach};
use crate::yaml::{self, Field, Value};

/// The name of the files.
pub const OWNERS: &str = "OWNERS";
/// The name of the file with aliases, in the top directory.
pub const ALIASES: &str = "OWNERS_ALIASES";

/// Fields next to which Prow ignores `filters`.
const PLAIN: [&str; 4] = ["approvers", "reviewers", "required_reviewers", "labels"];

/// The longest name that is read, in bytes.
const NAME_BYTES: usize = 100;
/// The most approvers of all directories together, each with those of the directories above.
const APPROVERS: usize = 50_000;

/// What YAML 1.1, which Prow reads, takes for true.
const TRUE: [&str; 11] = [
    "y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON",
];

/// What aliases stand for. `None` for an alias of nobody.
type Aliases = BTreeMap<String, Option<Owner>>;

/// Somebody who may approve changes of files whose names have this ending.
#[derive(Debug, Clone)]
struct Approver {
    /// The ending. Empty for all files.
    ending: String,
    /// The line that names the approvers for this ending.
    line: usize,
    owner: Owner,
}

/// What an `OWNERS` file says.
#[derive(Debug)]
struct Directory {
    approvers: Vec<Approver>,
    /// Whether approvers of the directories above do not count.
    no_parent_owners: bool,
    /// Whether directories below need no approval, unless they have owners.
    is_flat: bool,
}

/// Reads the texts of all `OWNERS` files, by directory, and of the file with aliases. The top
/// directory is the empty text.
pub fn parse(
    files: &BTreeMap<String, String>,
    aliases: Option<&str>,
) -> Result<Ownership, SourceError> {
    let aliases = aliases.map_or(Ok(Aliases::new()), read_aliases)?;
    let (mut lines, mut remarks) = (Vec::new(), Vec::new());
    // The approvers of each directory that also count in the directories below it.
    let mut passed_on: BTreeMap<&str, Vec<Approver>> = BTreeMap::new();
    let mut count = 0;
    // The order of the map has each directory before those in it. So the last line that means a
    // path is that of the nearest directory.
    for (path, text) in files {
        let file = file_in(path);
        let directory = Directory::read(&file, text, &aliases, &mut remarks)?;
        let mut all = directory.approvers.clone();
        let above = directories_above(path).find_map(|above| passed_on.get(above));
        if !directory.no_parent_owners
            && let Some(inherited) = above
        {
            all.extend_from_slice(inherited);
        }
        let endings = directory.endings(&all);
        // Each ending gets a list of its own.
        count += all.len() * endings.len().max(1);
        if count > APPROVERS {
            let what = format!("there are more than {APPROVERS} approvers up to this file");
            return Err(refused(&Place::file(&file), &what));
        }
        for ending in endings {
            let place = Place::line(&file, directory.line_of(ending));
            match paths(path, ending, directory.is_flat) {
                Ok(paths) => lines.push(OwnerLine {
                    place,
                    paths,
                    owners: owners_of(&all, ending),
                    count: 1,
                }),
                Err(why) => remarks.push(Remark::new(&place, Effect::Laxer, why)),
            }
        }
        passed_on.insert(path, all);
    }
    Ok(Ownership {
        sections: vec![Section {
            name: None,
            // Prow counts a change by an approver as approved.
            not_author: false,
            lines,
        }],
        remarks,
        ..Ownership::default()
    })
}

/// Returns the path of the file with the owners of a directory.
pub fn file_in(directory: &str) -> String {
    if directory.is_empty() {
        OWNERS.to_owned()
    } else {
        format!("{directory}/{OWNERS}")
    }
}

/// Returns the directories above a directory, the nearest first.
fn directories_above(directory: &str) -> impl Iterator<Item = &str> {
    let directories = std::iter::successors(Some(directory), |directory| {
        match directory.rsplit_once('/') {
            Some((above, _)) => Some(above),
            None if directory.is_empty() => None,
            None => Some(""),
        }
    });
    directories.skip(1)
}

fn paths(directory: &str, ending: &str, is_flat: bool) -> Result<Paths, String> {
    let start = if directory.is_empty() {
        String::new()
    } else {
        format!("{directory}/")
    };
    let below = if is_flat { "" } else { "**/" };
    let path = format!("{start}{below}*{ending}");
    Paths::new(&path, true, Reach::File).map_err(|error| format!("{error}."))
}

/// Returns who may approve changes of files with this ending.
fn owners_of(approvers: &[Approver], ending: &str) -> BTreeSet<Owner> {
    approvers
        .iter()
        .filter(|approver| ending.ends_with(&approver.ending))
        .map(|approver| approver.owner.clone())
        .collect()
}

fn refused(place: &Place, what: &str) -> SourceError {
    SourceError {
        place: place.clone(),
        what: what.to_owned(),
    }
}

fn read(file: &str, text: &str) -> Result<Vec<Field>, SourceError> {
    yaml::read(text).map_err(|error| refused(&Place::line(file, error.line), &error.what))
}

/// Returns the field of this name. Prow ignores upper and lower case here, and prefers the exact
/// name.
fn named<'a>(fields: &'a [Field], name: &str) -> Option<&'a Field> {
    let exact = fields.iter().find(|field| field.name == name);
    exact.or_else(|| {
        let mut fields = fields.iter();
        fields.rfind(|field| field.name.eq_ignore_ascii_case(name))
    })
}

/// Returns the names in a field. Prow ignores upper and lower case, and an `@` before a name.
fn names(file: &str, field: &Field) -> Result<Vec<String>, SourceError> {
    let place = Place::line(file, field.line);
    let names = match &field.value {
        Value::Nothing => return Ok(Vec::new()),
        Value::List(names) => names,
        Value::Text(_) | Value::Map(_) => {
            return Err(refused(&place, "this must be a list of names"));
        }
    };
    if names.iter().any(|name| name.len() > NAME_BYTES) {
        return Err(refused(
            &place,
            "this list has a name of more than 100 bytes",
        ));
    }
    Ok(names
        .iter()
        .map(|name| name.trim_start_matches('@').to_lowercase())
        .collect())
}

fn read_aliases(text: &str) -> Result<Aliases, SourceError> {
    let fields = read(ALIASES, text)?;
    let Some(field) = named(&fields, "aliases") else {
        return Ok(Aliases::new());
    };
    let aliases = match &field.value {
        Value::Nothing => return Ok(Aliases::new()),
        Value::Map(aliases) => aliases,
        Value::Text(_) | Value::List(_) => {
            let place = Place::line(ALIASES, field.line);
            return Err(refused(&place, "this must be a map of aliases"));
        }
    };
    aliases.iter().map(read_alias).collect()
}

/// Returns the name of an alias and its owner. An alias without people has no owner.
fn read_alias(field: &Field) -> Result<(String, Option<Owner>), SourceError> {
    let name = field.name.to_lowercase();
    let people = names(ALIASES, field)?;
    if people.is_empty() {
        return Ok((name, None));
    }
    let owner = Owner {
        name: name.clone(),
        people: listed(&people, LISTED),
    };
    Ok((name, Some(owner)))
}

impl Directory {
    fn read(
        file: &str,
        text: &str,
        aliases: &Aliases,
        remarks: &mut Vec<Remark>,
    ) -> Result<Self, SourceError> {
        let fields = read(file, text)?;
        let options = match named(&fields, "options").map(|field| &field.value) {
            Some(Value::Map(options)) => options.as_slice(),
            _ => &[],
        };
        let mut directory = Self {
            approvers: Vec::new(),
            no_parent_owners: is_on(options, "no_parent_owners"),
            is_flat: is_on(options, "auto_approve_unowned_subfolders"),
        };
        if let Some(field) = named(&fields, "approvers") {
            directory.add(file, field, "", aliases)?;
        }
        let Some(field) = named(&fields, "filters") else {
            return Ok(directory);
        };
        let place = Place::line(file, field.line);
        let mut plain = PLAIN.iter().filter_map(|name| named(&fields, name));
        if plain.any(|field| matches!(&field.value, Value::List(list) if !list.is_empty())) {
            let text =
                "Prow ignores filters in a file that has approvers, reviewers or labels too.";
            remarks.push(Remark::new(&place, Effect::LeftOut, text));
            return Ok(directory);
        }
        let Value::Map(filters) = &field.value else {
            return Err(refused(&place, "this must be a map of filters"));
        };
        for filter in filters {
            let place = Place::line(file, filter.line);
            let Value::Map(fields) = &filter.value else {
                return Err(refused(&place, "this must be a map with approvers"));
            };
            let Some(approvers) = named(fields, "approvers") else {
                continue;
            };
            match ending_of(&filter.name) {
                Some(ending) => directory.add(file, approvers, &ending, aliases)?,
                None => {
                    let text = "Only filters for endings can be imported, such as '\\.go$'.";
                    remarks.push(Remark::new(&place, Effect::Laxer, text));
                }
            }
        }
        Ok(directory)
    }

    fn add(
        &mut self,
        file: &str,
        field: &Field,
        ending: &str,
        aliases: &Aliases,
    ) -> Result<(), SourceError> {
        for name in names(file, field)? {
            let owner = match aliases.get(&name) {
                Some(Some(alias)) => alias.clone(),
                // The alias lists nobody.
                Some(None) => continue,
                None => Owner::named(&name),
            };
            self.approvers.push(Approver {
                ending: ending.to_owned(),
                line: field.line,
                owner,
            });
        }
        Ok(())
    }

    /// Returns the line that names approvers for this ending, or the first one that names
    /// approvers.
    fn line_of(&self, ending: &str) -> usize {
        let mut own = self.approvers.iter();
        let exact = own.find(|approver| approver.ending == ending);
        let line = exact.or(self.approvers.first());
        line.map_or(1, |approver| approver.line)
    }

    /// Returns the endings for which this directory has approvers. Longer ones come later. `all`
    /// are its approvers with those of the directories above.
    fn endings<'a>(&self, all: &'a [Approver]) -> Vec<&'a str> {
        let distinct: BTreeSet<_> = all.iter().map(|one| one.ending.as_str()).collect();
        let mut endings = Vec::from_iter(distinct);
        endings.retain(|ending| {
            self.approvers
                .iter()
                .any(|own| ending.ends_with(&own.ending))
        });
        endings.sort_by_key(|ending| ending.len());
        endings
    }
}

fn is_on(options: &[Field], name: &str) -> bool {
    match named(options, name).map(|field| &field.value) {
        Some(Value::Text(text)) => TRUE.contains(&text.as_str()),
        _ => false,
    }
}

/// Returns the ending that a regular expression stands for. `None` if it stands for something else.
fn ending_of(filter: &str) -> Option<String> {
    let rest = filter.strip_prefix(".*").unwrap_or(filter);
    if rest.is_empty() {
        return Some(String::new());
    }
    let mut ending = String::new();
    let mut chars = rest.strip_suffix('$')?.chars();
    while let Some(c) = chars.next() {
        match c {
            '\\' => ending.push(chars.next().filter(char::is_ascii_punctuation)?),
            c if c.is_alphanumeric() || c == '_' || c == '-' => ending.push(c),
            _ => return None,
        }
    }
    Some(ending)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Patterns, each with who may approve.
    fn read_tree(files: &[(&str, &str)], aliases: Option<&str>) -> Vec<String> {
        let files = files.iter();
        let files = files.map(|(path, text)| ((*path).to_owned(), (*text).to_owned()));
        let ownership = parse(&files.collect(), aliases).unwrap();
        let lines = ownership.sections[0].lines.iter();
        lines
            .map(|line| {
                let owners: Vec<_> = line.owners.iter().map(ToString::to_string).collect();
                format!("{} {}", line.paths.pattern(), owners.join(" "))
            })
            .collect()
    }

    #[test]
    fn approvers_of_the_directories_above_count_unless_a_directory_stands_alone() {
        let alone = "options:\n  no_parent_owners: true\napprovers: [carol]\n";
        let files = [
            ("", "approvers: [Alice]\n"),
            ("pkg", "reviewers: [eve]\n"),
            ("pkg/api", "approvers: [bob]\n"),
            ("vendor", alone),
            ("vendor/x", "approvers: [dave]\n"),
        ];
        let expected = [
            "** alice",
            "/pkg/api/ alice bob",
            "/vendor/ carol",
            "/vendor/x/ carol dave",
        ];
        assert_eq!(read_tree(&files, None), expected);
    }

    #[test]
    fn options_are_read_as_yaml_and_go_read_them() {
        for option in ["true", "True", "yes", "ON", "y # alone"] {
            let alone = format!("Options:\n  No_Parent_Owners: {option}\nApprovers: [carol]\n");
            let files = [("", "approvers: [alice]\n"), ("a", alone.as_str())];
            assert_eq!(
                read_tree(&files, None),
                ["** alice", "/a/ carol"],
                "{option}"
            );
        }
    }

    #[test]
    fn a_file_with_many_endings_and_approvers_is_refused_with_the_limit() {
        let names: String = (0..4000).map(|n| format!("n{n}, ")).collect();
        let filters = (0..100).map(|n| format!("  '\\.x{n}$':\n    approvers: [b]\n"));
        let filters: String = filters.collect();
        let text = format!("filters:\n  '.*':\n    approvers: [{names}]\n{filters}");
        let files = [(String::new(), text)].into_iter().collect();
        let error = parse(&files, None).unwrap_err().to_string();
        assert!(error.contains("more than 50000 approvers"), "{error}");
    }

    #[test]
    fn filters_for_endings_add_approvers() {
        let filters = "filters:\n  '.*':\n    approvers: [all]\n  \
                       '\\.go$':\n    approvers: [go]\n  \
                       '_test\\.go$':\n    approvers: [test]\n  '\\.md$':\n    labels: [x]\n";
        let files = [("a", filters), ("a/b", "approvers: [b]\n")];
        let expected = [
            "/a/ all",
            "/a/**/*.go all go",
            "/a/**/*_test.go all go test",
            "/a/b/ all b",
            "/a/b/**/*.go all b go",
            "/a/b/**/*_test.go all b go test",
        ];
        assert_eq!(read_tree(&files, None), expected);
        for other in ["^a$", "a|b$", "a", "(a)$", "a.b$", "\\d$"] {
            assert_eq!(ending_of(other), None, "{other}");
        }
    }

    #[test]
    fn an_alias_is_one_owner_and_names_its_people() {
        let aliases = "aliases:\n  Leads:\n  - Alice\n  - bob\n  nobody: []\n";
        let files = [("", "approvers: [leads, nobody, carol]\n")];
        assert_eq!(
            read_tree(&files, Some(aliases)),
            ["** carol leads (alice, bob)"]
        );
    }

    #[test]
    fn a_file_that_is_not_understood_is_refused_with_its_line() {
        let error = |text: &str| {
            let files = [("a".to_owned(), text.to_owned())].into_iter().collect();
            parse(&files, None).unwrap_err().to_string()
        };
        assert!(error("approvers: alice\n").starts_with("a/OWNERS:1: this must be a list"));
        assert!(error("approvers:\n  - &x alice\n").starts_with("a/OWNERS:2: this line has a"));
        assert!(error("approvers: []\nfilters: x\n").starts_with("a/OWNERS:2: this must be a map"));
    }
}
