//! Says which tests and manifests of a project the command of a new team leaves out.

use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;
use git_quorum_team::detection::files::{Tests, in_commit};
use git_quorum_team::setup::team::StartingPoint;

/// The parts of a project and of its CI that no check of the team runs, a line each.
#[derive(Default)]
pub(super) struct LeftOut(Vec<String>);

impl LeftOut {
    /// `line` is the command of the team's check, if it has one.
    pub(super) fn by(repo: &Repo, start: &StartingPoint, line: Option<&str>) -> Result<Self> {
        let tests = line.map(|line| Tests {
            setup: None,
            check: line.to_owned(),
        });
        // The comparison does not depend on the programs of this machine.
        let coverage = in_commit(repo, start.commit, &|_| true, |project| {
            project.coverage(tests.as_ref(), &[])
        })??;
        Ok(Self(coverage.omissions()))
    }

    /// Returns the lines for the plan, in which she can still choose another command.
    pub(super) fn in_plan(&self) -> Vec<String> {
        self.lines("To run more, give --check COMMAND, or let the forge test: --ci WORKFLOW")
    }

    /// Returns the note for a team that exists. `None` if nothing is left out.
    pub(super) fn note(&self) -> Option<String> {
        let lines = self.lines("To run more: git quorum charter require-check NAME --run COMMAND");
        lines
            .into_iter()
            .reduce(|text, line| format!("{text}\n{line}"))
    }

    fn lines(&self, advice: &str) -> Vec<String> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let intro = "The team's tests leave these out, so a change that breaks them can land:";
        let mut lines = vec![intro.to_owned()];
        lines.extend(self.0.iter().map(|line| format!("  {line}")));
        lines.push(advice.to_owned());
        lines
    }
}
