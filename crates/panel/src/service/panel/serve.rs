//! `serve` with settings files.

use std::ops::ControlFlow;
use std::time::Duration;

use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::{Context, Result};

use super::executor::{LoopEnd, Panel, Polling};
use super::runner::{PanelNews, Runner, Serve, Wakers};
use super::settings::Settings;

/// How often the main thread looks whether the process was asked to end.
const LOOK: Duration = Duration::from_millis(100);

/// Serves panels until `report` breaks, or the process is asked to end.
///
/// # Errors
/// If the settings of any panel cannot work: then none starts. Also if every panel has failed.
pub fn serve(
    context: &Context,
    request: &Serve,
    mut report: impl FnMut(PanelNews) -> ControlFlow<()>,
) -> Result<()> {
    std::thread::scope(|scope| {
        let mut runner = Runner::new(scope, request, Wakers::default());
        let mut panels = Vec::new();
        for file in &request.files {
            let settings = Settings::read(file, &request.host)?;
            let panel = Panel::open(&settings, context, request, &runner.link());
            panels.push((
                file,
                panel.map_err(|error| settings.blame(error))?,
                settings,
            ));
        }
        for (file, panel, settings) in panels {
            let link = runner.link();
            let waker = link.queue.waker.clone();
            runner.spawn(file, waker, move || {
                let mut opened = Some(panel);
                lazily_despite_damage(|| {
                    loop {
                        let panel = match opened.take() {
                            Some(panel) => panel,
                            None => Panel::open(&settings, context, request, &link)?,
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
        while request.files.iter().any(|file| runner.is_running(file))
            && runner.pass_on_news(LOOK, &mut report).is_continue()
        {}
        runner.stop(report)
    })
}
