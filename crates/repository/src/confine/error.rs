//! Why a command was not started in confinement.

use std::io;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
#[cfg_attr(not(target_os = "linux"), allow(dead_code))]
pub enum ConfineError {
    #[error(
        "a confined command must not reach {path:?}, because that would expose {secret:?}. \
         Give it a directory without keys and clones."
    )]
    Exposes { path: PathBuf, secret: PathBuf },
    #[error("the command cannot be confined, because this system has no Landlock")]
    NoLandlock,
    #[error("the command cannot be confined, because its input or output is a terminal")]
    Terminal,
    #[error("the command cannot be confined, because {0} is not an absolute path")]
    Relative(&'static str),
    #[error("the command cannot be confined, because the arguments of the helper are malformed")]
    Arguments,
    #[error("the command cannot be confined: cannot {action}: {source}")]
    System { action: String, source: io::Error },
    #[error("cannot start {program:?} in confinement: {source}")]
    Start { program: PathBuf, source: io::Error },
}

#[cfg(target_os = "linux")]
impl ConfineError {
    pub(super) fn system<E: Into<io::Error>>(action: impl Into<String>) -> impl FnOnce(E) -> Self {
        move |source| Self::System {
            action: action.into(),
            source: source.into(),
        }
    }
}
