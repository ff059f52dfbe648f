//! The options with which `comment`, `approve`, `reject` and `review` take remarks.

use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::objects::patch::visible;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::discussion::remark::{Place, Remark};
use git_quorum_team::changes::discussion::remark_list::{TypedRemark, parse_remarks};
use git_quorum_team::changes::discussion::thread_reply::ThreadReply;
use git_quorum_team::changes::reviewing::remark_check::{CheckedRemark, check_remarks};
use git_quorum_team::{Code, Session};

use super::Failure;
use super::style::{Role, Text};
use super::text_input::{is_standard_input, name_of, parse_text, read_plain};

/// Remarks about places in a change.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct RemarkArgs {
    /// Add a remark, written as 'FILE:LINE: TEXT'. Repeat for each. LINE can be a range such as 7-9,
    /// a removed line such as -7, or absent. FILE is a path as the patch prints it, or a unique end
    /// of one.
    #[arg(long, value_name = "REMARK", value_parser = parse_text)]
    remark: Vec<String>,
    /// Read such remarks from a file, or from standard input if it is -. An indented line continues
    /// the remark before it. A bad line signs nothing.
    #[arg(long, value_name = "FILE")]
    remarks: Option<PathBuf>,
    /// Reply to the remark with this id, which `show` and the author's wait print. Repeat for each.
    #[arg(long, num_args = 2, value_names = ["REMARK", "TEXT"], allow_hyphen_values = true, value_parser = parse_text)]
    reply: Vec<String>,
    /// Mark a remark of yours as done. Repeat for each.
    #[arg(long, value_name = "REMARK")]
    done: Vec<String>,
}

impl RemarkArgs {
    pub(crate) fn are_given(&self) -> bool {
        !self.remark.is_empty() || self.remarks.is_some() || !self.replies().is_empty()
    }

    pub(crate) fn replies(&self) -> Vec<ThreadReply> {
        let (pairs, _) = self.reply.as_chunks();
        let replies = pairs.iter().map(|[thread, words]| ThreadReply {
            thread: thread.clone(),
            words: words.trim().to_owned(),
            is_done: false,
        });
        let marks = self.done.iter().map(|thread| ThreadReply {
            thread: thread.clone(),
            words: String::new(),
            is_done: true,
        });
        replies.chain(marks).collect()
    }

    /// Reads the remarks. `text_file` is where the command's other text comes from.
    pub(crate) fn read(&self, text_file: Option<&PathBuf>) -> Result<Vec<TypedRemark>, Failure> {
        let mut remarks = Vec::new();
        if let Some(path) = &self.remarks {
            if is_standard_input(path) && text_file.is_some_and(|it| is_standard_input(it)) {
                let message = "Standard input cannot have both the text and the remarks.";
                return Err(Failure::of_code(Code::Usage, message).hint("give the text with -m"));
            }
            remarks = parse_remarks(&read_plain(path)?, &name_of(path))?;
        }
        for (index, text) in self.remark.iter().enumerate() {
            // One value is one remark, so its further lines need no indentation.
            let indented = text.trim().replace('\n', "\n ");
            remarks.extend(parse_remarks(&indented, &format!("remark {}", index + 1))?);
        }
        Ok(remarks)
    }
}

/// Checks the place of `--at`, which makes the command's own text a remark.
pub(crate) fn check_text_at(
    session: &Session,
    proposal: EntryId,
    place: Place,
    words: String,
) -> Result<Vec<CheckedRemark>, Failure> {
    let typed = TypedRemark {
        remark: Remark { place, words },
        origin: "The option --at".to_owned(),
    };
    Ok(check_remarks(session, proposal, &[typed])?)
}

/// Shows the lines at which remarks point, so that their member sees a wrong number at once.
pub(crate) fn echo(remarks: &[CheckedRemark]) -> Text {
    let mut text = Text::default();
    if !remarks.is_empty() {
        text.push_str(&format!("\nwith {}", counted(remarks.len(), "remark")));
    }
    for remark in remarks {
        text.append(place_lines(remark));
    }
    text
}

/// The place of a remark with its first and last line. Each line begins with a line break.
pub(crate) fn place_lines(checked: &CheckedRemark) -> Text {
    let place = format!("at {:#}", checked.remark.place);
    let mut text = Text::from("\n    ").with(Role::Heading, place);
    let first = checked.source.first().map_or(0, |it| it.line);
    for source in &checked.source {
        if source.line - first > 1 {
            text.push_str("\n        …");
        }
        text.push_str(&format!(
            "\n    {:>5} | {}",
            source.line,
            visible(&source.text)
        ));
    }
    text
}
