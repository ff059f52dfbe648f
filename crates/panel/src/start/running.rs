//! What every panel needs before it runs: signed settings, logins, and the service's proof.

use std::time::{Duration, Instant, SystemTime};

use git_quorum_core::charter::{MemberName, Threshold};
use git_quorum_core::id::EntryId;
use git_quorum_repository::signer::Signer;
use git_quorum_repository::wording::with_and;
use git_quorum_team::file::replace;
use git_quorum_team::hints;
use git_quorum_team::{Code, Error, Result};

use super::charter::key_in;
use super::copies::named_in;
use super::document::{DEPLOY_KEY, Document, difference};
use super::request::{Person, Site};
use super::trial_log;
use crate::service::daemon::Service;
use crate::service::forge::MirrorState;
use crate::service::panel::settings::Settings;
use crate::service::panel::{Report, log_in};
use crate::service::state::directory::{Recorded, is_served};
use crate::service::state::{PanelHome, ReviewerState, SignedSettings, StateFile};

/// How long the service may take to try and open a panel, beside its jobs.
const OPENING_TIME: Duration = Duration::from_secs(300);

/// How often a waiting `start` checks that the service responds.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);

/// Writes and signs the settings of a panel.
pub(super) fn save_settings(
    site: &Site<'_>,
    (ledger, panel): (EntryId, &PanelHome),
    document: &Document,
    signer: &Signer,
) -> Result<()> {
    let (file, text) = (panel.settings(), document.text());
    let copies = named_in(site, &text)?;
    replace(&file, text.as_bytes())?;
    SignedSettings::write(&file, (ledger, &text), copies, signer)
}

/// Returns the public key that the forge must know, if the mirror logs in with a deploy key.
pub(super) fn deploy_key(panel: &PanelHome, document: &Document) -> Result<Option<String>> {
    if !document.text().contains(DEPLOY_KEY) {
        return Ok(None);
    }
    Ok(Some(key_in(&panel.0.join(DEPLOY_KEY))?.to_string()))
}

/// Runs the logins that are asked for, and those of presets that have never run.
pub(super) fn run_logins(site: &Site<'_>, panel: &PanelHome, asked: &[MemberName]) -> Result<()> {
    if asked.is_empty() && site.person.is_none() {
        return Ok(());
    }
    let Some(signed) = SignedSettings::read(&panel.settings())? else {
        return Ok(());
    };
    let settings = Settings::parse(signed.text(), &panel.settings(), site.host)?;
    log_in_at(site, &settings, asked)
}

/// The same for settings that need not be signed.
pub(super) fn log_in_at(site: &Site<'_>, settings: &Settings, asked: &[MemberName]) -> Result<()> {
    if !asked.is_empty() {
        site.require_owner("log a reviewer in")?;
    } else if site.person.is_none() {
        return Ok(());
    }
    log_in(settings, asked, site.host, |name| {
        site.tell(&format!(
            "{name} reviews with a login of its own, apart from yours:"
        ));
    })
}

/// Takes the variables of this shell if the panel has a failure or is outdated, and could start
/// with them. Any other panel keeps its own, so that `start` needs no signature.
pub(super) fn renew_after_failure(
    site: &Site<'_>,
    panel: &PanelHome,
    document: &mut Document,
) -> Result<()> {
    let mut renewed = document.clone();
    renewed.renew_environment(site)?;
    if !difference(&document.text(), &renewed.text()).is_empty()
        && (document.is_outdated() || has_failure(panel)? || document.check(site, panel).is_err())
        && renewed.check(site, panel).is_ok()
    {
        *document = renewed;
    }
    Ok(())
}

/// Returns what a panel has recorded last, also if it does not run now.
pub(super) fn last_record(panel: &PanelHome) -> Result<Recorded> {
    Ok(StateFile::HEALTH.read(&panel.0)?.unwrap_or_default())
}

pub(super) fn has_failure(panel: &PanelHome) -> Result<bool> {
    let health = last_record(panel)?.health;
    Ok(Report::read(&panel.0)?.is_some_and(|it| !it.is_complete())
        || health.red_checks().next().is_some()
        || health
            .reviewers
            .values()
            .any(|it| it.state == ReviewerState::CannotStart)
        || is_mirror_stuck(panel)?)
}

/// Returns whether Git fails to bring the forge up to date.
fn is_mirror_stuck(panel: &PanelHome) -> Result<bool> {
    Ok(MirrorState::read(&panel.0)?.is_some_and(|it| it.condition.words().is_some()))
}

/// Returns whether the service's last attempt has failed, or has left the panel closed. After a first
/// trial the service waits for a further request, which a killed `start` has never made.
fn needs_another_attempt(site: &Site<'_>, panel: &PanelHome) -> Result<bool> {
    let Some(last) = Report::read(&panel.0)? else {
        return Ok(true);
    };
    let process = site.home.address()?.and_then(|address| address.process);
    let is_left_closed = last.is_current(&panel.0, process) && !is_served(&panel.0)?;
    Ok(!last.is_complete() || is_left_closed)
}

/// Waits until the service has tried a panel and opened it. `has_changed` asks for that anew.
pub(super) fn await_report(
    site: &Site<'_>,
    (panel, document): (&PanelHome, &Document),
    has_changed: bool,
) -> Result<Report> {
    if has_changed || needs_another_attempt(site, panel)? || is_mirror_stuck(panel)? {
        site.tell("The service tries the tests and the reviewers. That can take some minutes.");
        Report::request(&panel.0)?;
    }
    let settings = Settings::parse(&document.text(), &panel.settings(), site.host)?;
    wait(
        &site.service(),
        panel,
        settings.longest_job(site.host).saturating_add(OPENING_TIME),
        site.person,
    )
}

fn wait(
    service: &Service<'_>,
    panel: &PanelHome,
    limit: Duration,
    person: Option<&dyn Person>,
) -> Result<Report> {
    let (started, mut probed) = (Instant::now(), Instant::now());
    let since = SystemTime::now();
    while service.home.is_served() {
        let process = service.home.address()?.and_then(|address| address.process);
        if let Some(report) = Report::read(&panel.0)?
            && report.is_current(&panel.0, process)
        {
            return Ok(report);
        }
        if started.elapsed() >= limit {
            let seconds = limit.as_secs();
            let message = format!("The service has not tried the panel within {seconds} seconds.");
            return Err(Error::new(Code::ServiceDown, message).hint(hints::stop_service()));
        }
        if probed.elapsed() >= PROBE_INTERVAL {
            if service.is_frozen() {
                break;
            }
            probed = Instant::now();
        }
        if let Some(person) = person {
            let output = trial_log::progress(panel, since).unwrap_or_default();
            person.show_progress(&format!("{} s  {output}", started.elapsed().as_secs()));
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    let message = "The service ended or froze while it tried the panel.";
    Err(Error::new(Code::ServiceDown, message).hint(hints::start_service()))
}

/// Says in a sentence when a change lands.
pub fn rule_text(reviewers: &[MemberName], has_check: bool) -> String {
    let tests = if has_check { "the tests pass and " } else { "" };
    let verb = if reviewers.len() == 1 {
        "approves"
    } else {
        "approve"
    };
    let mut text = format!("A change lands when {tests}{} {verb}.", with_and(reviewers));
    let quorum = Threshold::of(reviewers.len()).q;
    if quorum < reviewers.len() {
        text += &format!(" If one has no result for ten minutes, {quorum} are enough.");
    }
    text
}

#[cfg(test)]
mod tests {
    use git_quorum_team::host::Host;

    use super::*;
    use crate::service::state::Home;

    #[test]
    fn the_wait_for_a_service_that_never_reports_ends_with_a_next_step() {
        let directory = tempfile::tempdir().unwrap();
        let home = Home(directory.path().to_owned());
        let lock = std::fs::File::create(home.lock_file()).unwrap();
        lock.lock().unwrap();
        let limit = Duration::from_millis(100);
        let host = Host::with_variables(&[]);
        let (home, host) = (&home, &host);
        let error = wait(&Service { home, host }, &home.draft("x"), limit, None).unwrap_err();
        assert!(error.message.contains("has not tried"), "{error:?}");
        assert_eq!(error.offered_hint(), Some(&hints::stop_service()));
    }
}
