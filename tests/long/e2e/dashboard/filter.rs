//! The audit report of a small team: its filter in a real browser, and its table in the other formats.

use serde_json::{Value, json};
use testutils::fixtures::team::app;
use testutils::world::{Seat, id};

use super::tab::Tab;

const QUOTED: &str = "Say \"hi\", twice";

/// Ann adds Ben. Three changes land together, one is rejected, one lands by an override, and one
/// bypasses the rule. Returns her clone.
fn history() -> Seat {
    let her = app();
    her.works("git quorum team new box --approver ann --author coder --approvals 1 --override ann --check true --no-passphrase");
    let coder = her.at(her.world.path("app-coder"));
    let work =
        || her.works("for round in 1 2 3; do git -C ../app-box quorum team watch --once; done");
    let offer = |file: &str, title: &str| {
        coder.works(&format!(
            "git fetch -q && git switch -q --no-track -c {file} origin/main && touch {file} && git add {file}"
        ));
        coder.git(&["commit", "-qm", title]);
        id(&coder.ok(&["propose"]))
    };
    let key = her.world.key("ben");
    her.works(&format!(
        "git quorum charter add-member ben={}.pub --approver --as ann -m 'Add ben'",
        key.display()
    ));
    work();
    let as_ben = |verb: &str, change: &str| {
        her.ok(&[
            verb,
            change,
            "-m",
            "Read.",
            "--as",
            "ben",
            "--key",
            key.to_str().unwrap(),
        ]);
    };
    for change in ["a", "b", "c"].map(|file| offer(file, &format!("Add {file}"))) {
        as_ben("approve", &change);
    }
    work();
    as_ben("reject", &offer("d", "Add d"));
    her.ok(&["approve", &offer("e", QUOTED), "--as", "ann"]);
    work();
    her.works(
        "git fetch -q && git switch -q --no-track -c fix origin/main && touch fix && git add fix && git commit -qm Hotfix \
         && git quorum propose --as ann --override -m 'The site is down.'",
    );
    work();
    her.works(
        "git fetch -q && git switch -q --no-track -c slip origin/main && git commit -q --allow-empty -m Slip \
         && git push -q --no-verify origin HEAD:main",
    );
    coder.works("git fetch -q && git switch -q --no-track -c next origin/main && touch next && git add next && git commit -qm Next");
    let next = id(&coder.ok(&["propose", "--ratify"]));
    her.ok(&["approve", &next, "--as", "ann", "-m", "It was harmless."]);
    work();
    her.sync();
    her
}

#[test]
#[cfg_attr(not(has_chromium), ignore = "needs chromium")]
fn each_value_of_each_column_finds_exactly_the_rows_that_have_it() {
    let her = history();
    let file = her.world.path("audit.html");
    std::fs::write(&file, her.run(&["audit", "--format=html"]).out).unwrap();
    let mut tab = Tab::new();
    tab.open(&format!("file://{}", file.display()));
    let shown = "[...document.querySelectorAll('[data-kind]:not([hidden])')].map((row) => Object.fromEntries(
        [...row.rows[0].cells].map((cell, index) => [row.parentNode.tHead.rows[0].cells[index].textContent, cell.textContent])))";
    let mut filter = |query: &str| {
        let rows = tab.eval(&format!(
            "q.value = {}; q.dispatchEvent(new Event('input')); {shown}",
            json!(query)
        ));
        rows.as_array().unwrap().clone()
    };
    let all = filter("");
    assert_eq!(all.len(), 8, "{all:?}");
    for (column, value) in all.iter().flat_map(|row| row.as_object().unwrap()) {
        let query = format!("{column} {}", value.as_str().unwrap());
        let expected = Vec::from_iter(all.iter().filter(|row| row[column] == *value).cloned());
        assert!(value == "" || filter(&query) == expected, "{query}");
    }
    let titles = |rows: Vec<Value>| Vec::from_iter(rows.iter().map(|row| row["Change"].clone()));
    assert_eq!(filter("approved by ben").len(), 3);
    assert_eq!(titles(filter("main, approved by ann, twice")), [QUOTED]);
    assert_eq!(titles(filter("rejected")), ["Add d"]);
    assert_eq!(titles(filter("bypass")), ["Slip"]);
    assert_eq!(filter(all[1]["Commit"].as_str().unwrap()), all[1..2]);
}

#[test]
fn each_row_has_its_true_title_its_commit_on_main_and_only_its_own_exceptions() {
    let her = history();
    let text = her.run(&["audit"]).out;
    for words in [
        &format!("  {QUOTED}  "),
        "  Hotfix  ",
        "\"It was harmless.\"",
        "from ann for 3 of 7 changes",
    ] {
        assert!(text.contains(words), "{words}: {text}");
    }
    let csv = her.works("git quorum audit --format=csv");
    let row = |title: &str| {
        csv.lines()
            .find(|line| line.contains(&format!("main\",\"{title}\"")))
            .unwrap()
    };
    let commits = her.git(&["log", "--format=%H %s", "origin/main"]);
    for (commit, title) in commits
        .lines()
        .take(7)
        .filter_map(|line| line.split_once(' '))
    {
        assert!(
            row(&title.replace('"', "\"\"")).contains(commit),
            "{title}: {csv}"
        );
    }
    assert!(csv.contains("\"batch\"\r\n"), "{csv}");
    assert_eq!(row("Slip").matches("\"bypass\"").count(), 2, "{csv}");
    assert!(!row("Next").contains("unexplained-start"), "{csv}");
    let hiring = csv.lines().nth(1).unwrap();
    assert!(
        hiring.contains("Add ben") && !hiring.contains("own-domain-only"),
        "{csv}"
    );
    her.no(
        2,
        "USAGE",
        &["audit", "--from", "2027-02-01", "--to", "2027-01-01"],
    );
}
