//! The merges and gaps of a forge branch, for people. Every function quotes what others wrote.

use git_quorum_audit::walk::Counts;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{and_more, counted};
use git_quorum_team::evidence::merges::branch::BranchView;
use git_quorum_team::evidence::merges::cause::GapCause;
use git_quorum_team::evidence::merges::commits::{GapView, MergeView, RequestFact};
use git_quorum_team::evidence::wording::phrases::{NAMED, acknowledgement};

/// Says how many changes are backed, and what is wrong with the others.
pub(crate) fn summary(branch: &BranchView) -> String {
    let mut sentences = vec![counts(&branch.counts)];
    for found in &branch.causes {
        let commits = counted(found.count, "commit");
        sentences.push(format!("{commits} {}", cause(found.cause, found.count)));
    }
    if branch.rewrite.is_some() {
        sentences.push("The branch was REWRITTEN".to_owned());
    }
    let name = branch.name.short();
    let title = match branch.at {
        Some(commit) => format!("{name} up to {}", commit.short()),
        None if branch.has_ended => format!("{name}, in an earlier period"),
        None => name.to_owned(),
    };
    format!("{title}: {}", sentences.join(". "))
}

/// Says how many changes are backed, merged differently and acknowledged. Has no full stop.
pub(crate) fn counts(counts: &Counts) -> String {
    let changes = counts.backed + counts.merged_differently + counts.gaps;
    let mut text = match changes {
        0 => return "nothing was merged since the start".to_owned(),
        1 => format!("{} of 1 change is backed by a quorum", counts.backed),
        _ => format!(
            "{} of {changes} changes are backed by a quorum",
            counts.backed
        ),
    };
    if counts.merged_differently > 0 {
        let count = counts.merged_differently;
        let verb = by_number(count, "was", "were");
        text += &format!(". {count} {verb} merged differently, and cleared afterwards");
    }
    let acknowledged = counts.gaps - counts.open_gaps;
    if acknowledged > 0 {
        let verb = by_number(acknowledged, "is", "are");
        text += &format!(". {} {verb} acknowledged", counted(acknowledged, "gap"));
    }
    text
}

/// Says which value was verified, and how many merges are on the checked tree.
pub(crate) fn details(branch: &BranchView) -> Vec<String> {
    let mut lines = scope(branch);
    if branch.counts.backed > 0 {
        lines.push(format!(
            "on the checked tree: {} of {}",
            branch.on_checked_tree,
            counted(branch.counts.backed, "backed change")
        ));
    }
    lines
}

/// Says which value was verified, and how many commits nobody reviewed singly.
fn scope(branch: &BranchView) -> Vec<String> {
    let value = branch.value.map_or("absent".to_owned(), |it| it.short());
    let mut lines = vec![format!(
        "{} ({}) is {value}, verified since {}",
        branch.name,
        quote::line(&branch.place.to_string()),
        branch.start.short()
    )];
    if let Some(local) = branch.local {
        lines.push(format!(
            "that is the forge's value; this clone's own {} is {}, and was not verified",
            branch.name.short(),
            local.short()
        ));
    }
    if branch.counts.intermediate > 0 {
        let commits = counted(branch.counts.intermediate, "commit");
        lines.push(format!(
            "inside rebased requests, not reviewed singly: {commits}"
        ));
    }
    lines
}

fn by_number(count: usize, one: &'static str, several: &'static str) -> &'static str {
    if count == 1 { one } else { several }
}

/// Returns the end of a sentence about `count` commits.
pub(crate) fn cause(cause: GapCause, count: usize) -> String {
    let was = by_number(count, "was", "were");
    let has = by_number(count, "has", "have");
    match cause {
        GapCause::NoReceipt => format!("{was} pushed directly or merged without a receipt"),
        GapCause::Objection => format!("{was} merged over an objection"),
        GapCause::Revoked => format!("{was} merged after the clearance was revoked"),
        GapCause::BeforeClearance => format!("{was} merged before the clearance"),
        GapCause::OtherTree => format!("{has} other content than was cleared"),
        GapCause::BadReceipt => format!("{has} a receipt that does not fit"),
        GapCause::MissingObjects => {
            "cannot be checked, because cleared commits are missing here".to_owned()
        }
        GapCause::Inherited => format!("{was} not backed in the earlier ledger"),
    }
}

/// Names a request and its author.
pub(crate) fn request_name(request: &RequestFact) -> String {
    format!("#{} by {}", request.number, quote::line(&request.author))
}

/// Names a request, its author and its address.
pub(crate) fn request(request: &RequestFact) -> String {
    match &request.url {
        Some(url) => format!("{} {url}", request_name(request)),
        None => request_name(request),
    }
}

/// Says whether a merge is backed, and if it `is_checked`, on which tree its checks ran.
pub(crate) fn merge_result(merge: &MergeView, is_checked: bool) -> String {
    let mut text = match merge.follow_up {
        Some(id) => format!("merged differently, cleared afterwards as {}", id.short()),
        None if !is_checked => "backed".to_owned(),
        None if merge.on_checked_tree => "backed, on the checked tree".to_owned(),
        None => "backed, checked on another tree".to_owned(),
    };
    if let Some(ledger) = merge.earlier_ledger {
        text += &format!(", cleared in the earlier ledger {}", ledger.short());
    }
    if !merge.intermediate.is_empty() {
        let commits = counted(merge.intermediate.len(), "intermediate commit");
        text += &format!(", after {commits}");
    }
    text
}

/// Names a gap and its cause, with its request if one is known.
pub(crate) fn gap_sentence(gap: &GapView) -> String {
    let text = format!("{} {}", gap.commit.short(), cause(gap.cause, 1));
    match &gap.request {
        Some(found) => format!("{text}: {}", request(found)),
        None => text,
    }
}

/// Returns a line each for the commit of a gap, its files and its acknowledgement.
pub(crate) fn gap_details(gap: &GapView) -> Vec<String> {
    let content = &gap.content;
    let mut lines = Vec::new();
    if let Some(commit) = content
        .commits
        .shown
        .iter()
        .find(|it| it.commit == gap.commit)
    {
        lines.push(format!(
            "commit by {}, {}: {}",
            quote::line(&commit.author),
            if commit.time.is_empty() {
                "time unknown"
            } else {
                &commit.time
            },
            Untrusted(&commit.title).last_field()
        ));
    }
    lines.extend(gap_effects(gap));
    lines
}

/// The same without the commit.
pub(crate) fn gap_effects(gap: &GapView) -> Vec<String> {
    let content = &gap.content;
    let mut lines = Vec::new();
    let files = &content.files;
    if !files.shown.is_empty() {
        let more = and_more(files.shown.len().saturating_sub(NAMED) + files.more);
        let paths = quote::paths(files.shown.iter().take(NAMED));
        lines.push(format!("changes {paths}{more}"));
    }
    if let Some(why) = &content.unreadable {
        lines.push(format!(
            "not all of it could be read: {}",
            quote::continued(why)
        ));
    }
    lines.extend(gap.acknowledged.as_ref().map(acknowledgement));
    lines
}
