//! `start`: chooses between a new ledger, a successor, an update and a team's ledger.

use std::fs::File;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;
use git_quorum_team::background::{Manager, linger_command};
use git_quorum_team::detection::cause::{Cause, Failure, Tester};
use git_quorum_team::detection::ci::Coverage;
use git_quorum_team::detection::patterns::matches;
use git_quorum_team::error::path_setting;
use git_quorum_team::instructions::{Guidance, Instructed};
use git_quorum_team::session::identity::note_on_owner_keys;
use git_quorum_team::{Answer, Code, Error, Note, Result, check_whole, hints};
use schemars::JsonSchema;
use serde::Serialize;

use super::attach::author_key;
use super::charter::check_of;
use super::document::{Document, PULL_REQUESTS};
use super::forge::address::{note_on_mirror, note_on_remotes};
use super::forge::ci::{self, CiChoice};
use super::forge::connection::Connection;
use super::forge::mode::hold_green_statuses;
use super::forge::request_mode::RequestMode;
use super::forge::{branches, ledger_copy, maintainers, offer, own_request};
use super::locate::Situation;
use super::machines::local::{self, OwnMachine};
use super::machines::{joining, models};
use super::main_branch::keep_main_branch;
use super::moving::import;
use super::moving::settings::lacks_owner_key;
use super::request::{BranchOptions, RequestOptions, Site, Start, usage};
use super::running::{await_report, deploy_key, last_record, run_logins};
use super::trial_log::{first_error, last_lines};
use super::{comparison, create, detect, first_value, naming, own_clone, team, update};
use crate::service::forge::requests::{CI_CHECK, STATUS};
use crate::service::forge::{DryPush, ForgeBranch, MirrorCondition, MirrorState};
use crate::service::panel::{Proof, ProxyLogins, Report, Trial, TriedNow, ssh_agent};
use crate::service::state::{MachineState, PanelHome, StateFile};

/// How many of the last lines of a trial are shown after a pass, and searched after a failure.
const SHOWN_LINES: usize = 12;
const SEARCHED_LINES: usize = 2000;

/// What unittest, Django, Jest, CTest, Vitest, Mocha and Node print if they pass without a test.
const NO_TESTS: &str = "Ran 0 tests*|No tests*found*|No test files found*|0 passing*|# tests 0";

/// A panel that the service runs.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Started {
    /// The id of the ledger.
    pub ledger: EntryId,
    /// Whether the ledger is new: no earlier run has protected the branch with it.
    pub created: bool,
    /// Whether no trial has passed yet. The clone and the forge are as before then.
    pub untried: bool,
    /// What this run has changed in the settings and the charter, a line each.
    pub changes: Vec<String>,
    /// The files to which a commit of this run has added the line for agents.
    pub instructed: Vec<String>,
    /// The short name of the panel's main branch.
    pub branch: String,
    /// Those of the other branches whose pull requests it reviews.
    pub further_branches: Vec<String>,
    /// The reviewers of the panel.
    pub reviewers: Vec<MemberName>,
    /// How many voters may lie.
    pub f: usize,
    /// The command of the tests. `None` if there are none.
    pub check: Option<String>,
    /// The command that runs before the tests. `None` if there is none.
    #[serde(skip)]
    pub setup: Option<String>,
    /// The authors that `--author` names.
    pub authors: Vec<Author>,
    /// The owners that `--owner` names.
    pub owners: Vec<MemberName>,
    /// The address of the forge. `None` without a mirror.
    pub mirror: Option<String>,
    /// How the panel handles pull requests. `None` in direct mode.
    pub pull_requests: Option<RequestMode>,
    /// The public key that the forge must accept. `None` without `--deploy-key`.
    pub deploy_key: Option<String>,
    /// Whether the ledger is a team's.
    pub team: bool,
    /// This machine, if the ledger has several or it has joined. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub machine: Option<OwnMachine>,
    /// The charter with the reviewers, which that team must approve.
    pub proposal: Option<EntryId>,
    /// The latest result of each trial. A pass is not repeated while the settings stay the same.
    pub tried: Proof,
    /// The trials of this run.
    pub tried_now: TriedNow,
    /// The last lines of the tests that have passed in this run. Only the owner gets them.
    pub output: Vec<String>,
    /// Why the tests fail, if their output shows it.
    pub cause: Option<Cause>,
    /// The first line in the output of the failed tests that reports an error.
    pub first_error: Option<String>,
    /// The project's CI, and what the tests leave out of it. `None` in pull-request mode, and for
    /// a team's ledger.
    pub ci: Option<Coverage>,
    /// Why the service cannot run the panel.
    pub failure: Option<String>,
    /// What keeps the service running.
    pub service: Manager,
    /// Whether systemd ends the service at the user's last logout.
    pub ends_at_logout: bool,
    /// The command with which systemd runs the service without a login. `None` if it does already,
    /// or if there is no systemd.
    #[serde(skip)]
    pub linger_command: Option<String>,
    /// The settings file of the panel.
    pub settings: PathBuf,
    /// The address of the dashboard.
    pub dashboard: String,
}

/// A further author of a clone.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Author {
    /// The member.
    pub name: MemberName,
    /// Its private key file.
    pub key: PathBuf,
}

/// Sets up a panel or changes it, starts the service, and waits for its proof.
pub fn start(site: &Site<'_>, request: &Start) -> Result<Answer<Started>> {
    if site.repo.is_bare() {
        return Err(Error::new(Code::NoWorkTree, "This repository is bare.")
            .hint("run the command in a clone"));
    }
    check_whole(site.repo)?;
    let _lock = lock(site)?;
    // First, because a frozen service may hold locks.
    if site.service().is_frozen() {
        site.tell("The service does not respond, so it is started again.");
        site.service().end_process()?;
    }
    let has_arrived = import::prepare(site, request)?;
    let mut completed = request.clone();
    let is_recovery = request.again && ledger_copy::fetch(site)?;
    if is_recovery && request.mirror != Some(false) {
        // The forge has the old ledger, so auditors expect its successor there.
        completed.publish_ledger.get_or_insert(true);
    }
    let mut connection = None;
    if let Some(ledger) = request.join {
        connection = Some(joining::prepare(site, request, ledger)?);
    }
    let situation = Situation::of(site)?;
    local::check_situation(site, request, situation)?;
    keep_main_branch(site, &mut completed, situation)?;
    let mut hints = Vec::new();
    if situation == Situation::New {
        hints.extend(naming::check_named_ledger(site, request)?);
        hints.extend(offer::offer(site, &mut completed)?);
    }

    if connection.is_none() {
        connection = Connection::if_needed(site, &completed, situation)?;
    }
    let forge = connection.as_ref();
    if forge.is_none() {
        branches::refuse_several(&request.branches)?;
    }
    let (ledger, created, mut instructed) = find_or_create(site, (&completed, forge), situation)?;
    if created {
        // The new settings have these. Applying them again would repeat questions and removals.
        completed.pull_requests = None;
        completed.requests = RequestOptions::default();
        completed.branches = BranchOptions::default();
    }
    let request = &completed;
    let panel = site.home.panel(ledger);
    let earlier = Report::read(&panel.0)?;
    let health = last_record(&panel)?.health;
    let old_forge = MirrorState::read(&panel.0)?.map(|it| it.url);
    let is_team = matches!(situation, Situation::Team(_));
    if !is_team {
        own_clone::ensure(site, (ledger, &panel), &path_setting(&panel.repository())?)?;
    }
    let mut proposal = None;
    let mut machine = None;
    let updated = if is_team {
        let (updated, proposed) = team::update(site, request, ledger)?;
        proposal = proposed;
        updated
    } else if site.is_machine(ledger)? {
        let (updated, own) = local::update(site, request, forge, ledger)?;
        machine = Some(own);
        updated
    } else {
        update::update(site, (request, forge), ledger, created || has_arrived)?
    };
    // Such a machine follows no settings of the team, so it has nothing to say about requests.
    let stands_by = machine
        .as_ref()
        .is_some_and(|it| it.state != MachineState::Admitted);
    let (document, charter, mut notes) = (updated.document, updated.charter, updated.notes);
    for other in site.home.panels()? {
        if ssh_agent::renew(&other.home.0, site.host)? {
            Report::request(&other.home.0)?;
        }
    }
    if ProxyLogins::renew(&panel.0, site.host)? {
        Report::request(&panel.0)?;
    }
    let deploy_key = deploy_key(&panel, &document)?;
    run_logins(site, &panel, &request.logins)?;
    let was_untried = panel.is_untried();
    let has_changed =
        created || was_untried || !updated.changes.is_empty() || !request.logins.is_empty();
    let mut report = await_report(site, (&panel, &document), has_changed)?;
    let tried_now = report.tried_since(earlier.as_ref());
    let branch = panel.label()?.map(|it| it.branch).unwrap_or_default();
    if was_untried && report.failure.is_none() && report.proof.holds() {
        first_value::record(site, &panel)?;
        StateFile::UNTRIED.remove(&panel.0)?;
        let address = site.service().start(None, &mut notes)?;
        let signed = (&charter, &document);
        notes.extend(update::connect(site, ledger, &address, &branch, signed)?);
        Report::request(&panel.0)?;
        report = await_report(site, (&panel, &document), false)?;
    }
    notes.extend(hints);
    notes.extend(note_on_owner_keys(&charter, site.context));
    if is_recovery {
        notes.extend(ledger_copy::note_on_owners(&charter));
    }
    let mut pull_requests = RequestMode::of(&document, &updated.ci, forge.map(|it| &it.access));
    if pull_requests.is_some() && !stands_by {
        // Otherwise `status` would show the mirror's last condition for ever.
        MirrorState::turn_off(&panel.0)?;
        let warnings = ci::warnings(&CiChoice::of(&document), &updated.ci);
        notes.extend(warnings.into_iter().map(Note::from));
    }
    match (&mut pull_requests, forge) {
        (Some(mode), Some(forge)) => {
            notes.extend(forge.warnings());
            let advice = branches::advice(&*forge.api, &charter, &forge.remote.branch);
            notes.extend(advice.into_iter().map(Note::from));
            let writers = document.list(PULL_REQUESTS, "writers");
            notes.extend(forge.access.advice_on_writers(&writers).map(Note::from));
            notes.extend(maintainers::note_on_charter(&document, &charter));
            if (was_untried || updated.changes_mode) && !panel.is_untried() {
                notes.extend(forge.note_on_own_commits(site)?);
                mode.own_request = own_request::open(site, forge, ledger, &mut notes)?;
            }
        }
        (None, Some(forge)) if !was_untried => notes.extend(finish_leaving(forge, &branch)),
        _ => {}
    }
    let is_working = report.failure.is_none() && report.proof.holds();
    let has_opened = pull_requests.is_some() && updated.changes_mode;
    let can_sign = machine.is_none() && site.has_owner() && !lacks_owner_key(site, &panel)?;
    if is_working && can_sign && !is_team && !was_untried && !has_opened {
        let guidance = Guidance {
            branch: &branch,
            ledger,
            names_ledger: true,
            has_requests: pull_requests.is_some(),
        };
        let opened = naming::catch_up(site, guidance, (forge, created), &mut notes);
        if let Some(mode) = &mut pull_requests {
            mode.own_request = opened;
        }
    }
    for red in health.red_checks() {
        if !tried_now.checks.contains(&red.check)
            && report.proof.checks.remove(&red.check).is_some()
        {
            notes.push(Note::Install(format!("The service has found that {red}.")));
        }
    }
    let reviewers = document.reviewers()?;
    if machine.is_none() {
        notes.extend(note_on_others(request, &reviewers));
    }
    if has_changed && machine.is_none() {
        notes.extend(models::warnings(&models::of_panel(&document)));
    }
    if has_changed {
        notes.extend(note_on_logins(site, &document)?);
    }
    if let Some(state) = MirrorState::read(&panel.0)?
        && matches!(state.condition, MirrorCondition::Refused { .. })
    {
        let warning = "The mirror is stuck: the forge has refused its last push. For the way out: git quorum next";
        notes.push(Note::Install(warning.to_owned()));
        notes.extend(offer::after_refusal(&state));
    }
    if let Some(mirror) = document.mirror() {
        notes.extend(note_on_mirror(site.repo, &branch, mirror)?);
        if pull_requests.is_none() {
            notes.extend(note_on_move(old_forge.as_deref(), mirror, &report.proof));
        }
    }
    if created && request.mirror.is_none() && document.mirror().is_none() {
        notes.extend(note_on_remotes(site.repo)?);
    }
    let is_news = (created && site.person.is_none()) || updated.changes_mode;
    let checks = &charter.rules().checks;
    let has_tests = match &pull_requests {
        Some(mode) => {
            mode.ci.tests_changes() || checks.iter().any(|it| it.name.as_str() != CI_CHECK)
        }
        None => !checks.is_empty(),
    };
    if is_news && !has_tests {
        let warning = "No tests run, so a change that breaks them can land. \
                       To name them: git quorum start --check COMMAND";
        notes.push(Note::Install(warning.to_owned()));
    }
    let mut ci = None;
    if pull_requests.is_none() && !is_team {
        ci = comparison::of_panel(site, (&panel, &branch), check_of(&charter), &document)?;
    }
    // A person has seen it in the plan of a new panel.
    let was_shown = situation == Situation::New && site.person.is_some();
    if !was_shown && (created || updated.changes_mode || !tried_now.checks.is_empty()) {
        notes.extend(ci.iter().flat_map(Coverage::warnings).map(Note::Install));
    }
    let first_error = failed_log(&report.proof).and_then(first_error);
    let cause = find_cause(site, (&panel, &branch), &document, &report.proof)?;
    let output = last_output(site, &report.proof, &tried_now);
    if output.iter().any(|line| matches(NO_TESTS, line.trim())) {
        let warning = "The command passes, but says that it has found no tests. \
                       To correct it: git quorum start --check COMMAND";
        notes.push(Note::Install(warning.to_owned()));
    }
    let authors = request.authors.iter().map(|name| Author {
        name: name.clone(),
        key: author_key(site.repo, Some(name)),
    });
    if panel.is_untried() {
        instructed = Instructed::default();
    }
    let service = site.service().manager();
    let lacks_lingering = site.service().lacks_lingering(service);
    let further = charter
        .forge()
        .branches
        .iter()
        .filter(|it| it.name.as_str() != branch);
    let view = Started {
        ledger,
        created: created || was_untried,
        untried: panel.is_untried(),
        changes: updated.changes,
        instructed: instructed.files,
        branch: RefName::shorten(&branch).to_owned(),
        further_branches: further.map(|it| it.name.short().to_owned()).collect(),
        reviewers,
        f: charter.threshold().f,
        check: check_of(&charter).map(str::to_owned),
        setup: document.setup(),
        authors: authors.collect(),
        owners: request.owners.iter().map(|it| it.0.clone()).collect(),
        mirror: document.mirror().map(str::to_owned),
        pull_requests: if stands_by { None } else { pull_requests },
        deploy_key,
        team: is_team,
        machine,
        proposal,
        tried: report.proof,
        tried_now,
        output,
        cause,
        first_error,
        ci: ci.map(Coverage::bounded),
        // Reviewers that are no members yet cannot start.
        failure: if proposal.is_some() {
            None
        } else {
            report.failure
        },
        service,
        ends_at_logout: service == Manager::Systemd && lacks_lingering,
        linger_command: lacks_lingering.then(|| linger_command(site.host)),
        settings: panel.settings(),
        dashboard: site
            .home
            .address()?
            .map(|it| it.dashboard())
            .unwrap_or_default(),
    };
    let answer = if view.failure.is_some() || !view.tried.holds() {
        if !view.created && !view.changes.is_empty() {
            notes.push(Note::Install(format!(
                "These changes are in force, although the trial has failed. To go back, run \
                 `git quorum start` with the earlier values, or undo the changes in {} first.\n{}",
                quote::path(&view.settings),
                view.changes.join("\n")
            )));
        }
        Answer::no(Code::TrialFailed, view)
    } else {
        Answer::yes(view).next(proposal.map(hints::status))
    };
    Ok(answer.notes(notes).notes(instructed.notes))
}

/// Returns the ledger of this run, whether it is new, and where the line for agents went.
fn find_or_create(
    site: &Site<'_>,
    (request, forge): (&Start, Option<&Connection>),
    situation: Situation,
) -> Result<(EntryId, bool, Instructed)> {
    match situation {
        Situation::New => {}
        Situation::Own(ledger) if site.home.panel(ledger).is_untried() => {
            site.require_owner("finish the first `start`")?;
            let panel = site.home.panel(ledger);
            if forge.is_some() && request.pull_requests != Some(false) && !request.again {
                // The branch comes from the forge.
                return Ok((ledger, false, Instructed::default()));
            }
            if !request.again {
                return Ok((ledger, false, create::again_from_clone(site, &panel)?));
            }
            // It has decided nothing, so it needs no successor.
            panel.retire()?;
        }
        Situation::Own(old) | Situation::Lost(old) if request.again => {
            let (ledger, notes) = create::successor(site, (request, forge), old)?;
            return Ok((
                ledger,
                true,
                Instructed {
                    notes,
                    ..Instructed::default()
                },
            ));
        }
        Situation::Own(ledger) | Situation::Team(ledger) => {
            return Ok((ledger, false, Instructed::default()));
        }
        Situation::Lost(ledger) => {
            let message = format!(
                "{} has no panel for the ledger {}. The panel may run on another machine or be another user's, or XDG_DATA_HOME may \
                 have had another value.",
                quote::path(&site.home.0),
                ledger.short()
            );
            let next = "if its keys are lost, the owner runs: git quorum start --again";
            return Err(usage(message, next));
        }
    }
    let (ledger, instructed) = create::first(site, (request, forge))?;
    Ok((ledger, true, instructed))
}

/// Takes back the statuses that the panel has turned green while the mode changed, and says what
/// the owner must change on the forge.
fn finish_leaving(forge: &Connection, branch: &str) -> Vec<Note> {
    let mut lines = vec![format!(
        "The panel pushes {} itself again. If the forge requires pull requests or the status \
         \"{STATUS}\", change that rule: {}",
        RefName::shorten(branch),
        forge.access.rules_url
    )];
    if let Err(error) = hold_green_statuses(forge, &forge.remote.branch) {
        let why = error.message;
        lines.push(format!("An open request may still look green. {why}"));
    }
    lines.into_iter().map(Note::Install).collect()
}

/// Keeps two runs in one clone from creating two ledgers.
pub(super) fn lock(site: &Site<'_>) -> Result<File> {
    let path = site.repo.git_dir();
    let directory = File::open(path).map_err(|error| Error::file(path, error))?;
    if matches!(directory.try_lock(), Err(std::fs::TryLockError::WouldBlock)) {
        let next = "wait until it has ended";
        return Err(Error::new(Code::Locked, "Another `start` runs in this clone.").hint(next));
    }
    Ok(directory)
}

/// Returns the log of the first check that has failed.
fn failed_log(proof: &Proof) -> Option<&Path> {
    let (check, _) = proof.checks.iter().find(|it| *it.1 != Trial::Passed)?;
    proof.logs.get(check).map(PathBuf::as_path)
}

/// Explains the first check that has failed.
fn find_cause(
    site: &Site<'_>,
    (panel, branch): (&PanelHome, &str),
    document: &Document,
    proof: &Proof,
) -> Result<Option<Cause>> {
    let failed = proof.checks.iter().find(|it| *it.1 != Trial::Passed);
    let Some((check, Trial::Failed { words })) = failed else {
        return Ok(None);
    };
    let session = site.session_of(panel)?;
    let Some(commit) = session.ref_value(branch)? else {
        return Ok(None);
    };
    let mut lines = Vec::from_iter(words.lines().map(str::to_owned));
    if let Some(log) = proof.logs.get(check) {
        lines.extend(last_lines(log, SEARCHED_LINES));
    }
    detect::with_project(site, (&session.repo, commit), |project| {
        let failure = Failure {
            lines,
            project,
            clone: site.repo.work_dir(),
            host: site.host,
            tester: Tester::Panel {
                file: &panel.settings(),
                settings: &document.text(),
            },
        };
        failure.cause()
    })?
}

/// Returns the end of the output of the checks that have just passed. A command that tests nothing
/// passes too, and only the owner can tell.
fn last_output(site: &Site<'_>, proof: &Proof, tried_now: &TriedNow) -> Vec<String> {
    let mut lines = Vec::new();
    if !site.has_owner() || !proof.holds() {
        return lines;
    }
    for (check, log) in &proof.logs {
        if tried_now.checks.contains(check) {
            lines.extend(last_lines(log, SHOWN_LINES).into_iter().rev());
        }
    }
    lines
}

/// Warns if the mirror has moved to a forge that is behind.
fn note_on_move(old: Option<&str>, new: &str, proof: &Proof) -> Option<Note> {
    let branch = ForgeBranch::Behind;
    if old? == new || proof.mirror != Some(DryPush::Possible { branch }) {
        return None;
    }
    let warning = "If the new forge lacks commits that the old one had, the mirror waits until you \
                   push them. For the command: git quorum next";
    Some(Note::Install(warning.to_owned()))
}

/// Says which logins the tests do not get.
fn note_on_logins(site: &Site<'_>, document: &Document) -> Result<Option<Note>> {
    let left_out = document.tool_settings(site)?.unwrap_or_default().left_out;
    Ok((!left_out.is_empty()).then(|| {
        Note::Install(format!(
            "The tests get no login from {}. If they need one: git quorum start --env NAME",
            quote::line(&with_and(&left_out))
        ))
    }))
}

/// Says how to remove a reviewer that the options have left out.
fn note_on_others(request: &Start, reviewers: &[MemberName]) -> Option<Note> {
    let named = Vec::from_iter(
        request
            .reviewers
            .iter()
            .filter_map(|it| it.split('=').next()),
    );
    let other = reviewers.iter().find(|it| !named.contains(&it.as_str()))?;
    (!named.is_empty()).then(|| {
        Note::Install(format!(
            "Reviewers that you do not name stay. To end one: git quorum start --remove-reviewer {other}"
        ))
    })
}
