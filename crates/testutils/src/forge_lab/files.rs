//! Writes a ledger from memory into a repository whose refs are files. Starts no process.

use std::path::Path;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{ObjectFormat, Oid};
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::repo::{Environment, Repo};

use super::git_objects::write_loose;
use crate::lab::oid_of;

/// Creates a bare repository that reads none of the user's settings.
pub fn create_repository(git_dir: &Path, format: ObjectFormat) -> Repo {
    for directory in ["objects/info", "refs"] {
        std::fs::create_dir_all(git_dir.join(directory)).unwrap();
    }
    let format = match format {
        ObjectFormat::Sha1 => "sha1",
        ObjectFormat::Sha256 => "sha256",
    };
    let config = format!(
        "[core]\nrepositoryformatversion = 1\nbare = true\n[extensions]\nobjectformat = {format}\n"
    );
    std::fs::write(git_dir.join("config"), config).unwrap();
    std::fs::write(git_dir.join("HEAD"), "ref: refs/heads/main\n").unwrap();
    let env = [
        ("PATH".into(), std::env::var_os("PATH").unwrap()),
        ("GIT_CONFIG_NOSYSTEM".into(), "1".into()),
    ];
    Repo::open_with(git_dir, Environment::scrubbed(env)).unwrap()
}

/// Writes the entries of a ledger, and the refs of its genesis and its lanes. No lane may be forked.
pub fn write_ledger<'a>(
    git_dir: &Path,
    tally: &Tally,
    entries: impl IntoIterator<Item = &'a Vec<u8>>,
) {
    let dag = tally.dag();
    write_loose(git_dir, dag.format().empty_tree(), "tree", b"");
    for raw in entries {
        write_loose(git_dir, oid_of(raw), "commit", raw);
    }
    let refs = LedgerRefs::of(dag.ledger());
    let genesis = dag.entry(dag.find(dag.ledger()).unwrap());
    write_ref(git_dir, &refs.genesis(), genesis.oid);
    for member in dag.authors() {
        for last in dag.tips(member) {
            let entry = dag.entry(last);
            if entry.seq > 0 {
                write_ref(git_dir, &refs.lane(member), entry.oid);
            }
        }
    }
}

pub fn write_ref(git_dir: &Path, name: &str, value: Oid) {
    let path = git_dir.join(name);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    // A program may read the ref at any moment.
    let written = git_dir.join("new-ref");
    std::fs::write(&written, format!("{value}\n")).unwrap();
    std::fs::rename(written, path).unwrap();
}
