//! Which editor git would start. Starts none.

use crate::repo::{Repo, RepoError};

/// The variable in which a user names an editor for git alone.
const GIT_EDITOR: &str = "GIT_EDITOR";

impl Repo {
    /// Returns the editor that git would start for a commit message, as a shell command. `None` if
    /// no editor is set, and the terminal is too simple for the usual one. Old versions of git make
    /// that an error.
    pub fn editor(&self) -> Result<Option<String>, RepoError> {
        let mut command = self.git("var").arg(GIT_EDITOR);
        // Other git commands never need the variable, so they do not get it.
        if let Some(editor) = self.environment().dropped(GIT_EDITOR) {
            command = command.env(GIT_EDITOR, editor);
        }
        let printed = command.look_up()?;
        Ok(printed.map(|it| String::from_utf8_lossy(&it).trim_end().to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn the_editor_is_the_one_that_git_would_start() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let editor = |said: &[(&str, &str)]| {
            let env = sandbox.env_with(said);
            let repo = Repo::of_user(repo.git_dir(), env).unwrap();
            repo.editor().unwrap()
        };
        assert_eq!(editor(&[("EDITOR", "ed -s")]).as_deref(), Some("ed -s"));
        let setting = ("GIT_CONFIG_PARAMETERS", "'core.editor'='code --wait'");
        let both = [("EDITOR", "ed"), setting];
        assert_eq!(editor(&both).as_deref(), Some("code --wait"));
        let all = [("GIT_EDITOR", "vi"), ("EDITOR", "ed"), setting];
        assert_eq!(editor(&all).as_deref(), Some("vi"));
    }
}
