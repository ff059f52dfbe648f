//! `git quorum sync`: fetches, casts every vote that is due, and pushes.

use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::counted;
use git_quorum_team::Participant;
use git_quorum_team::changes::standing::pending::{Knowledge, Waits};
use git_quorum_team::runtime::sync::{Synced, WaitingView, sync_ledger};

use crate::cli::reply::{incomplete, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, texts};

/// Fetch lanes, cast every vote that is due, and push.
///
/// It is cheap and safe at any time. Run it at the start and at the end of your work. A clone
/// without a member only fetches.
#[derive(Debug, clap::Args)]
pub(crate) struct SyncArgs {
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum sync",
        "Fetch, vote, push, with the remote `origin`.",
    ),
    (
        "git quorum sync --remote backup",
        "The same with another remote that holds part of the ledger.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Synced>();

pub(crate) fn run(args: SyncArgs) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let mut participant = Participant::open(session, &context, &args.write.into())?;
    let synced = sync_ledger(&mut participant)?;
    let knowledge = Knowledge::after_sync(participant.has_remote());
    // Moving a branch runs the owner's hooks, so the key is released first.
    let session = participant.into_session();
    let answer = synced
        .notes(session.follow_landings()?)
        .notes(session.do_upkeep());
    let open = &answer.view.proposals.shown;
    Waits::record(&session, &*context.clock, open, knowledge);
    let is_alone = session.is_author_of_panel();
    let lost = texts::proposal::lost(&session, &answer.view.lost)?;
    reply(answer, |it| synced_text(it, lost, is_alone), incomplete)
}

fn synced_text(synced: &Synced, lost: Vec<Text>, is_alone: bool) -> Text {
    let head = if is_alone {
        "synced with the panel".to_owned()
    } else {
        let known = format!("the ledger has {}", counted(synced.known, "entry"));
        match synced.entries.len() {
            0 => known,
            signed => format!("{known}, of which this sync signed {signed}"),
        }
    };
    let mut lines = vec![Text::from(head)];
    for renewal in &synced.renewed {
        let id = renewal.change_id.short();
        let title = Untrusted(&renewal.title).quoted();
        let line = if renewal.parts.is_empty() {
            format!("renewed on the latest decision: {id} {title}")
        } else {
            format!(
                "made {id}, a batch of {}",
                texts::question::ids(&renewal.parts)
            )
        };
        lines.push(Text::from(line));
    }
    lines.extend(texts::proposal::open(&synced.proposals));
    lines.extend(lost);
    lines.extend(synced.waiting.iter().map(waiting_text).map(Text::from));
    if synced.tasks > 1 {
        let more = format!("{} things wait for you: git quorum next", synced.tasks);
        lines.push(Text::from(more));
    }
    Text::lines(lines)
}

/// What a vote waits for, in a sentence.
pub(crate) fn waiting_text(waiting: &WaitingView) -> String {
    let seconds = waiting.left_ms.div_ceil(1000);
    let what = match &waiting.guide {
        Some(guide) => format!(
            "the prevote of {guide}, the leader of round {}",
            waiting.round
        ),
        None => format!("votes of others in round {}", waiting.round),
    };
    format!(
        "{:#}: waits up to {seconds} s more for {what}; then run `git quorum sync`",
        waiting.subject
    )
}
