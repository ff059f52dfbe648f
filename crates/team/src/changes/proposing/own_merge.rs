//! The merge commits that `propose` makes for an author.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::{Ident, MergeOutcome, ObjectKind};
use git_quorum_repository::wording::with_commas;

use crate::Code;
use crate::change_step::ChangeStep;
use crate::changes::hazards::guards::{lock_file_recipe, unmergeable_recipe};
use crate::error::{Error, Result};
use crate::session::writer::Writer;

/// Makes the merge for one proposal.
pub(super) struct Merger<'a> {
    pub writer: &'a Writer,
    /// The time of the merge, in seconds since 1970.
    pub seconds: u64,
    /// The protected ref.
    pub name: &'a RefName,
    /// The title of the proposal.
    pub title: &'a str,
    /// Whether the author's hooks see the message of a squash.
    pub runs_hooks: bool,
}

impl Merger<'_> {
    /// Merges a commit that contains `from`, unless `from` is on its first-parent line.
    ///
    /// Why: an author who merges the branch into a topic makes the branch a second parent. Without
    /// this merge, `git log --first-parent` would lose everything that was decided meanwhile.
    pub(super) fn keep_first_parent_line(&self, from: Oid, commit: Oid) -> Result<Option<Oid>> {
        let objects = self.writer.session().loaded.objects();
        if objects.is_on_first_parent_line(from, commit)? {
            return Ok(None);
        }
        self.merge(from, commit).map(Some)
    }

    /// Merges `theirs` into the value of the ref. A conflict is an error.
    pub(crate) fn merge(&self, ours: Oid, theirs: Oid) -> Result<Oid> {
        if let Some(merged) = self.merged_before(ours, theirs)? {
            return Ok(merged);
        }
        let session = self.writer.session();
        match session
            .repo
            .merge_except_lock_files(ours, theirs, &self.message(), &self.ident())?
        {
            MergeOutcome::Commit(merged) => Ok(merged),
            MergeOutcome::Conflict(paths) => Err(self.conflict(ours, theirs, &paths)?),
        }
    }

    /// Stores a merge whose files are known.
    pub(super) fn merge_with_tree(&self, ours: Oid, theirs: Oid, tree: Oid) -> Result<Oid> {
        if let Some(merged) = self.merged_before(ours, theirs)? {
            return Ok(merged);
        }
        let repo = &self.writer.session().repo;
        Ok(repo.commit_tree(tree, &[ours, theirs], &self.message(), &self.ident())?)
    }

    fn message(&self) -> String {
        format!("Merge: {}\n", self.title)
    }

    /// Returns the author and committer of the member's merges.
    pub(super) fn ident(&self) -> Ident {
        let member = self.writer.member();
        Ident {
            name: member.to_string(),
            email: format!("{member}@git-quorum.invalid"),
            seconds: self.seconds,
        }
    }

    /// Returns the error for a merge that conflicts in these paths.
    pub(super) fn conflict(&self, onto: Oid, commit: Oid, paths: &[String]) -> Result<Error> {
        let session = self.writer.session();
        let repo = &session.repo;
        let is_checked_out = repo.resolve("HEAD")? == Some(commit);
        let next = ChangeStep::MergeByHand {
            place: repo.workplace(commit),
            onto,
            name: session
                .protects_several_branches()?
                .then(|| self.name.clone()),
        };
        let own = match repo.head()? {
            Some(head) if is_checked_out => format!("The branch {}", RefName::shorten(&head)),
            _ => format!("The commit {}", commit.short()),
        };
        let listed = with_commas(paths.iter().map(|it| quote::path_in_sentence(it)));
        let name = RefName::shorten(self.name.as_str());
        let subjects = repo.subjects_of_conflict(commit, onto, paths)?;
        let other = match subjects.as_slice() {
            [] => name.to_owned(),
            [only] => format!("{} on {name}", Untrusted(only).quoted()),
            [first, ..] => format!("{name}, since {} landed", Untrusted(first).quoted()),
        };
        let mut message = format!("{own} conflicts in {listed} with {other}.");
        let unmergeable = unmergeable_recipe(session.loaded.objects(), onto, paths)?;
        for recipe in lock_file_recipe(paths).into_iter().chain(unmergeable) {
            message = format!("{message} {recipe}");
        }
        Ok(Error::new(Code::MergeConflict, message)
            .with_step(next)
            .details(serde_json::json!({"paths": paths})))
    }

    /// Returns the merge of the same two commits if the member is proposing it under this title. A
    /// second merge would have another time, and so another id.
    fn merged_before(&self, ours: Oid, theirs: Oid) -> Result<Option<Oid>> {
        let loaded = &self.writer.session().loaded;
        let objects = loaded.objects();
        for proposal in loaded.tally.unsettled().chain(loaded.tally.unfinished()) {
            if proposal.proposer == *self.writer.member()
                && let Some(change) = loaded.tally.ref_change(proposal.id)
                && change.title == self.title
                && let Some(to) = change.to
                // The member may have proposed an annotated tag, which has no parents.
                && matches!(objects.read_header(to)?, Some((ObjectKind::Commit, _)))
                && objects.parents(to)? == [ours, theirs]
            {
                return Ok(Some(to));
            }
        }
        Ok(None)
    }
}
