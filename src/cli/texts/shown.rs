//! A proposal for a reviewer. The change comes before its author's words, because a title that
//! praises a change lowers what reviewers find.

use super::{entry, patch, proposal, question};
use crate::cli::style::Text;
use crate::client::Bounded;
use crate::client::changes::background::review_base;
use crate::client::changes::forge::relayed::Relayed;
use crate::client::changes::forge::repeated::Repeated;
use crate::client::changes::proposal::ProposalView;
use crate::client::changes::show::{AboutProposal, JudgementView, Shown};
use crate::id::{EntryId, Oid};
use crate::ledger::{Statement, Verdict};
use crate::quote;
use crate::wording::counted;

/// The short form cuts a description, an objection or a comment after this many characters.
const TEXT_CHARS: usize = 600;

/// The short form cuts the text of an approval or a passed check after this many characters.
const SUPPORT_CHARS: usize = 240;

/// An entry, or the proposal that it makes. `is_full` leaves nothing out. `is_diff_next` says that
/// the output ends with the command that prints the patch.
pub fn shown_text(shown: &Shown, is_full: bool, is_diff_next: bool) -> Text {
    let Some(about) = &shown.about else {
        return Text::from(entry::lines(&shown.entry));
    };
    let view = &about.proposal;
    let content = shown.entry.statements.iter().find_map(Statement::content);
    let change = content.and_then(|content| content.as_ref_change());
    let description = quote::indented(content.map_or("", |content| content.text()));

    let mut page = Page {
        text: what_changes(about),
        is_full,
        is_cut: false,
    };
    // Two whole commit ids would be a fifth of all that a reviewer reads.
    if let Some(change) = change
        && (is_full || change.rewrite || !is_diff_next)
        && !about.is_false
    {
        page.text += &values(view, change.rewrite);
    }
    page.text += &proposal::conditions(&view.conditions);
    page.text += &format!("\n    {} proposes: {}", view.author(), view.title);
    // The text of an answer is what members approve, so they see all of it.
    page.add(
        &description,
        if change.is_some() {
            TEXT_CHARS
        } else {
            usize::MAX
        },
    );
    if about.judgements.more > 0 {
        page.text += &format!("\n    {} earlier judgements", about.judgements.more);
    }
    for repeated in Repeated::all_in(&about.judgements.shown) {
        page.add_judgement(&repeated, view.id);
    }
    if is_full {
        page.text += &proposal::votes(view.id, &about.rounds);
        page.text += &format!("\n\n{}", entry::head(&shown.entry));
    } else if page.is_cut {
        page.text += &format!(
            "\n    uncut: git quorum show {} --full",
            view.change_id.short()
        );
    }
    for discount in &shown.entry.discounted {
        page.text += &format!(
            "\n    a statement of its entry does not count: {}",
            discount.reason
        );
    }
    let mut text = proposal::lines_with(view, "");
    text.push_str(&page.text);
    text
}

/// Lines that are being written.
struct Page {
    text: String,
    is_full: bool,
    /// Whether the end of a text is left out.
    is_cut: bool,
}

impl Page {
    /// Adds lines that are quoted already. The short form takes `limit` characters of them.
    fn add(&mut self, quoted: &str, limit: usize) {
        if self.is_full || quoted.chars().count() <= limit {
            self.text += quoted;
        } else {
            self.text.extend(quoted.chars().take(limit).chain(['…']));
            self.is_cut = true;
        }
    }

    /// Quotes the text of a failure. The short form has its first line and its last ones, because
    /// the text ends with the end of a log.
    fn start_and_end(&mut self, text: &str) -> String {
        let whole = quote::indented(text);
        let Some((first, rest)) = text.split_once('\n') else {
            return whole;
        };
        if self.is_full || whole.chars().count() <= TEXT_CHARS {
            return whole;
        }
        self.is_cut = true;
        let start = quote::indented(first) + "\n    | …";
        let mut end = String::new();
        for line in rest.lines().rev() {
            let longer = quote::indented(line) + &end;
            if !end.is_empty() && start.chars().count() + longer.chars().count() > TEXT_CHARS {
                break;
            }
            end = longer;
        }
        start + &end
    }

    fn add_judgement(&mut self, repeated: &Repeated<'_, JudgementView>, version: EntryId) {
        let judgement = repeated.first;
        let limit = match &judgement.statement {
            Statement::Review(review) if review.verdict == Verdict::Approve => SUPPORT_CHARS,
            Statement::Check(check) if check.passed => SUPPORT_CHARS,
            _ => TEXT_CHARS,
        };
        let (what, words) = match &judgement.statement {
            Statement::Review(review) => {
                let words = quote::indented(&review.text) + &entry::evidence(&review.evidence);
                let adds_nothing = words.is_empty() && !judgement.is_taken_back;
                match review.verdict {
                    // The proposal's summary already names all approvers.
                    Verdict::Approve if adds_nothing && !self.is_full => return,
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
                if is_old && check.passed && !self.is_full {
                    return;
                }
                let result = entry::check_result(check);
                let text = if check.passed {
                    quote::indented(&check.text)
                } else {
                    self.start_and_end(&check.text)
                };
                let mut words = text + &entry::evidence(&check.evidence);
                if self.is_full
                    && let Some(log) = check.log
                {
                    words += &format!("\n    log: SHA-256 {log}");
                }
                let on = if is_old { " on another version" } else { "" };
                (format!("reports that {} {result}{on}", check.name), words)
            }
            Statement::Comment(comment) => ("comments".to_owned(), quote::indented(&comment.text)),
            Statement::Override(_) => ("overrides the quorum".to_owned(), String::new()),
            Statement::Overrule(overrule) => {
                (format!("overrules {}", overrule.member), String::new())
            }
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
        self.text += &format!("\n    {mark}{}{} {what}", judgement.member, repeated.also());
        self.add(&words, limit);
    }
}

fn what_changes(about: &AboutProposal) -> String {
    let mut text = patch::indented(&patch::background(&about.background));
    text += &patch::indented(&about.charter_changes);
    text += &question::cited(&about.because);
    for part in &about.parts {
        let (id, title, by) = (part.id.short(), &part.title, &part.proposer);
        text += &format!("\n    carries {id} \"{title}\" by {by}");
    }
    text + &changed_files(&about.files)
}

/// Changed files, one a line.
pub fn changed_files(files: &Bounded<String>) -> String {
    let lines = files
        .shown
        .iter()
        .map(|file| format!("\n    changes {}", quote::path(file)));
    let mut text: String = lines.collect();
    if files.more > 0 {
        text.push_str(&format!("\n    and {}", counted(files.more, "more file")));
    }
    text
}

/// The values of the ref before and after the change.
fn values(view: &ProposalView, is_rewrite: bool) -> String {
    let warning = if is_rewrite {
        "\n    REWRITES HISTORY"
    } else {
        ""
    };
    match (review_base(view), view.to) {
        // Whole ids: Git would take a short one for a tag of that name, which anyone can push.
        (Some(from), Some(to)) => format!("{warning}\n    look at it: git diff {from} {to}"),
        (from, to) => format!(
            "{warning}\n    from {}\n    to   {}",
            value_or_absent(from),
            value_or_absent(to)
        ),
    }
}

fn value_or_absent(oid: Option<Oid>) -> String {
    oid.map_or("absent".to_owned(), |oid| oid.to_string())
}
