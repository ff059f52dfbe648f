//! Deletes the logs of changes that have ended long ago (`ledger-spec/logs.md`).

use std::fs;
use std::time::{Duration, Instant};

use git_quorum_audit::judgements::said_about;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use crate::Result;
use crate::changes::versions::open::can_go_on;
use crate::logs::{expiry_stamp, forget_log, refs};
use crate::session::Session;

const DAY: u64 = 24 * 3600;

/// For how many days after the end of its change a log stays.
const DAYS_KEPT: u64 = 30;

/// How many refs one push deletes, so that its command line stays short.
const REFS_IN_PUSH: usize = 200;

/// How long the home gets for all of it. What is left waits for the next day.
const TIME_LIMIT: Duration = Duration::from_secs(30);

/// Deletes old logs at the home once a day, if this clone has sent any. `remote` is the one that the
/// caller syncs with, and `now` is in seconds since 1970.
pub(super) fn drop_old_logs(session: &Session, remote: Option<&str>, now: u64) {
    let stamp = expiry_stamp(&session.repo);
    let Ok(text) = fs::read_to_string(&stamp) else {
        return;
    };
    let last: u64 = text.trim().parse().unwrap_or(0);
    if now.abs_diff(last) < DAY || !session.reaches_home(remote).unwrap_or(false) {
        return;
    }
    session.repo.write_cache(&stamp, now.to_string().as_bytes());
    // No result depends on this work, and it is tried again a day later.
    if let Err(error) = delete_expired(session, remote, now) {
        tracing::warn!(code = error.code.as_str(), "old logs are left");
    }
}

fn delete_expired(session: &Session, remote: Option<&str>, now: u64) -> Result<()> {
    let repo = session.repo.with_deadline(Instant::now() + TIME_LIMIT);
    let all = refs::list(&repo, remote)?;
    let mut expired = Vec::from_iter(all.keys().copied());
    expired.retain(|name| has_expired(&session.loaded.tally, name.proposal, now));
    for names in expired.chunks(REFS_IN_PUSH) {
        if refs::delete(&repo, remote, names).is_err() {
            // A forge may limit the refs of one push.
            for name in names {
                refs::delete(&repo, remote, &[*name])?;
            }
        }
        for name in names {
            forget_log(&repo, name.digest);
        }
    }
    if expired.len() == all.len() {
        // If the stamp stays, the home is asked once more.
        let _ = fs::remove_file(expiry_stamp(&repo));
    }
    Ok(())
}

fn has_expired(tally: &Tally, proposal: EntryId, now: u64) -> bool {
    if tally.proposal(proposal).is_none() || can_go_on(tally, proposal) {
        return false;
    }
    let dag = tally.dag();
    let mut entries = Vec::from_iter(said_about(tally, proposal).iter().map(|it| it.entry.id));
    if let Some(decision) = tally.decision(tally.current_version(proposal)) {
        entries.extend(decision.precommits.into_values());
    }
    entries.push(proposal);
    let mut times = entries
        .into_iter()
        .filter_map(|id| Some(dag.entry(dag.find(id)?).time));
    // An entry that claims a time in the far future must not keep a log for ever.
    times.all(|time| now.abs_diff(time) >= DAYS_KEPT * DAY)
}
