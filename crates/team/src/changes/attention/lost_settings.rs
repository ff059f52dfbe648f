//! Tells the owners that settings for all machines have lost a race.

use git_quorum_core::consensus::Tally;
use git_quorum_repository::hint::Hint;

use super::need::{Need, NeedKind};
use crate::changes::messages::notice_format::TeamSettings;

/// For how long the loss is shown, in seconds. Its owner may not want to repeat the change.
const WEEK: u64 = 7 * 24 * 3600;

/// Returns a need for each recent loss. `now` is in seconds since 1970.
pub fn lost_settings(tally: &Tally, now: u64) -> Vec<Need> {
    let in_force = TeamSettings::in_force(tally).unwrap_or_default().text;
    let mut needs = Vec::new();
    for lost in TeamSettings::lost(tally) {
        if now.saturating_sub(lost.entry.time) >= WEEK {
            continue;
        }
        let owner = &lost.entry.member;
        let mut text = "another owner changed the settings at the same time".to_owned();
        for line in lost.settings.text.lines() {
            if !in_force.lines().any(|it| it == line) {
                text += &format!("\nnot in force: {line}");
            }
        }
        let words = format!("{owner} can repeat the change");
        let hint = Hint::after(&words, "git quorum machines settings -h");
        needs.push(Need::with_hint(
            NeedKind::Failure,
            &format!("The last settings of {owner} were lost"),
            &text,
            hint,
        ));
    }
    needs
}
