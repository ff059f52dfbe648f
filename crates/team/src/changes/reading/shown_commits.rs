//! Remembers which change a member was shown under a commit (`ledger-spec/view.md`, "Which proposal
//! a commit names").

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;

use crate::changes::versions::replacements::{
    commented_before, judged_before, versions_to_compare,
};
use crate::changes::workspace::commits::has_commit_of;
use crate::changes::workspace::proposed_commit::COMMIT_DIGITS;
use crate::session::Session;
use crate::session::memo::Memo;
use crate::{Code, Error, Result, hints};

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

/// An earlier version of a change that its reader knows.
#[derive(Debug, Clone, Copy)]
pub struct LastRead {
    pub version: EntryId,
    /// The id by which people know it, which a renewal keeps.
    pub change_id: EntryId,
    /// Whether she has approved or rejected it. Otherwise she may have read only a part.
    pub is_judged: bool,
}

/// Returns the last earlier version that a member has judged, has commented on, or was shown. For an
/// observer, returns the version before this one. `None` if this clone lacks its commit.
pub fn last_read(session: &Session, id: EntryId, member: Option<&MemberName>) -> Option<LastRead> {
    let tally = &session.loaded.tally;
    let mut earlier = versions_to_compare(tally, id);
    let mut judged = None;
    let version = match member {
        None => earlier.next()?,
        Some(member) => {
            judged = judged_before(tally, id, member);
            let signed = commented_before(tally, id, member).or(judged);
            let lines = memo_of(member, session).lines();
            let was_shown = |old: EntryId| lines.iter().any(|it| it.ends_with(&old.to_string()));
            earlier.find_map(|old| match signed {
                Some(version) if tally.first_version(version) == old => Some(version),
                _ => was_shown(old).then_some(old),
            })?
        }
    };
    has_commit_of(session, version).then_some(LastRead {
        version,
        change_id: tally.first_version(version),
        is_judged: judged == Some(version),
    })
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
        return Err(Error::new(Code::Ambiguous, message).hint(hints::show(named)));
    }
    Ok(())
}
