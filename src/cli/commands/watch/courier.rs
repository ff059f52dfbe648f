//! Runs the courier beside the members of a lasting watcher, and starts it again after a failure.

use std::time::Duration;

use git_quorum_repository::interrupt;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::delivery::Courier;
use git_quorum_team::host::Host;
use git_quorum_team::session::settings_record::apart_from_authors;

use super::options::WatchOptions;
use crate::cli::output::note_if_possible;
use crate::cli::{Failure, shell};

/// The pause after a failure.
const PAUSE: Duration = Duration::from_secs(5);

/// Starts a thread that ends with the process.
pub(super) fn start(options: &WatchOptions, repo: &Repo, host: Host) -> Result<(), Failure> {
    let mut courier = Courier::new(
        repo.clone(),
        shell::context(),
        host,
        options.resume_commands()?,
    );
    std::thread::spawn(move || {
        let mut last_failure = None;
        loop {
            let Err(error) = lazily_despite_damage(|| courier.run(&note_if_possible));
            if interrupt::check().is_ok() && last_failure != Some(error.code) {
                note_if_possible(format!(
                    "Turns reach no agent and no desktop for now. {}",
                    error.message
                ));
            }
            last_failure = Some(error.code);
            std::thread::sleep(PAUSE);
            // The working directory follows a clone that is moved. Without one, the members end the process.
            if let Ok(opened) = shell::open_repo()
                && let Ok(apart) = apart_from_authors(opened)
            {
                courier.move_to(apart);
            }
        }
    });
    Ok(())
}
