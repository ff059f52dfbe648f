//! Compares `lines::merge` with a word for word reading of `ledger-spec/version-2.md`, section 3,
//! and shows what a merge does not keep.
//!
//! `MERGE_LINES=4 MERGE_CASES=100000 cargo test --profile search --test search merged_lines::`
//! searches more.

use std::collections::BTreeSet;

use git_quorum::lines::merge;

use crate::rng::{Rng, cases};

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
    let _active = git_quorum::mutation::Mutation::EachDecisionSince.activate();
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
