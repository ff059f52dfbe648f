//! Loads the agent into launchd, and decides which home may do so.

use std::path::Path;
use std::time::{Duration, Instant};

use git_quorum_repository::repo::is_same_directory;

use super::login::user_id;
use crate::Result;

/// The time between two attempts to load the agent.
const PAUSE: Duration = Duration::from_millis(250);

fn domain() -> String {
    format!("gui/{}", user_id())
}

/// Returns the agent's name for `launchctl`.
pub(super) fn target(label: &str) -> String {
    format!("{}/{label}", domain())
}

/// Returns whether the output of `id -P` names this home. Its last fields are home and shell.
pub(super) fn has_home(account: &str, home: &Path) -> bool {
    let field = account.rsplit(':').nth(1);
    field.is_some_and(|it| is_same_directory(Path::new(it), home))
}

/// Returns whether launchd has made a socket, such as that of the system's ssh-agent.
pub(super) fn is_own_socket(path: &str) -> bool {
    path.contains("/com.apple.launchd.")
}

/// Loads the agent, and returns whether launchd has accepted it within `limit`. launchd refuses it
/// for some seconds after a `bootout`.
pub(super) fn bootstrap(
    file: &Path,
    limit: Duration,
    mut launchctl: impl FnMut(&[&str]) -> Result<bool>,
) -> Result<bool> {
    let domain = domain();
    let start = Instant::now();
    loop {
        let is_loaded = launchctl(&["bootstrap", &domain, &file.to_string_lossy()])?;
        if is_loaded || start.elapsed() >= limit {
            return Ok(is_loaded);
        }
        // The domain exists only after a graphical login, so waiting would not help.
        let has_domain = launchctl(&["print", &domain])?;
        if !has_domain {
            return Ok(false);
        }
        std::thread::sleep(PAUSE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_home_of_the_account_controls_the_agent() {
        let account = "ann:********:501:20::0:0:Ann Lee:/Users/ann:/bin/zsh\n";
        assert!(has_home(account, Path::new("/Users/ann")));
        assert!(!has_home(account, Path::new("/Users/ann/tmp/test/home")));
        assert!(!has_home("", Path::new("/Users/ann")));
    }

    #[test]
    fn a_refused_bootstrap_is_repeated_while_that_can_help() {
        for (limit, has_domain, expected) in [
            (Duration::MAX, true, true),
            (Duration::MAX, false, false),
            (Duration::ZERO, true, false),
        ] {
            let mut responses = [false, true].into_iter();
            let is_loaded = bootstrap(Path::new("a.plist"), limit, |args| match args {
                ["bootstrap", _, "a.plist"] => Ok(responses.next().unwrap()),
                _ => Ok(has_domain),
            });
            assert_eq!(is_loaded.unwrap(), expected, "{limit:?}, {has_domain}");
        }
    }
}
