//! Tests patches of real repositories. `git apply` is the oracle.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use super::*;
use crate::repo::objects::database::MAX_BYTES;
use crate::repo::testing::{Dice, File, Sandbox};
use crate::repo::{Repo, RepoError};

/// Files by path, each with its mode and content.
type Files = BTreeMap<Vec<u8>, (&'static str, Vec<u8>)>;

/// Names that need quoting, or that look alike after careless quoting.
const NAMES: [&[u8]; 12] = [
    b"a",
    b"a ",
    b"a b/c",
    b"a/b",
    b"-\"\\*",
    b"\xff",
    b"\xfe",
    b"\\377",
    b"l\n\t\r",
    "é\u{202e}".as_bytes(),
    "a\u{a0}".as_bytes(),
    b".gitattributes",
];

/// Contents that look alike after careless escaping, or that look like a patch.
const CONTENTS: [&[u8]; 16] = [
    b"",
    b"\n",
    b"x",
    b"x\n",
    b"x\r\n",
    b"x\\u{d}\n",
    b"x\0\n",
    b"\xff\n",
    b"\xfe\n",
    b"\\xff\n",
    b"\xff\xff\n",
    b"\xff\\xff\n",
    "\u{fffd}\n".as_bytes(),
    "x\u{202e}\n".as_bytes(),
    b"* -diff\n",
    b"-- a/a\n++ b/a\n@@ -1 +1 @@\n\\ No newline at end of file\n",
];

struct Bench {
    sandbox: Sandbox,
    repo: Repo,
}

impl Bench {
    fn new() -> Self {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        Self { sandbox, repo }
    }

    fn commit(&self, files: &[File<'_>]) -> Oid {
        self.sandbox.commit(&self.repo, &[], files)
    }

    fn texts(&self, parents: &[Oid], files: &[(&str, &str)]) -> Oid {
        self.sandbox.commit_text(&self.repo, parents, files)
    }

    fn commit_all(&self, files: &Files) -> Oid {
        let list = files
            .iter()
            .map(|(path, (mode, it))| (&path[..], *mode, &it[..]));
        self.commit(&list.collect::<Vec<_>>())
    }

    fn patch(&self, old: Oid, new: Oid) -> Patch {
        self.repo
            .patch(Some(old), Some(new), Pathspecs::default())
            .unwrap()
    }

    fn git(&self, args: &[&str]) -> String {
        self.sandbox.git(self.repo.work_dir(), args)
    }

    /// Returns the tree that `git apply` makes of a commit and a patch.
    fn apply(&self, base: Oid, raw: &[u8]) -> Oid {
        self.git(&["read-tree", &base.to_string()]);
        let args = ["apply", "--cached", "--allow-empty"];
        self.sandbox.git_bytes(self.repo.work_dir(), &args, raw);
        self.git(&["write-tree"]).parse().unwrap()
    }

    /// Returns the patch between two versions, each given by its base and its commit.
    fn revision(&self, older: [Oid; 2], newer: [Oid; 2]) -> String {
        let [older, newer] = [older, newer].map(|[from, to]| Span {
            from: Some(from),
            to: Some(to),
        });
        whole(
            &self
                .repo
                .patch_of_revision(older, newer, |_| true, Pathspecs::default())
                .unwrap(),
        )
    }
}

fn whole(patch: &Patch) -> String {
    patch.text(TextOptions::up_to(usize::MAX)).unwrap().text
}

fn numbered(word: &str, count: usize) -> String {
    (0..count)
        .map(|number| format!("{word} {number}\n"))
        .collect()
}

fn binary(seed: u8) -> Vec<u8> {
    (0..=255).cycle().take(1000).chain([seed]).collect()
}

fn random_file(dice: &mut Dice) -> (&'static str, Vec<u8>) {
    let small = CONTENTS[dice.roll(CONTENTS.len())];
    match dice.roll(8) {
        0 => ("160000", format!("{:040x}", 1 + dice.roll(2)).into()),
        1 => ("120000", [b"x", b"y"][dice.roll(2)].into()),
        2 => ("100644", binary(dice.roll(2) as u8)),
        3 => ("100644", [numbered("line", 20).as_bytes(), small].concat()),
        4 => ("100755", small.into()),
        _ => ("100644", small.into()),
    }
}

/// Writes, removes or renames a file. A rename may also change the content.
fn edit(files: &mut Files, dice: &mut Dice) {
    let name = NAMES[dice.roll(NAMES.len())];
    let mut file = random_file(dice);
    if dice.roll(2) == 0
        && let Some(old) = files.keys().nth(dice.roll(files.len().max(1))).cloned()
    {
        file = files.remove(&old).unwrap();
        match dice.roll(3) {
            0 => return,
            1 if file.0 == "100644" => file.1.push(b'z'),
            _ => {}
        }
    }
    let is_below = |path: &[u8], top: &[u8]| path.starts_with(&[top, b"/"].concat());
    files.retain(|other, _| !is_below(other, name) && !is_below(name, other));
    files.insert(name.to_vec(), file);
}

#[test]
fn different_trees_give_different_patches_and_each_patch_gives_its_tree() {
    let bench = Bench::new();
    let objects = bench.repo.objects().unwrap();
    let seeds = std::env::var("PATCH_CASES").map_or(10, |count| count.parse().unwrap());
    for seed in 0..seeds {
        let mut dice = Dice(seed);
        let mut files = Files::new();
        for _ in 0..20 {
            edit(&mut files, &mut dice);
        }
        let base = bench.commit_all(&files);
        let mut trees = BTreeMap::from([(String::new(), objects.tree_of(base).unwrap())]);
        for case in 0..16 {
            let mut edited = files.clone();
            for _ in 0..[1, 1, 3, 9][case % 4] {
                edit(&mut edited, &mut dice);
            }
            let commit = bench.commit_all(&edited);
            let (patch, tree) = (bench.patch(base, commit), objects.tree_of(commit).unwrap());
            let text = whole(&patch);
            let applied = bench.apply(base, &patch.raw().unwrap());
            assert_eq!(applied, tree, "seed {seed}:\n{text}");
            assert_eq!(
                *trees.entry(as_read(&text)).or_insert(tree),
                tree,
                "seed {seed}"
            );
        }
    }
}

/// Returns what a reader sees, without the ids of blobs, which tell a reader nothing.
fn as_read(text: &str) -> String {
    let lines = text
        .split_terminator('\n')
        .filter(|line| !line.starts_with("index "));
    lines.map(|line| visible(line) + "\n").collect()
}

#[test]
fn files_that_look_alike_give_different_patches() {
    let bench = Bench::new();
    let base = bench.commit(&[(b"f", "100644", b"old\n")]);
    let (one, other) = (binary(1), binary(2));
    let contents = CONTENTS.into_iter().chain([&one[..], &other]);
    let by_content = contents.map(|content| (&b"f"[..], "100644", content));
    let by_name = NAMES.map(|name| (name, "100644", &b"old\n"[..]));
    let by_mode = ["100755", "120000"].map(|mode| (&b"f"[..], mode, &b"old\n"[..]));
    let mut seen = BTreeMap::new();
    for file in by_content.chain(by_name).chain(by_mode) {
        let text = as_read(&whole(&bench.patch(base, bench.commit(&[file]))));
        assert_eq!(seen.insert(text.clone(), file), None, "{text}");
    }
}

#[test]
fn no_attribute_and_no_setting_changes_a_patch() {
    let bench = Bench::new();
    let (rules, moved) = (b"* -diff\nf diff=hide\n", numbered("line", 20));
    let modules = b"[submodule \"s\"]\npath = s\nurl = x\nignore = all\n";
    let [old, new] = [("1", "a"), ("2", "b")].map(|(digit, name)| {
        bench.commit(&[
            (b".gitattributes", "100644", rules),
            (b".gitmodules", "100644", modules),
            (b"f", "100644", format!("line {digit}\n").as_bytes()),
            (b"g", "100644", digit.as_bytes()),
            (b"s", "160000", digit.repeat(40).as_bytes()),
            (
                name.as_bytes(),
                "100644",
                (moved.clone() + digit).as_bytes(),
            ),
        ])
    });
    let before = whole(&bench.patch(old, new));
    for line in [
        "+line 2\n",
        "+2\n",
        "+Subproject commit 2222",
        "rename to b\n",
    ] {
        assert!(before.contains(line), "{line}: {before}");
    }
    bench.git(&["reset", "--quiet", "--hard", &new.to_string()]);
    std::fs::create_dir_all(bench.repo.git_dir().join("info")).unwrap();
    std::fs::write(bench.repo.git_dir().join("info/attributes"), rules).unwrap();
    std::fs::write(bench.sandbox.path().join("home/attributes"), rules).unwrap();
    for (key, value) in [
        ("core.attributesFile", "~/attributes"),
        ("core.abbrev", "4"),
        ("core.bigFileThreshold", "1"),
        ("core.fileMode", "false"),
        ("diff.hide.textconv", "true"),
        ("diff.external", "true"),
        ("diff.ignoreSubmodules", "all"),
        ("diff.noprefix", "true"),
        ("diff.renames", "false"),
        ("submodule.s.ignore", "all"),
    ] {
        bench.git(&["config", key, value]);
    }
    assert_eq!(whole(&bench.patch(old, new)), before);
    let everything = Pathspecs {
        patterns: &["*".to_owned()],
        directory: "",
    };
    let limited = bench.repo.patch(Some(old), Some(new), everything).unwrap();
    assert_eq!(whole(&limited), before);
}

#[test]
fn a_renamed_file_shows_only_its_edits_as_in_git() {
    let bench = Bench::new();
    let long = numbered("line", 5000);
    let old = bench.texts(&[], &[("a b", &long)]);
    let new = bench.texts(&[], &[("d/é", &long.replace("line 70\n", "new\n"))]);
    let [from, to] = [old, new].map(|commit| commit.to_string());
    let by_git = bench.git(&["-c", "core.quotePath=false", "diff", &from, &to]) + "\n";
    assert_eq!(whole(&bench.patch(old, new)), by_git);
    assert!(by_git.len() < 500);
}

#[test]
fn a_directory_can_take_the_place_of_a_moved_link() {
    let bench = Bench::new();
    let old = bench.commit(&[(b"a", "120000", b"x")]);
    let new = bench.commit(&[(b"a/b", "100644", b"b"), (b"c", "120000", b"x")]);
    let tree = bench.repo.objects().unwrap().tree_of(new).unwrap();
    assert_eq!(
        bench.apply(old, &bench.patch(old, new).raw().unwrap()),
        tree
    );
}

#[test]
fn only_binary_content_is_replaced_by_its_digest() {
    let bench = Bench::new();
    let program = numbered("line", 200) + "# \0\neval()\n";
    let padded = [b"#!/bin/sh\neval()\n", &binary(0)[..]].concat();
    let huge = vec![b'x'; MAX_BYTES as usize + 1];
    let old = bench.commit(&[(b"f", "100644", &binary(1))]);
    let with = |content: &[u8]| bench.patch(old, bench.commit(&[(b"f", "100644", content)]));
    for content in [program.as_bytes(), &padded, b"\0\0\0\neval()\n"] {
        assert!(whole(&with(content)).contains("\n+eval()\n"));
    }
    let image = [&binary(2)[..], b"\neval()\n"].concat();
    for content in [&image, &huge] {
        let size = content.len();
        let digest = git_quorum_core::id::Digest::of(content);
        let shown = with(content).text(TextOptions::up_to(1000)).unwrap();
        assert!(
            shown
                .text
                .ends_with(&format!("new: {size} bytes, SHA-256 {digest}\n"))
        );
        assert!(shown.stat[0].is_binary && !shown.is_cut);
    }
    let as_text = TextOptions {
        limit: usize::MAX,
        as_text: true,
    };
    assert!(
        with(&image)
            .text(as_text)
            .unwrap()
            .text
            .contains("\n+eval()\n")
    );
    assert!(matches!(with(&huge).raw(), Err(RepoError::TooLarge { .. })));
}

#[test]
fn a_long_file_hides_no_file_after_it() {
    let bench = Bench::new();
    let (a, b) = (numbered("a", 500), numbered("b", 500));
    let new = bench.texts(&[], &[("a", &a), ("b", &b), ("c", "eval()\n")]);
    let patch = bench
        .repo
        .patch(None, Some(new), Pathspecs::default())
        .unwrap();
    let cut = patch.text(TextOptions::up_to(1000)).unwrap();
    assert!(cut.is_cut && cut.text.len() <= 1000 && cut.text.contains("+eval()\n"));
    let shown: Vec<_> = cut.stat.iter().map(|it| (it.shown, it.added)).collect();
    assert_eq!(
        shown,
        [
            (Coverage::Start, 500),
            (Coverage::Nothing, 500),
            (Coverage::Whole, 1)
        ]
    );
    let length = whole(&patch).len();
    assert!(!patch.text(TextOptions::up_to(length)).unwrap().is_cut);
    assert!(patch.text(TextOptions::up_to(length - 1)).unwrap().is_cut);
}

#[test]
fn pathspecs_work_as_in_git() {
    let bench = Bench::new();
    let new = bench.texts(
        &[],
        &[
            ("a.sh", "1"),
            ("s*/a.sh", "2"),
            ("s*/b", "3"),
            ("src/a.sh", "4"),
        ],
    );
    std::fs::create_dir(bench.repo.work_dir().join("s*")).unwrap();
    let select = |directory, pattern: &str| {
        let pathspecs = Pathspecs {
            patterns: &[pattern.to_owned()],
            directory,
        };
        let patch = bench.repo.patch(None, Some(new), pathspecs)?;
        let stat = patch.text(TextOptions::up_to(0))?.stat.into_iter();
        Ok::<_, RepoError>(stat.map(|it| it.path).collect::<Vec<_>>().join(" "))
    };
    for (directory, pattern, expected) in [
        ("", "*.sh", "a.sh s*/a.sh src/a.sh"),
        ("", ":(glob)*.sh", "a.sh"),
        ("", ":!*.sh", "s*/b"),
        ("", "src/", "src/a.sh"),
        ("", "sr", ""),
        ("s*", "a.sh", "s*/a.sh"),
        ("s*", ".", "s*/a.sh s*/b"),
        ("s*", "../src", "src/a.sh"),
        ("s*", ":/a.sh", "a.sh"),
    ] {
        assert_eq!(select(directory, pattern).unwrap(), expected, "{pattern}");
    }
    for pattern in ["../x", "/nowhere/x", ":(odd)x", ""] {
        let refusal = select("", pattern);
        assert!(
            matches!(refusal, Err(RepoError::Name { .. })),
            "{refusal:?}"
        );
    }
}

#[test]
fn a_revision_shows_what_it_drops_in_a_conflict_and_not_what_its_ref_has_gained() {
    let bench = Bench::new();
    let first = bench.texts(&[], &[("f", "\0")]);
    let old = bench.texts(&[first], &[("f", "\0mine")]);
    let second = bench.texts(&[first], &[("f", "\0theirs"), ("g", "gained")]);
    let new = bench.texts(
        &[second],
        &[("f", "\0theirs"), ("g", "gained"), ("h", "new")],
    );
    let text = bench.revision([first, old], [second, new]);
    assert!(text.contains("-\0mine") && text.contains("+new"), "{text}");
    assert!(!text.contains("gained"), "{text}");
}

#[test]
fn the_same_commit_on_a_later_base_shows_what_it_undoes() {
    let bench = Bench::new();
    let first = bench.texts(&[], &[("f", "1")]);
    let change = bench.texts(&[first], &[("f", "2")]);
    let second = bench.texts(&[first], &[("f", "1"), ("g", "fix")]);
    let text = bench.revision([first, change], [second, change]);
    assert!(text.contains("-fix") && !text.contains("a/f"), "{text}");
}

#[test]
fn a_revision_shows_the_lines_that_a_conflict_would_bring_back() {
    let bench = Bench::new();
    let first = bench.texts(&[], &[("f", "unsafe\nold\n")]);
    let old = bench.texts(&[first], &[("f", "unsafe\nnew\n")]);
    let second = bench.texts(&[first], &[("f", "old\n")]);
    let text = bench.revision([first, old], [second, old]);
    assert!(text.contains("\n+unsafe\n"), "{text}");
}
