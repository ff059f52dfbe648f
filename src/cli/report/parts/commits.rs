//! The accounts: how many commits have each status, and on request a row for each commit.

use git_quorum_audit::account::CommitStatus;
use git_quorum_repository::time::rfc3339;
use git_quorum_repository::wording::{counted, with_commas};
use git_quorum_team::evidence::account_view::{AccountView, ListedCommit};
use git_quorum_team::evidence::examination::Examination;
use git_quorum_team::evidence::findings::index::FindingIndex;
use git_quorum_team::evidence::wording::labels::label;
use git_quorum_team::evidence::wording::phrases::{OPEN, day};
use git_quorum_team::evidence::wording::rows;

use crate::cli::report::document::{Block, Row, Section, Table};

/// Returns `None` for an account without counts or without commits.
pub(crate) fn summary(account: &AccountView) -> Option<String> {
    let counts = account.counts.as_ref()?;
    let parts = with_commas(
        counts
            .iter()
            .map(|(status, count)| format!("{count} {}", origin_words(*status))),
    );
    let end = if account.is_protected {
        ""
    } else {
        ", where its protection ended,"
    };
    let mut text = format!(
        "The whole history of {} up to {}{end} has {}: {parts}.",
        account.name.short(),
        account.value?.short(),
        counted(counts.values().sum(), "commit")
    );
    if let Some(start) = account.start {
        text += " Its protection began";
        if let Some(time) = account.protected_since {
            text += &format!(" on {}", day(&rfc3339(time)));
        }
        text += &format!(" at commit {}", start.short());
        if let Some(member) = &account.start_recorded_by {
            text += &format!(", as {member} recorded");
        }
        text += ".";
    }
    Some(text)
}

/// Says where the commits with a status come from. An override decides a change too.
fn origin_words(status: CommitStatus) -> &'static str {
    match status {
        CommitStatus::Approved => "from decided changes",
        CommitStatus::Bypass => "from a bypass",
        CommitStatus::BeforeLedger => "from before its protection",
        CommitStatus::Unprotected => "from a time without protection",
        CommitStatus::Unknown => "of unknown origin",
    }
}

fn status_words(status: CommitStatus) -> &'static str {
    match status {
        CommitStatus::BeforeLedger => "before the ledger",
        _ => status.code(),
    }
}

/// Returns a table for each ref, if the commits were asked for.
pub(crate) fn tables(examined: &Examination) -> Vec<Section> {
    let mut by_ref = examined
        .commits
        .as_deref()
        .unwrap_or_default()
        .chunk_by(|a, b| a.name == b.name)
        .peekable();
    let index = FindingIndex::of(&examined.findings);
    let mut sections = Vec::new();
    for account in &examined.accounts {
        let Some(rows) =
            by_ref.next_if(|rows| rows.first().is_some_and(|it| it.name == account.name))
        else {
            continue;
        };
        let head = [
            "Commit",
            "Status",
            "Date",
            "Change id",
            "Proposer",
            "Approved by",
            "Git author",
            "Title",
        ];
        let mut lines = Vec::from_iter(summary(account));
        if rows.iter().any(|it| it.is_carried) {
            lines.push(
                "A part was carried by its change, which was reviewed only as a whole.".to_owned(),
            );
        }
        let blocks = vec![
            Block::Lines(lines),
            Block::Table(Table::new(
                &head,
                rows.iter().map(|it| row(it, &index)).collect(),
            )),
        ];
        sections.extend(Section::of(
            format!("Commits of {}", account.name.short()),
            blocks,
        ));
    }
    sections
}

fn row(commit: &ListedCommit, index: &FindingIndex<'_>) -> Row {
    let labels = index.on_listed(commit).into_iter().map(label);
    let mut notes = Vec::from_iter(labels.map(|it| format!("see above: {it}")));
    notes.extend(remarks(commit));
    let change = match commit.change_id {
        Some(id) if commit.is_carried => format!("{} (part)", id.short()),
        Some(id) => id.short(),
        None => String::new(),
    };
    let (author, _address) = commit.head.author.split_once(" <").unwrap_or_default();
    Row::new([
        commit.head.commit.short(),
        status_words(commit.status).to_owned(),
        day(&commit.head.time).to_owned(),
        change,
        commit.proposer.clone().unwrap_or_default(),
        with_commas(&commit.approved_by),
        author.to_owned(),
        commit.head.title.clone(),
    ])
    .with_notes(notes)
}

/// Says what qualifies the status of a commit.
pub(crate) fn remarks(commit: &ListedCommit) -> Vec<String> {
    let mut lines = rows::remarks(&commit.row, &commit.earlier_verdicts);
    if commit.status == CommitStatus::Bypass && commit.accepted.is_none() {
        lines.push(OPEN.to_owned());
    }
    lines
}
