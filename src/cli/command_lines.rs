//! Tests that the program accepts every command line that its texts recommend.
//!
//! A command inside a sentence is in backticks. A command without backticks comes last, after a
//! colon. The tests find commands by this rule.

use std::path::{Path, PathBuf};

use clap::Parser as _;

/// Words that a shell would pass to a program. Ends at the first operator, such as `&&` or `>`.
fn shell_words(line: &str) -> Vec<String> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, '\'' | '"') => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (Some(open), c) if c == open => quote = None,
            (None, '\\') if chars.peek() == Some(&'\n') => {
                chars.next();
            }
            (None, '\\') => word.get_or_insert_default().extend(chars.next()),
            (None, c) if c.is_whitespace() => words.extend(word.take()),
            (None, '|' | '>' | '&' | ';') => break,
            (_, c) => word.get_or_insert_default().push(c),
        }
    }
    assert_eq!(quote, None, "a quote is open: {line}");
    words.extend(word);
    words
}

/// What a user could write for a word in capitals, where not every text will do.
fn example_of(word: String) -> String {
    match word.as_str() {
        "ID" => "7".repeat(64),
        "BYTES" => "1000000".to_owned(),
        "COMMAND" => "status".to_owned(),
        "KIND" => "agent".to_owned(),
        _ => word,
    }
}

/// Fails unless the program understands a command line that begins with `git quorum`.
pub fn assert_accepted(line: &str) {
    let line = &line
        .replace("git --git-dir=. ", "git ")
        .replace(" ...", " --as a --key k --protect main");
    let words = shell_words(line).into_iter().map(example_of);
    let words: Vec<_> = words.collect();
    assert_eq!(words[..2], ["git", "quorum"], "{line}");
    let args = std::iter::once("git-quorum").chain(words[2..].iter().map(String::as_str));
    let args: Vec<_> = args.map(std::ffi::OsString::from).collect();
    match super::parse(&args) {
        Ok(cli) => {
            let whole = super::Cli::try_parse_from(&args).unwrap();
            assert_eq!(format!("{cli:?}"), format!("{whole:?}"), "{line}");
        }
        // `-h` is a request that clap handles itself.
        Err(error) if !error.use_stderr() => {}
        Err(error) => panic!("{line}\n{error}"),
    }
}

/// The commands of this program in a text.
pub fn commands_in(text: &str) -> Vec<String> {
    let text = &text.replace("git --git-dir=. ", "git ");
    let starts = text.match_indices("git quorum ").map(|(at, _)| at);
    let command = |at: usize| {
        let rest = &text[at..];
        let end = if text[..at].ends_with('`') {
            rest.find('`')
        } else {
            let ends = ["; ", ", ", " && ", " (", "`"];
            let line_ends = rest.match_indices('\n').map(|(at, _)| at);
            // A backslash continues a command on the next line.
            let line_end = line_ends.filter(|at| !rest[..*at].ends_with('\\')).min();
            let clause_ends = ends.iter().filter_map(|end| rest.find(end));
            clause_ends.chain(line_end).min()
        };
        rest[..end.unwrap_or(rest.len())].to_owned()
    };
    starts.map(command).collect()
}

/// The string literals of a source file, without those of its tests.
fn literals(source: &str) -> Vec<String> {
    let code = source.split("#[cfg(test)]").next().unwrap_or_default();
    let (mut found, mut chars) = (Vec::new(), code.chars().peekable());
    while let Some(c) = chars.next() {
        match c {
            '/' if chars.peek() == Some(&'/') => while chars.next_if(|c| *c != '\n').is_some() {},
            // A character literal may be a quotation mark.
            '\'' if chars.next_if_eq(&'"').is_some() => {}
            '"' => found.push(literal(&mut chars)),
            _ => {}
        }
    }
    found
}

/// The rest of a string literal, whose first quotation mark is read.
fn literal(chars: &mut std::iter::Peekable<std::str::Chars<'_>>) -> String {
    let mut text = String::new();
    while let Some(c) = chars.next() {
        match c {
            '"' => break,
            '\\' => match chars.next() {
                Some('n') => text.push('\n'),
                Some('\n') => while chars.next_if(|c| c.is_whitespace()).is_some() {},
                escaped => text.extend(escaped),
            },
            c => text.push(c),
        }
    }
    text
}

/// The text with something in place of what `format!` fills in.
fn filled(text: &str) -> String {
    let mut parts = text.split('{');
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let rest = part.split_once('}').map_or(part, |(_, rest)| rest);
        filled.push('1');
        filled.push_str(rest);
    }
    filled
}

fn sources(directory: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
}

#[test]
#[ignore = "takes long"]
fn the_program_accepts_every_command_that_its_texts_name() {
    let mut files = Vec::new();
    let top = Path::new(env!("CARGO_MANIFEST_DIR"));
    sources(&top.join("src"), &mut files);
    // The packaged crate does not contain the other crates.
    if top.join("crates").exists() {
        sources(&top.join("crates"), &mut files);
    }
    files.retain(|file| !file.starts_with(top.join("crates/testutils")));
    let mut count = 0;
    let mut bad = Vec::new();
    for file in files
        .iter()
        .filter(|file| !file.ends_with("command_lines.rs"))
    {
        for text in literals(&std::fs::read_to_string(file).unwrap()) {
            for command in commands_in(&filled(&text)) {
                count += 1;
                if std::panic::catch_unwind(|| assert_accepted(&command)).is_err() {
                    bad.push(format!("{}: {command}", file.display()));
                }
            }
        }
    }
    assert!(bad.is_empty(), "{bad:#?}");
    assert!(count > 100, "{count}");
}

#[test]
fn commands_are_found_in_texts() {
    let text =
        "`git quorum help` lists them, `git quorum status` tells; then: git quorum sync; more";
    let found = ["git quorum help", "git quorum status", "git quorum sync"];
    assert_eq!(commands_in(text), found);
    assert_eq!(shell_words(r"a 'b c' d\ e '' > f"), ["a", "b c", "d e", ""]);
}
