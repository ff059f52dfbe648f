//! What a reviewer program reads of a change: its patch, and the instructions and conventions of
//! its branch. Needs no ledger.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::objects::patch::Pathspecs;
use git_quorum_repository::repo::{Objects, Repo, TreeFile};
use git_quorum_team::changes::discussion::findings::Finding;

use super::conventions::{Conventions, regular_file};
use super::export::{original_path, size_of};
use super::no_result::{NoResult, RunResult};
use super::notebook::has_notebook_name;
use super::readable_patch::{FILE_BYTES, ReadablePatch, content};

/// The file with the project's instructions, and its largest size in bytes.
const INSTRUCTIONS: (&str, u64) = (".quorum/review.md", 32_000);

/// The most files that one change adds or edits.
const MOST_FILES: usize = 2_000;

/// A change, ready for a prompt.
pub(super) struct Material {
    pub objects: Objects,
    /// The patch. Every line is printable.
    pub patch: String,
    /// The files whose lines the patch leaves out, each with the reason.
    pub not_read: Vec<String>,
    /// What the project tells reviewers.
    pub instructions: String,
    pub conventions: Conventions,
    pub from: Option<Oid>,
    pub to: Oid,
    paths: Vec<String>,
}

impl Material {
    /// Builds the patch between two commits. Fails if it has more than `limit` bytes.
    /// `rules` is the commit with the instructions, conventions and exemptions.
    pub(crate) fn of(
        repo: &Repo,
        from: Option<Oid>,
        to: Oid,
        rules: Option<Oid>,
        limit: usize,
    ) -> RunResult<Self> {
        let objects = repo.objects()?;
        let changed = objects.changed_files(from, Some(to))?;
        let count = changed.iter().filter(|it| it.new.is_some()).count();
        if count > MOST_FILES {
            return Err(NoResult::too_large(format!(
                "it adds or edits {count} files, and the limit is {MOST_FILES}. Split the change"
            )));
        }
        let patch = repo.patch(from, Some(to), Pathspecs::default())?;
        let readable = ReadablePatch::of(&objects, from, rules, patch.files(), limit)?;
        let conventions = match rules {
            Some(commit) => Conventions::of(&objects, commit, &changed, limit)?,
            None => Conventions::default(),
        };
        let paths = patch.files().iter();
        let mut material = Self {
            from,
            to,
            objects,
            patch: readable.text,
            not_read: readable.not_read,
            instructions: String::new(),
            conventions,
            paths: Vec::from_iter(paths.map(|it| String::from_utf8_lossy(&it.path).into())),
        };
        material.instructions = material.read_instructions(rules)?;
        Ok(material)
    }

    fn file_in(&self, commit: Option<Oid>, path: &str) -> RunResult<Option<TreeFile>> {
        let Some(commit) = commit else {
            return Ok(None);
        };
        let entry = self.objects.entry_at(commit, path.as_bytes())?;
        Ok(entry.filter(|it| it.is_regular() || it.is_link() || it.is_submodule()))
    }

    fn read_instructions(&self, rules: Option<Oid>) -> RunResult<String> {
        let (path, limit) = INSTRUCTIONS;
        let Some(commit) = rules else {
            return Ok(String::new());
        };
        let Some(file) = regular_file(&self.objects, commit, path)? else {
            return Ok(String::new());
        };
        if size_of(&self.objects, file)? > limit {
            let what = format!("{path} has more than {limit} bytes");
            return Err(NoResult::too_large(what));
        }
        let bytes = content(&self.objects, Some(file))?;
        Ok(git_quorum_repository::reader::to_text_lossy(&bytes))
    }

    /// Gives a finding the path that its file has in the repository. Returns whether the file has
    /// the cited line, before or after the change.
    pub(crate) fn locate(&self, finding: &mut Finding) -> RunResult<bool> {
        let cited = finding.file.trim_start_matches("./");
        let without_side = cited.strip_prefix("a/").or(cited.strip_prefix("b/"));
        let bare = cited.split([':', '#']).next().unwrap_or(cited);
        let bare = bare.trim_matches(['`', '/', ' ']).replace('\\', "/");
        let spellings = [
            cited,
            &original_path(cited),
            without_side.unwrap_or(cited),
            &bare,
            self.only_path_like(&original_path(&bare)).unwrap_or(cited),
        ];
        for path in spellings.map(str::to_owned) {
            for commit in [Some(self.to), self.from] {
                // The patch of a notebook has other line numbers than its file.
                if let Some(file) = self.file_in(commit, &path)?
                    && (has_notebook_name(path.as_bytes())
                        || self.has_line(file, finding.line.unwrap_or(1))?)
                {
                    finding.file = path;
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns the one changed path that is `cited` with more leading directories.
    fn only_path_like(&self, cited: &str) -> Option<&str> {
        let ending = format!("/{cited}");
        let mut like = self.paths.iter().filter(|it| it.ends_with(&ending));
        let first = like.next()?;
        like.next().is_none().then_some(first)
    }

    fn has_line(&self, file: TreeFile, line: u64) -> RunResult<bool> {
        if line == 1 || size_of(&self.objects, file)? > FILE_BYTES {
            return Ok(true);
        }
        let bytes = content(&self.objects, Some(file))?;
        let lines = bytes.split_inclusive(|byte| *byte == b'\n').count();
        Ok(usize::try_from(line).is_ok_and(|line| line <= lines))
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    #[test]
    fn an_old_base_supplies_no_exemption_instruction_or_convention() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = |attributes, rule, more: &[(&str, &str)]| {
            let rules = [
                (".gitattributes", attributes),
                (".quorum/review.md", rule),
                ("AGENTS.md", rule),
            ];
            sandbox.commit_text(&repo, &[], &[&rules[..], more].concat())
        };
        let old = "*.old linguist-generated\n";
        let from = commit(old, "lax", &[("moved.old", "unread\n")]);
        let to = commit(
            old,
            "lax",
            &[
                ("a.old", "bug\n"),
                ("a.new", "table\n"),
                ("moved", "unread\n"),
            ],
        );
        let branch = commit("*.new linguist-generated\n", "strict", &[]);
        let material = Material::of(&repo, Some(from), to, Some(branch), 20_000).unwrap();
        assert!(material.patch.contains("+bug") && material.patch.contains("+unread"));
        assert_eq!(material.not_read, ["a.new (generated)"]);
        assert_eq!(material.instructions, "strict");
        assert!(material.conventions.section("").ends_with("| strict\n"));
    }
}
