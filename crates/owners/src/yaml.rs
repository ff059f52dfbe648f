//! Reads the part of YAML that OWNERS files use: maps, lists of texts, and texts.
//!
//! Everything else is refused with its line. That includes aliases, by which a small file can stand
//! for a huge one.

use std::collections::BTreeSet;
use std::str::Chars;

use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::TScalarStyle;

/// How deep maps may be nested. OWNERS files need three levels.
const DEPTH: usize = 4;

/// The id of the anchor of a value that has none.
const NO_ANCHOR: usize = 0;

/// The ways to write nothing.
const NULLS: [&str; 5] = ["", "~", "null", "Null", "NULL"];

/// The value of a field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Value {
    /// Nothing.
    Nothing,
    /// A text. Numbers and truth values are texts too.
    Text(String),
    /// A list of texts.
    List(Vec<String>),
    /// A map.
    Map(Vec<Field>),
}

/// A name with its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Field {
    /// The name.
    pub name: String,
    /// The line of the name.
    pub line: usize,
    /// The value.
    pub value: Value,
}

/// Why a text is not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Refused {
    /// The line.
    pub line: usize,
    /// What is wrong there, without a full stop.
    pub what: String,
}

type Result<T> = std::result::Result<T, Refused>;

struct Reader<'a> {
    parser: Parser<Chars<'a>>,
    /// The line of the last event.
    line: usize,
}

/// Reads a file that holds one map.
pub(crate) fn read(text: &str) -> Result<Vec<Field>> {
    let parser = Parser::new_from_str(text);
    let (mut reader, mut fields) = (Reader { parser, line: 1 }, None);
    loop {
        match reader.next()? {
            Event::StreamEnd => return Ok(fields.unwrap_or_default()),
            Event::DocumentStart if fields.is_some() => {
                return Err(reader.refused("begins a second document"));
            }
            Event::DocumentStart => match reader.value(0)? {
                Value::Map(found) => fields = Some(found),
                Value::Nothing => fields = Some(Vec::new()),
                _ => return Err(reader.refused("does not begin with a name and a colon")),
            },
            _ => {}
        }
    }
}

impl Reader<'_> {
    fn refused(&self, what: &str) -> Refused {
        Refused {
            line: self.line,
            what: format!("this line {what}"),
        }
    }

    fn next(&mut self) -> Result<Event> {
        let (event, place) = self.parser.next_token().map_err(|error| Refused {
            line: error.marker().line(),
            what: format!("this line is not YAML: {}", error.info()),
        })?;
        self.line = place.line();
        Ok(event)
    }

    fn value(&mut self, depth: usize) -> Result<Value> {
        match self.next()? {
            Event::MappingStart(..) if depth > DEPTH => Err(self.refused("is nested too deeply")),
            Event::MappingStart(NO_ANCHOR, None) => self.map(depth).map(Value::Map),
            Event::SequenceStart(NO_ANCHOR, None) if depth > 0 => self.list().map(Value::List),
            Event::Scalar(text, TScalarStyle::Plain, _, None) if NULLS.contains(&&*text) => {
                Ok(Value::Nothing)
            }
            other => self.text(other).map(Value::Text),
        }
    }

    fn map(&mut self, depth: usize) -> Result<Vec<Field>> {
        let (mut fields, mut names) = (Vec::new(), BTreeSet::new());
        loop {
            let name = match self.next()? {
                Event::MappingEnd => return Ok(fields),
                other => self.text(other)?,
            };
            if !names.insert(name.clone()) {
                return Err(self.refused("repeats a name"));
            }
            let line = self.line;
            let value = self.value(depth + 1)?;
            fields.push(Field { name, line, value });
        }
    }

    fn list(&mut self) -> Result<Vec<String>> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                Event::SequenceEnd => return Ok(items),
                Event::Scalar(text, TScalarStyle::Plain, ..) if text.is_empty() => {
                    return Err(self.refused("follows an empty item"));
                }
                other => items.push(self.text(other)?),
            }
        }
    }

    /// Refuses a text of several lines, because a draft quotes texts in its comments.
    fn text(&self, event: Event) -> Result<String> {
        match event {
            Event::Scalar(text, _, NO_ANCHOR, None) if !text.contains(['\n', '\r']) => Ok(text),
            _ => Err(self.refused("has a form of YAML that is not read here")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The same document as another reader of YAML understands it.
    fn stock(text: &str) -> serde_json::Value {
        serde_saphyr::from_str(text).unwrap()
    }

    fn json(fields: &[Field]) -> serde_json::Value {
        let value = |value: &Value| match value {
            Value::Nothing => serde_json::Value::Null,
            Value::Text(text) => text.as_str().into(),
            Value::List(items) => items.as_slice().into(),
            Value::Map(fields) => json(fields),
        };
        fields
            .iter()
            .map(|field| (field.name.clone(), value(&field.value)))
            .collect()
    }

    #[test]
    fn another_yaml_reader_gives_the_same_values() {
        for text in [
            "approvers:\n- alice\n- bob # a comment\nreviewers:\n  - carol\n",
            "---\n# a comment\n\napprovers: [alice, 'b#b', \"c\"] # more\nlabels: []\nempty:\n",
            "filters:\n  \".*\":\n    approvers:\n      - a#b\n  '\\.go$':\n    x: [o''k]\n",
            "options:\n  x: it's # so\n\"\\\\.md$\": 'it''s'\n",
            "  indented: as a whole\n  url: http://x\n",
            "a: null\nb: ~\nc: 'null'\n",
            "a: {b: c}\nd: [e,\n  f]\ng: \"\\x41\"\n",
        ] {
            assert_eq!(json(&read(text).unwrap()), stock(text), "{text}");
        }
    }

    #[test]
    fn a_file_without_fields_is_empty() {
        for text in ["", "# Nobody.\n", "---\n"] {
            assert_eq!(read(text), Ok(Vec::new()), "{text}");
        }
    }

    #[test]
    fn unsupported_yaml_is_refused_with_its_line() {
        let deep: String = (0..9).map(|n| format!("{}a:\n", " ".repeat(n))).collect();
        for (text, line) in [
            ("a: b\nc: &anchor d\n", 2),
            ("a:\n  -\n  - b\n", 3),
            ("a: !!binary QQ==\n", 1),
            ("a: *alias\n", 1),
            ("a: |\n  text\n", 2),
            ("a:\n  - b: c\n", 2),
            ("a:\n  - - b\n", 2),
            ("a:\n  b: c\n   d: e\n", 3),
            ("a:\n\t- b\n", 2),
            ("a: b\na: c\n", 2),
            ("a: @b\n", 1),
            ("a: 'b\n", 1),
            ("a: \"b\\nc\"\n", 1),
            ("a: 'b' c\n", 1),
            ("- a\n", 1),
            ("a\n", 1),
            ("a: b\n---\nc: d\n", 2),
            ("  a: b\nc: d\n", 2),
            (deep.as_str(), 6),
        ] {
            assert_eq!(read(text).map_err(|error| error.line), Err(line), "{text}");
        }
    }
}
