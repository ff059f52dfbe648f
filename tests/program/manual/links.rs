//! Follows every link of every Markdown file, and every page of the manual that a file names.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::{files, pages, read, root};

/// Places in which `docs/...md` is example data for path patterns, and names no page.
const EXAMPLE_DATA: [&str; 8] = [
    "crates/forge-ci/src/workflows/tests.rs",
    "crates/forge-ci/src/workflows/oracle_tests.rs",
    "crates/core",
    "crates/owners",
    "fuzz/corpus",
    "ledger-spec/patterns.md",
    "ledger-spec/vectors",
    "tests",
];

/// Returns the lines of a page that are outside of code blocks.
fn prose(page: &str) -> Vec<&str> {
    let mut in_block = false;
    let mut lines = Vec::new();
    for line in page.lines() {
        if line.trim_start().starts_with("```") {
            in_block = !in_block;
        } else if !in_block {
            lines.push(line);
        }
    }
    lines
}

/// Returns the targets of a page's links and pictures, except those on other hosts.
fn targets(page: &str) -> Vec<String> {
    let text: String = prose(page).join("\n").split('`').step_by(2).collect();
    let mut targets = Vec::new();
    for (start, end) in [("](", ')'), (" src=\"", '"'), (" srcset=\"", '"')] {
        for rest in text.split(start).skip(1) {
            let (target, _) = rest.split_once(end).expect("the link ends");
            if !target.contains("://") {
                targets.push(target.to_owned());
            }
        }
    }
    targets
}

/// Returns the anchors of a page's headings, as GitHub forms them.
fn anchors(page: &str) -> BTreeSet<String> {
    let headings = prose(page).into_iter().filter(|line| line.starts_with('#'));
    headings
        .map(|heading| {
            let mut title = heading.trim_start_matches('#').trim().to_lowercase();
            title.retain(|letter| letter.is_alphanumeric() || " -_".contains(letter));
            title.replace(' ', "-")
        })
        .collect()
}

/// Follows a link on a page, and returns the file that it leads to.
fn follow(page: &Path, target: &str) -> Result<PathBuf, &'static str> {
    let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
    let mut path = root().join(page);
    if !file.is_empty() {
        path.set_file_name(file);
    }
    let path = path.canonicalize().map_err(|_| "no such file")?;
    if anchor.is_empty() || anchors(&read(&path)).contains(anchor) {
        Ok(path)
    } else {
        Err("no such heading")
    }
}

/// Returns each `docs/...md` in a text.
fn named_pages(text: &str) -> Vec<&str> {
    let in_path = |letter: char| letter.is_ascii_alphanumeric() || "/-_.".contains(letter);
    text.split(|letter| !in_path(letter))
        .map(|word| word.trim_end_matches('.'))
        .filter(|word| word.starts_with("docs/") && word.ends_with(".md"))
        .collect()
}

#[test]
fn every_link_leads_to_a_file_and_to_its_heading() {
    let mut broken = Vec::new();
    for page in pages("") {
        for target in targets(&read(&page)) {
            if let Err(why) = follow(&page, &target) {
                broken.push(format!("{}: {target}: {why}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "\n{}", broken.join("\n"));
}

#[test]
fn no_page_for_users_sends_its_reader_to_the_source() {
    for page in pages("docs") {
        if page.starts_with("docs/internals") {
            continue;
        }
        for target in targets(&read(&page)) {
            let top = target.trim_start_matches("../").split('/').next();
            let is_source = matches!(top, Some("src" | "crates" | "tests"));
            assert!(!is_source, "{}: {target}", page.display());
        }
    }
}

#[test]
fn every_page_that_a_file_names_exists() {
    let mut missing = Vec::new();
    for file in files(Path::new("")) {
        if EXAMPLE_DATA.iter().any(|place| file.starts_with(place)) {
            continue;
        }
        for page in named_pages(&read(&file)) {
            if !root().join(page).is_file() {
                missing.push(format!("{}: {page}", file.display()));
            }
        }
    }
    assert!(missing.is_empty(), "\n{}", missing.join("\n"));
}

#[test]
fn an_index_lists_every_page_of_the_manual() {
    let mut unlisted = pages("docs");
    unlisted.retain(|page| page != Path::new("docs/README.md"));
    for index in pages("docs")
        .iter()
        .filter(|page| page.ends_with("README.md"))
    {
        for target in targets(&read(index)) {
            if let Ok(listed) = follow(index, &target) {
                unlisted.retain(|page| !listed.ends_with(page));
            }
        }
    }
    assert!(unlisted.is_empty(), "{unlisted:?}");
}

#[test]
fn broken_links_are_noticed_and_code_is_skipped() {
    let page = "[a\nb](one.md#x) `[c](code)` [`d`](two.md)\n```\n[e](block)\n```\n[f](https://f)";
    assert_eq!(targets(page), ["one.md#x", "two.md"]);
    assert_eq!(named_pages("See docs/a/b.md. Not docs/c/"), ["docs/a/b.md"]);

    let index = Path::new("docs/README.md");
    assert!(follow(index, "#getting-started").is_ok());
    assert_eq!(follow(index, "#nowhere"), Err("no such heading"));
    assert_eq!(follow(index, "nowhere.md"), Err("no such file"));
}
