//! What callers of the library and of `join` get from the snapshot, also from a damaged one.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use git_quorum::{Context, EntryId, Repo, Session, next};
use git_quorum_core::ledger::{Comment, Statement};
use git_quorum_repository::store::{Trust, despite_damage, load};
use testutils::world::{Seat, Team, id};

/// The size of a block of a layer, in bytes.
const BLOCK: usize = 4096;

/// Returns a team in which bob has commented on a proposal many times, and carol has no clone.
fn talkative_team() -> Team {
    let team = Team::with_seats(&["alice", "bob", "carol"], 2);
    let proposal = team.seats[0].propose("change");
    team.seats[1].ok(&["comment", &proposal, "-m", "First"]);
    comment(&team, proposal.parse().unwrap(), 36);
    team
}

/// Appends entries full of comments to bob's lane on the server.
fn comment(team: &Team, proposal: EntryId, entries: usize) {
    let remark = |number| {
        let text = format!("Remark {number}: {}", "words ".repeat(40));
        Statement::Comment(Comment { proposal, text })
    };
    for _ in 0..entries {
        let remarks = (0..8).map(remark).collect();
        let (_, oid) = team.world.forge(&team.server, "bob", &[], remarks);
        team.place("bob", oid);
    }
}

fn join_as_carol(team: &Team) -> Seat {
    let seat = team.world.seat("carol", team.server.to_str().unwrap());
    seat.join("carol");
    seat
}

/// Returns the head of the snapshot and its layers, with their bytes.
fn snapshot_files(seat: &Seat) -> BTreeMap<PathBuf, Vec<u8>> {
    let directory = seat.dir.join(".git/quorum");
    let layers = fs::read_dir(directory.join("layers")).unwrap();
    let paths = layers.map(|file| file.unwrap().path());
    paths
        .filter(|path| !path.ends_with("lock"))
        .chain([directory.join("snapshot")])
        .map(|path| (path.clone(), fs::read(path).unwrap()))
        .collect()
}

/// Restores the files, and flips one bit of one file.
fn damage(files: &BTreeMap<PathBuf, Vec<u8>>, target: &Path, offset: usize) {
    for (path, bytes) in files {
        let mut bytes = bytes.clone();
        if path == target {
            bytes[offset] ^= 1 << (offset % 8);
        }
        fs::write(path, bytes).unwrap();
    }
}

/// Runs `work` on a new thread, which has kept no layers.
fn as_new_caller<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    std::thread::scope(|scope| scope.spawn(work).join().unwrap())
}

fn repo(seat: &Seat) -> Repo {
    seat.world.open(&seat.dir.join(".git"))
}

fn open(seat: &Seat) -> Session {
    Session::open(repo(seat), &Context::new(seat.state.clone())).unwrap()
}

/// Returns a view and all tables of a session.
fn read(session: &Session) -> (String, Vec<u8>) {
    let agenda = next(session, None, 10).unwrap().view;
    let view = serde_json::to_string(&agenda).unwrap();
    (view, session.loaded.tally.to_bytes())
}

#[test]
fn after_join_the_next_command_has_nothing_to_add_to_the_snapshot() {
    let team = talkative_team();
    let carol = join_as_carol(&team);
    let written = snapshot_files(&carol);
    let status = carol.ok(&["status"]);
    assert!(snapshot_files(&carol) == written);

    fs::remove_file(carol.dir.join(".git/quorum/snapshot")).unwrap();
    assert_eq!(carol.ok(&["status"]), status);
}

#[test]
fn callers_get_the_same_ledger_wherever_the_snapshot_is_damaged() {
    let team = talkative_team();
    let carol = join_as_carol(&team);
    let proposal = id(&carol.ok(&["status"])["proposals"]["shown"][0]);
    comment(&team, proposal.parse().unwrap(), 16);
    carol.sync();
    let session = open(&carol);
    let (ledger, expected) = (session.ledger(), read(&session));
    let files = snapshot_files(&carol);
    assert_eq!(files.len(), 3, "a head and two layers");

    let loaded = || load(&repo(&carol), ledger, Trust::CacheReadOnly).unwrap();
    for (path, bytes) in &files {
        // Each block is hit, at another offset each time.
        for offset in (0..bytes.len())
            .step_by(BLOCK - 97)
            .chain([bytes.len() - 1])
        {
            damage(&files, path, offset);
            // The ledger outlives the call that would repeat the work.
            let tables = as_new_caller(|| despite_damage(loaded).tally.to_bytes());
            assert!(tables == expected.1, "byte {offset} of {path:?}");
            let found = as_new_caller(|| read(&open(&carol)));
            assert!(found == expected, "byte {offset} of {path:?}");
        }
    }
}

#[test]
fn an_open_session_survives_the_loss_of_its_layers() {
    let team = talkative_team();
    let carol = join_as_carol(&team);
    let expected = as_new_caller(|| read(&open(&carol)));
    let session = open(&carol);
    for path in snapshot_files(&carol).keys() {
        fs::write(path, "").unwrap();
    }
    assert!(read(&session) == expected);
}

#[test]
fn a_command_reads_only_some_blocks_and_recovers_if_one_is_damaged() {
    let team = talkative_team();
    let carol = join_as_carol(&team);
    let expected = carol.ok(&["charter", "show"]);
    let files = snapshot_files(&carol);
    let (layer, bytes) = files.iter().max_by_key(|(_, bytes)| bytes.len()).unwrap();
    let head = carol.dir.join(".git/quorum/snapshot");
    let mut was_noticed = Vec::new();
    for offset in (0..bytes.len()).step_by(BLOCK) {
        damage(&files, layer, offset);
        assert_eq!(carol.ok(&["charter", "show"]), expected);
        was_noticed.push(fs::read(&head).unwrap() != files[&head]);
    }
    assert!(
        was_noticed.contains(&true) && was_noticed.contains(&false),
        "{was_noticed:?}"
    );
}
