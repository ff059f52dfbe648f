//! Phrases that both the findings and the commands use.

use git_quorum_audit::account::sightings::Sighted;
use git_quorum_audit::account::{Acceptance, EarlierVerdict, Fate};
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::Oid;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::time::rfc3339;
use git_quorum_repository::wording::{and_more, counted, with_and, with_commas};

use crate::Bounded;
use crate::evidence::findings::model::DecisionHead;
use crate::evidence::merges::commits::{AcceptedRange, AcknowledgementView};
use crate::evidence::records::record::{ChangeRecord, ChangeState};
use crate::evidence::unexplained::{MoveContent, UnexplainedMove};
use crate::excerpt::{REASON, start_of};

/// Names a decision by its title, author and day.
pub(super) fn decision(head: &DecisionHead) -> String {
    let title = Untrusted(&head.title).quoted();
    let date = rfc3339(head.date);
    format!("{title} by {}, {}", head.author, day(&date))
}

/// Says what became of a change, as the predicate of a sentence about it.
pub fn what_became_of(record: &ChangeRecord) -> String {
    let name = record.name.short();
    if let Some(doubt) = record.doubt {
        return format!(
            "was decided for {name}, but that decision {}",
            doubt.words()
        );
    }
    match record.state {
        ChangeState::Landed if record.commit.is_none() => format!("deleted {name}"),
        ChangeState::Landed | ChangeState::Merged => {
            format!("came into {name} as {}", commit(record))
        }
        ChangeState::Gap => format!("came into {name} WITHOUT APPROVAL"),
        ChangeState::Missing | ChangeState::Decided => {
            format!("was approved, but has not landed on {name}")
        }
        ChangeState::Unknown => {
            format!("was approved, but nothing here shows that it landed on {name}")
        }
        ChangeState::Rejected => "was rejected".to_owned(),
        ChangeState::Undecided => "is not decided".to_owned(),
    }
}

/// How many commits and files a text names.
pub const NAMED: usize = 10;

/// What stands below a bypass without an acceptance.
pub const OPEN: &str = "open: nobody has accepted it";

/// Returns the day of a time in RFC 3339.
pub fn day(time: &str) -> &str {
    time.split_once('T').map_or("no date", |(day, _)| day)
}

pub fn commit(record: &ChangeRecord) -> String {
    record.commit.map_or("deletion".to_owned(), |it| it.short())
}

/// Returns the title, after the number of the request if there is one.
pub fn title(record: &ChangeRecord) -> String {
    format!(
        "{}{}",
        number(record),
        Untrusted(&record.title).last_field()
    )
}

/// The same, for a sentence.
pub fn quoted_title(record: &ChangeRecord) -> String {
    number(record) + &Untrusted(&record.title).quoted()
}

/// Returns the number of its request and a space. Empty without a request.
pub fn number(record: &ChangeRecord) -> String {
    record
        .request
        .as_ref()
        .map_or(String::new(), |it| format!("#{} ", it.number))
}

/// Names the ref from whose account a commit has its status.
pub(crate) fn inherited(from: &RefName) -> String {
    format!("inherited from {}", from.short())
}

/// Names who saw a value that no quorum had approved.
pub(crate) fn witnesses(sighted: &Sighted) -> String {
    let members = sighted.signed.keys().map(MemberName::as_str);
    with_and(members.chain(sighted.seen_here.map(|_| "this clone")))
}

/// Says who accepted a bypass afterwards, when, and why.
pub(crate) fn acceptance(accepted: &Acceptance) -> String {
    let when = accepted.time.as_ref().map(|it| format!(" on {}", day(it)));
    let who = match accepted.by.as_slice() {
        [] => "members who have retracted that".to_owned(),
        names => with_and(names),
    };
    format!(
        "accepted by {who}{}: {}",
        when.unwrap_or_default(),
        Untrusted(&accepted.reason).quoted()
    )
}

/// Says who rejected another proposal, why, and what became of that.
pub fn earlier_verdict(rejection: &EarlierVerdict) -> String {
    let EarlierVerdict {
        member, change_id, ..
    } = rejection;
    let id = change_id.short();
    let what = match rejection.fate {
        Fate::Approved => {
            format!("{member} approved this one, after rejecting it as change {id}")
        }
        Fate::Replaced => format!("it replaces change {id}, which {member} rejected"),
        Fate::Outvoted => format!("rejected by {member} as change {id}, and outvoted"),
        Fate::Duplicate => format!("{member} rejected its later duplicate {id}"),
        Fate::Unanswered => format!("rejected by {member} as change {id}"),
        Fate::Similar => format!("{member} rejected the similar change {id}"),
    };
    format!(
        "{what}: {}",
        Untrusted(&start_of(&rejection.reason, REASON)).last_field()
    )
}

/// Says which decision followed a move, and what it did about it.
pub fn outcome(moved: &UnexplainedMove) -> String {
    let verb = if moved.is_undone { "undid" } else { "accepted" };
    let event = moved.found.map_or("deleted".to_owned(), |oid| {
        format!("moved to {}", oid.short())
    });
    format!(
        "{} was {event} without approval; the members {verb} that later (decision {})",
        moved.name.short(),
        moved.before.short()
    )
}

/// Returns a line for each commit.
fn commit_lines(content: &MoveContent) -> Vec<String> {
    let commits = &content.commits;
    let mut lines = Vec::new();
    for commit in commits.shown.iter().take(NAMED) {
        lines.push(format!(
            "commit {} by {}, {}: {}",
            commit.commit.short(),
            quote::line(&commit.author),
            day(&commit.time),
            Untrusted(&commit.title).last_field()
        ));
    }
    let more_commits = commits.shown.len().saturating_sub(NAMED) + commits.more;
    if more_commits > 0 {
        lines.push(format!("… and {}", counted(more_commits, "more commit")));
    }
    lines
}

/// Returns a line for each commit, one for the files, and one for what could not be read.
pub fn content_lines(content: &MoveContent) -> Vec<String> {
    let files = &content.files;
    let mut lines = commit_lines(content);
    if !files.shown.is_empty() {
        let more = and_more(files.shown.len().saturating_sub(NAMED) + files.more);
        let paths = quote::paths(files.shown.iter().take(NAMED));
        lines.push(format!("changed files: {paths}{more}"));
    }
    if let Some(why) = &content.unreadable {
        lines.push(format!("not all of it could be read: {}", quote::line(why)));
    }
    lines
}

/// Says what an acknowledgement accepts.
pub fn range(range: &AcceptedRange) -> String {
    let commits = match (range.from, range.to) {
        (Some(from), Some(to)) => format!("the gaps in {}..{}", from.short(), to.short()),
        (Some(from), None) => format!("all gaps after {}", from.short()),
        (None, Some(to)) => format!("the whole history up to {}", to.short()),
        (None, None) => "nothing".to_owned(),
    };
    if range.paths.is_empty() {
        return commits;
    }
    let paths = quote::line(&with_commas(&range.paths));
    format!("{commits} that change only {paths}")
}

/// Says who accepted what, and why.
pub fn acknowledgement(found: &AcknowledgementView) -> String {
    format!(
        "{} acknowledged {}: {}",
        found.member,
        range(&found.range),
        Untrusted(&found.text).last_field()
    )
}

/// Names the values that a branch has lost.
pub fn lost(commits: &Bounded<Oid>) -> String {
    let named = with_commas(commits.shown.iter().take(NAMED).map(Oid::short));
    let more = and_more(commits.shown.len().saturating_sub(NAMED) + commits.more);
    format!("lost values of the branch: {named}{more}")
}
