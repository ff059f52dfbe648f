//! The branch that a new team protects, and the commit that its members start from.

use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_core::id::{ObjectFormat, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;

use crate::charter::file::parse_pattern;
use crate::{Code, Error, Result, choose_remote};

/// The protected branch from which the members of a new team start.
pub struct StartingPoint {
    pub remote: Option<String>,
    pub branch: RefPattern,
    pub commit: Oid,
}

impl StartingPoint {
    /// Takes the first branch among the protected refs, or else the default branch.
    pub fn of(repo: &Repo, protect: &[RefPattern]) -> Result<Self> {
        let remote = choose_remote(repo, None)?;
        let branch = match (first_branch(protect), &remote) {
            (Some(branch), _) => branch.clone(),
            (None, Some(remote)) => default_branch(repo, remote)?,
            (None, None) => local_branch(repo)?,
        };
        let commit = match &remote {
            Some(remote) => pushed_value(repo, remote, &branch)?,
            None => local_value(repo, &branch)?,
        };
        Ok(Self {
            remote,
            branch,
            commit,
        })
    }
}

/// Returns the first pattern that names exactly one branch.
fn first_branch(protect: &[RefPattern]) -> Option<&RefPattern> {
    let mut patterns = protect.iter();
    patterns.find(|it| it.exact().is_some() && it.as_str().starts_with("refs/heads/"))
}

/// Returns the remote's default branch. The branch that is checked out may be a topic, so it counts
/// only while the remote has no branch.
fn default_branch(repo: &Repo, remote: &str) -> Result<RefPattern> {
    // This clone's `origin/HEAD` can be absent or out of date.
    if let Some(branch) = repo.remote_head(remote)? {
        return parse_pattern(&branch);
    }
    let branches = repo.ls_remote(remote, &["refs/heads/*"])?;
    let known = match branches.len() {
        0 => repo.head()?,
        1 => branches.into_keys().next(),
        _ => repo.default_branch(remote)?,
    };
    let Some(branch) = known else {
        let message = format!(
            "{} has no default branch, so it is not clear which one to protect.",
            quote::line(remote)
        );
        let hint = "name the branch with --protect";
        return Err(Error::new(Code::Usage, message).hint(hint));
    };
    parse_pattern(&branch)
}

/// Returns the value that a branch had on the remote at the last fetch or push.
pub(super) fn pushed_value(repo: &Repo, remote: &str, branch: &RefPattern) -> Result<Oid> {
    let name = branch.as_str();
    let tracking_refs = repo.tracking_refs(remote, name)?;
    for tracking in &tracking_refs {
        if let Some(value) = repo.read(&tracking.name)? {
            return Ok(value);
        }
    }
    let message = format!(
        "This clone has not seen {branch} on {}, so the members have nothing to start from.",
        quote::line(remote)
    );
    // A remote that does not answer may have the branch, and `git fetch` shows why it fails.
    let listing = repo.ls_remote(remote, &[name]);
    let remote = quote::shell_word(remote);
    let hint = if listing.is_ok_and(|refs| !refs.contains_key(name)) {
        Hint::after(
            "name another branch with --protect, or commit and push this one",
            format!("git push {remote} {}", quote::shell_word(name)),
        )
    } else if tracking_refs.is_empty() {
        let short = quote::shell_word(RefName::shorten(name));
        Hint::after(
            "fetch it",
            format!("git remote set-branches --add {remote} {short} && git fetch {remote}"),
        )
    } else {
        Hint::after("fetch it", format!("git fetch {remote}"))
    };
    Err(Error::new(Code::NotFound, message).hint(hint))
}

/// Returns the main branch of a repository without a remote.
fn local_branch(repo: &Repo) -> Result<RefPattern> {
    let candidates = repo.likely_main_branches("origin")?;
    for name in &candidates {
        if repo.read(name)?.is_some() {
            return parse_pattern(name);
        }
    }
    parse_pattern(candidates.last().map_or("main", String::as_str))
}

/// Returns the value of a branch in a repository without a remote.
fn local_value(repo: &Repo, branch: &RefPattern) -> Result<Oid> {
    repo.read(branch.as_str())?.ok_or_else(|| {
        let message = format!("{branch} has no commit, so the members have nothing to start from.");
        let hint = "make a first commit there, or name another branch with --protect";
        Error::new(Code::NotFound, message).hint(hint)
    })
}

/// Returns the error for clones without a remote, with the commands that make one beside this one.
pub(super) fn no_remote(repo: &Repo, protected: &RefPattern) -> Error {
    let branch = quote::shell_word(RefName::shorten(protected.as_str()));
    let mut beside = repo.work_dir().as_os_str().to_owned();
    beside.push(".git");
    let path = match std::path::Path::new(&beside) {
        taken if taken.exists() => "PATH".to_owned(),
        free => quote::shell_path(free),
    };
    let format = match repo.object_format() {
        ObjectFormat::Sha1 => String::new(),
        other => format!(" --object-format={}", other.name()),
    };
    let message = "Members with clones of their own need a remote, and this repository has none.";
    let hint = Hint::after(
        "on one machine a directory will do; make one, then run this command again",
        format!(
            "git init --bare{format} -b {branch} {path} && git remote add origin {path} && \
             git push origin {branch}"
        ),
    );
    Error::new(Code::NoRemote, message).hint(hint)
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;

    #[test]
    fn a_remote_that_does_not_answer_is_not_said_to_lack_the_branch() {
        let sandbox = Sandbox::new();
        let clone = sandbox.with_worktree("clone");
        sandbox.git(clone.work_dir(), &["remote", "add", "origin", "../gone"]);
        let repo = Repo::discover_with(clone.work_dir(), sandbox.env()).unwrap();
        let main = parse_pattern("refs/heads/main").unwrap();
        let error = format!("{:?}", pushed_value(&repo, "origin", &main).unwrap_err());
        assert!(error.contains("git fetch origin"), "{error}");
    }
}
