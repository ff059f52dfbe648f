//! `charter trust`: names the paths whose changes land without an approval (`ledger-spec/trust.md`).

use git_quorum_core::charter::{
    Charter, Condition, Holders, MemberName, PathPattern, TrustedPaths, Version,
};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;

use super::edit::CharterEdit;
use super::file::in_version;
use super::guarded_files::patterns;
use super::merged_lines::default_exceptions;
use super::model_roles::{READ_BY, is_for_model};
use super::propose::{CharterPlan, check_may_trust};
use super::roles::change_roles;
use super::trust_preview::{LandedFiles, preview};
use super::workflow::parse_paths;
use crate::approver::{is_model, models};
use crate::input::parse_name;
use crate::{Code, Error, Result, Session, hints};

/// What is never trusted unasked, beside the guarded files. Tools keep their settings and rules under
/// names that begin with a dot, one `conftest.py` can pass all tests, and agents obey the others.
const FURTHER_EXCEPTIONS: [&str; 7] = [
    ".*",
    "conftest.py",
    "*instructions.md",
    "agents.*.md",
    "codex.md",
    "conventions.md",
    "skill.md",
];

const UPGRADE_FIRST: &str = "This first upgrades the ledger to format version 6, which cannot be undone. \
                             Every member, server and CI job then needs a git-quorum that knows it.";

/// A change of the trusted paths.
#[derive(Debug, Clone)]
pub enum TrustRequest {
    Add {
        /// The patterns, as the user has typed them.
        patterns: Vec<String>,
        /// The model that must approve such changes. `None` if the tests are enough.
        reviewer: Option<MemberName>,
    },
    /// Ends the trust in these patterns. An empty list means all of them.
    Remove(Vec<String>),
}

/// What a request would do to the charter in force.
pub struct TrustPlan {
    pub edit: CharterEdit,
    pub title: String,
    pub charter: CharterPlan,
    /// What the approvers give up, a line each. Empty for a removal.
    pub preview: Vec<String>,
}

/// Works out a request, as if the ledger had the format version for it. Signs nothing.
pub fn plan_trust(session: &Session, request: &TrustRequest) -> Result<TrustPlan> {
    let (_, in_force) = session.charter()?;
    let before = in_version(in_force.clone(), in_force.version().max(Version::SIX))?;
    let files = LandedFiles::read(session)?;
    let mut trust = before.trust().clone();
    let (title, edits) = match request {
        TrustRequest::Add { patterns, reviewer } => {
            if trust.is_empty() {
                trust.except.extend(exceptions()?);
            }
            let added = anchored(patterns, &files)?;
            for pattern in &added {
                files.check_trusts_something(pattern, &trust)?;
            }
            trust.trusted.extend_from_slice(&added);
            let edits = edits_of_models(&before, &added, reviewer.as_ref())?;
            (title_with("Trust", &added), edits)
        }
        TrustRequest::Remove(patterns) => {
            let removed = listed(&trust, patterns, &files)?;
            trust.trusted.retain(|pattern| !removed.contains(pattern));
            if trust.is_empty() {
                trust.except.clear();
            }
            let edits = edits_of_models(&before, &removed, None)?;
            (title_with("No longer trust", &removed), edits)
        }
    };
    let edit = CharterEdit::Several([edits, vec![CharterEdit::Trust(trust)]].concat());
    let after = edit.apply(&before, None, |_| before.removed().to_vec())?;
    check_may_trust(session, &after)?;
    if after == before {
        let message = "The charter already trusts these paths in this way.";
        return Err(Error::new(Code::NothingToPropose, message).hint(hints::show_charter()));
    }
    let mut lines = Vec::new();
    if let TrustRequest::Add { reviewer, .. } = request {
        lines = preview(session, &files, after.trust(), reviewer.as_ref())?;
    }
    if in_force.version() != before.version() {
        lines.push(UPGRADE_FIRST.to_owned());
    }
    Ok(TrustPlan {
        edit,
        title,
        charter: CharterPlan::between(in_force, &after),
        preview: lines,
    })
}

fn title_with(verb: &str, patterns: &[PathPattern]) -> String {
    let title = format!("{verb} {}", with_and(patterns));
    // The limit is arbitrary, and below that of a title.
    if title.len() <= 72 {
        title
    } else {
        format!("{verb} further paths")
    }
}

fn exceptions() -> Result<Vec<PathPattern>> {
    let mut exceptions = default_exceptions()?;
    // One of the further patterns covers all of these, and people must be able to read the list.
    exceptions.retain(|pattern| !pattern.as_str().trim_start_matches('/').starts_with('.'));
    exceptions.extend(patterns(&FURTHER_EXCEPTIONS)?);
    Ok(exceptions)
}

/// Reads patterns as people mean them: `docs` and `docs/` are the directory at the top, and only a name
/// with a wildcard, such as `*.md`, is looked for at any depth.
fn anchored(texts: &[String], files: &LandedFiles) -> Result<Vec<PathPattern>> {
    let mut anchored = Vec::new();
    for text in texts {
        // The error quotes what she has typed, and an anchor would hide a leading `!`.
        let typed = text.strip_prefix("./").unwrap_or(text);
        parse_paths(&[typed.to_owned()])?;
        let relative = typed.trim_start_matches('/');
        let is_at_any_depth = typed == text
            && (typed.starts_with("**") || (typed.contains(['*', '?']) && !typed.contains('/')));
        anchored.push(if is_at_any_depth {
            typed.to_owned()
        } else if files.has_directory(relative) {
            format!("/{relative}/")
        } else {
            format!("/{relative}")
        });
    }
    parse_paths(&anchored)
}

/// Returns the trusted patterns that a removal names.
fn listed(trust: &TrustedPaths, texts: &[String], files: &LandedFiles) -> Result<Vec<PathPattern>> {
    if trust.is_empty() {
        let message = "The charter trusts no path.";
        return Err(Error::new(Code::NothingToPropose, message).hint(hints::show_charter()));
    }
    if texts.is_empty() {
        return Ok(trust.trusted.clone());
    }
    let mut found = Vec::new();
    for (text, meant) in texts.iter().zip(anchored(texts, files)?) {
        let mut known = trust.trusted.iter();
        let Some(pattern) = known.find(|known| **known == meant || known.as_str() == text) else {
            let message = format!(
                "{} is not among the trusted patterns, which are {}.",
                quote::line(text),
                with_and(
                    trust
                        .trusted
                        .iter()
                        .map(|known| quote::line(known.as_str()))
                )
            );
            let hint = Hint::after(
                "name one of them, or end all trust",
                "git quorum charter trust --remove",
            );
            return Err(Error::new(Code::NotFound, message).hint(hint));
        };
        found.push(pattern.clone());
    }
    Ok(found)
}

/// Returns the changes after which only `reviewer` must approve changes of these paths.
fn edits_of_models(
    charter: &Charter,
    paths: &[PathPattern],
    reviewer: Option<&MemberName>,
) -> Result<Vec<CharterEdit>> {
    let mut requirements = charter.rules().requirements.clone();
    requirements.retain(is_for_model);
    for requirement in &mut requirements {
        requirement.paths.retain(|pattern| !paths.contains(pattern));
    }
    let mut edits = Vec::new();
    if let Some(model) = reviewer {
        check_is_model(charter, model)?;
        let name = parse_name(&format!("{READ_BY}{model}"))?;
        edits.push(change_roles(
            charter,
            model,
            std::slice::from_ref(&name),
            &[],
        )?);
        let earlier = requirements.extract_if(.., |known| known.name == name);
        let mut all_paths = Vec::from_iter(earlier.flat_map(|known| known.paths));
        all_paths.extend_from_slice(paths);
        all_paths.sort();
        all_paths.dedup();
        requirements.push(Condition {
            by: Holders::Role(name.clone()),
            charter: false,
            count: 1,
            name,
            not_author: false,
            paths: all_paths,
            refs: Vec::new(),
        });
    }
    for requirement in requirements {
        // Without paths, it would be for every change.
        edits.push(if requirement.paths.is_empty() {
            CharterEdit::Drop(requirement.name)
        } else {
            CharterEdit::Require(requirement)
        });
    }
    Ok(edits)
}

fn check_is_model(charter: &Charter, name: &MemberName) -> Result<()> {
    if is_model(charter, name) {
        return Ok(());
    }
    let known = models(charter);
    let hint = if known.is_empty() {
        Hint::after(
            "add one first",
            format!("git quorum charter add-member {name} --reviewer PROGRAM"),
        )
    } else {
        Hint::words(format!("its models are {}", with_and(known)))
    };
    Err(Error::new(Code::NoSuchMember, format!("The team has no model {name}.")).hint(hint))
}
