//! Merged lines as a default: the paths that a new team merges, and how later changes of the charter
//! stay possible although `lines` depends on a check (ADR 0040).

use git_quorum_core::charter::{Charter, Condition, Member, PathPattern, Removal};

use super::edit::{CharterEdit, Thresholds};
use super::guarded_files::{self, patterns, was_added_later};
use crate::error::Result;
use crate::note::Note;

/// The pattern of all paths.
const EVERY_PATH: &str = "**";

/// A later line of these files overrides an earlier one, so two safe edits can be unsafe together.
const OWNER_FILES: [&str; 2] = ["CODEOWNERS", "OWNERS"];

/// Returns the change that merges the lines of all paths except these.
pub fn merge_all_but(exceptions: Vec<PathPattern>) -> Result<CharterEdit> {
    Ok(CharterEdit::Several(vec![
        CharterEdit::Lines(patterns(&[EVERY_PATH])?),
        CharterEdit::LinesExcept(exceptions),
    ]))
}

/// Returns the change that merges lines as a new team does. The charter's own exceptions stay,
/// unless they exclude everything.
pub fn default_lines(charter: &Charter) -> Result<CharterEdit> {
    let mut exceptions = charter.policy().lines_except.clone();
    exceptions.retain(|it| it.as_str() != EVERY_PATH);
    exceptions.extend(default_exceptions()?);
    merge_all_but(exceptions)
}

pub(super) fn default_exceptions() -> Result<Vec<PathPattern>> {
    Ok([guarded_files::all()?, patterns(&OWNER_FILES)?].concat())
}

/// Returns whether one of the patterns is the one of all paths.
pub(crate) fn has_every_path(patterns: &[PathPattern]) -> bool {
    patterns.iter().any(|it| it.as_str() == EVERY_PATH)
}

/// Returns whether `lines_except` has all exceptions of a new team, in this release or an earlier one.
pub(super) fn has_default_exceptions(charter: &Charter) -> bool {
    let exceptions = &charter.policy().lines_except;
    // The patterns are constants, so they always parse.
    default_exceptions().is_ok_and(|all| {
        all.iter()
            .all(|it| exceptions.contains(it) || was_added_later(it))
    })
}

/// Returns whether the charter merges lines as a new team does.
pub fn has_default_lines(charter: &Charter) -> bool {
    has_every_path(&charter.workflow().lines) && has_default_exceptions(charter)
}

/// Returns whether `earlier` differs from the first charter `present` only in default exceptions that
/// its release did not know.
pub(crate) fn lacks_only_later_exceptions(earlier: &Charter, present: &Charter) -> bool {
    has_default_lines(earlier)
        && default_lines(earlier)
            .and_then(|edit| edit.apply(earlier, None, |_| Vec::new()))
            .is_ok_and(|completed| completed == *present)
}

/// A next charter, with what was changed beyond the request.
pub(super) struct Adjusted {
    pub charter: Charter,
    pub note: Option<Note>,
}

/// Applies a change like [`CharterEdit::apply`]. If only `lines` makes the result invalid, this also
/// raises the count of the check for a larger team, or else ends `lines`.
pub(super) fn apply_and_adjust(
    edit: &CharterEdit,
    before: &Charter,
    thresholds: Thresholds,
    removed: impl Fn(&[Member]) -> Vec<Removal>,
) -> Result<Adjusted> {
    let refusal = match edit.apply_with(before, thresholds, &removed) {
        Ok(charter) => {
            return Ok(Adjusted {
                charter,
                note: None,
            });
        }
        Err(refusal) => refusal,
    };
    if before.workflow().lines.is_empty() || edit.includes(asks_for_lines) {
        return Err(refusal);
    }
    let together_with = |further| {
        CharterEdit::Several(vec![edit.clone(), further]).apply_with(before, thresholds, &removed)
    };
    let without_lines = together_with(CharterEdit::Lines(Vec::new()))?;
    let count = without_lines.threshold().f + 1;
    for check in &without_lines.rules().checks {
        // A count that this change sets, or that was too low before, is somebody's choice.
        let is_outgrown = before.rules().checks.contains(check)
            && check.count > before.threshold().f
            && check.count < count;
        if !is_outgrown {
            continue;
        }
        let raised = Condition {
            count,
            ..check.clone()
        };
        // Too few holders, or a check of some paths only, leave the charter invalid.
        if let Ok(charter) = together_with(CharterEdit::Check(raised)) {
            let note = Note::ToDo(format!(
                "This also raises the count of the check {} to {count}, because a faulty member \
                 must not pass merged lines alone.",
                check.name
            ));
            return Ok(Adjusted {
                charter,
                note: Some(note),
            });
        }
    }
    let note = Note::ToDo(format!(
        "This also ends `lines`, which needs `carry_over`, and a check of every change with \
         --not-author --count {count}. A change will need new approvals when another one edits \
         the same file first."
    ));
    Ok(Adjusted {
        charter: without_lines,
        note: Some(note),
    })
}

fn asks_for_lines(edit: &CharterEdit) -> bool {
    matches!(edit, CharterEdit::Lines(paths) | CharterEdit::Lists(paths) if !paths.is_empty())
}

/// Returns whether the change only asks to merge all paths, as the charter does by default.
pub fn repeats_default(edit: &CharterEdit, charter: &Charter, quorum: Option<usize>) -> bool {
    has_default_lines(charter)
        && edit.includes(asks_for_lines)
        && edit
            .apply(charter, quorum, |_| charter.removed().to_vec())
            .is_ok_and(|next| next == *charter)
}
