//! Keeps the reference of commands, settings and variables equal to the program's man pages.
//!
//! `INSTA_UPDATE=always cargo test --test program manual::` rewrites these parts of the pages.

use std::path::Path;

use super::roff::{ManPage, examples, items, markdown, plain, table};
use super::{read, root};

/// The options that many commands have. The reference lists them once.
const SHARED: [&str; 2] = ["OPTIONS OF EVERY COMMAND", "MEMBER AND REMOTE"];

/// Compares the part of a page between `<!-- generated: NAME -->` and `<!-- end -->`, or rewrites it.
pub(super) fn check(page: &str, name: &str, expected: &str) {
    let text = read(Path::new(page));
    let marker = format!("<!-- generated: {name} -->\n\n");
    let (before, rest) = text.split_once(&marker).expect("the page has the marker");
    let (found, after) = rest.split_once("<!-- end -->").expect("the part ends");
    if found == expected {
        return;
    }
    assert!(
        std::env::var("INSTA_UPDATE").is_ok_and(|update| update == "always"),
        "{page} is out of date: INSTA_UPDATE=always cargo test --test program manual::"
    );
    let updated = format!("{before}{marker}{expected}<!-- end -->{after}");
    std::fs::write(root().join(page), updated).unwrap();
}

/// Returns the path and the page of every command below this one, each before its subcommands.
fn commands(parent: &ManPage, path: &[String]) -> Vec<(String, ManPage)> {
    let prefix: String = path.iter().map(|word| format!("{word}-")).collect();
    let mut found = Vec::new();
    for (term, _) in items(parent.section("COMMANDS")) {
        let name = plain(term).replacen(&format!("git-quorum-{prefix}"), "", 1);
        let path = [path, &[name.replace("(1)", "")]].concat();
        let page = ManPage::of(&path);
        let subcommands = commands(&page, &path);
        found.push((path.join(" "), page));
        found.extend(subcommands);
    }
    found
}

/// Returns the section of the reference about one command.
fn describe(name: &str, page: &ManPage, shared: &ManPage) -> String {
    let mut text = format!("## {name}\n\n");
    let mut options = Vec::new();
    let mut see_also = "";
    for (title, body) in page.sections() {
        match title {
            "NAME" | "COMMANDS" | "EXAMPLES" | "EXIT STATUS" | "SEE ALSO" => {}
            "SYNOPSIS" => {
                let forms: Vec<_> = body.split(".br\n").map(plain).collect();
                text += &format!("```text\n{}\n```\n\n", forms.join("\n"));
            }
            "DESCRIPTION" => {
                for paragraph in body.split(".PP\n") {
                    text += &format!("{}\n\n", markdown(paragraph));
                }
            }
            _ if title == SHARED[0] => {}
            _ if title == SHARED[1] && body == shared.section(title) => {
                see_also =
                    "It also takes the options for [member and remote](#member-and-remote).\n\n";
            }
            _ => options.extend(items(body)),
        }
    }
    options.retain(|(term, _)| !matches!(&*plain(term), "-h, --help" | "-V, --version"));
    text + &table("argument", options.into_iter()) + see_also + &examples(page.section("EXAMPLES"))
}

#[test]
fn the_reference_of_commands_is_that_of_the_program() {
    let commands = commands(&ManPage::of(&[]), &[]);
    assert!(commands.len() > 60, "{}", commands.len());

    let mut text = "| command | what it does |\n| --- | --- |\n".to_owned();
    for (name, page) in &commands {
        let (_, summary) = page.section("NAME").split_once(r" \- ").expect("a summary");
        let anchor = name.replace(' ', "-");
        text += &format!("| [{name}](#{anchor}) | {} |\n", markdown(summary));
    }
    text += "\n";

    let shared = ManPage::of(&["propose".to_owned()]);
    for title in SHARED {
        let (first, rest) = title.split_at(1);
        text += &format!("## {first}{}\n\n", rest.to_lowercase());
        text += &table("option", items(shared.section(title)));
    }
    for (name, page) in &commands {
        text += &describe(name, page, &shared);
    }
    check("docs/reference/commands.md", "commands", &text);
}

#[test]
fn the_reference_of_settings_is_that_of_the_program() {
    let program = ManPage::of(&[]);
    for (section, heading) in [
        ("CONFIGURATION", "setting"),
        ("ENVIRONMENT", "variable"),
        ("FILES", "path"),
    ] {
        let expected = table(heading, items(program.section(section)));
        assert!(!expected.is_empty(), "{section}");
        check("docs/reference/settings.md", heading, &expected);
    }
}
