//! The name under which a report's readers know the repository.

use git_quorum_repository::repo::public_address;

use crate::Result;
use crate::session::Session;

#[derive(Debug, Clone, Default)]
pub struct Repository {
    /// Names the forge or the server, or else this repository's directory.
    pub name: Option<String>,
    /// Without secrets. `None` for a directory of this machine.
    pub address: Option<String>,
}

impl Repository {
    pub(super) fn of(session: &Session) -> Result<Self> {
        let repo = &session.repo;
        let address = match session.backend.public_remote(repo)? {
            Some(remote) => public_address(&repo.fetch_address(&remote)?),
            None => repo.work_dir().to_string_lossy().into_owned(),
        };
        let public = address
            .split(['?', '#'])
            .next()
            .filter(|it| is_on_network(it));
        Ok(Self {
            name: short_name(&address),
            address: public.map(str::to_owned),
        })
    }
}

fn is_on_network(address: &str) -> bool {
    address
        .split_once(':')
        .is_some_and(|(start, _)| start != "file" && !start.contains('/'))
}

/// Keeps `OWNER/NAME` of an address, and the last part of a path. Reports get passed on, and the
/// rest can contain a token or the auditor's own directories.
fn short_name(address: &str) -> Option<String> {
    let address = public_address(address);
    let path = address.split(['?', '#']).next()?.trim_end_matches(".git");
    let mut parts = path
        .rsplit('/')
        .filter_map(|it| it.rsplit([':', '@']).next())
        .filter(|it| !matches!(*it, "" | "."));
    let name = parts.next()?;
    Some(match parts.next() {
        Some(owner) if is_on_network(&address) => {
            format!("{owner}/{name}")
        }
        _ => name.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_no_secret_and_no_local_directory() {
        for (address, name) in [
            (
                "https://ann:secret@forge.example/ann/app.git?token=x",
                "ann/app",
            ),
            ("git@forge.example:ann/app.git", "ann/app"),
            ("/home/ann/app/.git", "app"),
            ("file:///home/ann/app.git", "app"),
            ("../server.git/", "server"),
        ] {
            assert_eq!(short_name(address).unwrap(), name);
        }
    }
}
