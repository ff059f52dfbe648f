//! The sections of a prompt that say what is known already: findings, and the last version.
//! Everything in them is quoted, so that nothing passes for a line of the patch.

use std::collections::BTreeSet;

use super::reading::Reading;
use crate::client::Result;
use crate::client::changes::diff::patch_of;
use crate::client::changes::finding_state::{Mark, TrackedFinding};
use crate::client::excerpt::clipped;
use crate::client::session::Session;
use crate::id::EntryId;
use crate::quote;
use crate::repo::objects::patch::{LineKind, Patch, Pathspecs, TextOptions};

/// How many bytes of untrusted text a section has.
const SECTION_BYTES: usize = 16_000;

/// How many bytes of a patch are searched for removed lines.
const COMPARED_BYTES: usize = 1 << 20;

pub(super) const EARLIER: &str = "Earlier findings
Reviewers found this in rejected changes of the same files. Report each one that still holds.";

pub(super) const DISMISSED: &str = "Dismissed findings
The owner of the project has dismissed these. Do not report them again, even if another section has them in \
other words.";

pub(super) const DISPUTED: &str = "Findings to judge
Do not review the change again, and leave `findings` empty. A reviewer has called these findings \
blocking, and may be right or wrong. Follow the code yourself. A finding holds unless the code shows \
that it is wrong or not blocking.";

pub(super) const REPLY: &str = "The author's reply
It is a claim, however sure it sounds. Believe only what you can confirm in the patch and the files.";

const REMOVED: &str = "Lines that landed after the first version, and that this version removes
A conflict may have been resolved by undoing another change. That is blocking, unless this change \
needs it.";

/// Returns a section. The first line of `intro` is its heading. Returns nothing if `text` is empty.
pub(super) fn section(intro: &str, text: &str) -> String {
    if text.is_empty() {
        return String::new();
    }
    let text = clipped(text.to_owned(), SECTION_BYTES);
    format!("\n# {intro}{}\n", quote::indented(&text))
}

/// Returns a section with a line for each finding, and for each reason of a dismissal.
pub(super) fn findings(intro: &str, findings: &[TrackedFinding]) -> String {
    let mut text = String::new();
    for it in findings {
        text += &format!("{}: {} (id {})\n", it.member, it.finding, it.id);
        for dismissal in it.marks.iter().filter(|it| it.mark == Mark::Dismiss) {
            text += &format!("  {dismissal}\n");
        }
    }
    section(intro, &text)
}

/// Returns what a reviewer said about the last version of a change, without what is dismissed.
pub(super) fn last_verdict(reading: &Reading, dismissed: &[TrackedFinding]) -> String {
    let intro = format!(
        "Your review of the last version\nYour verdict was: {}. Report each finding that still holds.",
        reading.verdict.as_str()
    );
    let mut lines = Vec::from_iter(reading.text.lines());
    lines.retain(|line| dismissed.iter().all(|it| it.finding.to_string() != *line));
    section(&intro, &lines.join("\n"))
}

/// Returns how the version `new` of a change differs from `old`.
pub(super) fn difference(session: &Session, old: EntryId, new: EntryId) -> Result<String> {
    let patch = patch_of(
        session,
        &session.view(new)?,
        Some(old),
        Pathspecs::default(),
    )?;
    let intro = "What differs from that version\nThis may be cut. Judge the whole patch below.";
    Ok(section(
        intro,
        &patch.text(TextOptions::up_to(SECTION_BYTES))?.text,
    ))
}

/// Returns the lines that have landed since the version `old`, and that the version `new` removes.
pub(super) fn undone(session: &Session, old: EntryId, new: EntryId) -> Result<String> {
    let (before, now) = (session.view(old)?, session.view(new)?);
    if before.from == now.from {
        return Ok(String::new());
    }
    let landed = session
        .repo
        .patch(before.from, now.from, Pathspecs::default())?;
    let own = session.repo.patch(now.from, now.to, Pathspecs::default())?;
    let added = lines_of(&landed, |it| matches!(it, LineKind::Added { .. }))?;
    let removed = lines_of(&own, |it| matches!(it, LineKind::Removed { .. }))?;
    Ok(section(REMOVED, &String::from_iter(&added & &removed)))
}

/// Returns the wanted lines of a patch that are not blank, each after its path.
fn lines_of(patch: &Patch, is_wanted: fn(LineKind) -> bool) -> Result<BTreeSet<String>> {
    let mut lines = BTreeSet::new();
    for file in patch.numbered(COMPARED_BYTES)? {
        for line in &file.lines {
            if is_wanted(line.kind) && !line.text.trim().is_empty() {
                lines.insert(format!("{}: {}\n", file.stat.path, line.text));
            }
        }
    }
    Ok(lines)
}
