//! Refuses a file that the forge is known to refuse. Once it had landed, no later change would get there.

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;

use crate::session::Session;
use crate::{Code, Error, Result};

/// The largest file that a forge accepts, in MiB, by the forge's host.
const LIMITS: [(&str, u64); 1] = [("github.com", 100)];

/// Fails if a move of a branch brings a file that is too large for the forge of a panel.
pub(super) fn check_file_sizes(
    session: &Session,
    from: Option<Oid>,
    to: Option<Oid>,
) -> Result<()> {
    let Some(forge) = session.forge_remote()? else {
        return Ok(());
    };
    let address = session.repo.push_addresses(&forge)?.concat();
    let Some((host, limit)) = LIMITS
        .iter()
        .find(|(host, _)| address.split(['/', ':', '@']).any(|it| it == *host))
    else {
        return Ok(());
    };
    let objects = session.loaded.objects();
    for file in objects.changed_files(from, to)? {
        if let Some(new) = file.new
            && new.is_regular()
            && objects.size_of(new.oid)? > limit << 20
        {
            let path = quote::path(&*String::from_utf8_lossy(&file.path));
            let message =
                format!("{path} has more than {limit} MiB, and {host} refuses such files.");
            let advice =
                "commit its removal, or keep it in Git LFS; then run the same command again";
            return Err(Error::new(Code::BadInput, message).hint(advice));
        }
    }
    Ok(())
}
