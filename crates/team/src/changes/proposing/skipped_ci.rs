//! Refuses a change whose messages or workflows would keep the forge from testing it.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Objects;
use git_quorum_repository::repo::objects::history::CommitText;

use crate::changes::signing::draft::Wanted;
use crate::changes::workspace::squash_text::SKIP_CI;
use crate::ci_change::{CiChange, ExamineCi};
use crate::session::Session;
use crate::{Code, Error, Result};

/// The trailers with which a message keeps GitHub from running its CI.
const SKIP_TRAILERS: [&str; 2] = ["skip-checks:true", "skip-checks: true"];

/// Fails if a check of the change waits for the forge's CI, which would not start.
pub(super) fn refuse_skipped_ci(
    session: &Session,
    change: &Wanted,
    examine: Option<ExamineCi>,
) -> Result<()> {
    let checks = ci_checks_of(session, change)?;
    let Some(first) = checks.first() else {
        return Ok(());
    };
    if let Some(examine) = examine {
        for check in &checks {
            examine(&session.repo, check)?;
        }
    }
    let check = &first.check;
    let refusal = |place: &str, marker: &str| {
        let message = format!(
            "{place} has {marker:?}, so the forge would not run the check {check}. Nothing was \
             signed."
        );
        Error::new(Code::BadInput, message)
    };
    let objects = session.loaded.objects();
    for commit in own_commits(objects, change.from, first.to)? {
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

/// Returns the checks of the change that the forge's CI performs.
fn ci_checks_of(session: &Session, change: &Wanted) -> Result<Vec<CiChange>> {
    let (_, charter) = session.charter()?;
    let objects = session.loaded.objects();
    let mut found = Vec::new();
    for check in &charter.rules().checks {
        if let (Some(names), Some(to)) = (charter.ci_of(&check.name), change.to)
            && check.is_for(&change.name)
            && (check.paths.is_empty()
                || (objects.changed_paths(change.from, change.to)?.iter())
                    .any(|it| check.covers(it)))
        {
            found.push(CiChange {
                check: check.name.clone(),
                names,
                from: change.from.map(|it| objects.peel(it)).transpose()?,
                to: objects.peel(to)?,
            });
        }
    }
    Ok(found)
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
