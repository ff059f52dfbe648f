//! `git quorum charter edit`: opens the charter in force in the user's editor, and proposes the
//! result.

use std::io::IsTerminal as _;
use std::path::Path;
use std::process::Command;

use tempfile::TempPath;

pub(crate) use super::propose::DATA;
use git_quorum_repository::interrupt;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::reader::read_text;
use git_quorum_repository::repo::Repo;
use git_quorum_team::charter::file::{FILE_BYTES, to_toml};
use git_quorum_team::{Code, Error};

use super::propose::{DraftArgs, propose_next, read_next};
use crate::cli::table::Examples;
use crate::cli::text_input::parse_line;
use crate::cli::{CommandResult, Failure, environment, progress, shell};

/// Edit the charter in force in your editor, and propose the result.
///
/// The editor is the one that git starts for a commit message. Members that you delete are removed.
/// An unchanged file proposes nothing. If the charter cannot be proposed, your file is kept in this
/// directory, and the output names it.
#[derive(Debug, clap::Args)]
pub(crate) struct EditCharterArgs {
    /// A title for reviewers: one line, at most 200 bytes.
    #[arg(short = 'm', long, value_name = "TITLE", value_parser = parse_line)]
    title: String,
    #[command(flatten)]
    draft: DraftArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter edit -m 'Ask for tests'",
        "Change several things in one decision.",
    ),
    (
        "git quorum charter edit -m 'Ask for tests' --dry-run",
        "See what would change. The edited file is kept.",
    ),
];

pub(crate) fn run(args: EditCharterArgs) -> CommandResult {
    if !environment::has_terminal() || !std::io::stdout().is_terminal() {
        let message = "An editor needs a terminal, and this command has none.";
        return Err(Failure::of_code(Code::NoEditor, message).hint(
            "`git quorum charter show --toml > next.toml` writes the charter to a file; edit it, \
             then: git quorum charter propose --file next.toml -m TITLE",
        ));
    }
    let session = shell::open_session(&shell::context())?;
    let (base, charter) = session.charter()?;
    let before = to_toml(base, charter);
    let file = create_file(&before)?;
    // An editor can fail after it has saved changes. Its error waits, so that the file is kept.
    let editor_result = open_editor(&session.repo, &file);
    // An editor can save the same text with other line ends. `read_text` normalizes them.
    if read_text(&file, FILE_BYTES).is_ok_and(|text| text == before) {
        editor_result?;
        let message = "The file is unchanged, so there is nothing to propose.";
        let failure = Failure::of_code(Code::NothingToPropose, message);
        return Err(failure.hint("change something in the editor, and save the file"));
    }
    let is_dry_run = args.draft.dry_run;
    let answer = editor_result
        .and_then(|()| read_next(&file))
        .and_then(|next| propose_next(next, args.title, args.draft));
    if answer.is_ok() && !is_dry_run {
        return answer;
    }
    let kept = file.to_path_buf();
    file.keep().map_err(|it| Error::file(&kept, it.error))?;
    let note = format!(
        "Your file is kept. To propose it: git quorum charter propose --file {} -m TITLE",
        shell_path(&kept)
    );
    match answer {
        Ok(reply) => Ok(reply.with_notes([note])),
        Err(failure) => Err(failure.with_notes([note])),
    }
}

/// Writes a temporary file into the working directory. A relative `key_file` in it then means the
/// same now and when the file is proposed later.
fn create_file(text: &str) -> Result<TempPath, Failure> {
    let folder = shell::absolute(Path::new("."))?;
    let mut builder = tempfile::Builder::new();
    builder.prefix("charter-").suffix(".toml");
    let file = builder
        .tempfile_in(&folder)
        .map_err(|error| Error::file(&folder, error))?;
    let path = file.into_temp_path();
    std::fs::write(&path, text).map_err(|error| Error::file(&path, error))?;
    Ok(path)
}

/// Opens a file in the editor, and waits until the editor ends.
fn open_editor(repo: &Repo, file: &Path) -> Result<(), Failure> {
    let Some(editor) = repo.editor()? else {
        return Err(no_editor("Git has no editor configured.".to_owned()));
    };
    progress::clear();
    let mut shell = Command::new("sh");
    // The setting can contain options and quotation marks, so the shell reads it, as Git does.
    let script = format!("{editor} \"$@\"");
    shell.args(["-c", &script, &editor]).arg(file);
    let status = interrupt::check().and_then(|()| shell.status());
    match status {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(no_editor(format!(
            "The editor `{editor}` failed ({status})."
        ))),
        Err(error) => Err(no_editor(format!(
            "The editor `{editor}` was not started: {error}."
        ))),
    }
}

fn no_editor(message: String) -> Failure {
    let hint = "choose another editor: git config core.editor PROGRAM";
    Failure::of_code(Code::NoEditor, message).hint(hint)
}
