//! What a report cannot prove.

use git_quorum_core::charter::MemberKind;

use crate::evidence::examination::Examination;
use crate::evidence::register::model::{Question, Register};

/// What the report cannot show, whatever it lists.
const NOT_SHOWN: [&str; 2] = [
    "An approval shows that a key signed. It does not show who held the key, or read the change.",
    "Nothing proves the times, test results, branch names and co-authors that members state, or that a member is a person.",
];

/// The caveats about a ledger on a server.
const SERVER_NOT_SHOWN: [&str; 2] = [
    "A server can withhold entries of the ledger. Only a comparison with another copy would show that.",
    "The report omits unprotected branches. It misses a bypass if its commit was removed or properly approved before any member's program saw it on the server.",
];

/// The caveat about a ledger that only one clone has.
const CLONE_NOT_SHOWN: &str = "The report omits unprotected branches. Whoever can write to this clone can remove entries of the ledger.";

/// The caveat that the report adds if nobody vouched for the ledger id.
const UNPINNED: &str = "Nothing says that this is the right ledger. Ask its creator for the id.";

/// The caveat that the report adds if the charter lists no person. Members are agents unless
/// somebody names their kind.
const NO_PERSON: &str =
    "All members are listed as programs, so it cannot show that a person approved anything.";

/// The caveat of the measures of reviewers.
pub const REVIEWERS_NOT_SHOWN: &str = "The measures of reviewers are reasons to look closer, not proof. \
     A member can wait, vary its words and claim any time. Faults that nobody found are not counted.";

/// The caveats that the report adds if a forge has merged a branch.
const FORGE_NOT_SHOWN: [&str; 2] = [
    "Accounts, merges, reviews and CI on the forge are what it showed the panel, not signatures.",
    "Only the files after each merge are verified, and not messages or the commits in a request.",
];

pub fn not_shown(register: &Register, examination: &Examination) -> Vec<&'static str> {
    let mut lines = Vec::new();
    if !examination.is_pinned {
        lines.push(UNPINNED);
    }
    let mut answers = register.exceptions.iter();
    if let Some(charter) = register.charters.last()
        && charter
            .members
            .iter()
            .all(|it| it.kind != MemberKind::Human)
        && answers.any(|it| it.question == Question::AgentsOnly && !it.decisions.is_empty())
    {
        lines.push(NO_PERSON);
    }
    lines.extend(NOT_SHOWN);
    if examination.may_have_server {
        lines.extend(SERVER_NOT_SHOWN);
    } else {
        lines.push(CLONE_NOT_SHOWN);
    }
    if !examination.branches.is_empty() {
        lines.extend(FORGE_NOT_SHOWN);
    }
    if register.reviewers.is_some() {
        lines.push(REVIEWERS_NOT_SHOWN);
    }
    lines
}
