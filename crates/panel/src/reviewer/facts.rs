//! The sections of a prompt with the facts that are computed about a change
//! (`docs/panels/reference/prompts.md`, "Computed facts").

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::objects::patch::{HistoryLimits, HistoryOnly, visible};
use git_quorum_team::Result;
use git_quorum_team::changes::reading::facts::Facts;
use git_quorum_team::session::Session;

use super::briefing::{section, section_of_lines};

const UNDONE: &str = "Recent commits that this change undoes
The panel has compared the change with the last commits of its branch. In the files named here, the \
change takes back what that commit did. Check that the change needs this, and that it brings back no \
fault which that commit fixed.";

const SWALLOWED: &str = "Edits of open changes that this change undoes
This change has commits of other open changes, but its result lacks these edits of theirs, so the \
patch does not show them. If it lands, Git takes them for reverted. Check that the change needs this.";

const FAILURES: &str = "Checks that earlier versions failed
These reports are about earlier versions of this change, the newest first. Check that this version \
fixes their cause, and does not only hide it.";

const TESTS: &str = "Edits to existing tests
Many sound changes edit tests. Check that each edit follows from what the change is meant to do. The \
list goes by the names of files, so it lacks tests inside source files.";

const TEST_SETUP: &str = "Edits to how the tests run
An earlier version of this change failed a check. Since then, the author has edited these files, which \
can decide how tests run. If an edit skips, removes or loosens what failed, it weakens a test.";

const CREDENTIALS: &str = "Credentials that this change adds
Its author was stopped for these, and has insisted. Check that each is made up, or meant to be public.";

const UNCHECKED: &str = "What the panel could not check
The lists of computed facts may be incomplete, for these reasons.";

const HISTORY: &str = "Lines that enter only the history
The commits of the change add these lines, and its result lacks them, so the patch does too. They \
never run, but every clone keeps them. Report only what must not be published, such as a credential.";

/// A reviewer cannot ask for more, so it gets more lines than a member does.
pub(super) const HISTORY_LIMITS: HistoryLimits = HistoryLimits {
    lines_of_a_file: 100,
    quoted_bytes: 8000,
    ..HistoryLimits::SHORT
};

/// Returns the section about what enters only the history, or about why that is not known.
pub(super) fn history_section(found: Result<HistoryOnly>) -> String {
    let history = match found {
        Ok(history) => history,
        Err(error) => return section(HISTORY, &format!("Not known: {}", error.message)),
    };
    let mut lines = Vec::new();
    if history.unread_commits > 0 {
        lines.push(format!(
            "Commits that were not read: {}",
            history.unread_commits
        ));
    }
    for file in &history.files {
        lines.push(file.to_string());
        lines.extend(file.lines.iter().map(|line| format!("  {}", visible(line))));
    }
    section_of_lines(HISTORY, &lines)
}

pub(super) fn sections(session: &Session, id: EntryId) -> String {
    let facts = Facts::of(session, id);
    let edits = Vec::from_iter(facts.test_edits.iter().map(|it| format!("The change {it}")));
    [
        section_of_lines(UNDONE, &facts.undone_commits),
        section_of_lines(SWALLOWED, &facts.swallowed_edits),
        section_of_lines(FAILURES, &facts.earlier_failures),
        section_of_lines(TESTS, &edits),
        section_of_lines(TEST_SETUP, &facts.test_setup_edits),
        section_of_lines(CREDENTIALS, session.credentials_warning(id).as_slice()),
        section_of_lines(UNCHECKED, facts.unchecked.sentences()),
    ]
    .concat()
}
