//! The ssh-agent with which a panel logs in. The service outlives a login, and the agent does not.
//!
//! The socket is not signed, because it chooses neither a reviewer nor an address.

use std::ffi::OsStr;
use std::path::Path;

use git_quorum_repository::repo::Environment;
use git_quorum_team::Result;
use git_quorum_team::host::Host;

use crate::service::state::StateFile;

const VARIABLE: &str = "SSH_AUTH_SOCK";

/// Gives the panel in a directory the agent of this shell, unless its own one still listens.
/// Returns whether it did. The panel must then be opened again.
pub(crate) fn renew(directory: &Path, host: &Host) -> Result<bool> {
    let old: Option<String> = StateFile::SSH_AGENT.read(directory)?;
    if let Some(new) = host.variable(VARIABLE).and_then(OsStr::to_str)
        && Path::new(new).exists()
        && old.is_none_or(|old| old != new && !is_listening(old.as_ref()))
    {
        StateFile::SSH_AGENT.write(directory, &new)?;
        return Ok(true);
    }
    Ok(false)
}

/// Sets the recorded agent, unless that has ended and the one of the process listens.
pub(super) fn choose(directory: &Path, git: &mut Environment) -> Result<()> {
    if let Some(recorded) = StateFile::SSH_AGENT.read::<String>(directory)?
        && (is_listening(recorded.as_ref()) || !git.get(VARIABLE).is_some_and(is_listening))
    {
        git.set(VARIABLE, recorded);
    }
    Ok(())
}

/// A killed agent leaves its file behind, so only a connection shows that it lives.
fn is_listening(socket: &OsStr) -> bool {
    std::os::unix::net::UnixStream::connect(socket).is_ok()
}
