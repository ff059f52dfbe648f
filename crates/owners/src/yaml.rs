//! A strict reader for the part of YAML that OWNERS files use: maps, lists of texts, and texts.
//!
//! Everything else is refused with its line. So no name is read in another way than YAML means it,
//! and no file can make the reader do more than one pass over it.

use std::collections::BTreeSet;

/// How deep maps may be nested. OWNERS files need three levels.
const DEPTH: usize = 4;

/// Characters that begin something else than a plain text.
const INDICATORS: &str = "-?:,[]{}#&*!|>'\"%@`";

/// The value of a field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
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
pub struct Field {
    /// The name.
    pub name: String,
    /// The line of the name.
    pub line: usize,
    /// The value.
    pub value: Value,
}

/// Why a text is not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused {
    /// The line.
    pub line: usize,
    /// What is wrong there, without a full stop.
    pub what: &'static str,
}

type Result<T> = std::result::Result<T, Refused>;

/// A line that is neither empty nor a comment.
#[derive(Debug, Clone, Copy)]
struct Line<'a> {
    number: usize,
    indent: usize,
    text: &'a str,
}

/// The lines that are not read yet.
struct Reader<'a>(&'a [Line<'a>]);

/// Reads a file that holds one map.
pub fn read(text: &str) -> Result<Vec<Field>> {
    let lines = lines(text)?;
    let mut reader = Reader(&lines);
    let indent = reader.peek().map_or(0, |line| line.indent);
    let fields = reader.map(indent, DEPTH)?;
    match reader.peek() {
        Some(line) => Err(line.refused("this line is indented less than the first one")),
        None => Ok(fields),
    }
}

fn lines(text: &str) -> Result<Vec<Line<'_>>> {
    let mut lines = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let content = line.trim_start_matches(' ');
        let line = Line {
            number,
            indent: line.len() - content.len(),
            text: content.trim_end(),
        };
        let is_start = lines.is_empty() && line.text == "---";
        if line.text.is_empty() || line.text.starts_with('#') || is_start {
            continue;
        }
        if content.starts_with('\t') {
            return Err(line.refused("this line is indented by a tab"));
        }
        lines.push(line);
    }
    Ok(lines)
}

impl Line<'_> {
    fn refused(&self, what: &'static str) -> Refused {
        Refused {
            line: self.number,
            what,
        }
    }

    fn is_item(&self) -> bool {
        self.text == "-" || self.text.starts_with("- ")
    }
}

impl<'a> Reader<'a> {
    fn peek(&self) -> Option<Line<'a>> {
        self.0.first().copied()
    }

    /// Takes the next line if it has this indentation.
    fn next_at(&mut self, indent: usize) -> Option<Line<'a>> {
        let (first, rest) = self.0.split_first()?;
        if first.indent != indent {
            return None;
        }
        self.0 = rest;
        Some(*first)
    }

    /// Refuses a next line that is indented more than the lines before it.
    fn check_indent(&self, indent: usize) -> Result<()> {
        match self.peek() {
            Some(line) if line.indent > indent => {
                Err(line.refused("this line is indented more than those that it belongs to"))
            }
            _ => Ok(()),
        }
    }

    fn map(&mut self, indent: usize, depth: usize) -> Result<Vec<Field>> {
        let (mut fields, mut names) = (Vec::new(), BTreeSet::new());
        while let Some(line) = self.next_at(indent) {
            let (name, rest) = name(&line)?;
            if !names.insert(name.clone()) {
                return Err(line.refused("this line repeats a name"));
            }
            let value = match value(&line, rest)? {
                Value::Nothing => self.block(indent, depth)?,
                value => value,
            };
            fields.push(Field {
                name,
                line: line.number,
                value,
            });
        }
        self.check_indent(indent)?;
        Ok(fields)
    }

    /// Reads what stands below a name with this indentation.
    fn block(&mut self, indent: usize, depth: usize) -> Result<Value> {
        match self.peek() {
            // A list may have the indentation of its name.
            Some(line) if line.is_item() && line.indent >= indent => self.list(line.indent),
            Some(line) if line.indent > indent => match depth.checked_sub(1) {
                Some(depth) => Ok(Value::Map(self.map(line.indent, depth)?)),
                None => Err(line.refused("this line is nested too deeply")),
            },
            _ => Ok(Value::Nothing),
        }
    }

    fn list(&mut self, indent: usize) -> Result<Value> {
        let mut items = Vec::new();
        while self.peek().is_some_and(|line| line.is_item())
            && let Some(line) = self.next_at(indent)
        {
            let rest = line.text.trim_start_matches('-').trim_start();
            let (item, rest) = scalar(&line, rest, &[])?;
            check_end(&line, rest)?;
            items.push(item);
        }
        self.check_indent(indent)?;
        Ok(Value::List(items))
    }
}

/// Splits a line into the name at its beginning and what follows the colon.
fn name<'a>(line: &Line<'a>) -> Result<(String, &'a str)> {
    let refused = || line.refused("this line does not begin with a name and a colon");
    if line.text.starts_with(['"', '\'']) {
        let (name, rest) = scalar(line, line.text, &[])?;
        let rest = rest.trim_start().strip_prefix(':').ok_or_else(refused)?;
        return Ok((name, rest));
    }
    let bare = line.text.strip_suffix(':').map(|name| (name, ""));
    let (name, rest) = line.text.split_once(": ").or(bare).ok_or_else(refused)?;
    if name.is_empty() || name.starts_with(|c: char| INDICATORS.contains(c)) || name.contains(" #")
    {
        return Err(refused());
    }
    Ok((name.trim_end().to_owned(), rest))
}

/// Reads the value that stands on the line of its name.
fn value(line: &Line<'_>, rest: &str) -> Result<Value> {
    let rest = rest.trim_start();
    if rest.is_empty() || rest.starts_with('#') {
        return Ok(Value::Nothing);
    }
    let Some(mut rest) = rest.strip_prefix('[') else {
        let is_quoted = rest.starts_with(['\'', '"']);
        let (text, rest) = scalar(line, rest, &[])?;
        check_end(line, rest)?;
        if !is_quoted && ["~", "null", "Null", "NULL"].contains(&text.as_str()) {
            return Ok(Value::Nothing);
        }
        return Ok(Value::Text(text));
    };
    let mut items = Vec::new();
    loop {
        rest = rest.trim_start();
        if let Some(rest) = rest.strip_prefix(']') {
            check_end(line, rest)?;
            return Ok(Value::List(items));
        }
        let (item, after) = scalar(line, rest, &[',', ']'])?;
        items.push(item);
        let after = after.trim_start();
        rest = match after.strip_prefix(',') {
            Some(rest) => rest,
            None if after.starts_with(']') => after,
            None => return Err(line.refused("this line has a list that does not end on it")),
        };
    }
}

/// Reads a text, and returns what follows it. One of `ends` ends a text without quotes.
fn scalar<'a>(line: &Line<'_>, rest: &'a str, ends: &[char]) -> Result<(String, &'a str)> {
    for quote in ['\'', '"'] {
        if let Some(inside) = rest.strip_prefix(quote) {
            return quoted(line, inside, quote);
        }
    }
    if rest.is_empty() || rest.starts_with(|c: char| INDICATORS.contains(c)) {
        return Err(line.refused("this line has a form of YAML that is not read here"));
    }
    let mut follows_blank = false;
    let end = rest.char_indices().find(|(_, c)| {
        let is_comment = *c == '#' && follows_blank;
        follows_blank = c.is_whitespace();
        is_comment || ends.contains(c)
    });
    let (text, rest) = rest.split_at(end.map_or(rest.len(), |(at, _)| at));
    let text = text.trim_end();
    if text.contains(": ") || text.ends_with(':') {
        return Err(line.refused("this line has a map where a text must be"));
    }
    Ok((text.to_owned(), rest))
}

/// Reads the rest of a text in quotes, and returns what follows it.
fn quoted<'a>(line: &Line<'_>, rest: &'a str, quote: char) -> Result<(String, &'a str)> {
    let mut text = String::new();
    let mut chars = rest.chars();
    while let Some(c) = chars.next() {
        match c {
            '\'' if quote == '\'' && chars.as_str().starts_with('\'') => {
                // Inside single quotes, `''` is one quotation mark.
                chars.next();
                text.push('\'');
            }
            c if c == quote => return Ok((text, chars.as_str())),
            '\\' if quote == '"' => match chars.next() {
                Some(c @ ('\\' | '"')) => text.push(c),
                _ => return Err(line.refused("this line has an escape other than \\\\ and \\\"")),
            },
            c => text.push(c),
        }
    }
    Err(line.refused("this line has a quotation mark that is not closed"))
}

/// Refuses anything but a comment behind a value.
fn check_end(line: &Line<'_>, rest: &str) -> Result<()> {
    let rest = rest.trim_start();
    if rest.is_empty() || rest.starts_with('#') {
        Ok(())
    } else {
        Err(line.refused("this line has more behind its value"))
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
        ] {
            assert_eq!(json(&read(text).unwrap()), stock(text), "{text}");
        }
    }

    #[test]
    fn unsupported_yaml_is_refused_with_its_line() {
        let deep: String = (0..9).map(|n| format!("{}a:\n", " ".repeat(n))).collect();
        for (text, line) in [
            ("a: b\nc: &anchor d\n", 2),
            ("a: *alias\n", 1),
            ("a: |\n  text\n", 1),
            ("a: {b: c}\n", 1),
            ("a: [b,\n  c]\n", 1),
            ("a:\n  - b: c\n", 2),
            ("a:\n  - - b\n", 2),
            ("a:\n  - b\n    c\n", 3),
            ("a:\n  b: c\n   d: e\n", 3),
            ("a:\n\t- b\n", 2),
            ("a: b\na: c\n", 2),
            ("a: @b\n", 1),
            ("a: 'b\n", 1),
            ("a: \"\\x41\"\n", 1),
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
