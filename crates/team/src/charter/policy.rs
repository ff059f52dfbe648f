//! The policy of a charter as people write it: holders in a word, and patterns in any order.

use git_quorum_core::charter::{Charter, Holders, MemberKind, PathPattern, Policy};
use git_quorum_repository::analysis::flow::example_path;
use git_quorum_repository::wording::kind_name;

use crate::code::Code;
use crate::error::{Error, Result};
use crate::input::parse_name;
use crate::note::Note;

/// Parses `NAME`, `member=NAME`, `role=ROLE` or `kind=KIND`.
pub fn parse_holders(text: &str) -> Result<Holders> {
    let unknown = || {
        let message = format!("{text:?} names no member, role or kind.");
        let hint = "write a member's name, role=ROLE, or kind=human, kind=agent or kind=ci";
        Error::new(Code::Usage, message).hint(hint)
    };
    match text.split_once('=').unwrap_or(("member", text)) {
        ("member", name) => Ok(Holders::Member(parse_name(name)?)),
        ("role", role) => Ok(Holders::Role(parse_name(role)?)),
        ("kind", kind) => parse_kind(kind).map(Holders::Kind).ok_or_else(unknown),
        _ => Err(unknown()),
    }
}

/// Parses the name of a kind of member.
pub fn parse_kind(text: &str) -> Option<MemberKind> {
    let kinds = [MemberKind::Human, MemberKind::Agent, MemberKind::Ci];
    kinds.into_iter().find(|kind| kind_name(*kind) == text)
}

/// Returns the policy in its only valid form: sorted, and without repetitions.
pub(super) fn sorted_policy(mut policy: Policy) -> Policy {
    for patterns in [
        &mut policy.lines_except,
        &mut policy.lists,
        &mut policy.trust.trusted,
        &mut policy.trust.except,
    ] {
        patterns.sort();
        patterns.dedup();
    }
    policy
}

/// Returns whether one of the patterns covers a typical path of `other`.
pub(super) fn covers_example(patterns: &[PathPattern], other: &PathPattern) -> bool {
    let path = example_path(other);
    patterns.iter().any(|it| it.covers(path.as_bytes()))
}

/// Returns a note on the patterns of `lists` that are new in `lines`. `before` are the old `lines`.
pub fn note_on_lists(before: &[PathPattern], charter: &Charter) -> Option<Note> {
    let mut added = Vec::new();
    for pattern in &charter.policy().lists {
        if charter.workflow().lines.contains(pattern) && !before.contains(pattern) {
            added.push(pattern.as_str().to_owned());
        }
    }
    if added.is_empty() {
        return None;
    }
    Some(Note::ListsInLines(added))
}
