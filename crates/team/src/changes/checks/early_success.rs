//! Tells reviewers of a run that has succeeded before the approvals, and is no pass
//! (`ledger-spec/steps.md`, "Early successes").

use git_quorum_core::charter::CheckName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;

use crate::changes::messages::notice_format::Notice;
use crate::error::Result;
use crate::session::writer::Writer;

/// What follows an early success, for everybody who hears of one.
pub const RUNS_AGAIN: &str = "The tests may need something that only approved changes get, such as a \
                              database, so they run again after the approvals.";

/// Returns the notice to sign in place of a pass. `ending` says how the run ended.
pub fn early_success_notice(tested: EntryId, check: &CheckName, ending: &str) -> Statement {
    let notice = Notice::EarlySuccess {
        check: check.clone(),
        text: &format!("{ending} {RUNS_AGAIN}"),
    };
    notice.on(tested)
}

/// Signs that notice, and pushes it.
pub fn announce_early_success(
    writer: &mut Writer,
    tested: EntryId,
    check: &CheckName,
    ending: &str,
) -> Result<()> {
    writer.append(vec![early_success_notice(tested, check, ending)], None)?;
    writer.finish(&[])
}
