//! `git quorum start`: protects a repository for one person and her coding agents.

mod ci_text;
mod text;

use std::path::PathBuf;

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_core::id::EntryId;
use git_quorum_panel::start::{
    AppOptions, BranchOptions, Start, Started, is_about_models, show_ci, start,
};
use git_quorum_repository::hint::Hint;
use git_quorum_team::charter::workflow::parse_names;
use git_quorum_team::detection::ci::Coverage;
use git_quorum_team::setup::team::check_has_no_watcher;
use git_quorum_team::{Code, Outcome, parse_name, pasted_key};

use super::request_args::{REQUESTS, RequestArgs};
use crate::cli::commands::start_team_watcher;
use crate::cli::panel::ModelProposal;
use crate::cli::panel::models::{Admission, add_models, reply_for_models};
use crate::cli::panel::person::at_site;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell};

// The headings in the help.
const REVIEWERS: &str = "Reviewers";
const TESTS: &str = "Tests";
const MEMBERS: &str = "Branches, owners and authors";
const FORGE: &str = "The forge";
const LOGIN: &str = "Logging in to the forge";
const MACHINES: &str = "Several machines";
const SERVICE: &str = "The service";
const MOVING: &str = "Moving and recovery";

/// Protect this repository: programs review and test each change
///
/// It creates a ledger, a repository with a gate, and a key for each reviewer. A service of your
/// user runs the reviewers and the tests, lands changes, and pushes them to `origin`. Your coding
/// agents then use `git quorum propose --wait`, as a new line in AGENTS.md tells them.
///
/// It finds the reviewers and the tests that you do not name, and asks you to confirm its plan. If
/// you run it again, it changes what the options name, and starts the service if that is down. A
/// change needs the owner's passphrase. In the clone of a team's member, it proposes the reviewers
/// as members. If that team has an approval rule, they get no vote, and its watcher runs them, as
/// after `git quorum charter add-member NAME --reviewer PROGRAM`.
///
/// With --pull-requests, the forge merges instead: the reviewers read its pull requests, and its CI
/// tests them. A list such as --expect replaces the earlier one, and an empty value clears it.
#[derive(Debug, clap::Args)]
pub(crate) struct StartArgs {
    /// Add a reviewer: a preset (claude, codex, copilot, gemini, llm, opencode),
    /// NAME=PRESET:MODEL, NAME=llm:MODEL@URL for a local server, or NAME=COMMAND. Repeat for each.
    #[arg(long = "reviewer", value_name = "REVIEWER", help_heading = REVIEWERS)]
    reviewers: Vec<String>,
    /// End the work of this reviewer.
    #[arg(long = "remove-reviewer", value_name = "NAME", help_heading = REVIEWERS)]
    removed_reviewers: Vec<String>,
    /// Run the login of this reviewer again.
    #[arg(long = "login", value_name = "NAME", help_heading = REVIEWERS)]
    logins: Vec<String>,
    /// How many reviews run at once [default: up to 7, in jobs that the tests and other panels share].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..), help_heading = REVIEWERS)]
    parallel_reviews: Option<u16>,
    /// How many runs of reviewers each author gets in a day. All worktrees are one author [default: 300].
    #[arg(long, value_name = "N", help_heading = REVIEWERS)]
    reviews_per_day: Option<u32>,

    /// The shell command of the tests.
    #[arg(long, value_name = "COMMAND", help_heading = TESTS)]
    check: Option<String>,
    /// A shell command that runs before the tests, such as 'npm ci'.
    #[arg(long, value_name = "COMMAND", help_heading = TESTS)]
    setup: Option<String>,
    /// Give the tests a copy of a file that is not committed. Repeat for each.
    #[arg(long = "check-file", value_name = "FILE", help_heading = TESTS)]
    check_files: Vec<PathBuf>,
    /// Let the confined tests read a file or directory outside the clone. Repeat for each.
    #[arg(long = "read", value_name = "PATH", help_heading = TESTS)]
    readable: Vec<PathBuf>,
    /// Give the tests a secret variable, with the value of this shell by default. Repeat for each.
    #[arg(long, value_name = "NAME[=VALUE]", help_heading = TESTS)]
    env: Vec<String>,
    /// List the commands of the project's CI, and which of them the tests run. Changes nothing.
    #[arg(long, help_heading = TESTS)]
    show_ci: bool,

    #[command(flatten)]
    branches: Box<BranchArgs>,
    /// Add an owner, who can approve from any clone of the forge. KEY is her public key, or its
    /// file. Publishes the ledger. Repeat for each.
    #[arg(long = "owner", value_name = "NAME=KEY", help_heading = MEMBERS)]
    owners: Vec<String>,
    /// Use this key as the owner's, and ask nothing. For scripts and tests.
    #[arg(long, value_name = "FILE", help_heading = MEMBERS)]
    owner_key: Option<PathBuf>,
    /// Add an author with a key of its own, for a fleet of agents. Repeat for each.
    #[arg(long = "author", value_name = "NAME", help_heading = MEMBERS)]
    authors: Vec<String>,

    /// Push landed changes to `origin` [default, if the clone has one at first].
    #[arg(long, conflicts_with = "no_mirror", help_heading = FORGE)]
    mirror: bool,
    /// Push nothing to `origin`.
    #[arg(long, help_heading = FORGE)]
    no_mirror: bool,
    /// Push the ledger too, for auditors. It holds the text of all findings [default with
    /// --pull-requests].
    #[arg(long, conflicts_with = "no_publish_ledger", help_heading = FORGE)]
    publish_ledger: bool,
    /// Do not push the ledger.
    #[arg(long, help_heading = FORGE)]
    no_publish_ledger: bool,

    /// Log in with the TOKEN or USER:TOKEN in this file.
    #[arg(long, value_name = "FILE", help_heading = LOGIN)]
    token_file: Option<PathBuf>,
    /// Log in as the GitHub App with this App ID, in pull-request mode.
    #[arg(long, value_name = "ID", requires = "app_key_file", help_heading = LOGIN)]
    #[arg(conflicts_with = "token_file")]
    app_id: Option<u64>,
    /// The private key of that App.
    #[arg(long, value_name = "FILE", requires = "app_id", help_heading = LOGIN)]
    #[arg(conflicts_with = "token_file")]
    app_key_file: Option<PathBuf>,
    /// Log in with a new SSH key, and print its public key for the forge.
    #[arg(long, help_heading = LOGIN)]
    deploy_key: bool,

    /// Review the pull requests on GitHub, Gitea or Forgejo, and let the forge merge them. Takes the
    /// token from --token-file, or offers that of `gh`.
    #[arg(long, conflicts_with_all = ["no_pull_requests", "no_mirror"], help_heading = REQUESTS)]
    pull_requests: bool,
    /// Let the panel land changes itself again.
    #[arg(long, help_heading = REQUESTS)]
    no_pull_requests: bool,
    #[command(flatten)]
    requests: Box<RequestArgs>,

    /// Become a further machine of the ledger with this full id, with one reviewer. Prints the
    /// ticket for `git quorum machines admit`.
    #[arg(long, value_name = "LEDGER", help_heading = MACHINES)]
    #[arg(conflicts_with_all = ["again", "import", "cancel_export", "show_ci"])]
    join: Option<String>,
    /// The name of that machine and of its reviewer [default: the name in --reviewer].
    #[arg(long, value_name = "NAME", requires = "reviewers", help_heading = MACHINES)]
    machine: Option<String>,

    /// A command that gets each event as JSON on standard input.
    #[arg(long, value_name = "COMMAND", help_heading = SERVICE)]
    notify: Option<String>,
    /// The port of the service on 127.0.0.1; 0 is any [default: 7878, or the next free one].
    #[arg(long, value_name = "N", help_heading = SERVICE)]
    port: Option<u16>,
    /// Run reviewers and tests with all your rights. They can then read the keys.
    #[arg(long, help_heading = SERVICE)]
    unconfined: bool,

    /// Take over the panel that `git quorum stop --export` has written on another machine.
    #[arg(long, value_name = "FILE", conflicts_with = "again", help_heading = MOVING)]
    import: Option<PathBuf>,
    /// Run an exported panel here again, unless another machine has imported it.
    #[arg(long, conflicts_with_all = ["again", "import"], help_heading = MOVING)]
    cancel_export: bool,
    /// After lost keys: continue in a new ledger with new keys.
    #[arg(long, help_heading = MOVING)]
    again: bool,
}

#[derive(Debug, clap::Args)]
struct BranchArgs {
    /// The branch to protect [default: that of `origin`, or main]. In pull-request mode, repeat it
    /// for each branch, or add one later.
    #[arg(long, value_name = "BRANCH", help_heading = MEMBERS)]
    protect: Vec<String>,
    /// Stop protecting a branch that you have added with --protect.
    #[arg(long, value_name = "BRANCH", conflicts_with = "again", help_heading = MEMBERS)]
    unprotect: Vec<String>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum start",
        "Find reviewers and tests, or start the service again.",
    ),
    (
        "git quorum start --reviewer claude --reviewer codex --check 'make test'",
        "Two reviewers, and the tests.",
    ),
    (
        "git quorum start --reviewer 'lint=python3 review.py'",
        "Add your own program.",
    ),
    (
        "git quorum start --pull-requests --auto-merge 'dependabot/*' --token-file token",
        "Review the forge's pull requests, and merge those of Dependabot.",
    ),
];

pub(crate) const DATA: Data = Data::Schema(|generator| {
    let started = generator.subschema_for::<Started>();
    let coverage = generator.subschema_for::<Coverage>();
    let admission = generator.subschema_for::<Admission>();
    schemars::json_schema!({"anyOf": [started, coverage, admission]})
});

pub(crate) fn run(args: StartArgs) -> CommandResult {
    let owner_key = args.owner_key.clone();
    let only_shows_ci = args.show_ci;
    let request = args.into_request()?;
    at_site(owner_key.as_deref(), |site| {
        if only_shows_ci {
            return reply(show_ci(site, &request)?, ci_text::whole_list, never);
        }
        if is_about_models(site, &request)? {
            let mut added = add_models(site, &request, ModelProposal::default())?;
            if check_has_no_watcher(site.repo).is_ok() {
                added.notes.extend(start_team_watcher(site.repo)?);
            }
            return reply_for_models(site, added);
        }
        let answer = start(site, &request)?;
        let has_failed = answer.outcome != Outcome::Yes;
        let hint = has_failed.then(|| Hint::words(text::hint(&answer.view)));
        // A person has seen the changes when she agreed to them.
        let summary = |view: &Started| text::summary(view, site.person.is_none());
        reply(answer, summary, text::failures).map_err(|failure| failure.with_next(hint))
    })
}

impl StartArgs {
    fn into_request(self) -> Result<Start, Failure> {
        let directory = shell::working_directory()?;
        Ok(Start {
            reviewers: self.reviewers,
            removed_reviewers: parse_names(&self.removed_reviewers)?,
            parallel_reviews: self.parallel_reviews,
            reviews_per_day: self.reviews_per_day,
            check: self.check,
            setup: self.setup,
            check_files: Vec::from_iter(self.check_files.iter().map(|it| directory.join(it))),
            readable: Vec::from_iter(self.readable.iter().map(|it| directory.join(it))),
            env: self.env,
            authors: parse_names(&self.authors)?,
            owners: self
                .owners
                .iter()
                .map(|it| owner(it))
                .collect::<Result<_, _>>()?,
            protect: self.branches.protect.first().cloned(),
            branches: BranchOptions {
                protect: self.branches.protect,
                unprotect: self.branches.unprotect,
            },
            notify: self.notify,
            mirror: switch(self.mirror, self.no_mirror),
            publish_ledger: switch(self.publish_ledger, self.no_publish_ledger),
            deploy_key: self.deploy_key,
            token_file: self
                .token_file
                .as_deref()
                .map(shell::absolute)
                .transpose()?,
            app: match self.app_id.zip(self.app_key_file) {
                Some((id, file)) => Some(AppOptions {
                    id,
                    key_file: shell::absolute(&file)?,
                }),
                None => None,
            },
            pull_requests: switch(self.pull_requests, self.no_pull_requests),
            requests: self.requests.into_options()?,
            join: self.join.as_deref().map(ledger_id).transpose()?,
            machine: self.machine.as_deref().map(parse_name).transpose()?,
            unconfined: self.unconfined,
            logins: parse_names(&self.logins)?,
            again: self.again,
            import: self.import.as_deref().map(shell::absolute).transpose()?,
            cancel_export: self.cancel_export,
            port: self.port,
            directory,
        })
    }
}

/// Parses `NAME=KEY`.
fn owner(text: &str) -> Result<(MemberName, PublicKey), Failure> {
    let Some((name, key)) = text.split_once('=') else {
        let failure = Failure::of_code(Code::Usage, "--owner needs a name and a public key.");
        return Err(failure.hint("git quorum start --owner NAME=FILE.pub"));
    };
    Ok((parse_name(name)?, pasted_key(key)?))
}

/// Parses a full id. Any writer on the forge could create a ledger with the same first digits.
fn ledger_id(text: &str) -> Result<EntryId, Failure> {
    text.parse().map_err(|_| {
        let message =
            "--join needs all 64 digits of the ledger's id. The first machine shows them.";
        Failure::of_code(Code::Usage, message).hint("git config quorum.ledger")
    })
}

/// Returns `None` if neither of two opposite options was given.
fn switch(on: bool, off: bool) -> Option<bool> {
    (on || off).then_some(on)
}
