//! What every panel needs before it runs: signed settings, logins, and the service's proof.

use std::time::Duration;

use super::charter::key_in;
use super::copies::named_in;
use super::document::{DEPLOY_KEY, Document};
use super::request::Site;
use crate::charter::{MemberName, Threshold};
use crate::client::file::replace;
use crate::client::{Code, Error, NextStep, Result};
use crate::id::EntryId;
use crate::service::panel::{Report, log_in};
use crate::service::state::PanelHome;
use crate::service::state::SignedSettings;
use crate::signer::Signer;
use crate::wording::with_and;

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
    if !asked.is_empty() {
        site.require_owner("log a reviewer in")?;
    } else if site.person.is_none() {
        return Ok(());
    }
    log_in(&panel.settings(), asked, site.host, |name| {
        site.tell(&format!(
            "{name} reviews with a login of its own, apart from yours:"
        ));
    })
}

/// Waits until the service has tried a panel and opened it. `has_changed` asks for that anew.
pub(super) fn await_report(
    site: &Site<'_>,
    panel: &PanelHome,
    has_changed: bool,
) -> Result<Report> {
    let last = Report::read(&panel.0)?;
    if has_changed || last.is_none_or(|it| it.failure.is_some() || !it.proof.is_complete()) {
        site.tell("The service tries the tests and the reviewers. That can take some minutes.");
        Report::request(&panel.0)?;
    }
    while site.home.is_served() {
        let process = site.home.address()?.and_then(|address| address.process);
        if let Some(report) = Report::read(&panel.0)?
            && report.is_current(&panel.0, process)
        {
            return Ok(report);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    let message = "The service ended while it tried the panel.";
    Err(Error::new(Code::ServiceDown, message).next(NextStep::StartService))
}

/// Says in a sentence when a change lands.
pub(crate) fn rule_text(reviewers: &[MemberName], has_check: bool) -> String {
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
