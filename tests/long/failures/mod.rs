//! Causes every failure on `docs/reference/troubleshooting.md`, types what the page says, and compares the
//! answers.
//!
//! Each section of the page has a script here that does what the page leaves out. In a script, the
//! line `# PAGE: commands` stands for the next commands of the page, and `# PAGE: answer` for the
//! next answer that the page shows. `# PRINTS: ` begins a line of an answer that the page leaves out.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use testutils::session::{Block, Step, blocks, page, run_steps};
use testutils::test_dir::TestDir;

const PAGE: &str = "docs/reference/troubleshooting.md";

/// The section that needs the right to mount.
const FULL_DISK: &str = "Full disk";

/// A section of the page.
struct Section {
    title: String,
    blocks: Vec<Block>,
}

impl Section {
    /// Returns the name of the section in links. Its script has the same name.
    fn anchor(&self) -> String {
        self.title.to_lowercase().replace(' ', "-")
    }

    /// Returns whether one of the answers that the page shows has this text.
    fn shows(&self, message: &str) -> bool {
        self.blocks.iter().any(|block| match block {
            Block::Answer(lines) => lines.iter().any(|line| line.contains(message)),
            Block::Commands(_) => false,
        })
    }
}

/// Reads the sections of the page.
fn sections(page: &str) -> Vec<Section> {
    let mut sections = Vec::new();
    for text in page.split("\n## ").skip(1) {
        sections.push(Section {
            title: text.lines().next().unwrap().to_owned(),
            blocks: blocks(text),
        });
    }
    sections
}

/// Reads a script of this directory.
fn script(name: &str) -> String {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/long/failures");
    fs::read_to_string(directory.join(format!("{name}.sh"))).unwrap()
}

/// Returns a part of a script as a step, with the answer that the part itself expects.
fn own_step(part: &str) -> Step {
    let expected = part
        .lines()
        .filter_map(|line| line.strip_prefix("# PRINTS: "));
    Step {
        script: part.to_owned(),
        answer: expected.map(str::to_owned).collect(),
    }
}

/// Returns the steps of a section: those of its script, with those of the page in their places.
fn steps(section: Section) -> Vec<Step> {
    let script = script(&section.anchor());
    let mut parts = script.split("# PAGE: ");
    let mut steps = vec![own_step(parts.next().unwrap())];
    let mut shown = section.blocks.into_iter();
    for part in parts {
        let (kind, rest) = part.split_once('\n').unwrap();
        match (kind, shown.next()) {
            ("commands", Some(Block::Commands(script))) => steps.push(Step {
                script,
                answer: Vec::new(),
            }),
            ("answer", Some(Block::Answer(lines))) => {
                steps.last_mut().unwrap().answer.extend(lines);
            }
            (_, found) => panic!("{}: expected {kind}, found {found:?}", section.title),
        }
        if !rest.trim().is_empty() {
            steps.push(own_step(rest));
        }
    }
    let left = shown.next();
    assert!(left.is_none(), "{}: nothing runs {left:?}", section.title);
    steps
}

/// Runs sections in one shell, after the set-up for all of them.
fn run(sections: Vec<Section>) {
    let mut all = vec![own_step(&script("set-up"))];
    all.extend(sections.into_iter().flat_map(steps));
    run_steps(TestDir::new().path(), &all);
}

#[test]
fn each_failure_occurs_and_is_resolved_as_its_page_says() {
    // No section needs another one, so two shells share the work.
    let mut halves = [Vec::new(), Vec::new()];
    for (number, section) in sections(&page(PAGE)).into_iter().enumerate() {
        if section.title != FULL_DISK {
            halves[number % 2].push(section);
        }
    }
    std::thread::scope(|scope| {
        for half in halves {
            scope.spawn(|| run(half));
        }
    });
}

#[test]
fn a_full_disk_is_resolved_as_its_page_says() {
    let mut sections = sections(&page(PAGE));
    sections.retain(|section| section.title == FULL_DISK);
    assert_eq!(sections.len(), 1);
    run(sections);
}

/// The test that runs the page takes long. This one finds at once what no script runs.
#[test]
fn a_script_runs_everything_that_the_page_of_failures_shows() {
    for section in sections(&page(PAGE)) {
        assert!(steps(section).len() > 1);
    }
}

#[test]
fn each_message_in_the_table_of_failures_leads_to_the_section_that_shows_it() {
    let page = page(PAGE);
    let sections = sections(&page);
    let mut unseen: BTreeSet<_> = sections.iter().map(|section| &section.title).collect();
    let mut messages = Vec::new();
    for row in page.lines().filter(|line| line.starts_with("| `")) {
        let (message, rest) = row[3..].split_once('`').expect("a message");
        let (_, link) = rest.split_once("| [").expect("a link");
        let (name, link) = link.split_once("](#").expect("a link to a section");
        let mut named = sections.iter().filter(|section| section.title == name);
        let section = named.next().expect("the page has this section");
        assert_eq!(link, section.anchor() + ") |", "the link leads there");
        assert!(section.shows(message), "{name:?} does not show {message:?}");
        unseen.remove(&section.title);
        messages.push(message.to_lowercase());
    }
    assert!(unseen.is_empty(), "no message leads to {unseen:?}");
    assert!(messages.is_sorted(), "{messages:?}");
}
