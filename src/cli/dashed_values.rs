//! Lets the value of an option begin with a dash, as in `reject -m '- The loop never ends.'`.
//!
//! Git takes any word after an option for its value. We make one exception: a word that is itself an
//! option of the command. Otherwise `-m $EMPTY --local` would sign "--local" for ever.

use std::ffi::OsString;

use clap::{Arg, Command, CommandFactory as _};

use super::commands::Cli;

/// Returns the arguments with each such value attached to its option, as in `-m=- The loop`.
pub(crate) fn attach(args: &[OsString]) -> Vec<OsString> {
    let program = whole_program();
    let mut command = &program;
    let mut attached = Vec::new();
    let mut words = args.iter().peekable();
    while let Some(word) = words.next() {
        let text = word.to_string_lossy();
        if text == "--" {
            attached.push(word.clone());
            attached.extend(words.cloned());
            break;
        }
        let mut whole = word.clone();
        if let Some(subcommand) = command.find_subcommand(word) {
            command = subcommand;
        } else if option_named(command, &text).is_some_and(takes_one_value)
            && let Some(value) = words.next_if(|it| !is_option(command, &it.to_string_lossy()))
        {
            whole.push("=");
            whole.push(value);
        }
        attached.push(whole);
    }
    attached
}

/// Returns the program, in which each command also lists the global options and `--help`.
fn whole_program() -> Command {
    let mut program = Cli::command();
    program.build();
    program
}

fn takes_one_value(option: &Arg) -> bool {
    option.get_num_args() == Some(1.into())
}

/// Returns whether a word is meant as an option. `--remote=x` is, and `--remote=x is ignored` is not.
fn is_option(command: &Command, word: &str) -> bool {
    let name = match word.split_once('=') {
        Some((name, value)) if !value.contains(char::is_whitespace) => name,
        _ => word,
    };
    word == "--" || option_named(command, name).is_some()
}

/// Returns the option that a word such as `--message` or `-m` names. Of `-vm`, returns the last one.
fn option_named<'a>(command: &'a Command, word: &str) -> Option<&'a Arg> {
    if let Some(long) = word.strip_prefix("--") {
        return command.get_arguments().find(|it| {
            it.get_long() == Some(long) || it.get_all_aliases().is_some_and(|it| it.contains(&long))
        });
    }
    let mut last = None;
    for short in word.strip_prefix('-')?.chars() {
        // The rest of the word is a value already.
        if last.is_some_and(takes_one_value) {
            return None;
        }
        let mut options = command.get_arguments();
        last = Some(options.find(|it| it.get_short() == Some(short))?);
    }
    last
}

#[cfg(test)]
mod tests {
    use clap::error::ErrorKind;

    use super::*;
    use crate::cli::parse;

    /// Returns what a command line means, or the kind of its error.
    fn meaning(words: &[&str]) -> Result<String, ErrorKind> {
        let args = Vec::from_iter(["git-quorum"].iter().chain(words).map(OsString::from));
        let cli = parse(&args).map_err(|error| error.kind())?;
        Ok(format!("{cli:?}"))
    }

    /// Tries each option of a command and of its subcommands. Returns how many there are.
    fn try_options(command: &Command, path: &[&str]) -> usize {
        let mut args = Vec::from_iter(path.iter().map(OsString::from));
        let mut expected = args.clone();
        let options = command.get_arguments().filter(|it| takes_one_value(it));
        for option in options {
            let short = option.get_short().map(|it| format!("-{it}"));
            let long = option.get_long().map(|it| format!("--{it}"));
            for name in short.into_iter().chain(long) {
                for text in ["- A test is missing.", "--json is ignored", "-1", "--frob"] {
                    args.extend([(&name).into(), text.into()]);
                    expected.push(format!("{name}={text}").into());
                }
            }
        }
        assert_eq!(attach(&args), expected);
        let mut count = (expected.len() - path.len()) / 4;
        for subcommand in command.get_subcommands() {
            if subcommand.get_name() != "help" {
                count += try_options(subcommand, &[path, &[subcommand.get_name()]].concat());
            }
        }
        count
    }

    #[test]
    fn every_option_takes_a_value_that_begins_with_a_dash() {
        let count = try_options(&whole_program(), &["git-quorum"]);
        assert!(count > 300, "{count}");
    }

    #[test]
    fn such_a_value_arrives_as_it_was_written() {
        for text in [
            "- a\n- b",
            "--local is ignored",
            "-h",
            "--remote=x is ignored",
            "-v2",
        ] {
            let attached = meaning(&["reject", "1f", &format!("--message={text}"), "--local"]);
            assert!(attached.as_ref().unwrap().contains(&format!("{text:?}")));
            if text != "-h" {
                assert_eq!(meaning(&["reject", "1f", "-m", text, "--local"]), attached);
            }
        }
        let after_others = meaning(&["-C", "team", "comment", "-vm", "- a", "1f"]);
        assert!(after_others.unwrap().contains("\"- a\""));
    }

    #[test]
    fn an_option_of_the_command_is_no_value() {
        for option in ["--local", "--json", "--remote=x", "-vv", "--"] {
            for start in [&["reject", "1f"][..], &["decide", "db", "SQLite"]] {
                let found = meaning(&[start, &["-m", option]].concat());
                assert_eq!(found, Err(ErrorKind::InvalidValue), "{start:?} {option}");
            }
        }
    }

    #[test]
    fn the_words_of_another_program_stay_as_they_are() {
        let args = ["git-quorum", "check", "1f", "--", "make", "-m", "-x"].map(OsString::from);
        assert_eq!(attach(&args), args);
    }
}
