//! Pastes every block of commands in the README and the manual into bash and into a plain zsh, and
//! compares which programs the two shells start, with which arguments.
//!
//! The shells differ in many small ways. At its prompt, zsh knows no comments, does not split a
//! variable into words, refuses a pattern that matches no file, and reads `$name:h` as a directory.
//! A comparison finds all of these without a list. No program really runs here: the stories in
//! `readme.rs` do that.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use regex_lite::Regex;
use testutils::session::{Shell, paste};
use testutils::test_dir::TestDir;

use super::{pages, read};

/// Makes a shell find no program, and record each command in its place.
const RECORDER: &str = r#"
PATH=$HOME/path
record() { local IFS='|'; printf '%s\t%s\n' "$block" "$*" >>"$HOME/record"; }
command_not_found_handle() { record "$@"; }
command_not_found_handler() { record "$@"; }
cd() { record cd "$@"; }
echo() { record echo "$(builtin echo "$@")"; }
"#;

/// What a shell records if it is still there after a block.
const END: &str = "end-of-block";

/// The functions that the stories of the example charters load.
const FUNCTIONS: &str = "docs/reference/charters/team.sh";

/// Commands that a reader pastes at once.
struct Block {
    /// The page and the line.
    place: String,
    commands: String,
}

/// Returns the blocks of a page. In a `console` block, only the lines with a prompt are commands.
/// A block that begins with `#!` is a file, which nobody pastes into a shell.
fn blocks(name: &Path, page: &str) -> Vec<Block> {
    let fence = Regex::new(r"(?ms)^ *```(\w*)\n(.*?)^ *```$").unwrap();
    let prompted = Regex::new(r"(?m)^\w*\$ +((?:.*\\\n)*.*\n)").unwrap();
    let mut blocks = Vec::new();
    for found in fence.captures_iter(page) {
        let text = &found[2];
        let commands = match &found[1] {
            "sh" | "shell" | "bash" if !text.starts_with("#!") => text.to_owned(),
            "console" => String::from_iter(prompted.captures_iter(text).map(|it| it[1].to_owned())),
            _ => continue,
        };
        let line = page[..found.get(0).unwrap().start()].lines().count() + 1;
        let place = format!("{}:{line}", name.display());
        blocks.push(Block { place, commands });
    }
    blocks
}

/// Replaces each slash, so that commands can neither start a program by its path, nor write outside
/// the working directory.
fn without_paths(commands: &str) -> String {
    commands.replace("~/", "").replace('/', "@")
}

/// Returns the commands that a shell starts for each place. They are sorted, because those of a
/// pipeline start in any order. All blocks go into one shell, because pages continue each other.
fn commands_in(shell: Shell, blocks: &[Block]) -> BTreeMap<String, Vec<String>> {
    let home = TestDir::new();
    let path = home.path().join("path");
    fs::create_dir(&path).unwrap();
    let functions = without_paths(&read(Path::new(FUNCTIONS)));
    fs::write(path.join(without_paths(FUNCTIONS)), functions).unwrap();
    let record = home.path().join("record");
    fs::write(&record, "").unwrap();

    let mut input = RECORDER.to_owned();
    for Block { place, commands } in blocks {
        let commands = without_paths(commands);
        input += &format!("block={place}\n{commands}wait\n{END}\n");
    }
    paste(shell, home.path(), &input);

    let record = fs::read_to_string(record).unwrap();
    let record = record.replace(home.path().to_str().unwrap(), "HOME");
    let mut started: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (place, command) in record.lines().filter_map(|line| line.split_once('\t')) {
        started
            .entry(place.into())
            .or_default()
            .push(command.into());
    }
    started.values_mut().for_each(|commands| commands.sort());
    started
}

/// Describes each block that the shells read differently, or after which one of them is gone.
fn faults(blocks: &[Block]) -> Vec<String> {
    let mut in_bash = commands_in(Shell::Bash, blocks);
    let mut in_zsh = commands_in(Shell::Zsh, blocks);
    let mut faults = Vec::new();
    for Block { place, .. } in blocks {
        let bash = in_bash.remove(place).unwrap_or_default();
        let zsh = in_zsh.remove(place).unwrap_or_default();
        let end = END.to_owned();
        if !bash.contains(&end) || !zsh.contains(&end) {
            faults.push(format!("{place} ends a shell, or leaves a quote open"));
            break;
        }
        if bash != zsh {
            faults.push(format!("{place}\n  bash: {bash:?}\n  zsh:  {zsh:?}"));
        }
    }
    faults
}

#[test]
#[cfg_attr(not(has_zsh), ignore = "zsh is not installed")]
fn every_block_of_commands_means_the_same_in_bash_and_in_zsh() {
    let mut names = vec![PathBuf::from("README.md")];
    names.extend(pages("docs"));
    let all = Vec::from_iter(names.iter().flat_map(|name| blocks(name, &read(name))));
    assert!(all.len() > 200, "{}", all.len());
    let faults = faults(&all);
    assert!(faults.is_empty(), "\n{}", faults.join("\n"));
}

#[test]
#[cfg_attr(not(has_zsh), ignore = "zsh is not installed")]
fn each_known_trap_is_noticed() {
    let has_fault = |block: &str| {
        let page = format!("```{block}\n```\n");
        !faults(&blocks(Path::new("page"), &page)).is_empty()
    };
    for trap in [
        "sh\ngit status    # a comment",
        "sh\nnames='bob carol'; git show $names",
        "sh\ngit ls-remote origin refs/quorum/*",
        "sh\nmain=main; git push origin $main:refs/heads/copy",
        "sh\nstatus=open; git show $status",
        "sh\necho 'one\\ntwo' >file",
        "sh\ngit status && exit",
        "sh\ngit commit -m 'open",
        "console\nbob$ git status    # a comment",
    ] {
        assert!(has_fault(trap), "{trap}");
    }
    for harmless in [
        "sh\ngit quorum show '#17' | tail -1",
        "sh\n#!/bin/sh\nexit 1    # a file",
        "console\n$ git status\n# output",
    ] {
        assert!(!has_fault(harmless), "{harmless}");
    }
}
