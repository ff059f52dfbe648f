//! Compares our merges of generated pairs of changes with `git merge` in a checkout of the protected
//! branch. `GUARD_CASES=1000 cargo test --lib git_merge_tests -- --include-ignored` tries more.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use super::changed_paths::ChangedPaths;
use super::file_merge::FileMerger;
use super::file_plan::{FilePlan, Rules};
use crate::repo::testing::{Dice, Sandbox};
use crate::repo::{Carried, Repo};

type Files = BTreeMap<String, String>;

const PATHS: [&str; 4] = ["d/a.gen", "d/[é] b", "d/sub/c.gen", "top"];
const RULES: [(&str, &str); 8] = [
    (".gitattributes", "*.gen -merge\n"),
    (".gitattributes", "d/** merge=binary\n"),
    (".gitattributes", "[attr]whole -merge\n*b whole\n"),
    (".gitattributes", "* binary\n*.gen merge\n"),
    (".gitattributes", "\"d/*] b\" binary\n"),
    (".gitattributes", "* merge=union\n"),
    (".gitattributes", "*.png binary\n"),
    ("d/.gitattributes", "/a.ge[n] -merge\n"),
];

#[derive(Debug, Clone, Copy)]
enum Edit {
    Line(&'static str, usize),
    Delete(&'static str),
    /// Gives a file or a directory another name.
    Move(&'static str, &'static str),
    Add(&'static str),
    Rule(usize),
}

impl Edit {
    fn random(dice: &mut Dice) -> Self {
        let path = PATHS[dice.roll(PATHS.len())];
        match dice.roll(10) {
            0..4 => Self::Line(path, 4 * dice.roll(3)),
            4 => Self::Delete(path),
            5 => Self::Move(path, ["one.gen", "d/two"][dice.roll(2)]),
            6 => Self::Move(["d/", "d/sub/"][dice.roll(2)], ["e/", "f/g/"][dice.roll(2)]),
            7 => Self::Rule(dice.roll(RULES.len())),
            _ => Self::Add(["d", "d/sub", "d/new", "e"][dice.roll(4)]),
        }
    }

    fn apply(self, files: &mut Files, side: &str) {
        match self {
            Self::Line(path, number) => {
                if let Some(text) = files.get_mut(path) {
                    *text = text.replace(&format!(" {number}\n"), &format!(" {number} {side}\n"));
                }
            }
            Self::Delete(path) => drop(files.remove(path)),
            Self::Move(old, new) => {
                for (path, text) in std::mem::take(files) {
                    let moved = path.strip_prefix(old).map(|rest| format!("{new}{rest}"));
                    files.insert(moved.unwrap_or(path), text);
                }
            }
            Self::Add(directory) => add(files, &format!("{directory}/{side}")),
            Self::Rule(index) => drop(files.insert(RULES[index].0.into(), RULES[index].1.into())),
        }
    }
}

fn add(files: &mut Files, path: &str) {
    files.insert(
        path.to_owned(),
        (0..12).map(|line| format!("{path} {line}\n")).collect(),
    );
}

/// What comes of a pair. `docs/reference/guards.md` lists the cases that only Git merges.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Merged,
    Conflict,
    /// The rules would merge it, and a guard stops it.
    Guarded,
    OnlyGitMergesMove,
    OnlyGitMergesUnion,
}

struct Checkout {
    sandbox: Sandbox,
    repo: Repo,
}

impl Checkout {
    fn new() -> Self {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        Self { sandbox, repo }
    }

    fn commit(&self, parents: &[Oid], rule: usize, edits: &[Edit], side: &str) -> Oid {
        let mut files = Files::new();
        for path in PATHS {
            add(&mut files, path);
        }
        for edit in [Edit::Rule(rule)].iter().chain(edits) {
            edit.apply(&mut files, side);
        }
        let files = Vec::from_iter(files.iter().map(|(path, text)| (&**path, &**text)));
        self.sandbox.commit_text(&self.repo, parents, &files)
    }

    /// Returns the tree of Git's merge, or `None` for a conflict.
    fn git_merge(&self, main: Oid, change: Oid) -> Option<Oid> {
        let alias = format!(
            "alias.try=!git reset -q --hard {main} && git clean -qfd && \
             {{ git merge --no-ff --no-commit {change} >&2 && git write-tree || test $? = 1; }}"
        );
        let args = [
            "-c",
            &alias,
            "-c",
            "user.name=t",
            "-c",
            "user.email=t@example.org",
            "try",
        ];
        self.sandbox.git(self.repo.work_dir(), &args).parse().ok()
    }

    fn compare(&self, rule: usize, landed: &[Edit], own: &[Edit]) -> Outcome {
        let case = format!("{:?}, {landed:?}, then {own:?}", RULES[rule]);
        let from = self.commit(&[], rule, &[], "");
        let main = self.commit(&[from], rule, landed, "main");
        let to = self.commit(&[from], rule, own, "own");
        let of_git = self.git_merge(main, to);
        let has_union = self
            .sandbox
            .git(self.repo.work_dir(), &["log", "-p", &main.to_string()])
            .contains("union");
        let propose_merges = self.repo.merge_conflicts(main, to).unwrap().is_empty();
        assert!(
            propose_merges == of_git.is_some() || (has_union && !propose_merges),
            "{case}"
        );

        let objects = self.repo.objects().unwrap();
        let change = Carried { from, to };
        let later = ChangedPaths::between(&objects, Some(from), Some(main)).unwrap();
        let files = objects.changed_files(Some(from), Some(to)).unwrap();
        let mut plan = FilePlan::default();
        plan.add_files(
            files,
            &[&later],
            Rules::Forge,
            &mut FileMerger::new(&objects),
        )
        .unwrap();
        if let Some(conflict) = plan.conflicts.first() {
            let lacks_it = |side| objects.entry_at(side, &conflict.path).unwrap().is_none();
            return match of_git {
                None => Outcome::Conflict,
                Some(_) if [from, main, to].into_iter().any(lacks_it) => Outcome::OnlyGitMergesMove,
                Some(_) if has_union => Outcome::OnlyGitMergesUnion,
                Some(_) => panic!("only Git merges {case}"),
            };
        }
        let in_renewal = objects.git_conflicts(change, main, &[]).unwrap();
        assert_eq!(in_renewal.is_empty(), of_git.is_some(), "{case}");
        if of_git.is_some() {
            assert_eq!(
                objects
                    .carried_tree(change, main, &plan.merged_files())
                    .unwrap(),
                of_git,
                "{case}"
            );
            return Outcome::Merged;
        }
        let in_batch = objects
            .git_conflicts(change, from, &[Carried { from, to: main }])
            .unwrap();
        assert!(!in_batch.is_empty(), "{case}");
        Outcome::Guarded
    }
}

#[test]
fn a_guard_stops_each_kind_of_conflict_that_only_git_sees() {
    use Edit::{Add, Delete, Line, Move, Rule};
    let checkout = Checkout::new();
    for (landed, own) in [
        (&[Line(PATHS[0], 0)][..], Line(PATHS[0], 8)),
        (&[Rule(2), Line(PATHS[1], 0)], Line(PATHS[1], 8)),
        (&[Move("d/", "e/")], Add("d")),
        (
            &[
                Move(PATHS[0], "x/a"),
                Move(PATHS[1], "y/b"),
                Delete(PATHS[2]),
            ],
            Add("d"),
        ),
        (&[Add("d")], Move("d/", "e/")),
        (&[Move("top", "other")], Delete("top")),
    ] {
        assert_eq!(checkout.compare(0, landed, &[own]), Outcome::Guarded);
    }
}

#[test]
#[ignore = "takes long"]
fn no_generated_pair_is_merged_where_git_reports_a_conflict() {
    let cases = std::env::var("GUARD_CASES").map_or(150, |it| it.parse().unwrap());
    let checkout = Checkout::new();
    let mut dice = Dice(1);
    let mut counts = BTreeMap::<_, usize>::new();
    for _ in 0..cases {
        let [landed, own] =
            [(); 2].map(|()| Vec::from_iter((0..=dice.roll(3)).map(|_| Edit::random(&mut dice))));
        *counts
            .entry(checkout.compare(dice.roll(RULES.len()), &landed, &own))
            .or_default() += 1;
    }
    println!("{counts:?}");
    assert!(counts.contains_key(&Outcome::Merged) && counts.contains_key(&Outcome::Guarded));
}
