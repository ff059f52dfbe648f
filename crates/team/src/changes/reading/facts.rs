//! What is computed about a change, because no reviewer can see it in the patch
//! (`docs/panels/reference/prompts.md`, "Computed facts"). A member's view and a panel's prompt have the same.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use git_quorum_core::charter::wildcard;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::objects::changed_lines::LineCounts;
use git_quorum_repository::repo::objects::patch::{
    FileChange, LineKind, NumberedFile, Pathspecs, Span,
};
use git_quorum_repository::repo::{Objects, Repo, if_here, if_usable};
use schemars::JsonSchema;
use serde::Serialize;

use super::edit::Edit;
use super::swallowed::swallowed_edits;
use super::unchecked::Unchecked;
use crate::Result;
use crate::changes::checks::earlier_failures::{EarlierFailure, earlier_failures};
use crate::changes::checks::test_edits::test_edits;
use crate::excerpt::{REASON, start_of};
use crate::logs::FailureLog;
use crate::session::Session;

/// How many bytes of a patch are searched for removed lines.
const COMPARED_BYTES: usize = 1 << 20;

/// How many commits of the branch count as recent.
const RECENT_COMMITS: usize = 20;

/// Of how many files the lines are compared.
const COMPARED_FILES: usize = 200;

/// How many files are named for one commit.
const NAMED_FILES: usize = 10;

/// The names of files that say how tests are built, found or run. `*` stands for any text.
const SETUP_NAMES: &str = "makefile gnumakefile *.mk justfile taskfile.y* cmakelists.txt meson.build \
                           build.bazel .bazelrc jenkinsfile .gitlab-ci.yml cargo.toml build.rs \
                           nextest.toml go.mod go.work package.json deno.json* bunfig.toml .npmrc \
                           jest.* vitest.* vite.config.* playwright.config.* cypress.config.* \
                           karma.conf.* .mocharc* tsconfig*.json pyproject.toml setup.cfg setup.py \
                           tox.ini noxfile.py *pytest.ini conftest.py .coveragerc pom.xml *.gradle \
                           *.gradle.kts gradle.properties rakefile .rspec spec_helper.rb \
                           test_helper.* phpunit.xml* composer.json mix.exs *.csproj *.runsettings";

/// The directories whose files do the same.
const SETUP_DIRECTORIES: [&str; 6] = [
    ".cargo/",
    ".ci/",
    ".circleci/",
    ".forgejo/workflows/",
    ".gitea/workflows/",
    ".github/workflows/",
];

/// The facts about a change. Each item is text that may quote its author.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct Facts {
    /// The recent commits of the branch that it takes back, each with the files.
    pub undone_commits: Vec<String>,
    /// The edits that it lacks, of open changes whose commits it has: first the files, and then their
    /// lines. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub swallowed_edits: Vec<String>,
    /// The reports of checks that earlier versions failed, the newest first.
    pub earlier_failures: Vec<String>,
    /// What it takes away from existing tests, in words that follow "the change".
    pub test_edits: Vec<String>,
    /// The files that decide how tests run, and that it has edited since a failure.
    pub test_setup_edits: Vec<String>,
    /// The facts that could not be computed, and why. Absent if all could.
    #[serde(default, skip_serializing_if = "Unchecked::is_empty")]
    pub unchecked: Unchecked,
}

impl Facts {
    /// Computes the facts about a change of an existing ref. Any other proposal has none.
    pub fn of(session: &Session, id: EntryId) -> Self {
        let Some(change) = session.loaded.tally.ref_change(id) else {
            return Self::default();
        };
        if change.from.is_none() || change.to.is_none() {
            return Self::default();
        }
        let failures = earlier_failures(&session.loaded.tally, id);
        let span = Span {
            from: change.from,
            to: change.to,
        };
        let mut facts = Self::of_files(session, span);
        facts.earlier_failures =
            Vec::from_iter(failures.iter().map(|it| failure_text(session, it)));
        facts.swallowed_edits = facts.unchecked.or_empty(
            "whether it undoes edits of open changes",
            swallowed_edits(session, id),
        );
        if let Some(last) = failures.first() {
            facts.test_setup_edits = facts.unchecked.or_empty(
                "whether it has edited how the tests run",
                setup_edits_after(session, last, change),
            );
        }
        facts
    }

    /// Computes the facts that need no proposal.
    pub(super) fn of_files(session: &Session, change: Span) -> Self {
        let (Some(from), Some(to)) = (change.from, change.to) else {
            return Self::default();
        };
        let mut unchecked = Unchecked::default();
        let edits = unchecked.or_empty(
            "whether it edits existing tests",
            test_edits(session.loaded.objects(), change.from, change.to),
        );
        let undone_commits = unchecked.or_empty(
            "whether it undoes recent commits",
            undone_commits(&session.repo, from, to),
        );
        Self {
            undone_commits,
            test_edits: edits.iter().map(ToString::to_string).collect(),
            unchecked,
            ..Self::default()
        }
    }
}

fn failure_text(session: &Session, failure: &EarlierFailure<'_>) -> String {
    let text = FailureLog::text_of_report(&session.repo, failure.report);
    format!("The check {failure}: {}", text.trim_end())
}

/// Returns the lines that have landed since the version `old`, and that the version `new` removes.
/// A line that it rewrites is not removed.
pub fn removed_since(session: &Session, old: EntryId, new: EntryId) -> Result<Vec<String>> {
    let before = session.view(old)?;
    let now = session.view(new)?;
    if before.from == now.from {
        return Ok(Vec::new());
    }
    let numbered = |from, to| {
        session
            .repo
            .patch(from, to, Pathspecs::default())?
            .numbered(COMPARED_BYTES)
    };
    let landed = numbered(before.from, now.from)?;
    let own = numbered(now.from, now.to)?;
    // Servers drop the commits of replaced versions.
    let earlier = if_usable(numbered(before.from, before.to))?.unwrap_or_default();
    // To put one side of a conflict in place of the other one is no rewrite.
    let sides = lines_of(&landed, is_removed).chain(lines_of(&earlier, is_added));
    let sides = HashSet::from_iter(sides.map(str::trim));
    let mut removed = net_lines(&own, is_removed, is_added);
    for file in &own {
        for line in rewritten_lines(file, &sides) {
            removed.remove(&labelled(file, line));
        }
    }
    Ok(Vec::from_iter(
        &net_lines(&landed, is_added, is_removed) & &removed,
    ))
}

fn is_added(kind: LineKind) -> bool {
    matches!(kind, LineKind::Added { .. })
}

fn is_removed(kind: LineKind) -> bool {
    matches!(kind, LineKind::Removed { .. })
}

fn lines_of(files: &[NumberedFile], is_wanted: fn(LineKind) -> bool) -> impl Iterator<Item = &str> {
    let all = files.iter().flat_map(|file| &file.lines);
    all.filter(move |it| is_wanted(it.kind))
        .map(|it| it.text.as_str())
}

fn labelled(file: &NumberedFile, line: &str) -> String {
    format!("{}: {}", file.stat.path, line.trim())
}

/// Returns the wanted lines of a patch, each after its path. A line that is only moved or indented
/// has an opposite somewhere in the patch, and is left out.
fn net_lines(
    files: &[NumberedFile],
    is_wanted: fn(LineKind) -> bool,
    is_opposite: fn(LineKind) -> bool,
) -> BTreeSet<String> {
    let mut opposites = LineCounts::of(lines_of(files, is_opposite));
    let mut lines = BTreeSet::new();
    for file in files {
        for line in file.lines.iter().filter(|it| is_wanted(it.kind)) {
            let is_moved = opposites.take(&line.text);
            if !is_moved {
                lines.insert(labelled(file, &line.text));
            }
        }
    }
    lines
}

/// Returns the removed lines of which the lines in their place keep at least half the words. Added
/// lines that are among the `known` ones rewrite nothing.
fn rewritten_lines<'a>(file: &'a NumberedFile, known: &HashSet<&str>) -> Vec<&'a str> {
    let words = |line: &'a str| {
        line.split(|c: char| !c.is_alphanumeric())
            .filter(|it| !it.is_empty())
    };
    let mut rewritten = Vec::new();
    for edit in file
        .lines
        .split(|it| matches!(it.kind, LineKind::Kept { .. }))
    {
        let new = edit
            .iter()
            .filter(|it| is_added(it.kind) && !known.contains(it.text.trim()));
        let new_words = HashSet::<&str>::from_iter(new.flat_map(|it| words(&it.text)));
        for line in edit.iter().filter(|it| is_removed(it.kind)) {
            let kept = words(&line.text)
                .filter(|it| new_words.contains(it))
                .count();
            if kept > 0 && 2 * kept >= words(&line.text).count() {
                rewritten.push(line.text.as_str());
            }
        }
    }
    rewritten
}

/// Returns a line for each recent commit whose edit of a file the change takes back.
fn undone_commits(repo: &Repo, from: Oid, to: Oid) -> Result<Vec<String>> {
    let objects = repo.objects()?;
    let patch = repo.patch(Some(from), Some(to), Pathspecs::default())?;
    let changed = BTreeMap::from_iter(patch.files().iter().map(|it| (&it.path, it)));
    // Many names can share one content.
    let mut compared = HashMap::new();
    let mut lines = Vec::new();
    for step in objects.first_parent_line(from).take(RECENT_COMMITS) {
        let (commit, parents) = step?;
        let Some(&parent) = parents.first() else {
            break;
        };
        let mut paths = Vec::new();
        for landed in objects.changed_files(Some(parent), Some(commit))? {
            let Some(&own) = changed.get(&landed.path) else {
                continue;
            };
            let landed = FileChange::from(landed);
            let key = [own.contents(), landed.contents()];
            if own.new != landed.old
                && !compared.contains_key(&key)
                && compared.len() < COMPARED_FILES
            {
                compared.insert(key, takes_back(&objects, own, &landed)?);
            }
            if own.new == landed.old || compared.get(&key) == Some(&true) {
                paths.push(own.label());
            }
        }
        if !paths.is_empty() {
            let title = start_of(&objects.commit_head(commit)?.title, REASON);
            let paths = quote::first_few(paths.into_iter(), NAMED_FILES);
            lines.push(format!(
                "{:.7} {}: {paths}",
                commit.to_string(),
                Untrusted(&title).quoted()
            ));
        }
    }
    Ok(lines)
}

/// Returns whether `own` removes the lines that `landed` added, and adds those that it removed.
fn takes_back(objects: &Objects, own: &FileChange, landed: &FileChange) -> Result<bool> {
    let own = Edit::of(objects, own)?;
    let landed = Edit::of(objects, landed)?;
    Ok(match (landed.added.is_empty(), landed.removed.is_empty()) {
        (true, true) => false,
        (false, false) => {
            landed.added.is_subset(&own.removed) && landed.removed.is_subset(&own.added)
        }
        // A change that merely rewrites a new line removes it too, so this needs the exact reverse.
        _ => landed.added == own.removed && landed.removed == own.added,
    })
}

/// Returns a line for each file that decides how tests run, and that the change has edited since a
/// failure.
fn setup_edits_after(
    session: &Session,
    failure: &EarlierFailure<'_>,
    change: &RefProposal,
) -> Result<Vec<String>> {
    let objects = session.loaded.objects();
    let steps = session.charter()?.1.workflow().steps.iter();
    let commands = Vec::from_iter(steps.filter_map(|it| it.run.as_deref()));
    // Servers drop the commit that has failed. Any file of the change may then be new since.
    let since = if_here(objects.changed_paths(failure.proposed.to, change.to))?;
    let since = since.map(BTreeSet::from_iter);
    let mut lines = Vec::new();
    // Only the paths of the change count, because the branch may have edited others.
    for bytes in objects.changed_paths(change.from, change.to)? {
        let path = String::from_utf8_lossy(&bytes);
        if since.as_ref().is_none_or(|it| it.contains(&bytes)) && is_test_setup(&path, &commands) {
            let path = quote::path(&*path);
            lines.push(format!(
                "{path}, after the check {} failed",
                failure.report.name
            ));
        }
    }
    Ok(lines)
}

/// Returns whether a well-known tool reads a file to run tests, or the command of a check names it.
fn is_test_setup(path: &str, commands: &[&str]) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path).as_bytes();
    let mut patterns = SETUP_NAMES.split(' ').map(str::as_bytes);
    let mut words = commands
        .iter()
        .flat_map(|it| it.split(|c: char| c.is_whitespace() || "'\";&|<>()=".contains(c)));
    patterns.any(|it| wildcard(it, name, |byte| *byte == b'*', u8::eq_ignore_ascii_case))
        || SETUP_DIRECTORIES.iter().any(|it| path.starts_with(it))
        || words.any(|it| it.trim_start_matches("./") == path)
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    /// Returns whether the last version of the files undoes a commit among the others.
    fn undoes(versions: &[&[(&str, &str)]]) -> bool {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let mut commits: Vec<Oid> = Vec::new();
        for files in versions {
            let parents = Vec::from_iter(commits.last().copied());
            commits.push(sandbox.commit_text(&repo, &parents, files));
        }
        let [.., from, to] = commits[..] else {
            panic!("two versions are needed")
        };
        !undone_commits(&repo, from, to).unwrap().is_empty()
    }

    fn undoes_in_one_file(texts: &[&str]) -> bool {
        let versions = Vec::from_iter(texts.iter().map(|text| [("f", *text)]));
        undoes(&Vec::from_iter(versions.iter().map(|it| &it[..])))
    }

    #[test]
    fn a_revert_is_found_also_behind_later_edits_and_beside_other_work() {
        assert!(undoes_in_one_file(&["bug\n", "fix\n", "bug\n"]));
        assert!(undoes_in_one_file(&[
            "bug\n",
            "fix\n",
            "fix\nb\n",
            "bug\nb\nc\n"
        ]));
        assert!(undoes_in_one_file(&[
            "a\n",
            "a\nguard\n",
            "a\nguard\nb\n",
            "a\nb\n"
        ]));
        assert!(undoes(&[
            &[("f", "")],
            &[("f", ""), ("test", "t")],
            &[("f", "")]
        ]));
    }

    #[test]
    fn further_work_on_new_lines_and_files_undoes_nothing() {
        assert!(!undoes_in_one_file(&["a\n", "a\nnew\n", "a\nbetter\n"]));
        assert!(!undoes_in_one_file(&["one\n", "two\n", "three\n"]));
        assert!(!undoes_in_one_file(&["a\n}\n", "a\n", "a\nb {\n}\n"]));
        let moved = [("f", ""), ("moved", "text\n")];
        assert!(!undoes(&[
            &[("f", "")],
            &[("f", ""), ("new", "text\n")],
            &moved
        ]));
        assert!(!undoes(&[&[("f", ""), ("first", "text\n")], &[("f", "")]]));
    }

    #[test]
    fn the_setup_of_tests_is_known_by_its_name_or_from_the_command() {
        let commands = ["sh ./ci/check.sh && pytest --config=quick.ini"];
        for path in [
            "Makefile",
            "a/conftest.py",
            "jest.config.ts",
            "ci/check.sh",
            "quick.ini",
        ] {
            assert!(is_test_setup(path, &commands), "{path}");
        }
        for path in ["src/cart.py", "tests/test_cart.py", "check.sh", "README.md"] {
            assert!(!is_test_setup(path, &commands), "{path}");
        }
    }
}
