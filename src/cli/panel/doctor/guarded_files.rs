//! The finding of `doctor` about files that a new panel would guard, and this one does not.

use git_quorum_core::charter::{Charter, PathPattern};
use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_panel::start::unguarded_paths;
use git_quorum_team::Result;

/// This is only advice, because the owner may have removed a pattern on purpose.
pub(super) fn finding(charter: &Charter) -> Result<Option<Finding>> {
    let missing = unguarded_paths(charter)?;
    if missing.is_empty() {
        return Ok(None);
    }
    let patterns = Vec::from_iter(missing.iter().map(PathPattern::as_str)).join(", ");
    Ok(Some(Finding {
        check: "guarded-files",
        status: Status::Missing,
        weight: Weight::Advised,
        found: format!(
            "These files steer reviews, CI or agents, and can change without the owner: {patterns}"
        ),
        mend: "add them to the requirement `owner` and to `lines_except`: \
               git quorum charter edit -m 'Guard more files'"
            .to_owned(),
    }))
}
