//! The forge on which a story runs.

use git_quorum_forge::testing::{Gitea, Project, User};

use super::mock_forge::MockForge;

pub enum Host {
    Mock(MockForge),
    /// For a story that depends on what a real forge does.
    SharedGitea,
    /// For a story that stops the forge.
    OwnGitea(Gitea),
}

impl Host {
    /// Returns the mock, unless `GIT_QUORUM_TEST_FORGE` is `gitea`.
    pub fn any() -> Self {
        match std::env::var("GIT_QUORUM_TEST_FORGE").as_deref() {
            Ok("gitea") => Self::SharedGitea,
            Ok(other) => panic!("GIT_QUORUM_TEST_FORGE must be gitea or unset, not {other}"),
            Err(_) => Self::Mock(MockForge::start()),
        }
    }

    pub fn own_gitea() -> Self {
        Self::OwnGitea(Gitea::start())
    }

    pub fn mock(&self) -> &MockForge {
        match self {
            Self::Mock(mock) => mock,
            _ => panic!("this story needs the mock"),
        }
    }

    pub fn gitea(&self) -> &Gitea {
        match self {
            Self::Mock(_) => panic!("this story needs a real Gitea"),
            Self::SharedGitea => Gitea::shared(""),
            Self::OwnGitea(gitea) => gitea,
        }
    }

    pub fn gitea_mut(&mut self) -> &mut Gitea {
        match self {
            Self::OwnGitea(gitea) => gitea,
            _ => panic!("this story needs a Gitea of its own"),
        }
    }

    pub fn user(&self, name: &str) -> User {
        match self {
            Self::Mock(mock) => mock.user(name),
            _ => self.gitea().user(name),
        }
    }

    /// Returns a new token of an existing user. The mock ignores the scopes.
    pub fn token(&self, name: &str, scopes: &[&str]) -> String {
        match self {
            Self::Mock(mock) => mock.user(name).token,
            _ => self.gitea().with_scopes(name, scopes).token,
        }
    }

    /// Returns a repository of `ann` with one commit, which no other test uses.
    pub(super) fn new_project(&self) -> Project {
        match self {
            Self::Mock(mock) => mock.project(),
            _ => self.user("ann").create_numbered_project("app"),
        }
    }
}
