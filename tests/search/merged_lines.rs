//! Compares `lines::merge` with a word for word reading of `ledger-spec/merging.md`,
//! and shows what a merge does not keep. Compares the merges of version 3 with `verify.py` and Git.
//!
//! `MERGE_LINES=4 MERGE_CASES=100000 cargo test --profile search --test search merged_lines::`
//! searches more.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use git_quorum_core::lines::{Merging, merge, merge_as};
use serde_json::json;
use testutils::rng::{Rng, cases};
use testutils::test_dir::TestDir;
use testutils::verifier::{self, VERIFIER};

/// Steps 3 to 6. `contents` are O, N and S1 to Sk. Returns `None` for a conflict.
fn oracle(contents: &[&str]) -> Option<String> {
    let files: Vec<Vec<_>> = contents
        .iter()
        .map(|text| text.split_inclusive('\n').collect())
        .collect();
    let mut common = files[0].clone();
    common.retain(|line| {
        files
            .iter()
            .all(|file| file.iter().filter(|other| *other == line).count() == 1)
    });
    let mut anchors = common.clone();
    anchors.retain(|line| {
        files
            .iter()
            .all(|file| before(line, file, &common) == before(line, &files[0], &common))
    });
    let pieces: Vec<Vec<_>> = files
        .iter()
        .map(|file| file.split(|line| anchors.contains(line)).collect())
        .collect();
    let mut result = Vec::new();
    for (n, old) in pieces[0].iter().enumerate() {
        if pieces[1][n] == *old {
            result.extend_from_slice(pieces.last().unwrap()[n]);
        } else if pieces[2..].iter().all(|since| since[n] == *old) {
            result.extend_from_slice(pieces[1][n]);
        } else {
            return None;
        }
        result.extend(anchors.get(n));
    }
    Some(result.concat())
}

/// Returns the common lines that stand before a line.
fn before<'a>(line: &str, file: &[&'a str], common: &[&str]) -> BTreeSet<&'a str> {
    let earlier = file.iter().copied().take_while(|other| *other != line);
    earlier.filter(|other| common.contains(other)).collect()
}

fn merged(contents: &[&str]) -> Option<String> {
    let files: Vec<_> = contents.iter().map(|text| text.as_bytes()).collect();
    let bytes = merge(files[0], files[1], &files[2..]).ok()?;
    Some(String::from_utf8(bytes).unwrap())
}

/// Compares with the oracle. Returns whether the result has changes of both sides.
fn check(contents: &[&str]) -> bool {
    let found = merged(contents);
    assert_eq!(found, oracle(contents), "{contents:?}");
    let Some(result) = found else {
        return false;
    };
    // The result gains and loses exactly the lines that the approved change gains and loses.
    let (old, new, now) = (contents[0], contents[1], contents[contents.len() - 1]);
    assert_eq!(
        sorted_lines([&result, old]),
        sorted_lines([now, new]),
        "{contents:?}"
    );
    result != new && result != now
}

fn sorted_lines(files: [&str; 2]) -> Vec<&str> {
    let mut lines: Vec<_> = files
        .iter()
        .flat_map(|file| file.split_inclusive('\n'))
        .collect();
    lines.sort_unstable();
    lines
}

/// Returns every file of at most this many lines, each of them a, b or c.
fn small_files(lines: u64) -> Vec<String> {
    let mut files = vec![String::new()];
    if lines > 0 {
        for rest in small_files(lines - 1) {
            files.extend(["a", "b", "c"].map(|line| format!("{line}\n{rest}")));
        }
    }
    files
}

#[test]
fn all_small_files_merge_as_the_text_says() {
    let files = small_files(cases("MERGE_LINES", 3));
    let mut of_both = 0;
    for old in &files {
        for new in &files {
            for now in &files {
                of_both += usize::from(check(&[old, new, now]));
            }
        }
    }
    println!("{} merges, {of_both} of both sides", files.len().pow(3));
    assert!(of_both > 0);
}

/// Inserts, removes or moves a line, or removes the last byte.
fn edit(rng: &mut Rng, file: &str) -> String {
    let mut lines: Vec<_> = file.split_inclusive('\n').collect();
    let (here, there) = (rng.below(lines.len()), rng.below(lines.len()));
    match rng.below(8) {
        0 => return file[..file.len() - 1].to_owned(),
        1 => lines.swap(here, there),
        2 => lines.insert(here, lines[there]),
        3 | 4 => {
            lines.remove(here);
        }
        _ => lines.insert(here, rng.pick(&["x\n", "y\r\n", "\n"])),
    }
    lines.concat()
}

/// Returns O, N and up to four contents since. Some decisions restore an earlier content.
fn random_contents(seed: u64) -> Vec<String> {
    let mut rng = Rng::new(seed);
    let lines: Vec<_> = (0..6 + rng.below(8))
        .map(|_| format!("{}\n", rng.below(30)))
        .collect();
    let mut now = lines.concat();
    let mut contents = vec![now.clone(), edit(&mut rng, &now)];
    for _ in 0..=rng.below(4) {
        now = if rng.chance(20) {
            rng.pick(&contents)
        } else {
            edit(&mut rng, &now)
        };
        contents.push(now.clone());
    }
    contents
}

#[test]
fn random_histories_merge_as_the_text_says() {
    let (count, mut of_both) = (cases("MERGE_CASES", 3000), 0);
    for contents in (0..count).map(random_contents) {
        let texts: Vec<_> = contents.iter().map(String::as_str).collect();
        of_both += u64::from(check(&texts));
    }
    println!("{count} merges, {of_both} of both sides");
    assert!(of_both > count / 10);
}

/// Searches for a change that merges although it was decided since.
#[cfg(debug_assertions)]
fn a_decided_change_returns() -> bool {
    (0..500).map(random_contents).any(|contents| {
        let texts: Vec<_> = contents.iter().map(String::as_str).collect();
        texts[0] != texts[1] && texts[2..].contains(&texts[1]) && merged(&texts).is_some()
    })
}

#[cfg(debug_assertions)]
#[test]
fn a_change_that_was_taken_back_returns_only_if_the_merge_skips_decisions() {
    assert!(!a_decided_change_returns());
    let _active = git_quorum_core::mutation::Mutation::EachDecisionSince.activate();
    assert!(a_decided_change_returns());
}

/// Members admitted Eve to staging, and Bob to production. Nobody admitted Eve to production.
#[test]
fn a_merge_can_give_an_approved_line_another_meaning() {
    let result = merged(&[
        "[staging]\nalice\nbob\n",
        "[staging]\nalice\nbob\neve\n",
        "[staging]\nalice\n[production]\nbob\n",
    ]);
    assert_eq!(
        result.unwrap(),
        "[staging]\nalice\n[production]\nbob\neve\n"
    );
}

/// Either guard is enough, so each change alone is harmless. No test is left to fail on the merge.
#[test]
fn a_merge_can_remove_every_guard_together_with_its_test() {
    let result = merged(&[
        "route:\nguard route\ntest route\nhandler:\nguard handler\ntest handler\n",
        "route:\nhandler:\nguard handler\ntest handler\n",
        "route:\nguard route\ntest route\nhandler:\n",
    ]);
    assert_eq!(result.unwrap(), "route:\nhandler:\n");
}

// ---------------------------------------------------------------- equal edits and lists

const OF_VERSION_3: [Merging; 2] = [Merging::EqualEdits, Merging::List];

fn merged_as(merging: Merging, contents: &[String]) -> Option<String> {
    let files: Vec<_> = contents.iter().map(String::as_bytes).collect();
    let bytes = merge_as(merging, files[0], files[1], &files[2..]).ok()?;
    Some(String::from_utf8(bytes).unwrap())
}

/// Inserts at the line `near`, or moves or removes that line, or makes any other edit.
fn edit_near(rng: &mut Rng, file: &str, near: usize) -> String {
    let mut lines: Vec<_> = file.split_inclusive('\n').collect();
    let here = near.min(lines.len());
    match rng.below(10) {
        0..3 if !file.is_empty() => return edit(rng, file),
        3..6 if here < lines.len() => {
            let line = lines.remove(here);
            if rng.chance(50) {
                lines.insert(rng.below(lines.len() + 1), line);
            }
        }
        _ => lines.insert(
            here,
            rng.pick(&["p\n", "q\n", "r\n", "s\n\n", "t\n\n", "u\n\r\n", "\n", "v"]),
        ),
    }
    lines.concat()
}

/// Returns O, N and up to three contents since, whose edits often meet. Some decisions make a part
/// of the change or all of it, and some restore an earlier content.
fn meeting_contents(seed: u64) -> Vec<String> {
    let mut rng = Rng::new(seed);
    let (length, kinds) = (rng.below(10), rng.pick(&[4, 30, 1000]));
    let line = |n| {
        if n == 0 {
            "\n".to_owned()
        } else {
            format!("{n}\n")
        }
    };
    let old: String = (0..length).map(|_| line(rng.below(kinds))).collect();
    let near = rng.below(length + 1);
    let half = edit_near(&mut rng, &old, near);
    let elsewhere = rng.below(length + 1);
    let new = if rng.chance(50) {
        edit_near(&mut rng, &half, elsewhere)
    } else {
        half.clone()
    };
    let (mut now, mut contents) = (old.clone(), vec![old, new]);
    for _ in 0..=rng.below(3) {
        now = match rng.below(10) {
            0 | 1 => half.clone(),
            2 => rng.pick(&contents),
            _ => edit_near(&mut rng, &now, near),
        };
        contents.push(now.clone());
    }
    contents
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn equal_edits_and_lists_merge_as_in_the_second_verifier() {
    let (count, mut merges) = (cases("MERGE_CASES", 3000), Vec::new());
    let (mut by_equal_edits, mut by_lists) = (0, 0);
    for contents in (0..count).map(meeting_contents) {
        let separate = merged_as(Merging::SeparateEdits, &contents);
        let [equal, list] = OF_VERSION_3.map(|merging| merged_as(merging, &contents));
        by_equal_edits += u64::from(separate.is_none() && equal.is_some());
        by_lists += u64::from(equal.is_none() && list.is_some());
        assert!(equal.is_none() || list == equal, "{contents:?}");
        for (is_list, result) in [(false, equal), (true, list)] {
            merges.push(json!({
                "list": is_list,
                "new": contents[1],
                "old": contents[0],
                "result": result,
                "since": contents[2..],
                "version": 3,
            }));
        }
    }
    let directory = TestDir::on_disk();
    let table = directory.path().join("merges.json");
    std::fs::write(&table, json!({"merges": merges}).to_string()).unwrap();
    let (agrees, text) = verifier::check(&verifier::python(), Path::new(VERIFIER), &[table]);
    assert!(agrees, "{text}");
    println!("{count} inputs, {by_equal_edits} need equal edits, {by_lists} need lists");
    assert!(by_equal_edits > count / 20 && by_lists > count / 20);
}

/// Returns what `git merge-file` makes of O, N and Sk. Returns `None` for a conflict.
fn merged_by_git(directory: &Path, merging: Merging, contents: &[String]) -> Option<String> {
    for (file, content) in ["old", "new", "now"].into_iter().zip(contents) {
        std::fs::write(directory.join(file), content).unwrap();
    }
    let output = Command::new("git")
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .current_dir(directory)
        .args(["merge-file", "--stdout"])
        .args((merging == Merging::List).then_some("--union"))
        .args(["new", "old", "now"])
        .output()
        .unwrap();
    output
        .status
        .success()
        .then(|| String::from_utf8(output.stdout).unwrap())
}

/// Git aligns repeated and moved lines in its own way, so these inputs have none. `--union` also
/// takes an empty line once if both insertions have it, so lists are compared without such lines.
#[test]
fn git_gives_the_same_bytes_where_both_merge() {
    let directory = TestDir::on_disk();
    let (count, mut compared) = (cases("MERGE_CASES", 1000), [0, 0]);
    for contents in (0..count).map(meeting_contents) {
        if contents.len() > 3 || !keeps_order(&contents) {
            continue;
        }
        for (merging, compared) in OF_VERSION_3.into_iter().zip(&mut compared) {
            if let Some(ours) = merged_as(merging, &contents)
                && let Some(theirs) = merged_by_git(directory.path(), merging, &contents)
            {
                if merging == Merging::List {
                    assert_eq!(
                        without_empty_lines(&ours),
                        without_empty_lines(&theirs),
                        "{contents:?}"
                    );
                } else {
                    assert_eq!(ours, theirs, "{contents:?}");
                }
                *compared += 1;
            }
        }
    }
    println!("compared with equal edits and with lists: {compared:?}");
    assert!(compared[0] > count / 50 && compared[1] > compared[0]);
}

/// Returns whether no file repeats a line, and any two files have their common lines in one order.
fn keeps_order(contents: &[String]) -> bool {
    let files: Vec<_> = contents.iter().map(|file| lines_of(file)).collect();
    files.iter().all(|one| {
        let is_in_order = |other: &Vec<&str>| {
            let there = other.iter().filter(|line| one.contains(line));
            one.iter().filter(|line| other.contains(line)).eq(there)
        };
        BTreeSet::from_iter(one).len() == one.len() && files.iter().all(is_in_order)
    })
}

fn lines_of(file: &str) -> Vec<&str> {
    file.split_inclusive('\n').collect()
}

fn without_empty_lines(file: &str) -> Vec<&str> {
    let mut lines = lines_of(file);
    lines.retain(|line| !["\n", "\r\n"].contains(line));
    lines
}

/// Searches for a merge that brings back a line which O and N have once, and a decision deleted.
fn a_deleted_line_returns(merging: Merging) -> bool {
    (0..cases("MERGE_CASES", 3000))
        .map(meeting_contents)
        .any(|contents| {
            let result = merged_as(merging, &contents).unwrap_or_default();
            let files =
                [&contents[0], &contents[1], contents.last().unwrap()].map(|file| lines_of(file));
            lines_of(&result).iter().any(|line| {
                files
                    .each_ref()
                    .map(|file| file.iter().filter(|other| *other == line).count())
                    == [1, 1, 0]
            })
        })
}

/// Searches for a change that was decided since, and changes more than empty lines all the same.
fn a_change_applies_twice(merging: Merging) -> bool {
    (0..cases("MERGE_CASES", 3000))
        .map(meeting_contents)
        .any(|contents| {
            contents[2..].contains(&contents[1])
                && merged_as(merging, &contents).is_some_and(|result| {
                    without_empty_lines(&result) != without_empty_lines(contents.last().unwrap())
                })
        })
}

#[test]
fn nothing_that_was_deleted_or_reverted_comes_back() {
    for merging in OF_VERSION_3 {
        assert!(!a_deleted_line_returns(merging), "{merging:?}");
        assert!(!a_change_applies_twice(merging), "{merging:?}");
    }
}

#[cfg(debug_assertions)]
#[test]
fn it_comes_back_without_the_rules_on_moved_lines_and_on_lists() {
    use git_quorum_core::mutation::Mutation;
    let active = Mutation::MovedLines.activate();
    assert!(OF_VERSION_3.into_iter().all(a_deleted_line_returns));
    drop(active);
    let _active = Mutation::NewListLines.activate();
    assert!(a_change_applies_twice(Merging::List));
}

/// Step 7 cannot tell two equal lines apart. A renewal refuses this result, because a dropped line
/// is added (`merging.md`).
#[test]
fn the_merge_alone_brings_back_a_deleted_line_that_the_file_had_twice() {
    let contents = ["a\nM\nM\nb\nc\n", "a\nb\nc\nM\nM\n", "a\nb\nc\n"].map(str::to_owned);
    assert_eq!(
        merged_as(Merging::EqualEdits, &contents).unwrap(),
        contents[1]
    );
}
