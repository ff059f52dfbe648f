//! Refuses a change whose messages would keep the forge from testing it.

use git_quorum_core::charter::CheckName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Objects;
use git_quorum_repository::repo::objects::history::CommitText;

use super::draft::Wanted;
use super::squash_text::SKIP_CI;
use crate::session::Session;
use crate::{Code, Error, Result};

/// The trailers with which a message keeps GitHub from running its CI.
const SKIP_TRAILERS: [&str; 2] = ["skip-checks:true", "skip-checks: true"];

/// Fails if a check of the change waits for the forge's CI, which would not start.
pub(super) fn refuse_skipped_ci(session: &Session, change: &Wanted) -> Result<()> {
    let (Some(check), Some(to)) = (ci_check_of(session, change)?, change.to) else {
        return Ok(());
    };
    let refusal = |place: &str, marker: &str| {
        let message = format!(
            "{place} has {marker:?}, so the forge would not run the check {check}. Nothing was \
             signed."
        );
        Error::new(Code::BadInput, message)
    };
    let objects = session.loaded.objects();
    for commit in own_commits(objects, change.from, to)? {
        if let Some(marker) = marker_in(&CommitText::read(objects, commit)?.message) {
            let place = format!("The message of {}", commit.short());
            let hint = "remove those words, with `git commit --amend` or `git rebase -i`";
            return Err(refusal(&place, marker).hint(hint));
        }
    }
    // The commit of a renewal has the title in its message.
    match marker_in(&change.title) {
        Some(marker) => Err(refusal("The title", marker).hint("give another title with -m")),
        None => Ok(()),
    }
}

/// Returns a check of the change that the forge's CI performs.
fn ci_check_of<'a>(session: &'a Session, change: &Wanted) -> Result<Option<&'a CheckName>> {
    let (_, charter) = session.charter()?;
    for check in &charter.rules().checks {
        if charter.ci_of(&check.name).is_none() || !check.is_for(&change.name) {
            continue;
        }
        let objects = session.loaded.objects();
        if check.paths.is_empty()
            || (objects.changed_paths(change.from, change.to)?.iter()).any(|it| check.covers(it))
        {
            return Ok(Some(&check.name));
        }
    }
    Ok(None)
}

/// Returns the new commits without those of merged histories, which the author cannot reword.
fn own_commits(objects: &Objects, from: Option<Oid>, to: Oid) -> Result<Vec<Oid>> {
    let tip = objects.peel(to)?;
    let mut own = vec![tip];
    let Some(from) = from else {
        return Ok(own);
    };
    let before = objects.peel(from)?;
    for step in objects.first_parent_line(objects.behind_plain_merge(Some(before), tip)) {
        let (commit, _) = step?;
        if objects.is_ancestor(commit, before)? {
            break;
        }
        own.push(commit);
    }
    Ok(own)
}

fn marker_in(message: &str) -> Option<&'static str> {
    let lower = message.to_ascii_lowercase();
    let last_line = lower.trim_end().lines().last().unwrap_or_default();
    let words = SKIP_CI.into_iter().find(|it| lower.contains(it));
    words.or(SKIP_TRAILERS.into_iter().find(|it| last_line == *it))
}

#[cfg(test)]
mod tests {
    use super::marker_in;

    #[test]
    fn words_count_anywhere_and_the_trailer_only_at_the_end() {
        assert_eq!(marker_in("Docs\n\nOnly text [Skip CI]."), Some("[skip ci]"));
        let trailer = "Docs\n\n\nskip-checks: true\n";
        assert_eq!(marker_in(trailer), Some("skip-checks: true"));
        assert_eq!(marker_in("Explain skip-checks: true"), None);
        assert_eq!(marker_in("Never skip ci"), None);
    }
}
