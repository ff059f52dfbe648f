//! Finds the host behind an alias of the user's SSH settings, as in `git@github-work:ann/app`.

use std::process::{Command, Stdio};

use git_quorum_forge_types::GitAddress;

use crate::repo::Repo;

impl Repo {
    /// Returns an SSH address with its real host, and without user and port. Connects to nothing.
    ///
    /// Returns `None` if the host is no alias, or the user's ssh cannot print its settings.
    pub fn resolve_ssh_alias(&self, url: &str) -> Option<String> {
        let address = GitAddress::parse(url);
        if matches!(address, GitAddress::Url(parts) if !parts.is_ssh()) {
            return None;
        }
        let (server, path) = address.server_and_path()?;
        let alias = server.split(':').next()?;
        // Anything else is an IPv6 address, or would be an option of ssh.
        if !alias.starts_with(char::is_alphanumeric) {
            return None;
        }
        let script = format!("{} -G \"$1\"", self.ssh_command().ok()?);
        let output = Command::new("sh")
            .args(["-c", &script, "ssh", alias])
            .current_dir(self.work_dir())
            .env_clear()
            .envs(self.env.vars())
            .stdin(Stdio::null())
            .output()
            .ok()?;
        let settings = String::from_utf8_lossy(&output.stdout);
        let host = settings
            .lines()
            .find_map(|it| it.strip_prefix("hostname "))?;
        if host.eq_ignore_ascii_case(alias) {
            return None;
        }
        Some(format!("ssh://{host}/{}", path.trim_start_matches('/')))
    }
}

#[cfg(test)]
mod tests {
    use crate::quote::shell_path;
    use crate::repo::testing::Sandbox;

    #[test]
    #[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
    fn only_an_alias_in_an_ssh_address_is_resolved() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("here");
        let file = sandbox.path().join("ssh-config");
        std::fs::write(&file, "Host work\n  HostName forge.invalid\n").unwrap();
        let command = format!("ssh -F {}", shell_path(&file));
        repo.set_config("core.sshCommand", &command).unwrap();
        for url in ["git@work:ann/app.git", "ssh://git@work:2222/ann/app.git"] {
            let real = repo.resolve_ssh_alias(url);
            assert_eq!(real.as_deref(), Some("ssh://forge.invalid/ann/app.git"));
        }
        for url in ["git@Other.invalid:a/b", "https://work/a/b", "work/a/b"] {
            assert_eq!(repo.resolve_ssh_alias(url), None, "{url}");
        }
    }
}
