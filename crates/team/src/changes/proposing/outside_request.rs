//! `propose --request`: fetches an outsider's pull request, and describes it as a change.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::limits;
use git_quorum_repository::quote;

use crate::changes::planning::propose_request::{Propose, Target};
use crate::changes::versions::outsiders::{OUTSIDE_REQUEST, outside_request};
use crate::{Code, Error, Result, Session};

/// Where forges keep the head of a request, and how a message refers to it. On GitLab, `Closes #7` would
/// close an unrelated issue.
const FORMS: [(&str, &str); 2] = [
    ("refs/pull", "Closes #"),
    ("refs/merge-requests", "See merge request !"),
];

/// What only a forge's API says about a request. Both texts are untrusted.
pub struct RequestDetails {
    pub title: String,
    /// The branch that it is meant for, without `refs/heads/`.
    pub target: String,
}

/// Makes a proposal one of a pull request. It revises the open change that was made of the same
/// request. Without `details`, the title and the target are those of any other commit.
pub fn propose_request(
    session: &Session,
    remote: &str,
    number: u64,
    details: Option<RequestDetails>,
    proposal: &mut Propose,
) -> Result<()> {
    let (head, reference) = fetch_head(session, remote, number)?;
    proposal.target = Target::Commit(head.to_string());
    // She has not read it yet.
    proposal.approve = false;
    if let Some(RequestDetails { title, target }) = details {
        let title = quote::line(title.trim());
        let start = title.get(..title.floor_char_boundary(limits::TITLE_BYTES));
        proposal.title = proposal.title.take().or(start.map(str::to_owned));
        proposal.onto.get_or_insert(format!("refs/heads/{target}"));
    }
    // Git would read no trailer in the same paragraph.
    let footers = format!("{reference}{number}\n\n{OUTSIDE_REQUEST}{number}");
    proposal.text = Some(match proposal.text.take() {
        Some(text) => format!("{}\n\n{footers}", text.trim_end()),
        None => footers,
    });
    if proposal.replaces.is_none() {
        proposal.replaces = earlier_change(session, number).map(|id| id.to_string());
    }
    Ok(())
}

/// Returns the head, and the words before the request's number in a message.
fn fetch_head(session: &Session, remote: &str, number: u64) -> Result<(Oid, &'static str)> {
    let forms = FORMS.map(|(place, reference)| (format!("{place}/{number}/head"), reference));
    let names = forms.each_ref().map(|(name, _)| name.as_str());
    let listed = session.repo.ls_remote(remote, &names)?;
    for (name, reference) in &forms {
        if let Some(head) = listed.get(name) {
            let refspec = format!("+{name}:refs/worktree/git-quorum-request");
            session.repo.fetch(remote, &[refspec])?;
            return Ok((*head, reference));
        }
    }
    let message = format!("{} has no pull request {number}.", quote::line(remote));
    Err(Error::new(Code::NotFound, message).hint("take the number from the request's page"))
}

fn earlier_change(session: &Session, number: u64) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let same = tally
        .unsettled()
        .map(|proposal| tally.first_version(proposal.id))
        .filter(|id| {
            outside_request(tally, *id) == Some(number)
                && !tally.is_withdrawn(*id)
                && !tally.was_decided(*id)
        });
    same.max_by_key(|id| tally.age(*id))
}
