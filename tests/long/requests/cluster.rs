//! Panels on several machines, each with a home and an account of its own on a real Gitea.

use std::fs;
use std::fs::File;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde_json::Value;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::{Hosted, STATUS};
use testutils::fixtures::requests::posts::EXPECT_CI;
use testutils::fixtures::solo::colleagues::machine;
use testutils::world::Seat;

const NAMES: [&str; 4] = ["m1", "m2", "m3", "m4"];

/// The seconds between two polls or pushes.
const INTERVAL: u64 = 3;

/// The longest wait for one step of a story.
const TIME_LIMIT: Duration = Duration::from_secs(600);

pub struct Cluster {
    /// Its clone is that of the first machine.
    pub hosted: Hosted,
    /// In the order in which they become the speaker.
    pub machines: Vec<Machine>,
}

pub struct Machine {
    pub name: &'static str,
    pub clone: Seat,
    /// The directory of its panel.
    pub panel: PathBuf,
}

impl Cluster {
    /// Starts a single panel with two reviewers. It expects CI, and merges the branches `bot/*`.
    pub fn of_one() -> Self {
        let hosted = Hosted::unstarted_on(Host::own_gitea());
        hosted.instruct_agents();
        hosted.project.protect("main", &[STATUS]);
        for name in NAMES {
            hosted
                .project
                .add_collaborator(&hosted.host.user(name), "write");
        }
        let mut cluster = Self {
            hosted,
            machines: Vec::new(),
        };
        let first = cluster.hosted.solo.app.clone();
        let owner = format!("--owner-key={}", cluster.hosted.solo.owner_key);
        let spare = "--reviewer=spare=../review.sh";
        let options = [
            "--pull-requests",
            spare,
            EXPECT_CI,
            "--auto-merge=bot/*",
            &owner,
        ];
        cluster.start_machine("m1", first, &options);
        cluster.hosted.solo.start(&[]);
        cluster.wait("the published ledger", || {
            let clone = &cluster.hosted.solo.app;
            clone.git(&["ls-remote", "origin"]).contains("/genesis")
        });
        cluster
    }

    /// Lets three more machines join. They wait for each other for `wait` seconds.
    pub fn grow_to_four(&mut self, wait: u64) {
        let ledger = self.hosted.ledger();
        let mut tickets = Vec::new();
        for name in NAMES.into_iter().skip(1) {
            let url = self.hosted.project.clone_url(&self.hosted.host.user(name));
            let clone = machine(&self.hosted.solo.world, name, &url);
            let mut joined = self.start_machine(name, clone.clone(), &["--join", &ledger]);
            clone.ok(&["start"]);
            tickets.push(joined["machine"]["ticket"].take());
        }
        let wait = format!("--wait-for-reviewer={wait}");
        let mut admit = vec!["admit", "--reviewer=m1", &wait];
        admit.extend(tickets.iter().map(|it| it.as_str().unwrap()));
        assert_eq!(self.manage(&admit)["f"], 1);
    }

    /// Runs `git quorum machines` as the owner.
    pub fn manage(&self, args: &[&str]) -> Value {
        let solo = &self.hosted.solo;
        solo.app
            .ok(&[&["machines"], args, &["--owner-key", &solo.owner_key]].concat())
    }

    /// Runs the first `start` of a machine. Its next one signs the intervals.
    fn start_machine(&mut self, name: &'static str, clone: Seat, options: &[&str]) -> Value {
        let account = self.hosted.host.user(name);

        let token = format!("../token-{name}");
        fs::write(clone.dir.join(&token), &account.token).unwrap();
        let reviewer = format!("--reviewer={name}=../review.sh");
        let mut args = vec!["start", "--port=0", &reviewer, "--token-file", &token];
        if !testutils::needs::has_landlock() {
            args.push("--unconfined");
        }
        let started = clone.ok(&[&args, options].concat());
        let file = PathBuf::from(started["settings"].as_str().unwrap());
        let poll = format!("poll_interval = {INTERVAL}\n");
        let text = fs::read_to_string(&file)
            .unwrap()
            .replace(
                "[mirror]\n",
                &format!("[mirror]\n{poll}push_interval = {INTERVAL}\n"),
            )
            .replace("[pull_requests]\n", &format!("[pull_requests]\n{poll}"));
        fs::write(&file, text).unwrap();
        let panel = file.parent().unwrap().to_owned();
        self.machines.push(Machine { name, clone, panel });
        started
    }

    /// Waits for a condition. Shows the events of all machines if it never holds.
    pub fn wait(&self, what: &str, mut is_done: impl FnMut() -> bool) {
        let start = Instant::now();
        while !is_done() {
            if start.elapsed() > TIME_LIMIT {
                for machine in &self.machines {
                    eprintln!("{}:\n{}", machine.name, machine.events());
                }
                panic!("waited in vain for {what}");
            }
            std::thread::sleep(Duration::from_secs(1));
        }
        eprintln!("waited {:.0?} for {what}", start.elapsed());
    }
}

impl Machine {
    /// Kills the service, and waits until it is gone.
    pub fn kill(&self) {
        let service = self.panel.join("../..");
        let address = fs::read(service.join("service.json")).unwrap();
        let address: Value = serde_json::from_slice(&address).unwrap();
        let kill = format!("kill -s KILL {}", address["process"]);
        let mut shell = self.clone.world.command("sh", &service);
        assert!(shell.args(["-c", &kill]).status().unwrap().success());
        File::open(service.join("service.lock"))
            .unwrap()
            .lock_shared()
            .unwrap();
    }

    pub fn restart(&self) {
        self.clone.ok(&["start"]);
    }

    pub fn gate(&self) -> Seat {
        self.clone.at(self.panel.join("repo.git"))
    }

    /// Returns whether an entry at its gate contains some words.
    pub fn has_entry_with(&self, words: &str) -> bool {
        !self
            .gate()
            .git(&["log", "--all", "--oneline", "--grep", words])
            .is_empty()
    }

    /// Returns nothing for a panel that has not run yet.
    pub fn events(&self) -> String {
        fs::read_to_string(self.panel.join("events.jsonl")).unwrap_or_default()
    }
}
