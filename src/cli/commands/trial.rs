//! `git quorum try`: runs a command on a proposal. Signs nothing, and does no network.

use std::ffi::OsString;
use std::path::PathBuf;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use git_quorum_team::changes::reviewing::need_of_review::why_no_review;
use git_quorum_team::runtime::jobs::{Trial, Tried, try_proposal};
use git_quorum_team::{Error, Session};

use crate::cli::confining::ConfineArgs;
use crate::cli::output::note_if_possible;
use crate::cli::quoted_output::QuotedOutput;
use crate::cli::reply::reply;
use crate::cli::run_options::{RunArgs, TIMEOUT, host};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell};

/// Run a command on a proposal, merged with its branch.
///
/// Your working tree stays as it is. The command runs in a directory that is reused, so ignored
/// files stay there as caches. Nothing is signed. If the command fails, the exit status is 6.
///
/// Linux's Landlock keeps the command away from your keys, files and clone. It gets an empty home and
/// few variables, as in `git quorum check`, and can use the network. With --unconfined it gets your
/// home and your variables, except SSH_AUTH_SOCK and GIT_*.
///
/// If your machine cannot confine, set quorum.runner to a command that starts its arguments in a
/// container.
#[derive(Debug, clap::Args)]
pub(crate) struct TryArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    #[command(flatten)]
    trial: TrialArgs,
    /// The command to run.
    #[arg(last = true, required = true, value_name = "COMMAND")]
    run: Vec<OsString>,
}

/// How the command of a trial runs.
#[derive(Debug, clap::Args)]
// `review --with` takes --unconfined too.
#[group(requires = "run", args = ["clean", "incomplete", "timeout", "confine"])]
pub(crate) struct TrialArgs {
    /// Remove the caches of earlier commands first.
    #[arg(long)]
    clean: bool,
    /// Run the command even if submodules or files of Git LFS are missing.
    #[arg(long)]
    incomplete: bool,
    /// How many seconds the command may run.
    #[arg(long, value_name = "SECONDS", default_value_t = TIMEOUT)]
    timeout: u64,
    #[command(flatten)]
    pub confine: ConfineArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum try 1f3a -- cargo test",
        "Test the files that the branch would have.",
    ),
    (
        r#"git config quorum.runner 'docker run --rm --init -u $(id -u) -v "$PWD:/w" -w /w \
  -v "$QUORUM_CACHE:/cache" -e XDG_CACHE_HOME=/cache -e HOME=/tmp $QUORUM_ENV rust'"#,
        "Run proposed code in a container from now on.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Tried>();

pub(crate) fn run(args: TryArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let id = session.change(&args.id)?;
    let trial = args.trial.of(&session, args.run, None)?;
    say_if_no_review_is_needed(&session, id, session.member()?.as_ref())?;
    let mut output = QuotedOutput::default();
    let answer = try_proposal(&session, id, &trial, &mut |piece| output.print(piece))?;
    drop(output);
    reply(answer.notes(session.notes.clone()), text_of, |tried| {
        tried.text.clone()
    })
}

impl TrialArgs {
    /// The trial of a command with these options. `key` is the value of `--key`.
    pub(crate) fn of(
        &self,
        session: &Session,
        command: Vec<OsString>,
        key: Option<PathBuf>,
    ) -> Result<Trial, Error> {
        let shell = host(false)?;
        let run = RunArgs {
            is_warm: false,
            variables: &[],
            seconds: self.timeout,
            confine: self.confine.choice(),
            key,
        };
        let launcher = run.launcher(&shell, &session.repo)?;
        let mut user_variables = shell.environment;
        // These would lead to the user's repository.
        user_variables.retain(|(name, _)| !name.as_encoded_bytes().starts_with(b"GIT_"));
        Ok(Trial {
            command,
            launcher,
            user_variables,
            clean: self.clean,
            incomplete: self.incomplete,
        })
    }
}

fn text_of(tried: &Tried) -> String {
    let result = if tried.passed { "passed" } else { "failed" };
    let mut text = format!("{result} on {}", tried.change_id.short());
    if tried.merged_with.is_some() {
        text.push_str(", merged with its branch");
    }
    if !tried.lacking.is_empty() {
        text.push_str(&format!(", without {}", tried.lacking));
    }
    format!("{text}, in {}", quote::path(&tried.folder))
}

/// Says so before any work begins, if a change has landed, is rejected, or has its approvals.
pub(crate) fn say_if_no_review_is_needed(
    session: &Session,
    proposal: EntryId,
    member: Option<&MemberName>,
) -> Result<(), Failure> {
    if let Some(sentence) = why_no_review(session, &session.view_without_rivals(proposal)?, member)
    {
        note_if_possible(sentence);
    }
    Ok(())
}
