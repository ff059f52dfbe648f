//! What Git cannot know about a working tree in which Jujutsu works.

use std::path::Path;
use std::process::{Command, Stdio};

use git_quorum_core::id::Oid;

use crate::repo::Repo;

impl Repo {
    /// Returns whether the user stands in a workspace of jj that lies inside this working tree. Git's
    /// `HEAD` then belongs to the outer directory.
    pub fn is_in_nested_jj_workspace(&self) -> bool {
        let env = self.env.for_hooks();
        let prefix = Path::new(env.get("GIT_PREFIX").unwrap_or_default());
        let mut inner = prefix.ancestors().filter(|it| *it != Path::new(""));
        inner.any(|it| self.work_dir.join(it).join(".jj").is_dir())
    }

    /// Returns the commit that jj calls `@`, as jj has last recorded it. Git's `HEAD` is its parent.
    /// Returns `None` if jj does not work here, or does not answer.
    pub fn jj_working_copy(&self) -> Option<Oid> {
        if !self.work_dir.join(".jj").is_dir() {
            return None;
        }
        // With `--ignore-working-copy`, jj records nothing.
        let output = Command::new(self.env.find("jj"))
            .args([
                "log",
                "--ignore-working-copy",
                "--no-graph",
                "--color=never",
            ])
            .args(["--revisions=@", "--template=commit_id"])
            .current_dir(&self.work_dir)
            .env_clear()
            .envs(self.env.vars())
            .stdin(Stdio::null())
            .output()
            .ok()?;
        str::from_utf8(&output.stdout).ok()?.trim().parse().ok()
    }
}
