//! The logins of a panel's proxies.
//!
//! Signed settings have the address of a proxy, and every job gets that. The login is in a private
//! file of the panel, and only reviewers and the panel's own Git get it. That file is not signed,
//! because a login counts only for the signed address.

use std::path::Path;

use git_quorum_team::Result;
use git_quorum_team::host::Host;
use git_quorum_team::network::{addresses_with_login, without_login};

use crate::service::state::StateFile;

/// The addresses with logins that a panel knows.
pub(crate) struct ProxyLogins(Vec<String>);

impl ProxyLogins {
    /// Reads those of the panel in a directory.
    pub(crate) fn read(directory: &Path) -> Result<Self> {
        let text: Option<String> = StateFile::PROXY_LOGINS.read(directory)?;
        let text = text.unwrap_or_default();
        Ok(Self(text.lines().map(str::to_owned).collect()))
    }

    /// Saves the logins of this shell, if it has any. Returns whether they are new. The panel must
    /// then be opened again.
    pub(crate) fn renew(directory: &Path, host: &Host) -> Result<bool> {
        let mut addresses = addresses_with_login(&host.environment);
        addresses.sort();
        addresses.dedup();
        if addresses.is_empty() || addresses == Self::read(directory)?.0 {
            return Ok(false);
        }
        StateFile::PROXY_LOGINS.write(directory, &addresses.join("\n"))?;
        Ok(true)
    }

    /// Returns a recorded value, with its login if it is the address of a known proxy. `of_process`
    /// is the value of the same variable in this process, which counts if no login is saved.
    pub(crate) fn complete<'a>(
        &'a self,
        recorded: &'a str,
        of_process: Option<&'a str>,
    ) -> &'a str {
        let mut known = self.0.iter().map(String::as_str).chain(of_process);
        known
            .find(|it| without_login(it) == recorded)
            .unwrap_or(recorded)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_saved_login_is_private_and_counts_only_for_its_own_address() {
        let directory = tempfile::tempdir().unwrap();
        let panel = directory.path();
        let address = "http://ann:sesame@p.test";
        let office = Host::with_variables(&[("HTTPS_PROXY", address), ("http_proxy", address)]);
        assert!(ProxyLogins::renew(panel, &office).unwrap());
        assert!(!ProxyLogins::renew(panel, &office).unwrap());
        assert!(!ProxyLogins::renew(panel, &Host::with_variables(&[])).unwrap());
        let file = StateFile::PROXY_LOGINS.path(panel).metadata().unwrap();
        assert_eq!(file.permissions().mode() & 0o077, 0);

        let logins = ProxyLogins::read(panel).unwrap();
        let other = Some("http://bea:word@q.test");
        assert_eq!(logins.complete("http://p.test", other), address);
        assert_eq!(Some(logins.complete("http://q.test", other)), other);
        assert_eq!(logins.complete("http://r.test", other), "http://r.test");
    }
}
