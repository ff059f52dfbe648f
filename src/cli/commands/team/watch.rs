//! `git quorum team watch`: runs `watch` for every member of a team, each in a thread.

use git_quorum_team::background::WatchCommand;

use crate::cli::CommandResult;
use crate::cli::commands::watch::{
    Summary, TaskEvent, TeamEvent, WaitingEvent, WatchOptions, WithdrawnEvent, run_as,
};
use crate::cli::table::{Data, Examples};

/// Vote, run the checks and land changes for the members whose keys this clone has.
///
/// This runs `git quorum watch --land --checks` for the member of this clone, for those of its
/// worktrees, and in each directory that `git quorum team new` made. It prints each event only
/// once, even if several members see it. It never approves a change: the members do that
/// themselves.
///
/// One member lands each decision, and the others step in after five seconds. If a hosted forge lets
/// only a landing account push, the clone learns that from the first refusal.
///
/// It tells an open Claude Code or Codex when its change needs it, and notifies your desktop when a turn
/// is yours.
///
/// After `git quorum join --as NAME --request`, it first joins with that key, and installs the hooks.
/// In a new clone, it finds the key that you have made for this team.
///
/// It reports a failure once, and tries again with growing pauses. It follows a member's new key and a
/// moved worktree. It exits with an error when it has no member left, or needs a newer program. Ctrl-C
/// ends it with exit status 0.
///
/// Git runs the hooks of each directory with your rights. If you have given the members' clones to
/// containers, run this command inside each container instead.
#[derive(Debug, clap::Args)]
#[command(
    mut_arg("land", |it| it.help("Has no effect, because a team lands by default")),
    mut_arg("checks", |it| it.help("Has no effect, because a team always runs its checks")),
)]
pub(crate) struct TeamWatchArgs {
    #[command(flatten)]
    pub(super) options: WatchOptions,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum team watch --genesis ID",
        "Join the team that has your key, and keep voting and testing.",
    ),
    (
        "git quorum team watch --background --notify ~/bin/tell-me",
        "Keep it running across reboots, and hear of each task.",
    ),
    (
        "git quorum team watch --check-timeout 600",
        "Give each check ten minutes.",
    ),
];

pub(crate) const DATA: Data =
    Data::any_of::<TeamEvent, Summary, TaskEvent, WithdrawnEvent, WaitingEvent>();

pub(crate) fn run(args: TeamWatchArgs) -> CommandResult {
    run_as(WatchCommand::TeamWatch, args.options)
}
