//! `git quorum diff`: prints what a proposal changes.

use std::io::IsTerminal as _;

use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::patch::{Patch, Pathspecs, TextOptions, visible};
use git_quorum_team::changes::reading::change_view::PATCH_BYTES;
use git_quorum_team::changes::reading::diff::{ProposalDiff, diff, step_after_look};
use git_quorum_team::{Code, Error, hints};

use crate::cli::pager::Pager;
use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::texts::patch;
use crate::cli::{CommandResult, shell};

/// Show what a proposal changes, as a patch.
///
/// A bar stands before each line of the patch, and invisible characters are escaped. No file
/// attribute or setting can hide a change. A long patch is cut, and then names every file that it
/// leaves out. On a terminal, the whole patch goes through Git's pager.
///
/// To review a change, use `git quorum show`, which also has its messages and its discussion.
#[derive(Debug, clap::Args)]
pub(crate) struct DiffArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    /// Only these files, directories and patterns. As in Git, they start in the current directory.
    #[arg(value_name = "PATH")]
    paths: Vec<String>,
    /// Show the whole patch, and not only 24000 bytes of it.
    #[arg(long)]
    full: bool,
    /// Print the whole patch without bars and escapes, for git apply and other programs.
    #[arg(long, conflicts_with_all = ["stat", "text"])]
    patch: bool,
    /// List the files, with their numbers of added and removed lines.
    #[arg(long)]
    stat: bool,
    /// Show only what is new since this earlier proposal.
    #[arg(long, value_name = "ID")]
    since: Option<String>,
    /// Show the bytes of binary files, and not only their sizes and digests.
    #[arg(long)]
    text: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum diff 1f3a", "Read a change before you judge it."),
    ("git quorum diff 1f3a src", "Only what it changes in src."),
    (
        "git quorum diff 1f3a --patch",
        "The raw patch, for git apply or a pager such as delta.",
    ),
];

pub(crate) const DATA: Data = Data::of::<ProposalDiff>();

pub(crate) fn run(args: DiffArgs) -> CommandResult {
    let mut session = shell::open_session_to_read()?;
    shell::fetch_if_unknown(&mut session, &args.id)?;
    let pathspecs = Pathspecs {
        patterns: &args.paths,
        directory: &shell::directory_in_tree(&session.repo),
    };
    let is_whole = args.full || args.patch || shell::is_read_on_terminal();
    let options = TextOptions {
        limit: if is_whole { usize::MAX } else { PATCH_BYTES },
        as_text: args.text,
    };
    let since = args.since.as_deref();
    let (answer, patch) = diff(&session, &args.id, since, pathspecs, options)?;
    let view = &answer.view;
    let mut notes = Vec::new();
    if patch.is_some() && view.stat.is_empty() && !args.paths.is_empty() {
        notes.push(
            "No changed file matches. As in Git, a path or pattern starts in the current \
             directory, and :/PATH at the top of the repository."
                .to_owned(),
        );
    }
    if args.patch {
        let Some(patch) = patch else {
            let message =
                "The proposal changes the charter, so it has no patch for other programs.";
            let step = hints::show(view.change_id);
            return Err(Error::new(Code::BadInput, message).hint(step).into());
        };
        let facts = danger(view).map(str::to_owned).into_iter();
        for fact in facts.chain(patch::background(&view.background)) {
            notes.push(format!("{} {fact}", view.change_id.short()));
        }
        let document = raw(&patch, view)?;
        let reply = reply(answer, |_| "", never)?;
        return Ok(reply.with_document(document).with_notes(notes));
    }
    let is_only_a_name = is_only_a_name(view, &args);
    let shows_stat = args.stat && patch.is_some();
    if !shows_stat && (!is_only_a_name || shell::is_json()) {
        notes.extend(patch::warnings(&view.stat));
    }
    let hint = if shows_stat {
        Some(view.read_whole())
    } else if is_only_a_name {
        step_after_look(&session, view.id)?
    } else {
        (view.is_cut && !args.paths.is_empty()).then(|| rest_of_paths(view, &args.paths))
    };
    let reply = reply(answer, |view| text_of(view, &args), never)?;
    Ok(reply
        .with_next(hint)
        .with_notes(notes)
        .with_pager(Pager::of(&session.repo)?))
}

/// Returns the step that shows all of these paths, and not all of the patch.
fn rest_of_paths(view: &ProposalDiff, paths: &[String]) -> Hint {
    let mut words = vec![format!("git quorum diff {} --full", view.change_id.short())];
    words.extend(view.since.map(|old| format!("--since {}", old.short())));
    words.push("--".to_owned());
    words.extend(paths.iter().map(|path| quote::shell_word(path)));
    Hint::command(words.join(" "))
}

/// Returns whether the patch is a whole project that is decided already, and was not asked for.
fn is_only_a_name(view: &ProposalDiff, args: &DiffArgs) -> bool {
    let asks_for_files = args.full || args.stat || args.since.is_some() || !args.paths.is_empty();
    let from = view.background.accepts.map_or(view.from, |it| it.decided);
    !asks_for_files && view.background.names_decided_commit(from)
}

/// The bytes of `--patch`. A terminal gets escapes, because raw bytes could move its cursor.
fn raw(patch: &Patch, view: &ProposalDiff) -> Result<Vec<u8>, Error> {
    if !std::io::stdout().is_terminal() {
        return Ok(patch.raw()?);
    }
    let lines = view.text.split_terminator('\n');
    let text: String = lines.map(|line| visible(line) + "\n").collect();
    Ok(text.into_bytes())
}

/// What a proposal does to the history of its ref, unless it only adds to it.
fn danger(view: &ProposalDiff) -> Option<&'static str> {
    match (view.from, view.to) {
        (Some(_), None) => Some("DELETES its ref"),
        _ if view.rewrite => Some("REWRITES HISTORY"),
        _ => None,
    }
}

fn text_of(view: &ProposalDiff, args: &DiffArgs) -> Text {
    let background = patch::indented(&patch::background(&view.background));
    if is_only_a_name(view, args) {
        let id = view.change_id.short();
        let files = format!("\n    all files of that commit: git quorum diff {id} --full");
        return Text::from(format!("{id} brings in nothing new{background}{files}"));
    }
    let is_charter = view.from.is_none() && view.to.is_none();
    let what = match danger(view) {
        Some(danger) => danger,
        None if is_charter => "changes the charter",
        None if !view.stat.is_empty() => "changes",
        None if args.paths.is_empty() => "changes no file",
        None => "changes no file that matches",
    };
    let mut text = format!("{} {what}", view.change_id.short());
    if let Some(since) = view.since {
        text += &format!(", compared with {}", since.short());
    }
    if let Some(value) = view.merged_with {
        text += &format!(" merged with {}", value.short());
    }
    let mut text = Text::from(text + &background);
    if args.stat && !is_charter {
        text.push_str(&patch::stat_lines(&view.stat));
    } else {
        text.append(patch::lines(&view.text, &view.stat));
    }
    text
}
