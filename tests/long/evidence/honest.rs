//! An honest team passes `verify --strict`. Its own watchers make its history, and it follows the
//! advice that git-quorum gives about its charter. `HONEST_TEAMS` sets the number of seeds.

use testutils::rng::{Rng, cases};
use testutils::world::{Team, id};

use super::seen::{FOUR, audit, kinds, on_server};

/// How often each watcher may run until the open proposals have landed.
const MOST_ROUNDS: usize = 40;

/// How many changes may land until an author has tested a batch. The first four usually suffice.
const MOST_CHANGES: usize = 80;

struct Crew {
    team: Team,
    rng: Rng,
    files: usize,
}

impl Crew {
    /// Lets the watchers do their duties, in a random order.
    fn watch_until(&mut self, is_done: impl Fn(&Team) -> bool) {
        for _ in 0..MOST_ROUNDS {
            let mut seats = self.team.seats.clone();
            self.rng.shuffle(&mut seats);
            for seat in seats {
                seat.run(&["watch", "--checks", "--land", "--once"]);
                if is_done(&self.team) {
                    return;
                }
            }
        }
        panic!("{}", self.team.seats[0].run(&["status"]).out);
    }

    /// Runs a line that proposes a charter, and lets the others approve that.
    fn amend(&mut self, line: &str) {
        let alice = &self.team.seats[0];
        alice.sync();
        let printed = alice.sh(&format!("{line} --json"));
        let output: serde_json::Value = serde_json::from_str(&printed.out).unwrap();
        assert_eq!(printed.code, 0, "{line}: {output}");
        let charter = id(&output["data"]);
        for seat in &self.team.seats[1..] {
            seat.sync();
            let shown = seat.ok(&["charter", "show", &charter]);
            // It may be decided before the last one comes to it.
            seat.run(&[
                "approve",
                &charter,
                "--seen",
                shown["digest"].as_str().unwrap(),
            ]);
        }
        self.watch_until(|team| team.seats[0].state(&charter) == "decided");
    }

    /// Each member proposes a change at the same time.
    fn land_changes_of_all(&mut self) {
        let mut changes = Vec::new();
        for seat in &self.team.seats {
            self.files += 1;
            seat.sync();
            changes.push(seat.propose(&format!("file-{}", self.files)));
        }
        let first = self.rng.below(changes.len());
        for reviewer in [1, 2] {
            self.team.seats[(first + reviewer) % changes.len()].approve(&changes[first]);
        }
        let has_landed = |count: usize| {
            move |team: &Team| {
                on_server(team, &["ls-tree", "--name-only", "main"])
                    .matches("file-")
                    .count()
                    == count
            }
        };
        self.watch_until(has_landed(self.files - changes.len() + 1));
        // The approvals reach the server together, so the other changes wait for one slot.
        for (number, seat) in self.team.seats.iter().enumerate() {
            seat.sync();
            for author in (0..changes.len()).filter(|it| ![first, number].contains(it)) {
                seat.ok(&["approve", &changes[author], "--local"]);
            }
        }
        self.watch_until(has_landed(self.files));
    }

    /// Runs a line of [`ADVICE`]. Members then take their new keys, or leave.
    fn follow(&mut self, line: &str) {
        let world = self.team.world.clone();
        let key = |name| format!("{}.pub", world.key(name).display());
        self.amend(
            &line
                .replace("ERIN", &key("erin"))
                .replace("NEW", &key("bob-2")),
        );
        let leaver = match line {
            ROTATE => "bob",
            REMOVE => "dave",
            _ => return,
        };
        self.team.seats.retain(|it| !it.dir.ends_with(leaver));
        if line == ROTATE {
            let seat = world.seat("bob-2", self.team.server.to_str().unwrap());
            seat.join("bob-2");
            self.team.seats.push(seat);
            self.team.patience("0");
        }
    }
}

const ROTATE: &str = "git quorum charter rotate bob NEW";
const REMOVE: &str = "git quorum charter remove-member dave";

/// The commands that git-quorum advises to a team that has tests. They work in any order.
const ADVICE: [&str; 10] = [
    "git quorum charter protect 'refs/tags/*'",
    "git quorum charter require guard --charter --kind agent",
    "git quorum charter add-member erin ERIN --kind ci --no-vote",
    "git quorum charter require-check tests --kind agent --count 2 --not-author --run 'test -d .'",
    "git quorum charter role carol --give lead",
    "git quorum charter set --own-approval false --objections",
    "git quorum charter upgrade --format 4 --yes",
    "git quorum charter show --toml | sed 's/^patience_seconds = /&1/' >../next.toml &&
     git quorum charter propose --file ../next.toml -m Wait",
    ROTATE,
    REMOVE,
];

/// The other commands. The first five propose nothing, `edit` is `propose --file` on a terminal, and
/// the last three protect less on purpose.
const NOT_ADVISED: [&str; 9] = [
    "help",
    "show",
    "history",
    "diff",
    "import",
    "edit",
    "trust",
    "unprotect",
    "unrequire",
];

#[test]
fn the_honest_team_follows_every_command_that_changes_a_charter() {
    let help = Team::new(&FOUR).seats[0].run(&["charter", "-h"]).out;
    let (_, commands) = help.split_once("Commands:\n").unwrap();
    for row in commands.lines().take_while(|it| !it.is_empty()) {
        let name = row.split_whitespace().next().unwrap();
        let is_followed = ADVICE
            .iter()
            .any(|it| it.contains(&format!("charter {name} ")));
        assert!(is_followed || NOT_ADVISED.contains(&name), "{name}");
    }
}

#[test]
fn a_team_that_follows_our_advice_and_runs_its_watchers_passes_a_strict_verification() {
    for seed in 0..cases("HONEST_TEAMS", 1) {
        let mut crew = Crew {
            team: Team::new(&FOUR),
            rng: Rng::new(seed),
            files: 0,
        };
        crew.team.patience("0");
        crew.amend("git quorum charter upgrade --format 3 --yes");
        let tests = "git quorum charter require-check tests --kind agent --count 2 --not-author";
        if seed % 2 == 1 {
            crew.amend(&format!("{tests} --run true"));
            crew.amend("git quorum charter set --merge-lines");
        } else {
            crew.amend(&format!("{tests} --merge-lines --run true"));
        }
        // The ids of the entries decide which changes share a batch, and who tests it.
        while !kinds(&crew.team.seats[0].ok(&["audit"])).contains(&"tested-in-batch") {
            assert!(crew.files < MOST_CHANGES, "{seed}: no author tests a batch");
            crew.land_changes_of_all();
            crew.team.sync(1);
        }
        let mut advice = ADVICE;
        crew.rng.shuffle(&mut advice);
        for line in advice {
            crew.follow(line);
        }
        crew.land_changes_of_all();
        crew.team.sync(1);

        let report = audit(&crew.team, "auditor");
        assert_eq!(
            report["verdict"], "verified",
            "{seed}: {:#}",
            report["findings"]
        );
        crew.team.seats[0].ok(&["verify", "--strict"]);
        let page = crew.team.seats[0].run(&["audit", "--format", "html"]).out;
        assert!(page.contains("<strong>Verified:"), "seed {seed}");
    }
}
