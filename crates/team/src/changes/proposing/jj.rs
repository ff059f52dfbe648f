//! Stops where Git's view of a repository is not what a user of jj means.

use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::objects::history::CommitText;

use crate::changes::planning::change_commits::{ChangeCommits, StandIns, changes_to_plan};
use crate::changes::planning::own_commits::is_by_another;
use crate::changes::planning::survey::Survey;
use crate::changes::workspace::same_work::{Likeness, Work};
use crate::{Code, Error, Result};

impl Survey<'_> {
    pub(super) fn check_state_of_jj(&self) -> Result<()> {
        if self.head.follows_head() {
            self.check_not_nested()?;
            self.check_not_editing()?;
        }
        self.check_has_no_conflict()
    }

    fn check_not_nested(&self) -> Result<()> {
        if !self.session.repo.is_in_nested_jj_workspace() {
            return Ok(());
        }
        let message = "This workspace of jj has no .git, so Git's HEAD is that of the directory \
                       around it. Nothing was proposed.";
        let words = "name your commit by its id; to print that";
        let next = Hint::after(words, "jj log --no-graph -r @- -T commit_id");
        Err(Error::new(Code::BadInput, message).hint(next))
    }

    /// After `jj edit`, `HEAD` lacks the commit that she is fixing, and all above it.
    fn check_not_editing(&self) -> Result<()> {
        let session = self.session;
        let objects = session.loaded.objects();
        let Some(commit) = session.repo.jj_working_copy() else {
            return Ok(());
        };
        let edited = Work::of(objects, commit)?;
        let stand_ins = StandIns::read(session)?;
        for id in changes_to_plan(session, self.member)? {
            if is_by_another(&session.loaded.tally, id, self.member) {
                continue;
            }
            let change = ChangeCommits::read(session, id, &stand_ins)?;
            for &own in change.iter().flat_map(|it| &it.own) {
                if Work::of(objects, own)?.likeness(objects, &edited)? >= Some(Likeness::Certain) {
                    let message = format!(
                        "You are editing the change {} with jj, so Git's HEAD is the commit below \
                         it. Nothing was proposed.",
                        id.short()
                    );
                    let words = "go to the top of your stack, and run the same command again";
                    let next = Hint::after(words, "jj new 'latest(heads(@::))'");
                    return Err(Error::new(Code::BadInput, message).hint(next));
                }
            }
        }
        Ok(())
    }

    /// jj records a conflict in the commit, as directories that Git takes for ordinary ones.
    fn check_has_no_conflict(&self) -> Result<()> {
        for &commit in self.commits.iter().rev() {
            let text = CommitText::as_stored(self.session.loaded.objects(), commit)?;
            if text.header("jj:trees").is_some() {
                let message = format!(
                    "The commit {} has a conflict that jj has recorded. Nothing was proposed.",
                    commit.short()
                );
                let words = "check it out, resolve the conflict, run jj squash, and propose again";
                let next = Hint::after(words, format!("jj new {commit}"));
                return Err(Error::new(Code::MergeConflict, message).hint(next));
            }
        }
        Ok(())
    }
}
