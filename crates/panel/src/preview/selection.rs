//! Finds the changes that a preview reviews: the current branch, or what the revisions name.

use std::collections::HashSet;
use std::path::PathBuf;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_forge::Request;
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Objects, Repo, valid_ref_name};
use git_quorum_repository::wording::counted;
use git_quorum_team::excerpt::clipped;
use git_quorum_team::{Code, Error, Result};

use super::default_branch::DefaultBranch;

/// How many files or commits a note names.
const NAMED: usize = 5;

/// The most bytes of commit messages that a reviewer gets.
const CLAIM_BYTES: usize = 16_000;

/// The changes to review.
pub struct Selection {
    /// The repository. Its temporary objects hold the uncommitted edits.
    pub(super) repo: Repo,
    /// The full name of the default branch. `None` if it is not known.
    pub(super) branch: Option<String>,
    /// The present value of that branch.
    branch_value: Option<Oid>,
    pub(super) changes: Vec<Change>,
    /// What the user should know about this choice.
    pub notes: Vec<String>,
    /// The sentences that name the untracked files and the nested repositories, which nobody reads.
    left_out: Vec<String>,
}

/// The difference between two commits.
pub(super) struct Change {
    pub from: Option<Oid>,
    pub to: Oid,
    /// The commit with the instructions, conventions and exemptions for its review.
    pub rules: Option<Oid>,
    /// Whether `to` is a temporary commit with the files of the working tree.
    pub is_uncommitted: bool,
    pub title: String,
    /// The title and the description of its pull request. `None` without one.
    description: Option<String>,
    /// The commits whose messages are the author's words, the oldest first.
    described_by: Vec<Oid>,
    /// The end of the range that the change belongs to.
    pub range_end: Oid,
}

impl Selection {
    /// Without `revisions`, selects the current branch with its uncommitted edits.
    pub fn of(repo: &Repo, revisions: &[String]) -> Result<Self> {
        let branch = DefaultBranch::of(repo)?;
        let mut selection = Self {
            repo: repo.clone(),
            branch: branch.as_ref().map(|it| it.name.clone()),
            branch_value: match &branch {
                Some(branch) => branch.present_value(repo)?,
                None => None,
            },
            changes: Vec::new(),
            notes: Vec::new(),
            left_out: Vec::new(),
        };
        if revisions.is_empty() {
            selection.add_current_branch(branch.as_ref())?;
        }
        for text in revisions {
            selection.add_named(text)?;
        }
        selection.without_empty("edit a file, or name commits: git quorum preview HEAD~5..HEAD")
    }

    /// Selects a pull request as one change. `target` is the value of its target branch.
    pub(super) fn of_request(
        repo: &Repo,
        request: &Request,
        target: Oid,
        head: Oid,
    ) -> Result<Self> {
        let mut selection = Self {
            repo: repo.clone(),
            branch: Some(format!("refs/heads/{}", request.target)),
            branch_value: None,
            changes: Vec::new(),
            notes: Vec::new(),
            left_out: Vec::new(),
        };
        let next = "check out the request with `fetch-depth: 0`";
        selection
            .add_as_one(&target.to_string(), &head.to_string())
            .map_err(|error| error.hint(next))?;
        for change in &mut selection.changes {
            change.title.clone_from(&request.title);
            change.description = Some(format!("{}\n\n{}", request.title, request.body));
        }
        selection.without_empty("push a commit that changes a file")
    }

    /// Fails with the hint `next` if no change is left.
    fn without_empty(mut self, next: &str) -> Result<Self> {
        self.remove_empty_and_repeated()?;
        if self.changes.is_empty() {
            let mut sentences = vec!["There is nothing to review, because no file differs.".into()];
            sentences.extend(self.left_out);
            return Err(Error::new(Code::NotFound, sentences.join("\n")).hint(next));
        }
        self.notes.append(&mut self.left_out);
        Ok(self)
    }

    pub fn count(&self) -> usize {
        self.changes.len()
    }

    /// Fails if the clone lacks files of the changes. Fetching them would write into it.
    pub fn require_files(&self) -> Result<()> {
        let ends = self
            .changes
            .iter()
            .flat_map(|it| [it.from, Some(it.to), it.rules]);
        let missing = self.repo.count_missing_files(ends.flatten())?;
        if missing == 0 {
            return Ok(());
        }
        let message = format!(
            "This clone lacks {} of these commits, and a preview fetches nothing.",
            counted(missing, "object")
        );
        let next = "if it is a partial clone, complete it: git fetch --refetch --no-filter";
        Err(Error::new(Code::Incomplete, message).hint(next))
    }

    fn add_current_branch(&mut self, branch: Option<&DefaultBranch>) -> Result<()> {
        let head = self.repo.resolve("HEAD")?;
        let edits = self.commit_edits(head)?;
        let base = match (head, branch) {
            (Some(head), Some(branch)) => Some(self.base_of(head, edits.is_some(), branch)?),
            _ => head,
        };
        let mut commits = match (base, head) {
            (Some(base), Some(head)) => self.repo.commits_between(&[base], head)?,
            _ => Vec::new(),
        };
        commits.reverse();
        let Some(to) = edits.or(head) else {
            return Ok(());
        };
        if head.is_some() && branch.is_none_or(|it| it.is_guess) {
            self.notes.push(
                "The default branch is not known, so this may leave out commits of your branch. \
                 To review them all, name their base: git quorum preview BASE...HEAD"
                    .to_owned(),
            );
        }
        if edits.is_none() && commits.is_empty() {
            self.notes.push(
                "There are no edits to review and no commits beyond a default branch, so this \
                 reviews the last commit. For more, name a range such as HEAD~5..HEAD."
                    .to_owned(),
            );
            return self.add_commit(&self.repo.objects()?, to, to);
        }
        let name = branch.map_or("", |it| RefName::shorten(&it.name));
        let committed = format!("{} beyond {name}", counted(commits.len(), "commit"));
        let title = match edits {
            None => committed,
            Some(_) if commits.is_empty() => "uncommitted edits".to_owned(),
            Some(_) => format!("{committed}, and uncommitted edits"),
        };
        self.changes.push(Change {
            from: base,
            to,
            rules: self.rules_for(base, &commits)?,
            is_uncommitted: edits.is_some(),
            title,
            description: None,
            described_by: commits,
            range_end: to,
        });
        Ok(())
    }

    /// Returns a temporary commit with the tracked and the staged files. `None` if they have no edits.
    fn commit_edits(&mut self, head: Option<Oid>) -> Result<Option<Oid>> {
        if self.repo.is_bare() {
            return Ok(None);
        }
        check_work_tree(&self.repo)?;
        // They would go to the reviewers' providers, and she may have forgotten to ignore one.
        let untracked = self.repo.untracked_files()?;
        if !untracked.is_empty() {
            self.left_out.push(format!(
                "Untracked files are left out. To review them, stage them with `git add`: {}",
                first_paths(&untracked)
            ));
        }
        let nested = self.repo.edited_repositories()?;
        if !nested.is_empty() {
            self.left_out.push(format!(
                "Edits inside submodules and nested repositories are left out. To review them, \
                 run this command in: {}",
                first_paths(&nested)
            ));
        }
        let (repo, commit) = self.repo.snapshot(head)?;
        let changed = repo.objects()?.changed_paths(head, Some(commit))?;
        if changed.is_empty() {
            return Ok(None);
        }
        self.repo = repo;
        Ok(Some(commit))
    }

    /// Returns the last commit of `head` that the default branch has, here or on the forge.
    fn base_of(&self, head: Oid, has_edits: bool, branch: &DefaultBranch) -> Result<Oid> {
        let mut ends = vec![head];
        if has_edits {
            // During a merge, the working tree also has the commits of the other side.
            ends.extend(self.repo.resolve("MERGE_HEAD")?);
        }
        match branch.base_of(&self.repo, &ends)? {
            Some(base) => Ok(base),
            None => Err(self.no_merge_base(RefName::shorten(&branch.name), "HEAD")),
        }
    }

    fn add_named(&mut self, text: &str) -> Result<()> {
        if let Some((base, tip)) = text.split_once("...") {
            self.add_as_one(base, tip)
        } else if let Some((base, tip)) = text.split_once("..") {
            self.add_each(self.resolve(base)?, self.resolve(tip)?)
        } else {
            let commit = self.resolve(text)?;
            self.note_if_branch(text)?;
            self.add_commit(&self.repo.objects()?, commit, commit)
        }
    }

    /// Explains what a lone branch means, because `git diff` takes it for the base of the change.
    fn note_if_branch(&mut self, text: &str) -> Result<()> {
        for prefix in ["refs/heads/", "refs/remotes/"] {
            let full = format!("{prefix}{text}");
            if valid_ref_name(&full) && self.repo.read(&full)?.is_some() {
                let name = quote::line(text);
                self.notes.push(format!(
                    "This reviews only the last commit of {name}. To review your commits beyond \
                     that branch, name {name}...HEAD instead."
                ));
                break;
            }
        }
        Ok(())
    }

    /// Adds what `git diff BASE...TIP` shows.
    fn add_as_one(&mut self, base: &str, tip: &str) -> Result<()> {
        let to = self.resolve(tip)?;
        let target = self.resolve(base)?;
        let Some(&from) = self.repo.merge_bases(target, to)?.first() else {
            return Err(self.no_merge_base(or_head(base), or_head(tip)));
        };
        let mut commits = self.repo.commits_between(&[from], to)?;
        commits.reverse();
        let count = counted(commits.len(), "commit");
        self.changes.push(Change {
            from: Some(from),
            to,
            rules: Some(target),
            is_uncommitted: false,
            title: format!("{count} beyond {}", or_head(base)),
            description: None,
            described_by: commits,
            range_end: to,
        });
        Ok(())
    }

    /// Adds the commits of a range along first parents, so a merge stands for all that it brought.
    fn add_each(&mut self, base: Oid, tip: Oid) -> Result<()> {
        let objects = self.repo.objects()?;
        let range: HashSet<Oid> = HashSet::from_iter(self.repo.commits_between(&[base], tip)?);
        let mut line = Vec::new();
        let mut skipped = Vec::new();
        let mut next = Some(tip);
        while let Some(commit) = next.filter(|it| range.contains(it)) {
            let parents = objects.parents(commit)?;
            next = parents.first().copied();
            // A merge of the base into a topic brings nothing that belongs to the range.
            let mut brings_news = parents.len() < 2;
            for merged in parents.iter().skip(1) {
                brings_news |= range.contains(merged) || !objects.contains(*merged)?;
            }
            if brings_news {
                line.push(commit);
            } else {
                skipped.push(commit.short());
            }
        }
        if !skipped.is_empty() {
            // Such a merge can still have edits of its own, which nobody reads here.
            self.notes.push(format!(
                "Merges of the base are not reviewed: {}. To include what they changed, review \
                 the range as one change, with three dots.",
                quote::first_few(skipped.into_iter(), NAMED)
            ));
        }
        for commit in line.into_iter().rev() {
            self.add_commit(&objects, commit, tip)?;
        }
        Ok(())
    }

    fn add_commit(&mut self, objects: &Objects, commit: Oid, range_end: Oid) -> Result<()> {
        // The raw commit names its parent even where Git hides it, at the end of a shallow clone.
        let parent = objects.parents(commit)?.first().copied();
        if let Some(parent) = parent
            && self.repo.is_shallow()
            && !objects.contains(parent)?
        {
            let what = format!(
                "the parent of {}, so its change is not known",
                commit.short()
            );
            return Err(too_shallow(&what, "git fetch --deepen=1"));
        }
        self.changes.push(Change {
            from: parent,
            to: commit,
            rules: self.rules_for(parent, &[commit])?,
            is_uncommitted: false,
            title: objects.commit_head(commit)?.title,
            description: None,
            described_by: vec![commit],
            range_end,
        });
        Ok(())
    }

    /// Returns the present value of the default branch. If that has the first of a change's `commits`
    /// already, returns their `base`, because no change supplies its own rules.
    fn rules_for(&self, base: Option<Oid>, commits: &[Oid]) -> Result<Option<Oid>> {
        if let (Some(value), Some(first)) = (self.branch_value, commits.first())
            && self.repo.merge_bases(value, *first)?.contains(first)
        {
            return Ok(base);
        }
        Ok(self.branch_value.or(base))
    }

    fn remove_empty_and_repeated(&mut self) -> Result<()> {
        let objects = self.repo.objects()?;
        let mut seen = HashSet::new();
        for change in std::mem::take(&mut self.changes) {
            let before = match change.from {
                Some(commit) => objects.tree_of(commit)?,
                None => self.repo.object_format().empty_tree(),
            };
            if before != objects.tree_of(change.to)? && seen.insert((change.from, change.to)) {
                self.changes.push(change);
            }
        }
        Ok(())
    }

    fn resolve(&self, text: &str) -> Result<Oid> {
        if let Some(commit) = self.repo.resolve(or_head(text))? {
            return Ok(commit);
        }
        let name = quote::line(or_head(text));
        if self.repo.is_shallow() {
            let message = format!("{name} names no commit in this shallow clone.");
            let next =
                "check the name, fetch that branch, or get more history: git fetch --deepen=50";
            return Err(Error::new(Code::NotFound, message).hint(next));
        }
        let message = format!("{name} names no commit in this repository.");
        let next =
            "name a commit, or a range such as main..HEAD; `git log --oneline` lists commits";
        Err(Error::new(Code::NotFound, message).hint(next))
    }

    fn no_merge_base(&self, one: &str, other: &str) -> Error {
        let both = format!("{} and {}", quote::line(one), quote::line(other));
        if self.repo.is_shallow() {
            let what = format!("the common ancestor of {both}");
            return too_shallow(&what, "git fetch --unshallow");
        }
        let next = "name the commits to review: git quorum preview HEAD";
        Error::new(Code::NotFound, format!("{both} have no common history.")).hint(next)
    }
}

impl Change {
    /// Returns the author's words: the description, and the messages of the commits.
    pub(crate) fn claim(&self, objects: &Objects) -> Result<String> {
        let mut parts = Vec::from_iter(self.description.clone());
        for &commit in &self.described_by {
            let message = CommitText::read(objects, commit)?.message;
            parts.push(message.trim().to_owned());
        }
        let mut claim = clipped(parts.join("\n\n"), CLAIM_BYTES);
        if self.is_uncommitted {
            claim += "\n\n(The patch has uncommitted edits, which no message describes.)";
        }
        Ok(claim.trim_start().to_owned())
    }
}

fn first_paths(paths: &[PathBuf]) -> String {
    quote::first_few(paths.iter().map(quote::path), NAMED)
}

/// Refuses to take the files of another directory for edits, because they would replace the files
/// of this branch in the review.
fn check_work_tree(repo: &Repo) -> Result<()> {
    let Some(other) = repo.redirected_work_tree()? else {
        return Ok(());
    };
    let message = format!(
        "Nothing was reviewed, because core.worktree makes Git read the files in {} instead of {}.",
        quote::path(&other),
        quote::path(repo.work_dir())
    );
    let next = "remove that setting, or review only commits: git quorum preview BASE...HEAD";
    Err(Error::new(Code::Usage, message).hint(next))
}

fn too_shallow(what: &str, command: &str) -> Error {
    let message = format!("This shallow clone lacks {what}.");
    Error::new(Code::Incomplete, message).hint(format!("get more history: {command}"))
}

/// An empty side of a range stands for `HEAD`, as in Git.
fn or_head(revision: &str) -> &str {
    if revision.is_empty() {
        "HEAD"
    } else {
        revision
    }
}
