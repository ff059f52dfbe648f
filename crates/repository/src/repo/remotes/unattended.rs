//! Talks to a remote while nobody is there to answer a prompt.
//!
//! A key or a token stays in its file. Arguments and variables hold only the path. The exception is
//! the hourly token of an App, which is in a variable so that it never reaches a disk.

use std::path::Path;

use git_quorum_forge_types::Token;

use crate::quote::shell_path;
use crate::repo::settings::cache::SettingsCache;
use crate::repo::{Repo, RepoError};

/// A credential helper that reads `TOKEN` or `USER:TOKEN` from the file that it is given. Most
/// forges ignore the user beside a token. `read` and `printf` are built into the shell, so no process
/// gets the token as an argument. If the file names an App, see [`Repo::with_app_token`].
const TOKEN_HELPER: &str = r#"!token() {
    test "$2" = get || return 0
    read -r line <"$1"
    case $line in "app "*) line=$QUORUM_APP_TOKEN ;; esac
    case $line in *:*) ;; *) line=x-access-token:$line ;; esac
    printf 'username=%s\npassword=%s\n' "${line%%:*}" "${line#*:}"
}; token"#;

/// A credential helper that asks the user's own ones, but never lets them erase a login. Git would
/// do that after each refusal, also after a passing one. The command leaves out our last two settings.
const HER_HELPERS: &str = r#"!hers() {
    export GIT_CONFIG_COUNT=$((GIT_CONFIG_COUNT - 2))
    case $1 in get) git credential fill ;; store) git credential approve ;; esac
}; hers"#;

/// The setting of a panel's clone that holds the `GIT_SSH_COMMAND` of its owner, or is empty. The
/// variable of the service may come from the shell of another project.
const SSH_KEY: &str = "quorum.sshCommand";

/// Variables that keep git, ssh and Git Credential Manager from asking.
const NO_PROMPTS: [(&str, &str); 4] = [
    ("GIT_TERMINAL_PROMPT", "0"),
    ("GIT_ASKPASS", ""),
    ("SSH_ASKPASS_REQUIRE", "never"),
    ("GCM_INTERACTIVE", "never"),
];

/// How git proves to a remote who it is.
#[derive(Debug, Clone, Copy)]
pub enum Login<'a> {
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
    pub fn unattended(&self, url: &str, login: Login<'_>) -> Result<Repo, RepoError> {
        let mut ssh = format!("{} -o BatchMode=yes", self.ssh_command()?);
        let mut settings = self.no_hooks()?;
        settings.extend([
            ("credential.interactive".to_owned(), "false".to_owned()),
            ("push.gpgSign".to_owned(), "false".to_owned()),
        ]);
        if let Login::SshKey(file) = login {
            let only = "-o IdentitiesOnly=yes -o IdentityAgent=none";
            ssh = format!("{ssh} {only} -i {}", shell_path(file));
        }
        let helper = if let Login::Token(file) = login {
            // The user's helpers would store the token. A host that `url` redirects to gets none.
            let helper = format!("{TOKEN_HELPER} {}", shell_path(file));
            (format!("credential.{}.helper", site_of(url)), helper)
        } else {
            // Beside a key, Git LFS may need them for an address of its own.
            ("credential.helper".to_owned(), HER_HELPERS.to_owned())
        };
        // These two come last, because `HER_HELPERS` leaves them out.
        settings.extend([("credential.helper".to_owned(), String::new()), helper]);
        let mut repo = self.clone();
        for (name, value) in NO_PROMPTS {
            repo.env.set(name, value);
        }
        repo.env.set("GIT_SSH_COMMAND", ssh);
        Ok(repo.with_settings_in_environment(settings))
    }

    /// Lets these settings take the place of those that the environment has.
    pub(super) fn with_settings_in_environment(mut self, settings: Vec<(String, String)>) -> Repo {
        self.env.set("GIT_CONFIG_COUNT", settings.len().to_string());
        for (index, (key, value)) in settings.into_iter().enumerate() {
            self.env.set(&format!("GIT_CONFIG_KEY_{index}"), key);
            self.env.set(&format!("GIT_CONFIG_VALUE_{index}"), value);
        }
        self.settings = SettingsCache::default();
        self
    }

    /// Returns the same repository, with the present token of the App in a [`Login::Token`].
    pub fn with_app_token(&self, token: &Token) -> Repo {
        let mut repo = self.clone();
        repo.env.set("QUORUM_APP_TOKEN", token.expose());
        repo
    }

    /// Makes [`Repo::unattended`] use the present `GIT_SSH_COMMAND` from now on, or none.
    pub fn keep_ssh_command(&self) -> Result<(), RepoError> {
        let command = self.env.get("GIT_SSH_COMMAND").unwrap_or_default();
        self.set_config(SSH_KEY, &command.to_string_lossy())
    }

    /// Returns the shell command with which the user's git starts ssh.
    pub(super) fn ssh_command(&self) -> Result<String, RepoError> {
        let variable = self
            .env
            .get("GIT_SSH_COMMAND")
            .map(|it| it.to_string_lossy().into_owned());
        if let Some(command) = self.config(SSH_KEY)?.or(variable)
            && !command.is_empty()
        {
            return Ok(command);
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
    fn her_helpers_give_and_store_a_login_and_never_erase_it() {
        let sandbox = Sandbox::new();
        let (repo, log) = (sandbox.bare("here"), sandbox.path().join("log"));
        let helper = format!(
            "!f() {{ echo $1 >>{}; echo username=her; echo password=hers; }}; f",
            shell_path(&log)
        );
        repo.set_config("credential.https://forge.invalid.helper", &helper)
            .unwrap();
        let url = "https://forge.invalid/a.git";
        let unattended = repo.unattended(url, Login::OfUser).unwrap();
        assert_eq!(
            credential(&unattended, url).as_deref(),
            Some("username=her password=hers")
        );
        for action in ["reject", "approve"] {
            let login = format!("url={url}\nusername=her\npassword=hers\n");
            unattended
                .git("credential")
                .arg(action)
                .input(login.into_bytes())
                .run()
                .unwrap();
        }
        assert_eq!(std::fs::read_to_string(&log).unwrap(), "get\nstore\n");
        let with_key = repo.unattended(url, Login::SshKey(&log)).unwrap();
        assert!(credential(&with_key, url).is_some());
    }

    #[test]
    fn the_ssh_command_of_another_shell_does_not_replace_the_kept_one() {
        let sandbox = Sandbox::new();
        let mut repo = sandbox.bare("here");
        repo.set_config("core.sshCommand", "ssh -i home").unwrap();
        repo.keep_ssh_command().unwrap();
        repo.env.set("GIT_SSH_COMMAND", "ssh -i work");
        assert_eq!(repo.ssh_command().unwrap(), "ssh -i home");
        repo.keep_ssh_command().unwrap();
        repo.env.set("GIT_SSH_COMMAND", "ssh -i third");
        assert_eq!(repo.ssh_command().unwrap(), "ssh -i work");
    }

    #[test]
    fn a_token_goes_only_to_its_host_and_nothing_asks_in_its_place() {
        let sandbox = Sandbox::new();
        let (repo, file) = (sandbox.bare("here"), sandbox.path().join("it's a token"));
        let helper = "!echo username=her; echo password=hers; :";
        repo.set_config("credential.helper", helper).unwrap();
        repo.set_config("core.askPass", "echo").unwrap();
        let url = "https://forge.invalid:8443/a/b.git";
        let unattended = repo
            .unattended(url, Login::Token(&file))
            .unwrap()
            .with_app_token(&Token::new("hourly").unwrap());
        for (text, sent) in [
            ("s3cret\n", "username=x-access-token password=s3cret"),
            ("bot:s3:cret", "username=bot password=s3:cret"),
            ("app 7\nkey", "username=x-access-token password=hourly"),
        ] {
            std::fs::write(&file, text).unwrap();
            assert_eq!(credential(&unattended, url).as_deref(), Some(sent));
        }
        assert_eq!(credential(&unattended, "https://other.invalid/a"), None);
    }
}
