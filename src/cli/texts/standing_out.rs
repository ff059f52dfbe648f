//! The line of `status` about a member that behaves unlike the others.

use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::changes::agenda::standing_out::{Habit, StandsOut};

use crate::cli::style::Text;

pub(crate) fn line(found: &StandsOut) -> Text {
    let facts = found.counts.iter().map(|(habit, &count)| match habit {
        Habit::Unreviewed => format!("{count} open proposals that nobody has reviewed"),
        Habit::SlowTests => format!("{} whose tests hold others up", counted(count, "change")),
        Habit::OutvotedRejections => format!("{count} recent rejections that were outvoted"),
        Habit::OutvotedFailures => format!("{count} recent failures of checks that later passed"),
        Habit::OutvotedPasses => format!("{count} recent passes of checks that others saw fail"),
        Habit::Withdrawals => format!("{count} recent withdrawals"),
        Habit::Comments => format!("{count} recent comments"),
        Habit::Questions => format!("{count} recent questions"),
    });
    format!("{} stands out, with {}", found.member, with_and(facts)).into()
}
