//! A patch for a reviewer, with what it leaves out and what it cannot show.

use git_quorum_repository::repo::objects::patch::{Coverage, FileStat, visible};
use git_quorum_repository::store::NamedCommit;
use git_quorum_repository::wording::{counted, with_commas};
use git_quorum_team::changes::reading::background::{Background, ContainedChange};

use super::proposal::ref_value;
use crate::cli::shell;
use crate::cli::style::{Role, Text};

/// The mode of an ordinary file.
const USUAL_MODE: &str = "100644";

/// The lines of a patch, each behind a bar, in Git's colours. Then every file that the patch lacks.
/// A person also gets the number by which a remark names each line.
pub(crate) fn lines(patch: &str, stat: &[FileStat]) -> Text {
    let mut text = Text::default();
    let mut numbers = shell::is_read_on_terminal().then(LineNumbers::default);
    let mut is_in_header = false;
    // `str::lines` would drop a carriage return at the end of a line.
    for line in patch.split_terminator('\n') {
        // Each line of a hunk begins with a sign or a space, so no content looks like these two.
        let starts_hunk = line.starts_with("@@ ");
        is_in_header = line.starts_with("diff --git ") || (is_in_header && !starts_hunk);
        let role = match line.chars().next() {
            _ if is_in_header => Role::Heading,
            _ if starts_hunk => Role::Hunk,
            Some('+') => Role::Good,
            Some('-') => Role::Bad,
            _ => Role::Plain,
        };
        match &mut numbers {
            Some(numbers) => {
                let number = if is_in_header {
                    String::new()
                } else {
                    numbers.of(line)
                };
                text.append(Text::from("\n").with(Role::Faint, format!("{number:>6}")));
                text.push_str(" | ");
            }
            None => text.push_str("\n    | "),
        }
        text.append(Text::of(role, visible(line)));
    }
    if left_out(stat).next().is_some() {
        text.push_str("\n    … and more, which is left out without --full:");
    }
    for file in left_out(stat) {
        let part = if file.shown == Coverage::Start {
            "the rest of"
        } else {
            "all of"
        };
        text.push_str(&format!("\n    {part} {}", file_line(file)));
    }
    text
}

/// The numbers that the next line of a hunk has in the old and in the new file.
#[derive(Default)]
struct LineNumbers {
    old: u64,
    new: u64,
}

impl LineNumbers {
    /// Advances over a line. Returns its new number, or its old one after a minus if it is removed.
    fn of(&mut self, line: &str) -> String {
        let number = match line.chars().next() {
            Some('+' | ' ') => self.new.to_string(),
            Some('-') => format!("-{}", self.old),
            _ => String::new(),
        };
        self.old += u64::from(line.starts_with(['-', ' ']));
        self.new += u64::from(line.starts_with(['+', ' ']));
        if let Some((old, new)) = line.strip_prefix("@@ -").and_then(|it| it.split_once(" +")) {
            let first = |range: &str| range.split([',', ' ']).next()?.parse().ok();
            self.old = first(old).unwrap_or(0);
            self.new = first(new).unwrap_or(0);
        }
        number
    }
}

/// The line at which a member points. It follows her words, and is the author's text.
pub(crate) fn cited_line(number: u64, is_removed: bool, source: &str) -> String {
    let kind = if is_removed { "old line" } else { "line" };
    format!("\n    {kind} {number} reads\n    | {}", visible(source))
}

/// The same for a removed line whose number the text before it names.
pub(crate) fn removed_line(source: &str) -> String {
    format!("\n    the old line reads\n    | {}", visible(source))
}

/// Each file in a line, and their sum.
pub(crate) fn stat_lines(stat: &[FileStat]) -> String {
    if stat.is_empty() {
        return String::new();
    }
    let lines = stat
        .iter()
        .map(|it| format!("\n    changes {}", file_line(it)));
    let added: usize = stat.iter().map(|file| file.added).sum();
    let removed: usize = stat.iter().map(|file| file.removed).sum();
    let sum = format!("\n    {}, +{added} -{removed}", counted(stat.len(), "file"));
    lines.collect::<String>() + &sum
}

/// The warnings about lines that a patch lacks, for standard error.
pub(crate) fn warnings(stat: &[FileStat]) -> Vec<String> {
    let mut warnings = Vec::new();
    let cut = left_out(stat).count();
    if cut > 0 {
        let count = counted(cut, "file");
        warnings.push(format!(
            "The patch is cut: it lacks lines of {count}. Add --full, and read them before you judge."
        ));
    }
    let binary = stat.iter().filter(|file| file.is_binary).count();
    if binary > 0 {
        let count = counted(binary, "file");
        warnings.push(format!(
            "The patch has only size and digest for the binary content of {count}. \
             The option --text of diff shows the bytes."
        ));
    }
    warnings
}

/// What a reviewer must know beside the patch, one fact a line.
pub(crate) fn background(background: &Background) -> Vec<String> {
    let mut facts = background.warnings();
    if let Some(doubted) = background.doubted.filter(|it| it.is_in_patch) {
        facts.push(format!(
            "INCLUDES LINES THAT NOBODY APPROVED: compared with the value before that decision, {}",
            ref_value(doubted.before)
        ));
    } else if let Some(accepted) = background.accepts {
        facts.push(format!(
            "INCLUDES LINES THAT NOBODY DECIDED: compared with the last decided value, {}",
            ref_value(accepted.decided)
        ));
    }
    facts.extend(background.target.as_ref().map(target));
    if let Some(ancestor) = &background.builds_on {
        facts.push(format!(
            "compared with its ancestor {}, which was decided for {}",
            ancestor.commit, ancestor.decided_for
        ));
    }
    if let Some(contains) = &background.contains {
        facts.extend(contains.shown.iter().map(contained));
        if contains.more > 0 {
            facts.push(format!(
                "contains {}",
                counted(contains.more, "more change")
            ));
        }
    }
    facts
}

/// Facts in lines of their own, below the first line of an output.
pub(crate) fn indented(facts: &[String]) -> String {
    facts.iter().map(|fact| format!("\n    {fact}")).collect()
}

fn target(target: &NamedCommit) -> String {
    let standing = match (&target.decided_for, &target.in_history_of) {
        (Some(name), _) => format!("which was decided for {name}"),
        (None, Some(name)) => format!("which is in the history of {name}, but itself UNDECIDED"),
        (None, None) => "which is UNDECIDED: no decision for another ref contains it".to_owned(),
    };
    format!("names commit {}, {standing}", target.commit)
}

fn contained(change: &ContainedChange) -> String {
    let (id, state) = (change.change_id.short(), change.state);
    let members = with_commas(&change.rejections);
    match (change.is_revised, change.rejections.is_empty()) {
        (true, true) => format!("revises {id}"),
        (true, false) => format!("revises {id}, which {members} rejected"),
        (false, true) => format!("contains {id} ({state}), whose commits would land with it"),
        (false, false) => format!("CONTAINS {id} ({state}), WHICH WAS REJECTED by {members}"),
    }
}

fn left_out(stat: &[FileStat]) -> impl Iterator<Item = &FileStat> {
    stat.iter().filter(|file| file.shown != Coverage::Whole)
}

pub(crate) fn file_line(file: &FileStat) -> String {
    format!("{} ({})", file.label, file_facts(file))
}

/// How many lines of a file change, and what else does.
pub(crate) fn file_facts(file: &FileStat) -> String {
    let mut facts = vec![format!("+{} -{}", file.added, file.removed)];
    if file.is_binary {
        facts.push("binary".to_owned());
    }
    match (file.old_mode.as_deref(), file.new_mode.as_deref()) {
        (_, None) => facts.push("removed".to_owned()),
        (None, Some(USUAL_MODE)) => facts.push("new".to_owned()),
        (None, Some(new)) => facts.push(format!("new, {}", kind(new))),
        (Some(old), Some(new)) if old != new => {
            facts.push(format!("{} => {}", kind(old), kind(new)));
        }
        (Some(_), Some(USUAL_MODE)) => {}
        (Some(_), Some(mode)) => facts.push(kind(mode)),
    }
    facts.join(", ")
}

fn kind(mode: &str) -> String {
    match mode {
        "120000" => "symbolic link".to_owned(),
        "160000" => "submodule".to_owned(),
        _ => format!("mode {mode}"),
    }
}
