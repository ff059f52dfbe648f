//! Sums up a change of a lock file by its new packages and hosts.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_team::excerpt::start_of;
use serde_json::Value;

#[derive(Debug, Clone, Copy)]
enum Syntax {
    Toml,
    Json,
    Lines,
}

const LOCK_FILES: [(&str, Syntax); 11] = [
    ("Cargo.lock", Syntax::Toml),
    ("poetry.lock", Syntax::Toml),
    ("uv.lock", Syntax::Toml),
    ("package-lock.json", Syntax::Json),
    ("npm-shrinkwrap.json", Syntax::Json),
    ("composer.lock", Syntax::Json),
    ("Pipfile.lock", Syntax::Json),
    ("go.sum", Syntax::Lines),
    ("yarn.lock", Syntax::Lines),
    ("pnpm-lock.yaml", Syntax::Lines),
    ("Gemfile.lock", Syntax::Lines),
];

/// The fields that say where a package comes from.
const SOURCES: [&str; 4] = ["resolved", "source", "dist", "git"];

/// How words begin that are only a checksum.
const CHECKSUMS: [&str; 3] = ["h1:", "sha1-", "sha512-"];

/// So many hexadecimal digits in a row are a hash, and no name.
const HASH_DIGITS: usize = 20;

/// How many characters of a changed field a summary has.
const FIELD_CHARS: usize = 300;

/// The packages of a lock file: a label for each, and all that the file says about it.
type Packages = BTreeMap<String, BTreeSet<String>>;

/// Returns whether a path names a lock file of a known package manager.
pub(crate) fn is_lock_file(path: &[u8]) -> bool {
    syntax_of(path).is_some()
}

fn syntax_of(path: &[u8]) -> Option<Syntax> {
    let name = path.rsplit(|byte| *byte == b'/').next()?;
    let mut known = LOCK_FILES.into_iter();
    Some(known.find(|(known, _)| known.as_bytes() == name)?.1)
}

/// Returns a line for each new host, and for each package that is new or has changed. Returns `None`
/// if the new content is not a lock file, so that its patch is shown.
pub(super) fn summary(path: &[u8], old: &[u8], new: &[u8]) -> Option<Vec<String>> {
    let syntax = syntax_of(path)?;
    let (old, new) = (str::from_utf8(old).ok()?, str::from_utf8(new).ok()?);
    let (before, after) = (
        packages(syntax, old).unwrap_or_default(),
        packages(syntax, new)?,
    );
    let mut lines = Vec::new();
    for host in hosts(new).difference(&hosts(old)) {
        lines.push(format!("new host: {host}"));
    }
    for (label, entry) in &after {
        match before.get(label) {
            None => lines.push(format!("new: {label}")),
            Some(earlier) => {
                for field in entry.difference(earlier) {
                    lines.push(format!(
                        "changed: {label}: {}",
                        start_of(field, FIELD_CHARS)
                    ));
                }
            }
        }
    }
    Some(lines)
}

/// Returns whether a lock file gains a package or a host. Another version of a package that it has
/// is not new. A file that cannot be read counts as new.
pub(crate) fn adds_packages(path: &[u8], old: &[u8], new: &[u8]) -> bool {
    let words = |bytes| {
        let packages = packages(syntax_of(path)?, str::from_utf8(bytes).ok()?)?;
        let labels = packages.keys().flat_map(|label| label.split_whitespace());
        Some(BTreeSet::from_iter(
            labels.map(|it| before_version(it).to_owned()),
        ))
    };
    words(new).is_none_or(|new| !new.is_subset(&words(old).unwrap_or_default()))
}

/// Returns the start of a word, up to its first version number or hash.
fn before_version(word: &str) -> &str {
    for (start, _) in word.match_indices(|it: char| it.is_ascii_hexdigit()) {
        let (before, rest) = word.split_at(start);
        let after_digits = rest.trim_start_matches(|it: char| it.is_ascii_digit());
        let is_version =
            after_digits != rest && matches!(after_digits.as_bytes(), [b'.', b'0'..=b'9', ..]);
        let hex_digits = rest
            .bytes()
            .take(HASH_DIGITS)
            .take_while(u8::is_ascii_hexdigit);
        if is_version || hex_digits.count() == HASH_DIGITS {
            return before;
        }
    }
    word
}

fn packages(syntax: Syntax, text: &str) -> Option<Packages> {
    let mut packages = Packages::new();
    match syntax {
        Syntax::Toml => collect("", &toml::from_str(text).ok()?, &mut packages),
        Syntax::Json => collect("", &serde_json::from_str(text).ok()?, &mut packages),
        Syntax::Lines => collect_lines(text, &mut packages),
    }
    Some(packages).filter(|packages| !packages.is_empty())
}

/// Adds each line, labelled with the less indented line above it. That line names its package.
fn collect_lines(text: &str, packages: &mut Packages) {
    let mut above: Vec<(usize, &str)> = Vec::new();
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        let indent = line.len() - line.trim_start().len();
        above.truncate(above.partition_point(|(less, _)| *less < indent));
        let parent = above
            .last()
            .map(|(_, parent)| start_of(parent, FIELD_CHARS));
        let words = line.split_whitespace();
        let label = parent
            .as_deref()
            .into_iter()
            .chain(words.filter(|word| !is_checksum(word)));
        let entry = packages.entry(Vec::from_iter(label).join(" ")).or_default();
        entry.insert(line.trim().to_owned());
        above.push((indent, line.trim()));
    }
}

fn is_checksum(word: &str) -> bool {
    CHECKSUMS.iter().any(|start| word.starts_with(start))
}

/// Adds each object that has a version or a source. `key` is its name in the object around it.
fn collect(key: &str, value: &Value, packages: &mut Packages) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect(key, item, packages)),
        Value::Object(fields) => {
            let version = fields.get("version").and_then(Value::as_str);
            let sources = SOURCES.iter().filter_map(|name| fields.get(*name));
            let source: String = sources.map(|source| format!(" {source}")).collect();
            if version.is_some() || !source.is_empty() {
                let name = fields.get("name").and_then(Value::as_str).unwrap_or(key);
                let label = format!("{name} {}{source}", version.unwrap_or_default());
                let own = fields.iter().filter(|(name, _)| *name != "packages");
                let entry = packages.entry(label).or_default();
                entry.extend(own.map(|(name, field)| format!("{name}={field}")));
            }
            for (name, field) in fields {
                if !SOURCES.contains(&name.as_str()) {
                    collect(name, field, packages);
                }
            }
        }
        _ => {}
    }
}

fn hosts(text: &str) -> BTreeSet<&str> {
    let addresses = text.split("://").skip(1);
    addresses
        .filter_map(|rest| rest.split(['/', '"', '\'', ' ', '\r', '\n']).next())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(path: &str, old: &str, new: &str) -> Option<Vec<String>> {
        summary(path.as_bytes(), old.as_bytes(), new.as_bytes())
    }

    #[test]
    fn new_hosts_new_packages_and_other_checksums_are_named() {
        let old = "[[package]]\nname = \"a\"\nversion = \"1\"\nchecksum = \"00\"\n";
        let added = "[[package]]\nname = \"b\"\nversion = \"2\"\nsource = \"git+https://x.test/b\"";
        assert_eq!(
            lines("sub/Cargo.lock", old, &(old.replace("00", "11") + added)).unwrap(),
            [
                "new host: x.test",
                "changed: a 1: checksum=\"11\"",
                "new: b 2 \"git+https://x.test/b\""
            ]
        );
        let npm =
            r#"{"packages":{"node_modules/a":{"version":"1","resolved":"https://r.test/a"}}}"#;
        assert_eq!(
            lines("package-lock.json", npm, &npm.replace("test/a", "test/b")).unwrap(),
            ["new: node_modules/a 1 \"https://r.test/b\""]
        );
        assert_eq!(
            lines("go.sum", "a v1 h1:x\n", "a v1 h1:x\nb v2 h1:y\n").unwrap(),
            ["new: b v2"]
        );
    }

    #[test]
    fn swapped_sources_and_new_scripts_are_named() {
        let (old, new) = ("a:\n  at x\nb:\n  at y\n", "a:\n  at y\nb:\n  at x\n");
        assert_eq!(
            lines("yarn.lock", old, new).unwrap(),
            ["new: a: at y", "new: b: at x"]
        );
        let (old, new) = (
            r#"{"a":{"version":"1"}}"#,
            r#"{"a":{"version":"1","bin":{"x":"y"}}}"#,
        );
        assert_eq!(
            lines("package-lock.json", old, new).unwrap(),
            [r#"changed: a 1: bin={"x":"y"}"#]
        );
    }

    #[test]
    fn another_version_is_no_new_package_but_another_name_or_host_is() {
        let npm = r#"{"packages":{"node_modules/a2":{"version":"1.9","resolved":"https://r.test/a2-1.9.tgz"}}}"#;
        let yarn = "a2@^1.9:\n  version \"1.9\"\n  resolved \"https://r.test/a2-1.9.tgz\"\n";
        let cargo = "[[package]]\nname = \"a2\"\nversion = \"1.9\"\nsource = \"https://r.test\"\n";
        let go = "r.test/a2 v1.9 h1:x\nr.test/a2 v1.9/go.mod h1:y\n";
        for (path, old) in [
            ("package-lock.json", npm),
            ("yarn.lock", yarn),
            ("Cargo.lock", cargo),
            ("go.sum", go),
        ] {
            let adds = |new: String| adds_packages(path.as_bytes(), old.as_bytes(), new.as_bytes());
            assert!(!adds(old.replace("1.9", "1.10")), "{path}");
            assert!(adds(old.replace("a2", "a3")), "{path}");
            assert!(adds(old.replace("r.test", "s.test")), "{path}");
        }
        assert!(adds_packages(b"Cargo.lock", cargo.as_bytes(), b"not TOML"));
    }

    #[test]
    fn code_under_the_name_of_a_lock_file_is_not_summed_up() {
        assert_eq!(lines("package-lock.json", "{}", "eval(input())"), None);
        assert_eq!(lines("Cargo.lock", "", "x = 'rm -rf'"), None);
    }
}
