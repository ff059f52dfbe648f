//! Words the subject of a commit of the set-up as the project would. Its CI may refuse another style.

use crate::Result;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

/// How many commits show the style of a project.
const SAMPLE: usize = 20;

/// The usual types of Conventional Commits.
const TYPES: [&str; 11] = [
    "build", "chore", "ci", "docs", "feat", "fix", "perf", "refactor", "revert", "style", "test",
];

/// Returns a subject in the style of the commits up to `parent`.
pub(super) fn in_style_of(repo: &Repo, parent: Oid, subject: &str) -> Result<String> {
    Ok(like(&repo.recent_subjects(parent, SAMPLE)?, subject))
}

fn like(recent: &[String], subject: &str) -> String {
    let conventional = recent.iter().filter(|it| is_conventional(it)).count();
    if conventional * 2 > recent.len() {
        format!("chore: {}", subject.to_lowercase())
    } else {
        subject.to_owned()
    }
}

fn is_conventional(subject: &str) -> bool {
    let kind = subject.split(['(', '!', ':']).next().unwrap_or_default();
    TYPES.contains(&kind) && subject.contains(": ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subject_is_conventional_if_most_others_are() {
        for (recent, expected) in [
            (["feat(ui)!: a", "fix: b", "Begin"], "chore: name it"),
            (["parser: a", "docs: b", "fix"], "Name it"),
        ] {
            assert_eq!(like(&recent.map(str::to_owned), "Name it"), expected);
        }
    }
}
