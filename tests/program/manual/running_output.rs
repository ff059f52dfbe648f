//! No page runs text that it has taken from the program's output. That output has the words of other
//! members, and `sed` or `tail` cannot tell them from ours.

use std::path::{Path, PathBuf};

use regex_lite::Regex;

use super::{files, pages, read};

/// Returns the lines of a page that run such text, directly or through a variable or a file.
fn faults(page: &str) -> Vec<String> {
    let output = Regex::new(r"git[ -]quorum\b").unwrap();
    let runner =
        r"(?:^|[|;&(]|\bdo\b|\bthen\b)\s*(?:(?:ba|z|da)?sh|eval|source|xargs|\.)(?:\s|\)|$)";
    let runner = Regex::new(runner).unwrap();
    let as_command = Regex::new(r#"(?:^|[|;&]|\bdo\b|\bthen\b)\s*"?\$[({]?(\w+)"#).unwrap();
    let stored =
        Regex::new(r#"(\w+)="?\$\(|\bread (?:-r )?(\w+)|(?:>|\btee) *(?:\.\./)?(\w[\w.-]*)"#);
    let stored = stored.unwrap();
    let fence = Regex::new(r"(?ms)^ *```(sh|shell|bash|console)\n(.*?)^ *```$").unwrap();
    let prompt = Regex::new(r"^\w*\$ +").unwrap();

    let mut names = Vec::new();
    let mut faults = Vec::new();
    for block in fence.captures_iter(page) {
        let joined = block[2].replace("\\\n", " ").replace("|\n", "| ");
        for line in joined.lines() {
            if &block[1] == "console" && !prompt.is_match(line) {
                continue;
            }
            let line = prompt.replace(line, "");
            let mut words = line.split(|c: char| !c.is_alphanumeric() && !"_.-".contains(c));
            // A script of completions is whole, and has nobody else's words.
            let has_output = (output.is_match(&line) && !line.contains("quorum completions"))
                || words.any(|word| names.iter().any(|it| it == word));
            if !has_output {
                continue;
            }
            for found in stored.captures_iter(&line) {
                let name = found.iter().skip(1).flatten().next().unwrap();
                names.push(name.as_str().to_owned());
            }
            let mut commands = as_command.captures_iter(&line);
            if runner.is_match(&line)
                || commands.any(|it| &it[1] == "git" || names.iter().any(|name| *name == it[1]))
            {
                faults.push(line.to_string());
            }
        }
    }
    faults
}

#[test]
fn no_page_runs_text_from_our_output() {
    let mut names = vec![PathBuf::from("README.md")];
    names.extend(pages("docs"));
    names.extend(pages("plugin"));
    let mut texts = Vec::from_iter(names.iter().map(|name| (name.clone(), read(name))));
    for script in files(Path::new("docs")) {
        if script.extension().is_some_and(|it| it == "sh") {
            let text = format!("```sh\n{}```\n", read(&script));
            texts.push((script, text));
        }
    }
    assert!(texts.len() > 50);
    for (name, text) in texts {
        assert_eq!(faults(&text), [""; 0], "{}", name.display());
    }
}

#[test]
fn each_known_way_to_run_output_is_noticed() {
    let has_fault = |block: &str| !faults(&format!("```{block}\n```\n")).is_empty();
    for trap in [
        "sh\ngit quorum next | sed -n 's/.*of it: //p' | (cd bob && sh)",
        "sh\ngit quorum next |\n  tail -1 | bash",
        "sh\ngit quorum join --request | tail -1 >request\n(cd bob && sh ../request)",
        "sh\neval \"$(git quorum next | tail -1)\"",
        "sh\n$(git quorum next | tail -1)",
        "sh\nstep=$(git quorum next | tail -1)\n$step",
        "sh\nstep=$(git quorum next | tail -1)\nsh -c \"$step\"",
        "sh\ngit quorum next | while read -r line; do $line; done",
        "console\nbob$ git quorum next | cut -d: -f2 | xargs env",
    ] {
        assert!(has_fault(trap), "{trap}");
    }
    for harmless in [
        "sh\nid=$(git quorum status --json | jq -r .data.id)\ngit quorum show $id",
        "sh\ngit quorum export ../evidence\nsh ../evidence/verify.sh ID",
        "console\n$ git quorum export x\nsh x/verify.sh",
    ] {
        assert!(!has_fault(harmless), "{harmless}");
    }
}
