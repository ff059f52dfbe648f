//! `git quorum preview`: runs the reviewers without a ledger, and changes nothing.

mod text;

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use git_quorum_core::charter::MemberName;
use git_quorum_panel::preview::{
    Observer, Posting, Previewed, PreviewedChange, Selection, choose_reviewers, preview,
};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{Environment, Repo, Scratch};
use git_quorum_repository::wording::{counted, duration, with_and};
use git_quorum_repository::{interrupt, quote};
use git_quorum_team::host::Host;
use git_quorum_team::{Code, Error, Outcome, pinned_ledger};

use crate::cli::panel::person::ask_at_terminal;
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, Reply, environment, output, progress, shell};

/// The most reviews that run without a question.
const UNASKED_REVIEWS: usize = 20;

/// How long the command may take after a signal, to end the reviewers and remove its files.
const GRACE: Duration = Duration::from_secs(30);

/// How long of that it waits for the reviewers.
const REVIEWERS_GRACE: Duration = Duration::from_secs(5);

/// See what the reviewers say, without setting anything up
///
/// It reviews the current branch against the default branch, with your uncommitted edits.
/// The agent programs that you have installed are the reviewers. They run with your own login, on a
/// copy of the tracked and staged files. Untracked files are named, and left out.
///
/// It needs no ledger, key or service, runs no tests, and changes nothing in the repository. The
/// exit status is 6 if a reviewer objects. Otherwise it is 1 if a reviewer has no result.
#[derive(Debug, clap::Args)]
pub(crate) struct PreviewArgs {
    /// Review these instead: a commit, A..B for each commit of a range, or A...B for all of B's
    /// commits as one change.
    #[arg(value_name = "REVISIONS")]
    revisions: Vec<String>,
    /// Use this reviewer, written as in `git quorum start`: a preset such as claude,
    /// NAME=PRESET:MODEL, NAME=llm:MODEL@URL for a local server, or NAME=COMMAND. Repeat for each.
    #[arg(long = "reviewer", value_name = "REVIEWER")]
    reviewers: Vec<String>,
    /// Do not ask before more than 20 reviews.
    #[arg(long)]
    yes: bool,
    /// In a CI job of GitHub, Gitea or Forgejo: review the job's pull request, and keep the result
    /// in one comment there. Needs GITHUB_TOKEN.
    #[arg(long, conflicts_with = "revisions")]
    post: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum preview", "Review what you are working on."),
    (
        "git quorum preview main~10..main",
        "See which of the last ten commits would have been stopped.",
    ),
    (
        "git quorum preview origin/main...HEAD --reviewer claude",
        "Review a pull request as one change, for example in CI.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Previewed>();

pub(crate) fn run(args: PreviewArgs) -> CommandResult {
    let (view, next) = if args.post {
        let next = Hint::words("read the comment on the pull request");
        (review_and_post(&args)?, next)
    } else {
        let repo = shell::open_repo()?;
        let next = next_step(&repo, &args)?;
        let directory = shell::absolute(Path::new("."))?;
        (review(&repo, &directory, host(true)?, &args, None)?, next)
    };
    let result = reply(&view, next);
    if !view.interrupted {
        return result;
    }
    // After a signal, the process prints nothing once the command has returned. The signal
    // decides its exit status.
    let _ = output::render("preview", result, shell::is_json());
    Err(Failure::silent())
}

fn review_and_post(args: &PreviewArgs) -> Result<Previewed, Failure> {
    let host = host(true)?;
    let directory = shell::absolute(Path::new("."))?;
    let posting = Posting::begin(&host, &args.reviewers)?;
    let of_reviewers = posting.host_of_reviewers();
    // A missing or refused checkout must replace an earlier approval too.
    let result = match Repo::of_user(&directory, Environment::of_process()) {
        Ok(repo) => review(&repo, &directory, of_reviewers, args, Some(&posting)),
        Err(error) => Err(error.into()),
    };
    let posted = posting.finish(&result);
    let view = result?;
    match posted {
        Ok(()) => Ok(view),
        Err(error) if view.outcome() == Outcome::Yes => Err(error.into()),
        // Not every forge shows a job's summary, so the log keeps the findings too.
        Err(error) => Err(Failure::from(error).with_text(text::report(&view))),
    }
}

/// Runs the reviews. No temporary file is left afterwards.
fn review(
    repo: &Repo,
    directory: &Path,
    mut host: Host,
    args: &PreviewArgs,
    posting: Option<&Posting<'_>>,
) -> Result<Previewed, Error> {
    let temporary = real_temporary_directory(repo, &host.options.scratch)?;
    let mut notes = Vec::new();
    let reviewers = choose_reviewers(&args.reviewers, repo, directory, &host, &mut notes)?;
    if args.revisions.is_empty() {
        // Uncommitted edits go into temporary files at once.
        interrupt::extend_grace(GRACE);
    }
    let selection = match posting {
        Some(posting) => posting.selection(repo)?,
        None => Selection::of(repo, &args.revisions)?,
    };
    // Reviews take minutes, so she learns first what they are about.
    for note in notes.iter().chain(&selection.notes) {
        output::note_if_possible(note.clone());
    }
    let names = with_and(reviewers.iter().map(|it| &it.name));
    let plan = format!("{} with {names}", counted(selection.count(), "change"));
    if !args.yes {
        confirm(selection.count() * reviewers.len(), &plan)?;
    }
    selection.require_files()?;

    interrupt::extend_grace(GRACE);
    let scratch = tempfile::tempdir_in(&temporary).map_err(|it| Error::file(&temporary, it))?;
    let scratch = Scratch(scratch);
    host.options.scratch = scratch.0.path().to_owned();
    tell(&format!("Reviewing {plan}."));
    let observer = Progress {
        changes: selection.count(),
        began: Instant::now(),
    };
    let view = preview(&selection, &reviewers, directory, &host, &observer);
    if observer.is_interrupted() {
        // A reviewer that is still ending could write its files again after their removal.
        interrupt::wait_for_children(REVIEWERS_GRACE);
    }
    view
}

/// Fails inside of the working tree. Agent programs look for settings in the directories above theirs.
fn real_temporary_directory(repo: &Repo, path: &Path) -> Result<PathBuf, Error> {
    let real = path.canonicalize().map_err(|it| Error::file(path, it))?;
    if !real.starts_with(repo.work_dir()) {
        return Ok(real);
    }
    let message = format!(
        "The directory for temporary files, {}, is inside this repository, where reviewers would \
         find its settings and its ignored files.",
        quote::path(&real)
    );
    let next = "set TMPDIR to a directory outside of it";
    Err(Error::new(Code::BadConfig, message).hint(next))
}

fn confirm(reviews: usize, plan: &str) -> Result<(), Error> {
    if reviews <= UNASKED_REVIEWS {
        return Ok(());
    }
    let cost = format!("Reviewing {plan} takes {reviews} reviews, which use your quota or credit.");
    if environment::has_terminal() {
        let typed = ask_at_terminal(std::slice::from_ref(&cost), "Go on? [y/N] ")?;
        if matches!(typed.to_lowercase().as_str(), "y" | "yes") {
            return Ok(());
        }
    }
    let message = format!("{cost} More than {UNASKED_REVIEWS} need your confirmation.");
    let next = "name fewer commits, or add --yes";
    Err(Error::new(Code::NotConfirmed, message).hint(next))
}

fn next_step(repo: &Repo, args: &PreviewArgs) -> Result<Hint, Failure> {
    if pinned_ledger(repo)?.is_some() {
        return Ok(Hint::words(
            "a preview counts for no panel; `git quorum propose --wait` asks for a decision",
        ));
    }
    let mut command = "git quorum start".to_owned();
    for reviewer in &args.reviewers {
        command += &format!(" --reviewer {}", quote::shell_word(reviewer));
    }
    Ok(Hint::command(command))
}

fn reply(view: &Previewed, next: Hint) -> CommandResult {
    let report = text::report(view);
    let Outcome::No(code) = view.outcome() else {
        return Ok(Reply::new(view, report)?.with_next(Some(next)));
    };
    let failure = Failure::of_code(code, text::refusal(view))
        .data(view)
        .with_text(report);
    Err(match code {
        Code::Objected => failure.with_next(Some(next)).shown_as_result(),
        _ => failure.hint("remove the cause and run it again, or choose others with --reviewer"),
    })
}

/// Shows the progress on standard error.
struct Progress {
    changes: usize,
    began: Instant,
}

impl Observer for Progress {
    fn waiting(&self, index: usize, reviewers: &[&MemberName]) {
        progress::say(&format!(
            "[{}/{}] waiting for {}, {} in all",
            index + 1,
            self.changes,
            with_and(reviewers),
            duration(self.began.elapsed().as_secs())
        ));
    }

    fn reviewed(&self, index: usize, change: &PreviewedChange) {
        if self.changes > 1 {
            let heading = text::heading(change).plain();
            tell(&format!("[{}/{}] {heading}", index + 1, self.changes));
        }
    }

    fn is_interrupted(&self) -> bool {
        interrupt::check().is_err()
    }
}

fn tell(line: &str) {
    progress::clear();
    // A closed standard error must not stop the command.
    let _ = writeln!(io::stderr(), "{}", quote::line(line));
}
