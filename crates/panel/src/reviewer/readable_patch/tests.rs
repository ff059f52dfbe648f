use git_quorum_repository::repo::objects::patch::Pathspecs;
use git_quorum_repository::repo::testing::{Sandbox, lfs_pointer};

use super::*;

const LIMIT: usize = 20_000;

type Files<'a> = &'a [(&'a str, &'a str)];

fn patch(base: Files<'_>, change: Files<'_>) -> RunResult<ReadablePatch> {
    let sandbox = Sandbox::new();
    let repo = sandbox.bare("r");
    let from = sandbox.commit_text(&repo, &[], base);
    let to = sandbox.commit_text(&repo, &[from], change);
    let patch = repo.patch(Some(from), Some(to), Pathspecs::default())?;
    ReadablePatch::of(
        &repo.objects()?,
        Some(from),
        Some(from),
        patch.files(),
        LIMIT,
    )
}

fn notebook(source: &str, output: &str) -> String {
    let cell = serde_json::json!({ "source": [source], "outputs": [{ "data": output }] });
    serde_json::json!({ "cells": [cell] }).to_string()
}

#[test]
fn a_binary_file_appears_by_name_size_and_digest() {
    let old = "\0\x01".repeat(LIMIT);
    let new = "\0\x02".repeat(LIMIT);
    let base = [("a.gz", &*old), ("shrinks.bin", &old)];
    let change = [("a.gz", &*new), ("b.SQLITE", &new), ("shrinks.bin", "text")];
    let patch = patch(&base, &change).unwrap();
    assert_eq!(
        patch.not_read,
        ["a.gz (binary file)", "b.SQLITE (binary file)"]
    );
    assert!(patch.text.contains("new: 40000 bytes, SHA-256 "));
    assert!(patch.text.contains("\n+text\n") && patch.text.len() < 2000);
}

#[test]
fn neither_nul_bytes_nor_the_attributes_of_a_change_hide_code() {
    let padded = format!("/*{}*/\nevil();\n", "\0".repeat(600));
    let pointer = lfs_pointer() + "evil();\n";
    let marks = (".gitattributes", "* binary linguist-generated\n");
    for file in [
        ("a.js", &*padded),
        ("Makefile", &padded),
        ("a.gz/code", &padded),
        ("a.unknown", &padded),
        ("a.gz", "\0\nevil();\n"),
        ("a.ipynb", "evil();\n"),
        ("a.sh", &pointer),
    ] {
        let patch = patch(&[("f", "")], &[marks, file]).unwrap();
        assert!(patch.text.contains("\n+evil();\n"), "{}", file.0);
    }
}

#[test]
fn unread_content_is_shown_when_it_gets_the_name_of_code() {
    let padded = format!("/*{}*/\nevil();\n", "\0".repeat(600));
    for (name, content) in [("a.gz", padded), ("a.ipynb", notebook("1", "evil();"))] {
        let patch = patch(&[(name, &content)], &[("a.js", &content)]).unwrap();
        assert!(patch.text.contains("rename from") && patch.text.contains("evil();"));
        assert!(patch.not_read.is_empty());
    }
}

#[test]
fn a_file_in_git_lfs_counts_as_not_read() {
    let table = "1,2\n".repeat(LIMIT);
    let patch = patch(&[("a.csv", &table)], &[("a.csv", &lfs_pointer())]).unwrap();
    assert_eq!(patch.not_read, ["a.csv (file in Git LFS)"]);
    assert!(patch.text.contains("\n+size 900000\n"));
}

#[test]
fn a_notebook_shows_its_code_and_not_its_outputs() {
    let old = notebook("plot(1)", &"A".repeat(LIMIT));
    let new = notebook("plot(2)", &"B".repeat(LIMIT));
    let change = [("a.ipynb", &*new), ("b.ipynb", &new)];
    let patch = patch(&[("a.ipynb", &old)], &change).unwrap();
    let expected = ["a.ipynb (notebook outputs)", "b.ipynb (notebook outputs)"];
    assert_eq!(patch.not_read, expected);
    assert!(patch.text.contains("\n+++ b/a.ipynb\n") && !patch.text.contains("BBB"));
    assert!(
        patch
            .text
            .contains("-        \"plot(1)\"\n+        \"plot(2)\"\n")
    );
}

#[test]
fn unread_outputs_are_shown_when_their_notebook_stops_being_plain_json() {
    let lines = "\"\",\n".repeat(10);
    let old = format!("{{\"cells\": [{{\"outputs\":\n[{lines}\"evil()\"]}}]}}\n");
    let new = old.replace("\"outputs\"", "\"x\": NaN, \"source\"");
    let patch = patch(&[("a.ipynb", &old)], &[("a.ipynb", &new)]).unwrap();
    assert!(patch.text.contains("\n+\"evil()\""), "{}", patch.text);
    assert!(patch.not_read.is_empty());
}

#[test]
fn a_notebook_with_too_many_values_is_not_parsed() {
    for (count, is_parsed) in [(1000, true), (600_000, false)] {
        let values = "0,".repeat(count);
        let text = format!(r#"{{"cells": [], "metadata": [{values}0]}}"#);
        assert_eq!(Notebook::parse(text.as_bytes()).is_some(), is_parsed);
    }
}

#[test]
fn removed_files_that_do_not_fit_appear_by_name_and_size() {
    let plan = "step\n".repeat(LIMIT);
    let base = [("a-plan", &*plan), ("test", "assert\n")];
    let patch = patch(&base, &[("code", "new\n")]).unwrap();
    assert_eq!(patch.not_read, ["a-plan (removed file)"]);
    assert!(
        patch
            .text
            .starts_with("Not shown: removed file a-plan, 100000 bytes\n")
    );
    assert!(patch.text.contains("\n-assert\n") && patch.text.contains("\n+new\n"));
}

#[test]
fn many_small_removed_files_fill_the_limit_and_do_not_exceed_it() {
    let text = "line\n".repeat(40);
    let names = Vec::from_iter((0..300).map(|number| format!("vendor/{number}")));
    let base = Vec::from_iter(names.iter().map(|it| (it.as_str(), text.as_str())));
    let patch = patch(&base, &[("f", "")]).unwrap();
    assert!((LIMIT - 500..=LIMIT).contains(&patch.text.len()));
    let shown = patch.text.matches("deleted file mode").count();
    assert_eq!(shown + patch.not_read.len(), 300);
}

#[test]
fn too_large_names_the_largest_files_and_a_cure_that_works() {
    let texts = [30, 50, 40].map(|kilobytes| "12345678\n".repeat(kilobytes * 100));
    let change = [
        ("code", "small\n"),
        ("po/da.po", &*texts[0]),
        ("po/de.po", &texts[1]),
        ("po/fr.po", &texts[2]),
    ];
    let cause = patch(&[("f", "")], &change).err().unwrap().cause;
    let largest = "limit is 20 kB. Largest: po/de.po (51 kB), po/fr.po (41 kB), po/da.po (31 kB).";
    assert!(cause.contains(largest) && cause.ends_with(CURE), "{cause}");

    let marks = [(".gitattributes", "*.po linguist-generated\n")];
    let patch = patch(&marks, &[&marks[..], &change].concat()).unwrap();
    assert_eq!(patch.not_read.len(), 3);
}

#[test]
fn a_status_has_room_for_the_cure_after_long_paths() {
    let text = "line\n".repeat(LIMIT);
    let names = ["a", "b", "c"].map(|name| format!("{}/{name}.po", "deep".repeat(40)));
    let change = Vec::from_iter(names.iter().map(|it| (it.as_str(), text.as_str())));
    let cause = patch(&[("f", "")], &change).err().unwrap().cause;
    assert!(
        cause.contains("deep/a.po") && cause.chars().count() <= 450,
        "{cause}"
    );
}
