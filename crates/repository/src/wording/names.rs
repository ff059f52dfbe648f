//! Names of kinds and holders, lists of names, and amounts.

use git_quorum_core::charter::{Holders, MemberKind};

/// Returns the name of a kind of member, as charters have it.
pub fn kind_name(kind: MemberKind) -> &'static str {
    match kind {
        MemberKind::Agent => "agent",
        MemberKind::Ci => "ci",
        MemberKind::Human => "human",
    }
}

pub(super) fn describe_holders(holders: &Holders) -> String {
    match holders {
        Holders::Kind(kind) => format!("kind {}", kind_name(*kind)),
        Holders::Member(name) => name.to_string(),
        Holders::Role(role) => format!("role {role}"),
    }
}

/// Joins items with commas.
pub fn with_commas(items: impl IntoIterator<Item = impl ToString>) -> String {
    let texts: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    texts.join(", ")
}

/// Joins items as in "a, b and c".
pub fn with_and(items: impl IntoIterator<Item = impl ToString>) -> String {
    with_last("and", items)
}

/// Joins items as in "a, b or c".
pub fn with_or(items: impl IntoIterator<Item = impl ToString>) -> String {
    with_last("or", items)
}

fn with_last(word: &str, items: impl IntoIterator<Item = impl ToString>) -> String {
    let texts = Vec::from_iter(items.into_iter().map(|item| item.to_string()));
    match texts.split_last() {
        Some((last, others)) if !others.is_empty() => {
            format!("{} {word} {last}", others.join(", "))
        }
        _ => texts.concat(),
    }
}

/// Returns the end of a list that leaves out `count` items. Empty if it leaves out none.
pub fn and_more(count: usize) -> String {
    match count {
        0 => String::new(),
        _ => format!(" and {count} more"),
    }
}

/// Returns a number with its noun, such as "1 file", "2 keys" or "3 entries".
pub fn counted(count: usize, noun: &str) -> String {
    if count == 1 {
        return format!("1 {noun}");
    }
    match noun.strip_suffix('y') {
        Some(stem) if !stem.ends_with(['a', 'e', 'o', 'u']) => format!("{count} {stem}ies"),
        _ => format!("{count} {noun}s"),
    }
}

/// Writes the size of a quorum, as in "3 make a quorum".
pub fn quorum_size(size: usize) -> String {
    let verb = if size == 1 { "makes" } else { "make" };
    format!("{size} {verb} a quorum")
}

/// Writes how many members vote, how many of them may be faulty, and how many make a quorum.
pub fn describe_threshold(voters: usize, faulty: usize, quorum: usize) -> String {
    let members = counted(voters, "voting member");
    if voters == 1 {
        return format!("{members}, which must be honest and running");
    }
    format!("{members}, {faulty} may be faulty, {}", quorum_size(quorum))
}

/// Writes a number of seconds in the largest unit that fits.
pub fn duration(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_noun_agrees_with_its_number() {
        assert_eq!(counted(1, "entry"), "1 entry");
        assert_eq!(counted(2, "new entry"), "2 new entries");
        assert_eq!(counted(2, "key"), "2 keys");
        assert_eq!(counted(0, "file"), "0 files");
    }
}
