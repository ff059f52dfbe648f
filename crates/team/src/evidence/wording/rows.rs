//! What stands beside the status of a commit, in `why` and in `audit --commits`.

use git_quorum_audit::account::{CommitStatus, EarlierVerdict, Row, Way};
use git_quorum_repository::quote;

use super::doubts;
use super::phrases::{acceptance, earlier_verdict, inherited, witnesses};
use crate::evidence::explanation::model::{PathKind, Remark, Source};

/// Spells out the facts of a row, and then the `earlier` rejections that bear on its change.
pub fn remarks(row: &Row, earlier: &[EarlierVerdict]) -> Vec<String> {
    let mut lines = Vec::from_iter(way_in(row.cause.way).map(str::to_owned));
    lines.extend(row.cause.inherited_from.iter().map(inherited));
    lines.extend(row.accepted.iter().map(acceptance));
    if let Some(doubt) = &row.doubt {
        let id = doubt.decision.short();
        lines.push(format!("decision {id} {}", doubt.kind().words()));
        lines.push(doubts::outcome(doubt));
    }
    for sighted in &row.sightings {
        let name = sighted.name.short();
        lines.push(format!(
            "{} saw it on {name} WITHOUT A DECISION",
            witnesses(sighted)
        ));
    }
    lines.extend(row.rejections.iter().chain(earlier).map(earlier_verdict));
    lines
}

/// The same, after saying how the commit relates to what `why` was asked.
pub fn remarks_on_source(source: &Source, earlier: &[EarlierVerdict]) -> Vec<String> {
    let of_row = source.row.iter().flat_map(|it| remarks(it, earlier));
    source.remarks.iter().map(remark).chain(of_row).collect()
}

fn remark(remark: &Remark) -> String {
    match remark {
        Remark::Moved {
            path,
            commit,
            status,
        } => format!(
            "moved or copied from {}, where commit {} wrote it ({})",
            quote::path(path),
            commit.short(),
            status.code()
        ),
        Remark::BroughtBack(commit) => format!(
            "the move to this commit has BROUGHT BACK what commit {} wrote, and the ref had lost",
            commit.short()
        ),
        Remark::AddsToHistoryOnly(files) => format!(
            "it adds lines to {files} that the result of its change lacks, and no approval is for \
             these"
        ),
        Remark::PathInHistoryOnly => {
            "the path was only in the commits of that change, and no approval is for its lines"
                .to_owned()
        }
        Remark::Tagged { branch, status } => format!(
            "this is about the tag; the status of its commit on {} is: {}",
            branch.short(),
            status.map_or("absent", CommitStatus::code)
        ),
        Remark::Path(PathKind::Deleted) => "this commit deleted the path".to_owned(),
        Remark::Path(PathKind::Directory) => {
            "the path is a directory, and this is only its last change".to_owned()
        }
        Remark::Path(PathKind::Submodule) => {
            "the path is a submodule: this commit chose its version, but wrote none of its lines"
                .to_owned()
        }
        Remark::Path(PathKind::Binary) => {
            "the file is binary or very large, and this is only its last change".to_owned()
        }
    }
}

fn way_in(way: Way) -> Option<&'static str> {
    match way {
        Way::ByDate => Some("a bypass, by date only: it is dated after the protection began"),
        Way::Mirror => Some("it was pushed to the forge, and reviewed only afterwards"),
        Way::BesideRequest => {
            Some("it came with the merge of a pull request, but never belonged to it")
        }
        Way::AfterUnknownEnd => Some("it is not known where the protection ended"),
        Way::Decision | Way::Forge(_) | Way::Undecided | Way::Accepted => None,
    }
}
