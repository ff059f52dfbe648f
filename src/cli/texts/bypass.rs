//! Moves of protected refs that nobody decided: what they brought, and the ways out.

use super::records::day;
use crate::client::Bypass;
use crate::client::evidence::unexplained::{MoveContent, UnexplainedMove};
use crate::quote::{self, shell_word};
use crate::wording::{and_more, counted};

/// How many commits and files a text names.
const NAMED: usize = 10;

/// Says what has happened to the ref.
pub fn sentence(bypass: &Bypass) -> String {
    let name = &bypass.name;
    match bypass.found {
        Some(found) => format!("{name} is at {}, which NOBODY DECIDED.", found.short()),
        None => format!("{name} was deleted, which NOBODY DECIDED."),
    }
}

/// Says how the members deal with the move, in a line for each way.
pub fn ways_out(bypass: &Bypass) -> String {
    if let Some(proposal) = bypass.proposal {
        let id = proposal.short();
        return format!("Proposal {id} deals with that: git quorum show {id}");
    }
    let onto = shell_word(bypass.name.as_str());
    let undo = match bypass.decided {
        Some(decided) => format!(
            "git quorum propose {} --onto {onto} --rewrite -m TITLE",
            decided.short()
        ),
        None => format!("git quorum propose --delete --onto {onto} -m TITLE"),
    };
    let keep = match (bypass.decided, bypass.found) {
        (_, None) => String::new(),
        (Some(decided), _) if bypass.lacks_decided => format!(
            "To keep it and what was decided: git quorum propose {} --onto {onto} --merge --ratify -m TITLE\n",
            decided.short()
        ),
        _ => format!(
            "To keep it, commit on top of it: git quorum propose --onto {onto} --ratify -m TITLE\n"
        ),
    };
    let loss = match bypass.found {
        Some(_) => "\nUndoing it DROPS the commits that nobody decided.",
        None => "",
    };
    format!("{keep}To undo it: {undo}{loss}")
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
pub fn commit_lines(content: &MoveContent) -> Vec<String> {
    let commits = &content.commits;
    let mut lines = Vec::new();
    for commit in commits.shown.iter().take(NAMED) {
        lines.push(format!(
            "commit {} by {}, {}: {}",
            commit.commit.short(),
            quote::line(&commit.author),
            day(&commit.time),
            quote::line(&commit.title)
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
