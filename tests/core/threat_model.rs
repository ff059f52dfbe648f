//! The tables of `docs/internals/threat-model.md`: every row names tests that exist, that check something,
//! and that CI runs; and it has one of the four outcomes.

use std::path::{Path, PathBuf};

/// What is wrong with a test that a row names: `crates/repository/src/repo/refs/list.rs::name`, from the project's root.
fn fault_of_test(root: &Path, test: &str) -> Option<&'static str> {
    let Some((file, name)) = test.split_once("::") else {
        return Some("names no file and function");
    };
    let text = std::fs::read_to_string(root.join(file)).unwrap_or_default();
    let Some(body) = body_of_test(&text, name) else {
        return Some("is not there, or runs only on demand");
    };
    // Most files of tests have no fixtures of their own.
    let subject = file
        .trim_start_matches("tests/program/")
        .trim_start_matches("tests/long/");
    let fixtures =
        std::fs::read_to_string(root.join("crates/testutils/src/fixtures").join(subject));
    if !checks(&(text + &fixtures.unwrap_or_default()), &body) {
        return Some("checks nothing");
    }
    None
}

/// The line of a function, and the attributes and comments above it.
fn place_of<'a>(lines: &[&'a str], name: &str) -> Option<(usize, Vec<&'a str>)> {
    let starts = format!("fn {name}(");
    let is_start = |line: &&str| line.trim_start_matches("pub ").starts_with(&starts);
    let line = lines
        .iter()
        .map(|line| line.trim())
        .position(|line| is_start(&line))?;
    let above = lines.iter().take(line).rev().map(|line| line.trim());
    // An attribute can have several lines, so only an empty line or another item ends them.
    let ends = |line: &&str| line.is_empty() || *line == "}" || line.contains("fn ");
    Some((line, above.take_while(|line| !ends(line)).collect()))
}

/// The body of a test that CI runs: marked as a test, or named to a macro that makes tests. `None`
/// if the text has no such test.
fn body_of_test(text: &str, name: &str) -> Option<String> {
    // CI runs ignored tests too, except for this module, which is the last one of its file.
    let in_ci = text.lines().take_while(|line| *line != "mod on_demand {");
    let lines: Vec<_> = in_ci.collect();
    let (line, above) = place_of(&lines, name)?;
    let is_named = |line: &&str| {
        let line = line.trim();
        line.trim_end_matches([',', ';']) == name
            || line.ends_with(&format!(", {name};"))
            || (line.contains("each_git!(") && line.contains(name))
    };
    let is_test = above.contains(&"#[test]") || lines.iter().any(is_named);
    if !is_test {
        return None;
    }
    let indent = lines
        .get(line)?
        .split("fn ")
        .next()?
        .trim_end_matches("pub ");
    let end = format!("{indent}}}");
    let body = lines.iter().skip(line + 1).take_while(|line| **line != end);
    Some(body.map(|line| format!("{line}\n")).collect())
}

/// Whether a body has an assertion, or calls a function of the text that has one.
fn checks(text: &str, body: &str) -> bool {
    let asserts = |body: &str| {
        [
            "assert",
            ".refused",
            ".accepted",
            ".no(",
            "unwrap()",
            "panic!",
        ]
        .iter()
        .any(|word| body.contains(word))
    };
    let names = text
        .split("fn ")
        .skip(1)
        .filter_map(|rest| rest.split(['(', '<']).next());
    let mut called = names.filter(|name| body.contains(&format!("{name}(")));
    let lines: Vec<_> = text.lines().collect();
    asserts(body)
        || called.any(|name| {
            let body = place_of(&lines, name).map(|(line, _)| {
                let body = lines.iter().skip(line + 1).take_while(|line| **line != "}");
                body.copied().collect::<String>()
            });
            body.is_some_and(|body| asserts(&body))
        })
}

/// What is wrong with a row of a table.
fn fault(root: &Path, row: &str) -> Option<String> {
    let cells: Vec<&str> = row.trim_matches('|').split(" | ").map(str::trim).collect();
    let [way, outcome, tests] = cells.as_slice() else {
        return Some("not three cells".to_owned());
    };
    let known = ["refused", "detected", "out of scope", "passes"]
        .iter()
        .any(|word| outcome.starts_with(word));
    if way.is_empty() || !known {
        return Some(format!(
            "the outcome {outcome:?} is none of refused, detected, passes, out of scope"
        ));
    }
    if outcome.contains("should") {
        return Some("an outcome that only should be".to_owned());
    }
    let named: Vec<&str> = tests.split('`').skip(1).step_by(2).collect();
    if named.is_empty() {
        return Some("no test is named".to_owned());
    }
    let mut faults = named
        .iter()
        .filter_map(|test| Some(format!("{test} {}", fault_of_test(root, test)?)));
    faults.next()
}

fn rows(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter(|line| {
        line.starts_with('|') && !line.starts_with("| ---") && !line.starts_with("| way")
    })
}

#[test]
fn every_row_names_an_existing_test() {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(root.join("docs/internals/threat-model.md")).unwrap();
    let faults: Vec<_> = rows(&text)
        .filter_map(|row| Some(format!("{}\n  {row}", fault(&root, row)?)))
        .collect();
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert!(rows(&text).count() >= 140, "the table has lost rows");
}

#[test]
fn a_test_that_ci_does_not_run_does_not_count() {
    assert!(body_of_test("/// Says why.\n#[test]\nfn x() {\n", "x").is_some());
    assert!(body_of_test("with_each_git!(x, y);\nfn y(git: &Git) {\n", "y").is_some());
    for text in [
        "fn x() {",
        "mod on_demand {\n#[test]\nfn x() {",
        "#[test]\nfn xy() {",
        "#[test]\nfn y() {}\nfn x() {",
    ] {
        assert_eq!(body_of_test(text, "x"), None, "{text}");
    }
    let text = "#[test]\nfn x() {\n    y();\n}\nfn y() {\n    assert!(true);\n}\n";
    assert!(checks(text, &body_of_test(text, "x").unwrap()));
    let emptied = text.replace("assert!(true)", "z()");
    assert!(!checks(&emptied, &body_of_test(&emptied, "x").unwrap()));
}

#[test]
fn a_bad_row_is_noticed() {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    let good = "`tests/core/threat_model.rs::a_bad_row_is_noticed`";
    assert_eq!(fault(&root, &format!("| x | refused | {good} |")), None);
    for row in [
        format!("| x | refused, it should be | {good} |"),
        format!("| x | ignored | {good} |"),
        "| x | refused | |".to_owned(),
        "| x | refused | `tests/core/threat_model.rs::no_such_test` |".to_owned(),
        "| x | refused | `tests/none.rs::x` |".to_owned(),
        "| x | refused |".to_owned(),
    ] {
        assert!(fault(&root, &row).is_some(), "{row}");
    }
}
