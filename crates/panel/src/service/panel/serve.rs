//! Runs panels without the service: those of settings files, or the models of a team.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::session::settings_record::TestSettings;
use git_quorum_team::{Context, Result};

use super::executor::{LoopEnd, Panel, Polling};
use super::runner::{PanelNews, Runner, Serve, Wakers};
use super::settings::Settings;

/// How often the main thread looks whether the process was asked to end.
const LOOK: Duration = Duration::from_millis(100);

/// How often the models of a team look for other settings.
const COMPARE_SETTINGS: Duration = Duration::from_secs(2);

/// Serves panels until `report` breaks, or the process is asked to end.
///
/// # Errors
/// If the settings of any panel cannot work: then none starts. Also if every panel has failed.
pub fn serve(
    context: &Context,
    request: &Serve,
    report: impl FnMut(PanelNews) -> ControlFlow<()>,
) -> Result<()> {
    let mut all = Vec::new();
    for file in &request.files {
        all.push(Settings::read(file, &request.host)?);
    }
    run_panels(context, request, &all, || true, report)
}

/// Runs the models of a team with the settings that hold in its clone. Returns at once if there are
/// none, and otherwise when others hold, or when `goes_on` says so.
pub fn serve_models(
    context: &Context,
    request: &Serve,
    repo: &Repo,
    goes_on: impl Fn() -> bool,
    report: impl FnMut(PanelNews) -> ControlFlow<()>,
) -> Result<()> {
    let confirmed = TestSettings::of(repo)?;
    let Some((file, text)) = confirmed.reviewers() else {
        return Ok(());
    };
    let settings = Settings::of_models(text, file, repo.work_dir(), &request.host)?;
    let mut compared = Instant::now();
    let is_wanted = || {
        if compared.elapsed() < COMPARE_SETTINGS {
            return goes_on();
        }
        compared = Instant::now();
        // If they cannot be read, the next call says why.
        TestSettings::of(repo).is_ok_and(|now| now.reviewers() == confirmed.reviewers())
    };
    run_panels(context, request, &[settings], is_wanted, report)
}

fn run_panels(
    context: &Context,
    request: &Serve,
    all: &[Settings],
    mut is_wanted: impl FnMut() -> bool,
    mut report: impl FnMut(PanelNews) -> ControlFlow<()>,
) -> Result<()> {
    std::thread::scope(|scope| {
        let mut runner = Runner::new(scope, request, Wakers::default());
        let mut panels = Vec::new();
        for settings in all {
            let panel = Panel::open(settings, context, request, &runner.link());
            panels.push(panel.map_err(|error| settings.blame(error))?);
        }
        for (panel, settings) in panels.into_iter().zip(all) {
            let link = runner.link();
            let waker = link.queue.waker.clone();
            runner.spawn(&settings.file, waker, move || {
                let mut opened = Some(panel);
                lazily_despite_damage(|| {
                    loop {
                        let panel = match opened.take() {
                            Some(panel) => panel,
                            None => Panel::open(settings, context, request, &link)?,
                        };
                        if panel.run(&link, Polling::Every(request.interval), None)?
                            == LoopEnd::Stopped
                        {
                            return Ok(());
                        }
                    }
                })
            });
        }
        while all.iter().any(|settings| runner.is_running(&settings.file))
            && is_wanted()
            && runner.pass_on_news(LOOK, &mut report).is_continue()
        {}
        runner.stop(report)
    })
}
