//! Errors of the command line, in the words of clap.

use clap::error::ContextValue;
use git_quorum_repository::quote;

/// Prints an error for people, or the help that somebody asked for.
pub(crate) fn print(error: clap::Error) -> std::io::Result<()> {
    if !error.use_stderr() {
        return error.print();
    }
    let text = with_short_help(&quoted(error).render().ansi().to_string());
    std::io::Write::write_all(&mut anstream::stderr().lock(), text.as_bytes())
}

/// Returns the text of an error, which ends with how to get help. `git quorum --help` needs a man
/// page, because git handles it. `git quorum -h` always works.
pub(crate) fn with_short_help(text: &str) -> String {
    let more = "For more information, try ";
    match text.rsplit_once(more) {
        Some((error, help)) => format!("{error}{more}{}", help.replace("--help", "-h")),
        None => text.to_owned(),
    }
}

/// Quotes the arguments that an error repeats.
fn quoted(mut error: clap::Error) -> clap::Error {
    let facts = error
        .context()
        .filter_map(|(kind, value)| Some((kind, quoted_value(value)?)));
    for (kind, value) in facts.collect::<Vec<_>>() {
        error.insert(kind, value);
    }
    error
}

/// Returns `None` for facts that repeat no argument.
fn quoted_value(value: &ContextValue) -> Option<ContextValue> {
    match value {
        ContextValue::String(text) => Some(ContextValue::String(quote::line(text))),
        ContextValue::Strings(texts) => {
            let texts = texts.iter().map(|text| quote::line(text));
            Some(ContextValue::Strings(texts.collect()))
        }
        ContextValue::StyledStrs(advice) => {
            let mut advice = advice.clone();
            for text in &mut advice {
                let plain = text.to_string();
                // Other advice keeps its colours.
                if plain.contains(quote::is_unprintable) {
                    *text = quote::line(&plain).into();
                }
            }
            Some(ContextValue::StyledStrs(advice))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::parse;

    #[test]
    fn an_error_repeats_arguments_in_one_line() {
        let hostile = "x\nnext: y\u{1b}[2J\u{2028}next: y";
        for line in [
            vec![hostile],
            vec!["status", "--all", "--", "a", hostile],
            vec!["status", &format!("--{hostile}")],
            vec!["log", "-n", hostile],
            vec!["audit", "--format", hostile],
        ] {
            let args = ["git-quorum"].into_iter().chain(line);
            let args: Vec<_> = args.map(std::ffi::OsString::from).collect();
            let text = quoted(parse(&args).unwrap_err()).render().to_string();
            assert!(text.contains("x\\nnext: y"), "{text}");
            let is_forged = |line: &str| line.trim_start().starts_with("next: ");
            assert!(!text.split(['\n', '\u{2028}']).any(is_forged), "{text}");
            assert!(!text.contains('\u{1b}'), "{text:?}");
        }
    }
}
