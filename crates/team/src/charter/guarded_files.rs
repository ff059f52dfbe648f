//! The files that steer reviews, CI and agents. A panel asks a person about their changes, and no new
//! charter merges their lines.

use git_quorum_core::charter::PathPattern;

use super::workflow::parse_paths;
use crate::agent_program::OBEYED;
use crate::error::Result;

/// The files that decide what reviewers read. `.gitattributes` can hide files from them.
const REVIEW_RULES: [&str; 3] = ["/.quorum/", "REVIEW.md", ".gitattributes"];

/// The settings of CI and of agents, beside the instructions in [`OBEYED`].
const CI_AND_AGENTS: [&str; 19] = [
    "/.buildkite/",
    "/.circleci/",
    "/.forgejo/",
    "/.gitea/",
    "/.github/",
    "/.gitlab-ci.yml",
    "/.gitlab/",
    "/.travis.yml",
    "/.woodpecker*",
    "/azure-pipelines.yml",
    "/bitbucket-pipelines.yml",
    "Jenkinsfile",
    ".agents/",
    ".claude/",
    ".codex/",
    ".cursor/",
    ".cursorrules",
    ".gemini/",
    ".mcp.json",
];

/// Further files of agents, which the charters of earlier releases lack. A new pattern belongs here,
/// so that the defaults of those charters are still recognised.
const ADDED_LATER: [&str; 4] = [".opencode/", ".qwen/", "/.vscode/mcp.json", "context.md"];

/// Returns the patterns of all guarded files.
pub fn all() -> Result<Vec<PathPattern>> {
    patterns(&[&REVIEW_RULES[..], &CI_AND_AGENTS, &OBEYED, &ADDED_LATER].concat())
}

/// Returns whether the charter of an earlier release may lack this pattern.
pub(super) fn was_added_later(pattern: &PathPattern) -> bool {
    ADDED_LATER.contains(&pattern.as_str())
}

/// Returns the patterns of the files that decide what reviewers read.
pub fn review_rules() -> Result<Vec<PathPattern>> {
    patterns(&REVIEW_RULES)
}

/// Returns the patterns of the settings of CI, and of the settings and instructions of agents.
pub fn ci_and_agents() -> Result<Vec<PathPattern>> {
    patterns(&[&CI_AND_AGENTS[..], &OBEYED, &ADDED_LATER].concat())
}

pub(super) fn patterns(texts: &[&str]) -> Result<Vec<PathPattern>> {
    let mut paths = parse_paths(&Vec::from_iter(texts.iter().map(ToString::to_string)))?;
    normalize(&mut paths);
    Ok(paths)
}

/// Puts patterns into the order of a charter, without repetitions.
pub fn normalize(paths: &mut Vec<PathPattern>) {
    paths.sort_by(|a, b| a.as_str().cmp(b.as_str()));
    paths.dedup();
}
