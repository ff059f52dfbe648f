//! Examines the forge of a panel for `doctor`.

use git_quorum_forge::Account;
use git_quorum_team::Result;
use git_quorum_team::host::Host;
use git_quorum_team::session::Session;
use git_quorum_team::session::ref_choice::choose_ref;

use super::access::Access;
use super::advice::Advice;
use super::branches;
use super::ci::{self, CiChoice, CiOverview, CiSurvey};
use crate::service::panel::settings::Settings;
use crate::service::state::{Home, SignedSettings, check_signature, for_repair};

/// What the forge shows to a panel, and how its settings fit that.
pub struct ExaminedForge {
    pub access: Access,
    pub maintainers: Vec<Account>,
    /// `None` if the forge does not respond.
    pub ci: Option<CiOverview>,
    pub advice: Vec<Advice>,
}

/// Tries each read with the token of a clone's panel. Returns `None` unless the owner has signed
/// settings for pull-request mode.
///
/// # Errors
/// If the token cannot be read. A failed call is part of the result.
pub fn examine_forge(session: &Session, home: &Home, host: &Host) -> Result<Option<ExaminedForge>> {
    let panel = home.panel(session.ledger());
    let file = panel.settings();
    if session.loaded.tally.periods().is_empty() {
        return Ok(None);
    }
    // Settings that nobody has signed must not say where the token goes.
    let settings = match for_repair(SignedSettings::read(&file))? {
        Some(signed) if check_signature(&signed, &panel, session, true).is_ok() => {
            Settings::parse(signed.text(), &file, host)?.under(&session.loaded.tally, host)?
        }
        _ => return Ok(None),
    };
    let (Some(requests), Some(mirror)) = (&settings.pull_requests, &settings.mirror) else {
        return Ok(None);
    };
    let branch = choose_ref(session, mirror.branch.as_deref())?;
    let commit = session.ref_value(branch.as_str())?;
    let forge = requests.connect(&settings.git(session.repo.environment())?)?;
    let access = Access::try_reads(&*forge, branch.short(), commit);
    let mut advice = Vec::from_iter(access.advice_on_writers(&requests.writers));
    let mut overview = None;
    if let Some(tip) = commit
        && access.repository.is_some()
    {
        let survey = CiSurvey::of_forge(&session.repo, &*forge, branch.short(), tip)?;
        let choice = CiChoice {
            rule: requests.await_ci,
            expect: requests.expect.clone(),
            ignore: requests.ignore.clone(),
            outside: requests.outside_ci,
            disabled: requests.disabled.clone(),
            requires_run: requests.require_run,
        };
        advice.extend(ci::warnings(&choice, &survey));
        advice.extend(branches::advice(&*forge, session.charter()?.1, &branch));
        overview = Some(CiOverview::of(&choice, &survey, access.rules.as_ref()));
    }
    Ok(Some(ExaminedForge {
        access,
        ci: overview,
        maintainers: requests.maintainers.clone(),
        advice,
    }))
}
