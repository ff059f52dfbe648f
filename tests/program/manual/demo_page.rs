//! Keeps the page that shows the demo equal to what the demo prints.

use std::path::Path;

use regex_lite::Regex;
use testutils::fixtures::demo::demo;
use testutils::test_dir::TestDir;

use super::{read, root};

const PAGE: &str = "docs/getting-started/demo.md";

/// What differs between runs, and what stands in its place.
const VARYING: [(&str, &str); 5] = [
    // A long line of output wraps wherever its words end.
    (r"\n {10}", " "),
    (r"\b[0-9a-f]{12,16}\b", "ID"),
    // Timers decide who waits for whom, and which round succeeds.
    (r"\n +(refs/heads/main: waits up to|round [1-9]).*", ""),
    (r"\d+ signed entries", "N signed entries"),
    (r"in [\d.]+ s\.", "in N s."),
];

/// Returns an output without what differs between runs.
fn constant_part(output: &str) -> String {
    let mut text = output.to_owned();
    for (pattern, replacement) in VARYING {
        let pattern = Regex::new(pattern).unwrap();
        text = pattern.replace_all(&text, replacement).into_owned();
    }
    // The ids decide whether Alice's or Bob's change wins.
    let (first, rivals) = text.split_once("\n 8. ").expect("the demo has step 8");
    let winner = Regex::new(r"(alice|bob)\$|Retry .*").unwrap();
    format!("{first}\n 8. {}", winner.replace_all(rivals, "RIVAL"))
}

#[test]
#[ignore = "takes long"]
fn the_page_shows_what_the_demo_prints() {
    let place = TestDir::on_disk();
    let output = demo(place.path(), &[]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let printed = String::from_utf8(output.stdout).unwrap();

    let page = read(Path::new(PAGE));
    let (_, rest) = page.split_once("```text\n").unwrap();
    let (shown, _) = rest.split_once("```").unwrap();
    if constant_part(shown) == constant_part(&printed) {
        return;
    }
    assert!(
        std::env::var("INSTA_UPDATE").is_ok_and(|update| update == "always"),
        "{PAGE} is out of date:\n\
         INSTA_UPDATE=always cargo test --test program demo_page -- --ignored\n{printed}"
    );
    std::fs::write(root().join(PAGE), page.replace(shown, &printed)).unwrap();
}
