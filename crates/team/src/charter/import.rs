//! Drafts of charters, made of the files in which other tools say who must approve what.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::{Charter, RefPattern, Version};
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::reader::read_text;
use git_quorum_repository::repo::{Repo, is_unprintable, valid_ref_name};
use git_quorum_repository::store::find_ledgers;
use git_quorum_repository::wording::with_commas;
use schemars::JsonSchema;
use serde::Serialize;

use super::file::{CharterFile, condition_toml, in_version, protect_toml, to_toml_protecting};
use super::warnings::spelling_warning;
use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::file::write_new;
use crate::session::{Session, pinned_ledger, usual_remote};
use crate::{Bounded, Code, Context, Note, SHOWN};
use git_quorum_owners::{
    Draft, DraftCondition, Effect, ImportedRole, Ownership, Place, Remark, SourceError,
    check_characters, compile, count_patterns, github, gitlab, prow, ruleset,
};

/// The largest file that is read, in bytes.
const FILE_BYTES: usize = 1 << 20;
/// The largest `OWNERS` file. There can be many of them.
const OWNERS_BYTES: usize = 1 << 16;
/// The most lines with patterns, and the most bytes of all patterns. A charter has room for fewer.
/// Each pattern is compared with all others, in proportion to the product of their lengths.
const LINES: usize = 1000;
const PATTERN_BYTES: usize = 1 << 16;
/// The most files and directories of a tree that are looked at.
const TREE_ENTRIES: usize = 1_000_000;
/// The deepest directory that is looked at.
const TREE_DEPTH: usize = 128;

/// A file that says who must approve what.
#[derive(Debug, Clone)]
pub enum Source {
    /// `CODEOWNERS` of GitHub.
    GitHub(PathBuf),
    /// `CODEOWNERS` of GitLab.
    GitLab(PathBuf),
    /// The top directory of a tree with `OWNERS` files, as Prow reads them.
    Prow(PathBuf),
    /// A ruleset of GitHub, in JSON.
    Ruleset(PathBuf),
}

/// What to import.
#[derive(Debug, Clone)]
pub struct Import {
    /// The files. Everything that they ask for is added together.
    pub sources: Vec<Source>,
    /// Whether to leave out lines that a charter can only express more strictly.
    pub exact: bool,
    /// A new file for the draft. `None` if the caller only wants to see it.
    pub output: Option<PathBuf>,
}

/// A draft of a charter.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ImportedCharter {
    /// The draft in TOML, with all notes as comments.
    pub toml: String,
    /// The file that it was written to.
    pub file: Option<PathBuf>,
    /// The charter that the draft starts from. `None` if there is no ledger here.
    pub base: Option<EntryId>,
    /// How many requirements were added.
    pub requirements: usize,
    /// How many checks were added.
    pub checks: usize,
    /// The roles that the new requirements ask for.
    pub roles: Bounded<ImportedRole>,
    /// What must be done before the charter can be proposed.
    pub to_do: Bounded<String>,
    /// Where the draft does not say the same as its source.
    pub remarks: Bounded<Remark>,
}

/// Turns files of owners into a draft of a charter. Starts from the charter in force, if the
/// repository has a ledger. Needs no repository.
pub fn import_charter(
    repo: Option<&Repo>,
    context: &Context,
    request: &Import,
) -> Result<Answer<ImportedCharter>> {
    let session = match repo {
        Some(repo) if has_ledger(repo)? => Some(Session::open(repo.clone(), context)?),
        _ => None,
    };
    let start = session.as_ref().map(Session::charter).transpose()?;
    let branch = repo.map_or(Ok(None), default_branch)?;
    let mut ownership = Ownership::default();
    let mut without_rules = Vec::new();
    for source in &request.sources {
        let found = read(source, repo, branch.as_ref())?;
        if found.pattern_lengths().next().is_none() && found.list_sizes().next().is_none() {
            without_rules.push(source);
        }
        ownership.add(found);
    }
    check_size(&ownership)?;
    let in_force = start.map(|(_, charter)| charter);
    let mut draft = compile(ownership, in_force, request.exact);
    // Rules can also come to nothing, such as patterns without owners.
    let adds_nothing =
        draft.requirements.is_empty() && draft.checks.is_empty() && draft.protect.is_empty();
    if adds_nothing && draft.remarks.is_empty() {
        without_rules = request.sources.iter().collect();
    }
    let remarks = without_rules.into_iter().map(adds_no_rule);
    draft.remarks.splice(..0, remarks);
    if in_force.is_none() {
        complete_first_charter(&mut draft, branch);
    }
    let toml = write(&draft, start);
    if let Some(file) = &request.output {
        write_new(file, toml.as_bytes())?;
    }
    let notes = notes(&draft, in_force.map_or(Version::LATEST, Charter::version));
    let next = request.output.as_ref().map(|file| {
        if in_force.is_some_and(|charter| can_be_proposed(&toml, charter)) {
            Hint::command(format!(
                "git quorum charter propose --file {} -m TITLE",
                shell_path(file)
            ))
        } else {
            edit_draft_step(file, in_force.is_some())
        }
    });
    let view = ImportedCharter {
        toml,
        file: request.output.clone(),
        base: start.map(|(id, _)| id),
        requirements: draft.requirements.len(),
        checks: draft.checks.len(),
        roles: Bounded::first(draft.roles, SHOWN),
        to_do: Bounded::first(draft.to_do, SHOWN),
        remarks: Bounded::first(draft.remarks, SHOWN),
    };
    let earlier = session.map(|session| session.notes).unwrap_or_default();
    Ok(Answer::yes(view).next(next).notes(earlier).notes(notes))
}

/// Reports a source that changes nothing in the draft. It may be the wrong file.
fn adds_no_rule(source: &Source) -> Remark {
    let (Source::GitHub(path) | Source::GitLab(path) | Source::Prow(path) | Source::Ruleset(path)) =
        source;
    Remark {
        place: Place::file(&path.display().to_string()),
        effect: Effect::LeftOut,
        text: "It has no rule that adds anything to the draft. Check that this is the right file."
            .to_owned(),
    }
}

/// Refuses files of owners that are too large, before their patterns are compared.
fn check_size(ownership: &Ownership) -> Result<()> {
    let lines = ownership.pattern_lengths().count();
    check_lines(lines, ownership.pattern_lengths().sum())?;
    for list in ownership.list_sizes() {
        if list.count > list.limit {
            let message = format!(
                "{} has {} {}, and a charter has at most {}.",
                list.place, list.count, list.what, list.limit
            );
            let hint = "leave some out, and import the file again";
            return Err(Error::new(Code::BadOwners, message).hint(hint));
        }
    }
    Ok(())
}

fn check_lines(lines: usize, bytes: usize) -> Result<()> {
    if lines <= LINES && bytes <= PATTERN_BYTES {
        return Ok(());
    }
    let message = format!(
        "There are {lines} lines, and their patterns have {bytes} bytes. At most {LINES} lines \
         and {PATTERN_BYTES} bytes can be imported."
    );
    let hint = "leave out lines, and import the file again";
    Err(Error::new(Code::BadOwners, message).hint(hint))
}

/// Whether the draft is a charter that differs from the one in force.
fn can_be_proposed(toml: &str, in_force: &Charter) -> bool {
    let Ok(file) = CharterFile::parse(toml) else {
        return false;
    };
    let next = file.charter(Path::new("."), |_| in_force.removed().to_vec());
    next.and_then(|next| in_version(next, in_force.version()))
        .is_ok_and(|next| next != *in_force)
}

/// The next step for a draft that would be refused as it is.
fn edit_draft_step(file: &Path, has_charter: bool) -> Hint {
    let command = if has_charter {
        "git quorum charter propose -h"
    } else {
        "git quorum init -h"
    };
    Hint::words(format!(
        "edit {} as the comments at its end say; `{command}` says how to go on with it",
        shell_path(file)
    ))
}

fn has_ledger(repo: &Repo) -> Result<bool> {
    Ok(pinned_ledger(repo)?.is_some() || !find_ledgers(repo)?.is_empty())
}

/// The default branch of the usual remote, as git knows it since it cloned.
fn default_branch(repo: &Repo) -> Result<Option<RefPattern>> {
    let Some(remote) = usual_remote(repo)? else {
        return Ok(None);
    };
    let directory = format!("refs/remotes/{remote}/");
    let head = format!("{directory}HEAD");
    if !valid_ref_name(&head) {
        return Ok(None);
    }
    let target = repo.read_value(&head)?.and_then(|value| value.symbolic);
    let branch = target
        .as_deref()
        .and_then(|name| name.strip_prefix(&directory));
    Ok(branch.and_then(|name| format!("refs/heads/{name}").parse().ok()))
}

/// Adds what the first charter of a ledger needs too.
fn complete_first_charter(draft: &mut Draft, branch: Option<RefPattern>) {
    if draft.protect.is_empty()
        && let Some(branch) = branch
    {
        draft.protect.push(branch);
    }
    if draft.protect.is_empty() {
        let text = "Name the refs to protect, such as main.";
        draft.to_do.insert(0, text.to_owned());
    }
    draft.to_do.insert(0, "List the members.".to_owned());
}

// --- Reading ------------------------------------------------------------------------------------

fn read(source: &Source, repo: Option<&Repo>, branch: Option<&RefPattern>) -> Result<Ownership> {
    let (Source::GitHub(path) | Source::GitLab(path) | Source::Prow(path) | Source::Ruleset(path)) =
        source;
    if let Source::Prow(directory) = source {
        return read_tree(directory, repo);
    }
    let name = path.display().to_string();
    let text = read_source(path, &name, FILE_BYTES)?;
    if text.trim().is_empty() {
        let hint = "export or copy the file again";
        let message = format!("{name} is empty, so there is nothing to import.");
        return Err(Error::new(Code::BadOwners, message).hint(hint));
    }
    if !matches!(source, Source::Ruleset(_)) {
        let (lines, bytes) = count_patterns(&text);
        check_lines(lines, bytes)?;
    }
    match source {
        Source::GitLab(_) => Ok(gitlab::parse(&name, &text)),
        Source::Ruleset(_) => ruleset::parse(&name, &text, branch).map_err(Error::from),
        Source::GitHub(_) | Source::Prow(_) => Ok(github::parse(&name, &text)),
    }
}

/// Reads a text file of at most this many bytes. `name` names it in errors.
fn read_source(path: &Path, name: &str, most: usize) -> Result<String> {
    let text = read_text(path, most).map_err(|error| Error::input(error, Code::BadOwners))?;
    check_characters(name, &text)?;
    Ok(text)
}

/// Reads the `OWNERS` files of a tree. Follows no links, as Prow follows none.
fn read_tree(top: &Path, repo: Option<&Repo>) -> Result<Ownership> {
    check_top(top, repo)?;
    let too_large = |what: &str| {
        let message = format!("{} {what}, so it is not read.", top.display());
        Error::new(Code::BadOwners, message)
    };
    let mut files = BTreeMap::new();
    let mut aliases = None;
    let mut count = 0;
    // Directories that are still to be looked at, by their names below the top.
    let mut pending = vec![(top.to_owned(), String::new())];
    while let Some((path, directory)) = pending.pop() {
        if directory.split('/').count() > TREE_DEPTH {
            return Err(too_large(&format!(
                "has more than {TREE_DEPTH} nested directories"
            )));
        }
        let failed = |error| Error::file(&path, error);
        for entry in fs::read_dir(&path).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let kind = entry.file_type().map_err(failed)?;
            count += 1;
            if count > TREE_ENTRIES {
                return Err(too_large(&format!("has more than {TREE_ENTRIES} files")));
            }
            // What is not UTF-8 becomes a wildcard. That covers the directory too.
            let name = entry.file_name().to_string_lossy().replace('\u{fffd}', "*");
            if kind.is_dir() && name != ".git" {
                let below = format!("{directory}/{name}");
                pending.push((entry.path(), below.trim_start_matches('/').to_owned()));
            } else if kind.is_file() && name == prow::OWNERS {
                let text = read_source(&entry.path(), &prow::file_in(&directory), OWNERS_BYTES)?;
                files.insert(directory.clone(), text);
            } else if kind.is_file() && name == prow::ALIASES && directory.is_empty() {
                aliases = Some(read_source(&entry.path(), prow::ALIASES, FILE_BYTES)?);
            }
        }
        if files.len() > LINES {
            return Err(too_large(&format!("has more than {LINES} OWNERS files")));
        }
    }
    if files.is_empty() {
        let message = format!("{} has no OWNERS files.", top.display());
        return Err(Error::new(Code::NotFound, message));
    }
    Ok(prow::parse(&files, aliases.as_deref())?)
}

/// Refuses a directory in the middle of a working tree. Patterns of a charter begin at the top.
fn check_top(directory: &Path, repo: Option<&Repo>) -> Result<()> {
    let Some(repo) = repo.filter(|repo| !repo.is_bare()) else {
        return Ok(());
    };
    let found = canonical(directory)?;
    let top = canonical(repo.work_dir())?;
    if found == top || !found.starts_with(&top) {
        return Ok(());
    }
    let message = format!(
        "{} is not the top directory of its working tree, where the patterns of a charter begin.",
        directory.display()
    );
    let hint = format!("name the top directory: {}", top.display());
    Err(Error::new(Code::BadOwners, message).hint(hint))
}

fn canonical(path: &Path) -> Result<PathBuf> {
    path.canonicalize()
        .map_err(|error| Error::file(path, error))
}

impl From<SourceError> for Error {
    fn from(error: SourceError) -> Self {
        let hint = "correct that line, or leave it out, and import the file again";
        Error::of(Code::BadOwners, error).hint(hint)
    }
}

// --- Writing ------------------------------------------------------------------------------------

/// Writes the draft: the charter in force, or the beginning of a first one, and what was imported.
fn write(draft: &Draft, in_force: Option<(EntryId, &Charter)>) -> String {
    let mut text = match in_force {
        Some((id, charter)) => {
            let mut protected = charter.protected().to_vec();
            protected.extend(draft.protect.iter().cloned());
            protected.sort();
            protected.dedup();
            to_toml_protecting(id, charter, &protected)
        }
        None => {
            let member = "[[members]]\nname = \"alice\"\nkey_file = \"alice.pub\"\nroles = []";
            let lines = ["List the members here, such as:", member].join("\n");
            format!("{}\n{}", protect_toml(&draft.protect), comment(&lines))
        }
    };
    let lists = [
        ("requirements", &draft.requirements),
        ("checks", &draft.checks),
    ];
    for (list, tables) in lists {
        for DraftCondition { condition, origin } in tables {
            let table = condition_toml(list, condition);
            text.push_str(&format!("\n{}{table}", comment(&line(origin))));
        }
    }
    let roles = draft.roles.iter().map(|role| {
        let members = if role.members.is_empty() {
            "nobody yet".to_owned()
        } else {
            with_commas(&role.members)
        };
        format!("{}: {} ({members})", role.role, role.stands_for)
    });
    text.push_str(&list("Roles, and the owners that they stand for", roles));
    let to_do = draft.to_do.iter().cloned();
    text.push_str(&list("Before this charter can be proposed", to_do));
    let remarks = draft.remarks.iter().map(ToString::to_string);
    text.push_str(&list("Where this draft and its source differ", remarks));
    text
}

/// Writes a list as a comment. Writes nothing if the list is empty.
fn list(title: &str, items: impl Iterator<Item = String>) -> String {
    let items: Vec<_> = items.map(|item| format!("- {}", line(&item))).collect();
    if items.is_empty() {
        return String::new();
    }
    format!("\n{}", comment(&format!("{title}:\n{}", items.join("\n"))))
}

/// Returns a text that others wrote as one line that is safe to print.
fn line(text: &str) -> String {
    text.replace(is_unprintable, " ")
}

fn comment(text: &str) -> String {
    text.lines().map(|line| format!("# {line}\n")).collect()
}

/// The first notes of a draft, and how many more the draft itself has.
fn notes(draft: &Draft, version: Version) -> Vec<Note> {
    let to_do = draft.to_do.iter().cloned().map(Note::ToDo);
    let patterns = draft
        .requirements
        .iter()
        .flat_map(|table| &table.condition.paths);
    let spellings = if version.folds_paths {
        None
    } else {
        spelling_warning(patterns).map(Note::Charter)
    };
    // Remarks on laxer rules come first, because nobody notices a missing rule later.
    let (laxer, others): (Vec<_>, Vec<_>) = draft
        .remarks
        .iter()
        .cloned()
        .partition(|remark| remark.effect == Effect::Laxer);
    let remarks = laxer.into_iter().chain(others).map(Note::Import);
    let all = to_do.chain(spellings).chain(remarks).collect();
    let Bounded { mut shown, more } = Bounded::first(all, SHOWN);
    if more > 0 {
        shown.push(Note::MoreInDraft(more));
    }
    shown
}
