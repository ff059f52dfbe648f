//! Talks to a remote while nobody is there to answer a prompt.
//!
//! A key or a token stays in its file. Arguments and variables hold only the path.

use std::path::Path;

use crate::quote::shell_path;
use crate::repo::settings::cache::SettingsCache;
use crate::repo::{Repo, RepoError};

/// A credential helper that reads `TOKEN` or `USER:TOKEN` from the file that it is given. Most
/// forges ignore the user beside a token. `read` and `printf` are built into the shell, so no process
/// gets the token as an argument.
const TOKEN_HELPER: &str = r#"!token() {
    test "$2" = get || return 0
    read -r line <"$1"
    case $line in *:*) ;; *) line=x-access-token:$line ;; esac
    printf 'username=%s\npassword=%s\n' "${line%%:*}" "${line#*:}"
}; token"#;

/// Variables that keep git, ssh and Git Credential Manager from asking.
const NO_PROMPTS: [(&str, &str); 4] = [
    ("GIT_TERMINAL_PROMPT", "0"),
    ("GIT_ASKPASS", ""),
    ("SSH_ASKPASS_REQUIRE", "never"),
    ("GCM_INTERACTIVE", "never"),
];

/// How git proves to a remote who it is.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Login<'a> {
    /// As the user's own git does, with her agent or her credential helpers.
    OfUser,
    /// With the private key in this file, which has no passphrase.
    SshKey(&'a Path),
    /// With the token in this file.
    Token(&'a Path),
}

impl Repo {
    /// Returns the same repository, whose commands log in to `url` in this way and never prompt.
    /// They run no hooks of this repository.
    pub(crate) fn unattended(&self, url: &str, login: Login<'_>) -> Result<Repo, RepoError> {
        let mut ssh = format!("{} -o BatchMode=yes", self.ssh_command()?);
        let mut settings = vec![
            ("core.hooksPath".to_owned(), "/dev/null".to_owned()),
            ("credential.interactive".to_owned(), "false".to_owned()),
            ("push.gpgSign".to_owned(), "false".to_owned()),
        ];
        match login {
            Login::OfUser => {}
            Login::SshKey(file) => {
                let only = "-o IdentitiesOnly=yes -o IdentityAgent=none";
                ssh = format!("{ssh} {only} -i {}", shell_path(file));
            }
            Login::Token(file) => {
                // The user's helpers would store the token. A host that `url` redirects to gets none.
                settings.push(("credential.helper".to_owned(), String::new()));
                let helper = format!("{TOKEN_HELPER} {}", shell_path(file));
                settings.push((format!("credential.{}.helper", site_of(url)), helper));
            }
        }
        let mut env = self.env.clone();
        for (name, value) in NO_PROMPTS {
            env.set(name, value);
        }
        env.set("GIT_SSH_COMMAND", ssh);
        env.set("GIT_CONFIG_COUNT", settings.len().to_string());
        for (index, (key, value)) in settings.into_iter().enumerate() {
            env.set(&format!("GIT_CONFIG_KEY_{index}"), key);
            env.set(&format!("GIT_CONFIG_VALUE_{index}"), value);
        }
        Ok(Repo {
            env,
            settings: SettingsCache::default(),
            ..self.clone()
        })
    }

    /// Returns the shell command with which the user's git starts ssh.
    fn ssh_command(&self) -> Result<String, RepoError> {
        if let Some(command) = self.env.get("GIT_SSH_COMMAND") {
            return Ok(command.to_string_lossy().into_owned());
        }
        let program = self.env.get("GIT_SSH").unwrap_or("ssh".as_ref());
        let configured = self.config("core.sshCommand")?;
        Ok(configured.unwrap_or_else(|| shell_path(Path::new(program))))
    }
}

/// Returns the scheme, the host and the port of a URL.
fn site_of(url: &str) -> String {
    Vec::from_iter(url.split('/').take(3)).join("/")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    /// Returns what git would send to a host. `None` if it has nothing, and would have to ask.
    fn credential(repo: &Repo, url: &str) -> Option<String> {
        let fill = repo.git("credential").arg("fill");
        let output = fill.input(format!("url={url}\n").into_bytes()).run().ok()?;
        let printed = String::from_utf8(output.stdout).unwrap();
        Some(Vec::from_iter(printed.lines().skip(2)).join(" "))
    }

    #[test]
    fn a_token_goes_only_to_its_host_and_nothing_asks_in_its_place() {
        let sandbox = Sandbox::new();
        let (repo, file) = (sandbox.bare("here"), sandbox.path().join("it's a token"));
        let helper = "!echo username=her; echo password=hers; :";
        repo.set_config("credential.helper", helper).unwrap();
        repo.set_config("core.askPass", "echo").unwrap();
        let url = "https://forge.invalid:8443/a/b.git";
        let unattended = repo.unattended(url, Login::Token(&file)).unwrap();
        for (text, sent) in [
            ("s3cret\n", "username=x-access-token password=s3cret"),
            ("bot:s3:cret", "username=bot password=s3:cret"),
        ] {
            std::fs::write(&file, text).unwrap();
            assert_eq!(credential(&unattended, url).as_deref(), Some(sent));
        }
        assert_eq!(credential(&unattended, "https://other.invalid/a"), None);
    }
}
