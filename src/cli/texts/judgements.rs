//! What members said about a proposal, and about the earlier ones that bear on it.

use git_quorum_audit::provenance::REJECTIONS_SHOWN;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::discussion::earlier_rejections::Link;
use git_quorum_team::changes::discussion::finding_state::TrackedFinding;
use git_quorum_team::changes::messages::relayed::Relayed;
use git_quorum_team::changes::messages::repeated::Repeated;
use git_quorum_team::changes::reading::earlier_changes::{EarlierChange, SignedText};
use git_quorum_team::changes::reading::show::JudgementView;
use git_quorum_team::changes::standing::proposal::ProposalView;

use super::entry;
use super::page::{Page, REASON_CHARS, TEXT_CHARS};
use crate::cli::style::Role;

/// The short form cuts the text of an approval or a passed check after this many characters.
const SUPPORT_CHARS: usize = 240;

/// Adds a review, a comment or a report. `version` is the proposal that is shown. A review leaves out the
/// `findings` that the page lists with their ids.
pub(super) fn add_judgement(
    page: &mut Page,
    repeated: &Repeated<'_, JudgementView>,
    version: EntryId,
    findings: &[TrackedFinding],
) {
    let judgement = repeated.first;
    let limit = match &judgement.statement {
        Statement::Review(review) if review.verdict == Verdict::Approve => SUPPORT_CHARS,
        Statement::Check(check) if check.passed => SUPPORT_CHARS,
        Statement::Review(_) => REASON_CHARS,
        _ => TEXT_CHARS,
    };
    let (what, words) = match &judgement.statement {
        Statement::Review(review) => {
            let mut evidence = review.evidence.clone();
            evidence.retain(|line| page.is_full || !line.starts_with(REJECTIONS_SHOWN));
            let listed = Vec::from_iter(findings.iter().map(|tracked| tracked.finding.to_string()));
            let mut lines = Vec::from_iter(review.text.split('\n'));
            lines.retain(|line| !listed.iter().any(|finding| finding == line));
            let words = Untrusted(&lines.join("\n")).barred() + &entry::evidence(&evidence);
            let adds_nothing = words.is_empty() && !judgement.is_taken_back;
            match review.verdict {
                // The proposal's summary already names all approvers.
                Verdict::Approve if adds_nothing && !page.is_full => return,
                Verdict::Approve => match Relayed::of(&judgement.member, review) {
                    Some(relayed) => (format!("records: {relayed}"), words),
                    None => ("approves".to_owned(), words),
                },
                Verdict::Reject => ("rejects".to_owned(), words),
                Verdict::Abstain => ("abstains".to_owned(), words),
            }
        }
        Statement::Check(check) => {
            let is_old = check.proposal != version;
            if is_old && check.passed && !page.is_full {
                return;
            }
            let result = entry::check_result(check);
            let text = if check.passed {
                Untrusted(&check.text).barred()
            } else {
                page.start_and_end(&check.text)
            };
            let mut words = text + &entry::evidence(&check.evidence);
            if page.is_full
                && let Some(log) = check.log
            {
                words += &format!("\n    log: SHA-256 {log}");
            }
            let on = if is_old { " on another version" } else { "" };
            (format!("reports that {} {result}{on}", check.name), words)
        }
        Statement::Comment(comment) if page.has_reply(&comment.text) => return,
        Statement::Comment(comment) => ("comments".to_owned(), Untrusted(&comment.text).barred()),
        Statement::Override(_) => ("overrides the quorum".to_owned(), String::new()),
        Statement::Overrule(overrule) => (format!("overrules {}", overrule.member), String::new()),
        Statement::Withdraw(_) => ("withdraws it".to_owned(), String::new()),
        Statement::Propose(_)
        | Statement::ProposeCharter(_)
        | Statement::ProposeAnswer(_)
        | Statement::Ask(_)
        | Statement::Forge(_)
        | Statement::Prevote(_)
        | Statement::Precommit(_) => return,
    };
    let mark = if judgement.is_taken_back {
        "retracted: "
    } else {
        ""
    };
    let line = format!("{mark}{}{} {what}", judgement.member, repeated.also());
    page.line(role_of(judgement), line);
    page.quoted(&words, limit);
    match &judgement.statement {
        Statement::Review(review) => page.thread(judgement.entry, &review.text),
        Statement::Comment(comment) => page.thread(judgement.entry, &comment.text),
        _ => {}
    }
    if let Some(log) = &judgement.log {
        page.log(log, &judgement.member);
    }
}

fn role_of(judgement: &JudgementView) -> Role {
    match &judgement.statement {
        _ if judgement.is_taken_back => Role::Faint,
        Statement::Review(review) if review.verdict == Verdict::Approve => Role::Good,
        Statement::Review(review) if review.verdict == Verdict::Reject => Role::Bad,
        Statement::Check(check) if check.passed => Role::Good,
        Statement::Check(_) => Role::Bad,
        _ => Role::Heading,
    }
}

/// Adds another proposal with its rejections and its discussion. `name` is the ref of the view, and
/// `own` its proposal. The heading has only what differs from them.
pub(super) fn add_earlier_change(
    page: &mut Page,
    change: &EarlierChange,
    name: Option<&RefName>,
    own: Option<&ProposalView>,
) {
    let mut heading = relation(change);
    if own.is_none_or(|it| it.proposer != change.proposer) {
        heading += &format!(" by {}", change.proposer);
    }
    if name != Some(&change.name) {
        heading += &format!(", for {}", change.name);
    }
    if own.is_none_or(|it| it.title != change.title) {
        heading += &format!(": {}", Untrusted(&change.title).last_field());
    }
    page.line(Role::Pending, heading);
    if (change.applies || page.is_full) && change.discussion.more > 0 {
        page.line(
            Role::Faint,
            counted(change.discussion.more, "earlier remark"),
        );
    }
    for text in earlier_texts(change, page.is_full) {
        if text.verdict.is_none() && page.has_reply(&text.text) {
            continue;
        }
        let limit = match text.verdict {
            Some(Verdict::Reject) if change.applies => REASON_CHARS,
            Some(Verdict::Approve) => SUPPORT_CHARS,
            _ => TEXT_CHARS,
        };
        let (role, verb) = earlier_verb(change, text);
        page.line(role, format!("{}{verb}", text.member));
        page.quoted(&Untrusted(&text.text).barred(), limit);
        page.thread(text.entry, &text.text);
    }
}

/// Returns the rejections of an earlier change and its discussion, in their order.
pub(crate) fn earlier_texts(change: &EarlierChange, is_full: bool) -> Vec<&SignedText> {
    let mut texts = Vec::from_iter(change.rejections.iter().map(|it| &it.reasons));
    // The discussion of other work would only distract.
    if change.applies || is_full {
        texts.extend(&change.discussion.shown);
    }
    texts.sort_by_key(|it| it.position);
    texts
}

/// Returns what follows the name of the member who wrote one of these texts.
pub(crate) fn earlier_verb(change: &EarlierChange, text: &SignedText) -> (Role, String) {
    let mut rejections = change.rejections.iter();
    let held = rejections.find(|it| text.verdict.is_some() && it.reasons.entry == text.entry);
    let (role, what) = match (text.verdict, held.map(|it| it.approved_later)) {
        (_, Some(None)) => (Role::Bad, "rejected it".to_owned()),
        (_, Some(Some(later))) => (
            Role::Heading,
            format!("rejected it, and then approved {}", later.short()),
        ),
        (Some(Verdict::Reject), None) => (Role::Heading, "rejected it at first".to_owned()),
        (Some(Verdict::Approve), None) => (Role::Heading, "approved it".to_owned()),
        (Some(Verdict::Abstain), None) => (Role::Heading, "abstained".to_owned()),
        (None, None) => (Role::Heading, "commented on it".to_owned()),
    };
    let whose = if held.is_some_and(|it| it.by_author) {
        ", its own author,"
    } else {
        ""
    };
    (role, format!("{whose} {what}"))
}

/// Says what ties an earlier change to the one that is shown.
pub(crate) fn relation(change: &EarlierChange) -> String {
    let id = change.change_id.short();
    match (change.link, change.applies) {
        (Link::SameChange, true) => format!("the same change was rejected before, as {id}"),
        (Link::Replaced, true) => format!("on the earlier version {id}"),
        (Link::Commit, true) => format!("it brings in the rejected commit of {id}"),
        _ => format!("similar to the rejected {id}"),
    }
}
