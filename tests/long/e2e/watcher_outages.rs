//! Four watchers on machines of their own go through every kind of outage, in a random order. Nobody
//! restarts them, and each approved change lands. `OUTAGE_SEED` chooses the order and the victims.
#![cfg(target_os = "linux")]

use std::fs;
use std::path::PathBuf;

use testutils::fixtures::hints::FOUR;
use testutils::fixtures::team::{Agent, Watcher, app, has_landed, soon};
use testutils::rng::{Rng, cases};
use testutils::world::{Seat, id, write_program};

use crate::crash::disk::Mount;

#[derive(Debug, Clone, Copy)]
enum Outage {
    ServerRefuses,
    ServerVanishes,
    ServerIsRestored,
    AgentIsLocked,
    DiskIsFull,
    CloneIsMoved,
    ProgramIsReplaced,
}

const OUTAGES: [Outage; 7] = [
    Outage::ServerRefuses,
    Outage::ServerVanishes,
    Outage::ServerIsRestored,
    Outage::AgentIsLocked,
    Outage::DiskIsFull,
    Outage::CloneIsMoved,
    Outage::ProgramIsReplaced,
];

struct Machine {
    seat: Seat,
    watcher: Watcher,
    agent: Agent,
    /// Holds the clone and the sign state.
    disk: Mount,
}

struct Story {
    /// The first two suffer the outages of single machines, so no quorum is left.
    machines: Vec<Machine>,
    /// A shell in the directory that holds the server.
    host: Seat,
    program: PathBuf,
}

impl Story {
    fn new() -> Self {
        let app = app();
        let world = &app.world;
        let made = app.ok(&[&["team", "new", "--check=true"][..], &FOUR].concat());
        let mut story = Self {
            machines: Vec::new(),
            host: app.at(world.path("")),
            program: world.path("program"),
        };
        story.install_program();
        story
            .host
            .works("GIT_DIR=server.git ./program install --server && cp -a server.git backup");
        let ledger = made["founded"]["ledger"].as_str().unwrap();
        for name in FOUR {
            let disk = Mount::small(&world.path(name), 32_000);
            let agent = Agent::start(&app, &format!("{name}.agent"));
            let server = world.path("server.git");
            let mut seat =
                agent.serve(&world.seat(&format!("{name}/clone"), server.to_str().unwrap()));
            seat.state = world.path(name).join("state");
            seat.works(&format!(
                "ssh-add {}/{name}",
                made["keys"].as_str().unwrap()
            ));
            seat.ok(&["join", "--as", name, "--agent"]);
            let log = world.path(&format!("{name}.log"));
            let options = ["--confine", "--genesis", ledger];
            let watcher = Watcher::of_program(&story.program, log, &seat, &options);
            watcher.wait_for("Watching for");
            story.machines.push(Machine {
                seat,
                watcher,
                agent,
                disk,
            });
        }
        story
    }

    /// Puts a new file in the program's place, as a package manager does.
    fn install_program(&self) {
        let new = self.program.with_extension("new");
        write_program(&new, fs::read(testutils::program()).unwrap());
        fs::rename(new, &self.program).unwrap();
    }

    fn victims(&self) -> &[Machine] {
        &self.machines[..2]
    }

    fn logs(&self) -> String {
        Vec::from_iter(self.machines.iter().map(|it| it.watcher.output())).join("\n")
    }

    fn failures(&self) -> usize {
        self.logs().matches("failed, and is tried again").count()
    }

    /// Runs `act` during an outage. If the outage lasts, it ends when a watcher has reported it.
    fn during(&mut self, outage: Outage, act: impl Fn()) {
        let before = self.failures();
        let act_and_fail = || {
            act();
            soon(|| self.failures() > before, || self.logs());
        };
        match outage {
            Outage::ServerRefuses => {
                self.host
                    .works("git --git-dir=server.git config receive.hideRefs refs");
                act_and_fail();
                self.host
                    .works("git --git-dir=server.git config --unset receive.hideRefs");
            }
            Outage::ServerVanishes => {
                self.host.works("mv server.git away");
                act_and_fail();
                self.host.works("mv -T away server.git");
            }
            Outage::ServerIsRestored => {
                self.host.works("mv server.git $(mktemp -d lost.XXX)");
                act_and_fail();
                self.host
                    .works("cp -a backup copy && mv -T copy server.git");
            }
            Outage::AgentIsLocked => {
                self.victims().iter().for_each(|it| it.agent.lock(&it.seat));
                act_and_fail();
                self.victims()
                    .iter()
                    .for_each(|it| it.agent.unlock(&it.seat));
            }
            Outage::DiskIsFull => {
                self.victims().iter().for_each(|it| it.disk.fill_but(0));
                act_and_fail();
                self.victims().iter().for_each(|it| it.disk.empty());
            }
            Outage::CloneIsMoved => {
                for Machine { seat, .. } in &mut self.machines[..2] {
                    let moved = PathBuf::from(format!("{}-moved", seat.dir.display()));
                    fs::rename(&seat.dir, &moved).unwrap();
                    seat.dir = moved;
                }
                act();
            }
            Outage::ProgramIsReplaced => {
                self.install_program();
                act();
            }
        }
    }

    /// A change gets its last approval during the outage. Every watcher then sees it land.
    fn land_despite(&mut self, outage: Outage, file: &str) {
        let [author, first, last] = [0, 1, 2].map(|n| self.machines[n].seat.clone());
        author.sync();
        author.git(&["switch", "-q", "--detach", "origin/main"]);
        author.commit(file, file);
        let proposal = id(&author.ok(&["propose"]));
        first.approve(&proposal);
        last.sync();
        self.during(outage, || {
            last.ok(&["approve", &proposal, "--local"]);
        });
        soon(|| has_landed(&self.host, file), || self.logs());
        for Machine { seat, .. } in &self.machines {
            let has_it = format!("git cat-file -e origin/main:{file}");
            soon(|| seat.sh(&has_it).code == 0, || self.logs());
        }
    }
}

#[test]
fn four_watchers_outlast_every_outage_and_each_approved_change_lands() {
    let seed = cases("OUTAGE_SEED", 1);
    let mut rng = Rng::new(seed);
    let mut story = Story::new();
    let mut files = Vec::new();
    // In the second pass, each kind comes after every other kind.
    for pass in 1..=2 {
        let mut outages = OUTAGES;
        rng.shuffle(&mut outages);
        for outage in outages {
            println!("seed {seed}, pass {pass}: {outage:?}");
            rng.shuffle(&mut story.machines);
            let file = format!("{outage:?}-{pass}");
            story.land_despite(outage, &file);
            files.push(file);
        }
    }
    assert!(files.iter().all(|file| has_landed(&story.host, file)));
    for Machine { seat, watcher, .. } in &mut story.machines {
        assert_eq!(watcher.process.try_wait().unwrap(), None);
        seat.ok(&["verify", "--strict"]);
    }
}
