//! Pushes with the deploy key for which a forge reserves the protected refs.

use std::path::{Path, PathBuf};

use crate::quote::shell_path;
use crate::repo::{Repo, RepoError};

/// The setting with the private key that lands decisions.
pub const LANDING_KEY: &str = "quorum.landingKey";

/// The setting with the SSH address at which that key logs in.
pub const LANDING_URL: &str = "quorum.landingUrl";

/// The name of the server in the key's own list of hosts, whatever its address is.
pub const LANDING_HOST: &str = "forge";

/// Returns the file that pins the server's keys, beside a private key.
pub fn known_hosts_of(key: &Path) -> PathBuf {
    key.with_added_extension("known_hosts")
}

impl Repo {
    /// Returns the same repository, whose pushes to its ledger's remote use the landing key. Returns
    /// `None` if no such key is set, and for another remote.
    pub fn with_landing_key(&self, remote: &str) -> Result<Option<Repo>, RepoError> {
        // A watcher may have started before the key was made.
        let mut repo = self.with_latest_settings();
        let (Some(key), Some(address)) =
            (repo.config_path(LANDING_KEY)?, repo.config(LANDING_URL)?)
        else {
            return Ok(None);
        };
        if repo.ledger_remote()?.as_deref() != Some(remote) {
            return Ok(None);
        }
        let known_hosts = known_hosts_of(&key);
        let checking = if known_hosts.exists() {
            "yes"
        } else {
            "accept-new"
        };
        // Her own settings could offer her key first, or reuse a connection that she has opened.
        let ssh = format!(
            "ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityAgent=none -i {} \
             -o HostKeyAlias={LANDING_HOST} -o GlobalKnownHostsFile=none -o 'UserKnownHostsFile=\"'{}'\"' \
             -o StrictHostKeyChecking={checking} -o ConnectTimeout=20 -o LogLevel=ERROR",
            shell_path(&key),
            shell_path(&known_hosts)
        );
        // Another `pushurl` would only add an address, so this rewrites those that the remote has.
        let mut settings = Vec::new();
        for url in repo.remote_values(remote, "url")? {
            settings.push((format!("url.{address}.pushInsteadOf"), url));
        }
        for url in repo.remote_values(remote, "pushurl")? {
            settings.push((format!("url.{address}.insteadOf"), url));
        }
        repo.env.set("GIT_SSH_COMMAND", ssh);
        repo.env.set("GIT_SSH_VARIANT", "ssh");
        Ok(Some(repo.with_settings_in_environment(settings)))
    }
}
