//! The notice that `start --again` has replaced a ledger (`ledger-spec/steps.md`, "Takeovers").
//!
//! Its text and its time are in the genesis of the successor, so no file or command can dismiss it.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::limits;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;

use super::need::{Need, NeedKind};
use crate::excerpt::start_of;
use crate::session::published::LEDGERS_NAMED;
use crate::{Context, Result, Session, rfc3339};

/// The first line in the genesis of a successor.
const HEADLINE: &str = "`start --again` replaced the owner's key and all other keys";

/// For how long the notice is shown, in seconds.
const WEEK: u64 = 7 * 24 * 3600;

/// The longest line of a notice, in characters.
const LINE_CHARS: usize = 200;

/// Returns the text for a successor. It repeats the `earlier` notice, which it would otherwise hide.
pub fn successor_text(mut changes: Vec<String>, earlier: Option<Need>) -> String {
    if let Some(earlier) = earlier {
        changes.push(format!("before that, {}", earlier.reason));
        changes.extend(earlier.details);
    }
    let mut text = HEADLINE.to_owned();
    for change in changes {
        let line = format!("\n{}", start_of(&quote::line(&change), LINE_CHARS));
        if text.len() + line.len() <= limits::TEXT_BYTES {
            text += &line;
        }
    }
    text
}

/// Returns the notice of a ledger that `start --again` has created within the last week.
pub fn notice(session: &Session, context: &Context) -> Result<Option<Need>> {
    let genesis = session.ledger();
    let (Some(succession), Some(created)) = (session.succession()?, session.time_of(genesis))
    else {
        return Ok(None);
    };
    Ok(notice_at(&succession.text, created, context.clock.now()))
}

/// `created` is in seconds since 1970, and `now` in milliseconds.
fn notice_at(text: &str, created: u64, now: i64) -> Option<Need> {
    let is_over = u64::try_from(now / 1000).is_ok_and(|now| now >= created.saturating_add(WEEK));
    if is_over || !text.starts_with(HEADLINE) {
        return None;
    }
    Some(Need::of(
        NeedKind::Takeover,
        "The ledger was replaced",
        &format!("at {}, {text}", rfc3339(created)),
        vec![Hint::after(
            "if that was not you, take it back on your terminal",
            "git quorum start --again",
        )],
    ))
}

/// Returns a notice for each ledger on a remote that claims to continue this one.
pub fn rival_notices(rivals: &[EntryId], remote: &str) -> Vec<Need> {
    let remote = quote::shell_word(remote);
    let mut needs = Vec::new();
    for rival in rivals.iter().take(LEDGERS_NAMED).map(EntryId::short) {
        let command = format!("git quorum switch-ledger {rival} --remote {remote}");
        let hint = Hint::after("see who has signed it, and whom it drops", command);
        needs.push(Need::with_hint(
            NeedKind::Takeover,
            "The forge has a rival ledger",
            &format!("{rival} claims to continue this one, and its panel may clear requests"),
            hint,
        ));
    }
    needs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_notice_lasts_a_week_and_a_second_takeover_repeats_it() {
        let first = successor_text(vec!["REMOVES a".to_owned()], None);
        let week = i64::try_from(WEEK).unwrap() * 1000;
        assert!(notice_at(&first, 0, week).is_none());
        assert!(notice_at("Bob has lost his key.", 0, 0).is_none());
        let second = successor_text(Vec::new(), notice_at(&first, 0, week - 1));
        let details = notice_at(&second, 0, 0).unwrap().details;
        assert!(details[0].starts_with("before that, at 1970-01-01T"));
        assert_eq!(details[1], "REMOVES a");
    }

    #[test]
    fn any_changes_fit_into_a_genesis() {
        let text = successor_text(vec!["\x1b".repeat(1000); 1000], None);
        assert!(text.len() <= limits::TEXT_BYTES && !text.contains('\x1b'));
    }
}
