//! What options add to a first charter: tests that its members run for each other, and a policy.

use std::collections::BTreeSet;

use git_quorum_core::charter::{
    Charter, Condition, Holders, MemberKind, PathPattern, Policy, Version,
};
use git_quorum_repository::repo::Repo;

use super::edit::CharterEdit;
use super::file::{RulesInput, assemble_in, broken_rule, in_version};
use super::forge::with_forge;
use super::merged_lines::{default_lines, has_every_path};
use crate::code::Code;
use crate::error::{Error, Result};
use crate::input::parse_name;
use crate::note::Note;

/// The name of the check.
const CHECK: &str = "tests";
/// The role of its holders.
const ROLE: &str = "tester";

/// Returns the charter with a check `tests` that runs `command` on every change, and with `lines`.
///
/// Voting members and CI members get the role `tester`. More than f of them must report a pass.
/// The author does not count, unless the team has too few fault domains for that.
///
/// # Errors
/// If such a team lists `lines`, or the format version has no workflow.
pub fn with_tests(charter: &Charter, command: &str, lines: Vec<PathPattern>) -> Result<Charter> {
    let (name, role) = (parse_name(CHECK)?, parse_name(ROLE)?);
    let mut members = charter.members().to_vec();
    let mut domains = BTreeSet::new();
    for member in &mut members {
        if member.vote || member.kind == MemberKind::Ci {
            member.roles.push(role.clone());
            domains.insert(member.domain.clone());
        }
    }
    let count = charter.threshold().f + 1;
    let not_author = domains.len() > count;
    if !not_author && !lines.is_empty() && charter.approval_of_changes().is_quorum() {
        let message = format!(
            "Somebody other than the author must test merged lines. That needs {} fault domains, \
             and this team has {}.",
            count + 1,
            domains.len()
        );
        let hint = "leave out --lines, or add a member that runs the tests: \
                      --member ci=ci.pub,kind=ci,vote=no";
        return Err(Error::new(Code::BadCharter, message).hint(hint));
    }
    let check = Condition {
        by: Holders::Role(role),
        charter: false,
        count: count.min(domains.len()),
        name: name.clone(),
        not_author,
        paths: Vec::new(),
        refs: Vec::new(),
    };
    let edit = CharterEdit::Several(vec![
        CharterEdit::Check(check),
        CharterEdit::Run(name, command.to_owned()),
        CharterEdit::Lines(lines),
    ]);
    let protect = charter.protected().to_vec();
    let rules = (
        RulesInput::of(charter),
        charter.workflow().clone(),
        charter.policy().clone(),
    );
    let base = assemble_in(charter.version(), (members, protect, Vec::new()), rules)
        .map_err(|error| broken_rule(&error))?;
    let edited = edit.apply(&base, None, |_| charter.removed().to_vec())?;
    with_forge(edited, charter.forge().clone())
}

/// Returns a first charter after these changes of its policy. Raises the format version only if the
/// policy needs that.
pub fn with_policy_edits(charter: Charter, edits: &[CharterEdit]) -> Result<Charter> {
    let edit = CharterEdit::Several(edits.to_vec());
    let has_lists = edit.includes(|it| matches!(it, CharterEdit::Lists(_)));
    if has_lists && !may_merge_lines(&charter) {
        let message =
            "--lists merges lines, and somebody other than the author must test merged lines.";
        let hint = if !charter.rules().carry_over {
            "leave out --no-carry-over or --lists"
        } else if charter.rules().checks.is_empty() {
            "name the tests with --check COMMAND, or leave out --lists"
        } else {
            "add a member that runs the tests, or leave out --lists"
        };
        return Err(Error::new(Code::BadCharter, message).hint(hint));
    }
    let base = in_version(charter.clone(), charter.version().max(Version::THREE))?;
    let edited = edit.apply(&base, None, |_| Vec::new())?;
    if *edited.policy() == Policy::default() {
        return in_version(edited, charter.version());
    }
    Ok(edited)
}

/// Returns a first charter with the defaults of `team new`: this format version, and merged lines if
/// the team can test them and the charter names no paths of its own.
pub(crate) fn with_team_defaults(charter: Charter, version: Version) -> Result<Charter> {
    let base = in_version(charter, version)?;
    if !may_choose_lines(&base) {
        return Ok(base);
    }
    default_lines(&base)?.apply(&base, None, |_| Vec::new())
}

/// Returns whether the charter could merge lines, and says neither where nor that it merges none.
fn may_choose_lines(charter: &Charter) -> bool {
    may_merge_lines(charter)
        && charter.workflow().lines.is_empty()
        && !has_every_path(&charter.policy().lines_except)
}

fn may_merge_lines(charter: &Charter) -> bool {
    let rules = charter.rules();
    let has_rule = !charter.approval_of_changes().is_quorum();
    rules.carry_over
        && rules
            .checks
            .iter()
            .any(|check| check.not_author || has_rule)
}

/// How many directories a note suggests.
const SUGGESTED: usize = 8;

/// Suggests the directories of `HEAD` for `lines`. Returns `None` if the charter from
/// [`with_tests`] lists paths already, or cannot list any.
pub fn note_on_lines(repo: &Repo, charter: &Charter) -> Result<Option<Note>> {
    if !may_choose_lines(charter) {
        return Ok(None);
    }
    // The note is only advice, so files that cannot be listed are no error.
    let paths = repo
        .objects()?
        .changed_paths(None, repo.resolve("HEAD")?)
        .unwrap_or_default();
    let mut directories = BTreeSet::new();
    for path in paths {
        // Hidden directories hold settings such as CODEOWNERS, in which the order of lines matters.
        if let Some((directory, _)) = String::from_utf8_lossy(&path).split_once('/')
            && !directory.starts_with('.')
        {
            directories.insert(format!("/{directory}/"));
        }
    }
    Ok(Some(Note::NoLines(
        directories.into_iter().take(SUGGESTED).collect(),
    )))
}
