//! Tests that the program accepts every command line that its texts recommend.

mod finder;

use std::path::{Path, PathBuf};

use clap::Parser as _;

use finder::arguments_of;
pub(crate) use finder::commands_in;

/// Fails unless the program understands a command line that begins with `git quorum`.
pub(crate) fn assert_accepted(line: &str) {
    let words = arguments_of(line).unwrap_or_else(|| panic!("a quote is open: {line}"));
    let args = std::iter::once("git-quorum").chain(words.iter().map(String::as_str));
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
        .filter(|file| !file.to_string_lossy().contains("cli/command_lines"))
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
    let words = arguments_of(r"git quorum a 'b c' d\ e '' > f");
    assert_eq!(words.unwrap(), ["a", "b c", "d e", ""]);
}
