//! The events that `watch` and `serve` print.

use std::io::ErrorKind::{QuotaExceeded, StorageFull};
use std::ops::ControlFlow;

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_team::runtime::events::{Event, EventKind};

/// Breaks if a line could not be printed because nobody reads any more.
pub(crate) fn goes_on(printed: std::io::Result<()>) -> ControlFlow<()> {
    match printed {
        // A log on a full disk loses a line. The member must go on voting.
        Err(error) if !matches!(error.kind(), StorageFull | QuotaExceeded) => {
            ControlFlow::Break(())
        }
        _ => ControlFlow::Continue(()),
    }
}

/// An event in a line.
pub(crate) fn event_text(event: &Event) -> String {
    let id = event.change_id.map_or(String::new(), |id| id.short());
    let title = format!("{id} {}", Untrusted(&event.title).quoted());
    let by = match &event.member {
        Some(member) => format!(" by {member}"),
        None => String::new(),
    };
    let reason = &event.reason;
    let (line, continued) = (quote::line(reason), quote::continued(reason));
    let words = Untrusted(reason).quoted();
    match event.kind {
        EventKind::Proposed if !reason.is_empty() => format!("{reason}{by}: {title}"),
        EventKind::Proposed => format!("proposed{by}: {title}"),
        EventKind::Approved => format!("approved{by}: {title}"),
        EventKind::Checking => format!("checking {title}: {continued}"),
        EventKind::Checked => format!("checked {title}: {continued}"),
        EventKind::Unchecked => format!("could not check {title}: {continued}"),
        EventKind::Rejected if reason.is_empty() => format!("rejected{by}: {title}"),
        EventKind::Rejected => format!("rejected{by}: {title} ({words})"),
        EventKind::Commented => format!("comment{by}: {title} ({words})"),
        EventKind::Asked => format!("asked{by}: {title}"),
        EventKind::Decided => format!("decided: {title}"),
        EventKind::Landed => format!("landed: {title}"),
        EventKind::Contained => format!("contained in its ref already: {title}"),
        EventKind::Lost => {
            let what = event.obstacle.clone().unwrap_or(format!("is {reason}"));
            format!("your proposal {what}: {title}; `git quorum next` says more")
        }
        EventKind::Failing => {
            format!("your proposal fails a check: {title} ({words}); `git quorum next` says more")
        }
        EventKind::Failed if !id.is_empty() => format!("{title}: {continued}"),
        EventKind::Failed => format!("failed{by}, and is tried again: {continued}"),
        EventKind::Started => format!("serving; {reason}"),
        EventKind::Stopped => format!("stopped: {continued}"),
        EventKind::Reviewing => format!("review{by} begins: {title}"),
        EventKind::Reviewed => format!("review{by} says {reason}: {title}"),
        EventKind::Unreviewed => format!("no review{by}: {title}: {continued}"),
        EventKind::NeedsPerson if id.is_empty() => {
            format!("needs the owner: {line}; `git quorum audit` says more")
        }
        EventKind::NeedsPerson => {
            format!("needs the owner: {title} ({words}); `git quorum next` says what to do")
        }
        EventKind::Red | EventKind::Green | EventKind::Replacing | EventKind::Removing => continued,
        EventKind::Mirrored | EventKind::Diverged => line,
        EventKind::Unmirrored => format!("not mirrored: {continued}"),
        EventKind::Recovered => "works again".to_owned(),
    }
}
