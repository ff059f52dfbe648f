//! Counts how often commands open loose objects, to show what their work grows with.

use std::mem::MaybeUninit;

use git_quorum::id::Oid;
use rustix::fs::inotify::{self, CreateFlags, ReadFlags, Reader, WatchFlags};
use testutils::forge_lab::git_objects::loose_path;
use testutils::world::World;

use super::ledger::{Ledger, MAIN, Refs};

/// More than the 256 commits of a new ref in which the audit looks for rejected ones.
const OLD_COMMITS: usize = 280;

/// A project whose ledger began after many commits and a tag.
struct Project {
    ledger: Ledger,
    refs: Refs,
    /// The earliest first.
    old: Vec<Oid>,
}

impl Project {
    fn new() -> Self {
        let mut ledger = Ledger::new(1);
        let mut old = vec![ledger.commit(None, false)];
        for parent in 0..OLD_COMMITS {
            ledger.tick();
            old.push(ledger.empty_commit(old[parent]));
        }
        let refs = Refs::from([
            (MAIN.to_owned(), old[OLD_COMMITS]),
            ("refs/tags/v0".to_owned(), old[8]),
        ]);
        ledger.sign_start(0, ledger.lab.ledger, &refs);
        Self { ledger, refs, old }
    }

    fn land(&mut self, name: &str, to: Oid) {
        let from = self.refs.insert(name.to_owned(), to);
        self.ledger.decide_move(name, from, Some(to));
    }

    fn commit_on_main(&mut self) -> Oid {
        self.ledger.tick();
        self.ledger.commit(Some(self.refs[MAIN]), false)
    }

    /// Lands a change, and gives it a tag and a branch.
    fn release(&mut self, number: usize) {
        let commit = self.commit_on_main();
        self.land(MAIN, commit);
        self.land(&format!("refs/tags/v{number}"), commit);
        self.land(&format!("refs/heads/release/{number}"), commit);
    }

    /// Runs a command that must succeed, and returns how often it opens these objects.
    fn opens(&self, args: &[&str], objects: &[Oid]) -> usize {
        let world = World::new();
        let server = world.path("server.git");
        self.ledger.write(&server, &self.refs);
        let watcher = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).unwrap();
        // The kernel merges equal events in a row, so those of closing must come between them.
        let events = WatchFlags::OPEN | WatchFlags::CLOSE_NOWRITE;
        for oid in objects {
            inotify::add_watch(&watcher, loose_path(&server, *oid), events).unwrap();
        }
        let mut command = world.command(testutils::program(), &server);
        let output = command.env("GIT_DIR", &server).args(args).output().unwrap();
        assert!(output.status.success(), "{output:?}");

        let mut buffer = [MaybeUninit::uninit(); 4096];
        let mut reader = Reader::new(&watcher, &mut buffer);
        let mut count = 0;
        while let Ok(event) = reader.next() {
            count += usize::from(event.events().contains(ReadFlags::OPEN));
        }
        count
    }
}

#[test]
fn verify_reads_the_history_from_before_the_ledger_only_to_count_it() {
    let mut project = Project::new();
    project.release(1);
    let bypass = project.commit_on_main();
    project.refs.insert(MAIN.to_owned(), bypass);
    project.release(2);
    let oldest = &project.old[..4];
    assert_eq!(project.opens(&["verify"], oldest), 0);
    assert!(project.opens(&["verify", "--json"], oldest) >= oldest.len());
}

#[test]
fn further_releases_hash_no_blob_again() {
    let mut project = Project::new();
    // Every file has this content.
    let blob = project.ledger.objects.store("blob", b"text\n".to_vec());
    let commands = [&["verify"][..], &["audit"], &["export", "../evidence"]];
    project.release(1);
    let before = commands.map(|it| project.opens(it, &[blob]));
    assert!(!before.contains(&0));
    project.release(2);
    project.release(3);
    assert_eq!(commands.map(|it| project.opens(it, &[blob])), before);
}
