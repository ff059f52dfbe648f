//! The filters on branches and paths in a workflow's trigger.

use git_quorum_forge::Kind;
use git_quorum_team::detection::ci::yaml::{items, texts};
use regex_lite::Regex;
use serde_json::Value;

/// A pair of lists, such as `paths` and `paths-ignore`. An empty list excludes nothing.
#[derive(Debug)]
pub(super) struct Filter {
    forge: Kind,
    wanted: Vec<Pattern>,
    ignored: Vec<Pattern>,
}

#[derive(Debug)]
struct Pattern {
    regex: Regex,
    is_negated: bool,
}

impl Filter {
    /// Reads `key` and `key-ignore` of a trigger. The error names a pattern that is not valid.
    pub(super) fn parse(forge: Kind, trigger: &Value, key: &str) -> Result<Self, String> {
        let ignore_key = format!("{key}-ignore");
        let written = |key: &str| trigger.get(key).into_iter().flat_map(items);
        Ok(Self {
            forge,
            wanted: parse_list(key, written(key).flat_map(wanted_texts))?,
            ignored: parse_list(&ignore_key, written(&ignore_key).flat_map(texts))?,
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.wanted.is_empty() && self.ignored.is_empty()
    }

    /// Returns whether one of the names is wanted, and one is not ignored.
    pub(super) fn admits(&self, names: &[impl AsRef<str>]) -> bool {
        let all = || names.iter().map(AsRef::as_ref);
        (self.wanted.is_empty() || all().any(|name| selects(&self.wanted, name)))
            && (self.ignored.is_empty() || !all().all(|name| self.ignores(name)))
    }

    fn ignores(&self, name: &str) -> bool {
        match self.forge {
            Kind::GitHub => selects(&self.ignored, name),
            // Gitea reads `!a` in this list as "everything but a", whatever else the list has.
            Kind::Gitea => self
                .ignored
                .iter()
                .any(|it| it.regex.is_match(name) != it.is_negated),
        }
    }
}

fn parse_list(key: &str, texts: impl Iterator<Item = String>) -> Result<Vec<Pattern>, String> {
    let invalid = |text: &str| format!("the pattern `{text:.80}` in `{key}` is not valid");
    texts
        .map(|text| Pattern::parse(&text).ok_or_else(|| invalid(&text)))
        .collect()
}

/// YAML reads a bare `3.10` as the number 3.1, so such an item can mean either branch.
fn wanted_texts(item: &Value) -> Vec<String> {
    if item.is_f64() {
        vec![item.to_string(), format!("{item}0")]
    } else {
        texts(item)
    }
}

/// The last pattern that matches decides.
fn selects(patterns: &[Pattern], name: &str) -> bool {
    let last = patterns.iter().rfind(|it| it.regex.is_match(name));
    last.is_some_and(|it| !it.is_negated)
}

impl Pattern {
    /// Unlike in a shell, `?` and `+` repeat the character before them.
    fn parse(text: &str) -> Option<Self> {
        let mut characters = text.chars().peekable();
        let is_negated = characters.next_if_eq(&'!').is_some();
        let mut regex = String::new();
        while let Some(character) = characters.next() {
            match character {
                '*' if characters.peek() == Some(&'*') => {
                    characters.next();
                    let slash = characters.next_if_eq(&'/');
                    regex += if slash.is_some() { "(?:.*/)?" } else { ".*" };
                }
                '*' => regex += "[^/]*",
                '?' | '+' if !regex.is_empty() => regex.push(character),
                '[' => {
                    regex.push('[');
                    while let Some(member) =
                        characters.next_if(|it| it.is_ascii_alphanumeric() || "-_".contains(*it))
                    {
                        regex.push(member);
                    }
                    regex.push(characters.next_if_eq(&']')?);
                }
                '\\' => regex += &regex_lite::escape(&characters.next()?.to_string()),
                _ => regex += &regex_lite::escape(&character.to_string()),
            }
        }
        let regex = Regex::new(&format!("(?s)^{regex}$")).ok()?;
        Some(Self { regex, is_negated })
    }
}
