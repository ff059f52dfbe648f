//! Remembers which change a member was shown under a commit (`ledger-spec/view.md`, "Which proposal
//! a commit names").

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;

use crate::client::session::Session;
use crate::client::session::memo::Memo;
use crate::client::session::proposed_commit::COMMIT_DIGITS;
use crate::client::{Code, Error, NextStep, Result};

/// Each line has a commit and a change.
fn memo_of<'a>(member: &MemberName, session: &'a Session) -> Memo<'a> {
    Memo::named(&format!("commits-shown-{member}"), &session.repo)
}

/// Notes that a member was shown a proposal, under each commit by which she may name it later.
pub(super) fn record_shown(session: &Session, member: &MemberName, id: EntryId) -> Result<()> {
    let Some(version) = session.loaded.tally.ref_change(id) else {
        return Ok(());
    };
    let change = session.change_id(id);
    let commits = session.commits_of(id)?.into_iter().chain(version.to);
    memo_of(member, session).add(commits.map(|commit| format!("{commit} {change}")));
    Ok(())
}

/// Refuses if `typed` begins a commit under which the member was last shown another change than the
/// one that it names now.
///
/// That includes digits which name a proposal by its id, because an author can search for an id that
/// begins like a commit.
pub fn check_names_what_was_shown(
    session: &Session,
    member: &MemberName,
    typed: &str,
) -> Result<()> {
    if typed.len() < COMMIT_DIGITS {
        return Ok(());
    }
    let named = session.change_id(session.proposal(typed)?);
    let digits = typed.to_ascii_lowercase();
    let lines = memo_of(member, session).lines();
    if let Some(last) = lines.iter().rfind(|line| line.starts_with(&digits))
        && let Some((_, shown)) = last.split_once(' ')
        && let Ok(shown) = shown.parse::<EntryId>()
        && shown != named
    {
        let message = format!(
            "You were shown the change {} for the commit {typed}, but those digits name {} now. \
             Nothing was signed.",
            shown.short(),
            named.short()
        );
        return Err(Error::new(Code::Ambiguous, message).next(NextStep::Review(named)));
    }
    Ok(())
}
