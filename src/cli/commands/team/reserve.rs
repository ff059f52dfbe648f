//! `git quorum team reserve`: lets a forge refuse each push that nobody has approved.

use std::path::PathBuf;

use git_quorum_team::{Answer, Note};

use crate::cli::reply::{never, reply};
use crate::cli::reservation::{self, Reserve, Reserved, WHAT_REMAINS};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::patch::indented;
use crate::cli::{CommandResult, shell};

/// Let GitHub or Gitea refuse each push to the protected refs, except the landings of this clone.
///
/// Run it in the clone of the box. It adds a deploy key, and rules that let only deploy keys move those
/// refs. It first shows what it would change, and then proves on a scratch branch that the forge refuses
/// your own push and accepts that of the box. A failure leaves the forge as it was.
///
/// Run again, it changes nothing, or adds what is missing. Do that after the charter protects other refs.
#[derive(Debug, clap::Args)]
pub(crate) struct ReserveArgs {
    /// The file with the token of an administrator of the repository. It is not kept [default: the token
    /// of gh].
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// The SSH address at which the key logs in [default: the one that the forge names].
    #[arg(long, value_name = "URL")]
    ssh_address: Option<String>,
    /// Show what would change, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask.
    #[arg(long)]
    yes: bool,
    /// Put the forge's rules back as they were, and remove the key.
    #[arg(long, conflicts_with_all = ["ssh_address", "dry_run"])]
    undo: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum team reserve",
        "On GitHub, with the login of gh.",
    ),
    (
        "git quorum team reserve --token-file ~/token",
        "With a token, as on Gitea.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Reserved>();

pub(crate) fn run(args: ReserveArgs) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session(&context)?;
    if args.undo {
        if !args.yes {
            context.confirm(
                &["The forge would accept any push again, also from your agents.".to_owned()],
                "End the reservation?",
            )?;
        }
        let mut ended = Reserved::default();
        let mut text = "Nothing was reserved from this machine.";
        if reservation::end(&session, args.token_file.as_deref())? {
            text = "The forge's rules are as before, and the deploy key is gone.";
            ended.changes.push(text.to_owned());
        }
        return reply(Answer::yes(ended), |_| text.to_owned(), never);
    }
    let request = Reserve {
        token_file: args.token_file,
        ssh_address: args.ssh_address,
        is_confirmed: args.yes,
        is_dry_run: args.dry_run,
    };
    let reserved = reservation::reserve(&session, &context, &request)?;
    let changes = indented(&reserved.changes);
    let text = match (args.dry_run, reserved.changes.is_empty()) {
        (true, true) => "Nothing would change.".to_owned(),
        (true, false) => format!("Nothing was changed. This would:{changes}"),
        (false, true) => {
            "All is in place: the forge refuses your push, and the box can log in.".to_owned()
        }
        (false, false) => {
            format!("The forge now refuses your push, and accepts that of the box.\n{WHAT_REMAINS}")
        }
    };
    let warnings = reserved.warnings.clone().into_iter().map(Note::ToDo);
    reply(Answer::yes(reserved).notes(warnings), |_| text, never)
}
