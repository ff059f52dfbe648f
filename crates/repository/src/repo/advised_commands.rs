//! Builds the Git commands of hints that depend on the user's repository.

use std::path::Path;

use git_quorum_core::id::Oid;

use super::branches::FAST_FORWARD;
use super::{Repo, RepoError};
use crate::quote::{shell_path, shell_word};

const BRANCHES: &str = "refs/heads/";

/// The commands that advice can ask for in a bare repository. All others belong in a clone.
const SERVER_COMMANDS: [&str; 18] = [
    "config",
    "fetch --unshallow",
    "fsck",
    "gc",
    "repack",
    "replace",
    "symbolic-ref",
    "update-ref",
    "quorum audit",
    "quorum doctor",
    "quorum faults",
    "quorum install",
    "quorum log",
    "quorum show",
    "quorum status",
    "quorum uninstall",
    "quorum verify",
    "quorum why",
];

/// Makes a command line name its bare repository, as Git 3.0 demands.
pub fn in_bare_repository(line: &str, git_dir: &Path) -> String {
    let mut commands = Vec::new();
    for command in line.split(" && ") {
        if let Some(rest) = command.strip_prefix("git ")
            && SERVER_COMMANDS.iter().any(|it| rest.starts_with(it))
        {
            commands.push(format!("git --git-dir={} {rest}", shell_path(git_dir)));
        } else {
            commands.push(command.to_owned());
        }
    }
    commands.join(" && ")
}

/// Returns the arguments of `git` that fast-forward the checked-out branch as carefully as we do.
pub fn fast_forward_arguments(to: Oid) -> String {
    // Git would take a short id for a tag of that name.
    format!("merge {} {to}", FAST_FORWARD.join(" "))
}

/// Where the user goes on with a commit. No command of ours detaches her `HEAD` for that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Workplace {
    /// A branch that ends at the commit, as a word for a shell.
    Branch(String),
    /// She works without a branch already.
    Detached(Oid),
    /// This working tree can check out no branch that ends at the commit.
    NewBranch(Oid),
}

impl Repo {
    pub fn workplace(&self, commit: Oid) -> Workplace {
        // A new branch also works if the refs cannot be read.
        self.find_workplace(commit)
            .unwrap_or(Workplace::NewBranch(commit))
    }

    fn find_workplace(&self, commit: Oid) -> Result<Workplace, RepoError> {
        let head = self.head()?;
        let taken = self.checked_out()?;
        let mut branches = self.list(&[BRANCHES])?;
        branches.retain(|_, tip| *tip == commit);
        let branch = match &head {
            Some(current) if branches.contains_key(current) => Some(current),
            _ => branches.keys().find(|it| !taken.contains_key(*it)),
        };
        Ok(match branch.and_then(|it| it.strip_prefix(BRANCHES)) {
            Some(name) if !name.starts_with('-') => Workplace::Branch(shell_word(name)),
            _ if head.is_none() => Workplace::Detached(commit),
            _ => Workplace::NewBranch(commit),
        })
    }
}

// The commands have whole ids. Git would take a short one for a tag of that name, which anyone can
// push.
impl Workplace {
    /// Returns the command that checks the commit out.
    pub fn switch(&self) -> String {
        match self {
            Self::Branch(name) => format!("git switch {name}"),
            Self::Detached(commit) => format!("git switch --detach {commit}"),
            Self::NewBranch(commit) => format!("git switch -c revise-{} {commit}", commit.short()),
        }
    }

    /// Returns the command that moves the commits that follow `after` on top of `onto`.
    pub fn rebase(&self, onto: Oid, after: Oid) -> String {
        let rebase = format!("git rebase --onto {onto} {after}");
        match self {
            Self::Branch(name) => format!("{rebase} {name}"),
            Self::Detached(commit) => format!("{rebase} {commit}"),
            Self::NewBranch(_) => format!("{} && {rebase}", self.switch()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_names_a_bare_repository_once_and_only_for_commands_of_a_server() {
        let name = |line| in_bare_repository(line, Path::new("a.git"));
        let named = "git --git-dir=a.git gc && git --git-dir=a.git quorum doctor && git push";
        assert_eq!(name("git gc && git quorum doctor && git push"), named);
        assert_eq!(name(named), named);
    }
}
