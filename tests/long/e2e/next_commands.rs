//! Runs every command that an answer suggests, in the state that printed it.

use std::collections::BTreeSet;
use std::fs;

use testutils::fixtures::hints::typed;
use testutils::test_dir::TestDir;
use testutils::world::{Seat, Team, id};

/// What a user writes for the words in capitals.
const FILLED: [(&str, &str); 5] = [
    (" -- COMMAND", " -- true"),
    ("--run COMMAND", "--run true"),
    ("--kind KIND", "--kind agent"),
    ("--key FILE", "--key ../keys/bob"),
    ("--as NAME", "--as bob"),
];

/// The commands that show one change.
const VIEWS: [&str; 6] = ["status", "show", "diff", "why", "land", "checkout"];

/// Follows the hints of a team, and puts its machines back after each one.
struct Follower {
    team: Team,
    /// The first words of each command that ran.
    ran: BTreeSet<String>,
}

impl Follower {
    fn new(options: &[&str]) -> Self {
        Self {
            team: Team::with_options(&["alice", "bob"], options),
            ran: BTreeSet::new(),
        }
    }

    fn seats(&self) -> [Seat; 2] {
        [0, 1].map(|n| self.team.seats[n].clone())
    }

    /// Lets both members look at a change in every way.
    fn look_at(&mut self, change: &str) {
        let mut lines = VIEWS.map(|view| format!("{view} {change}")).to_vec();
        lines.extend(["status", "next", "queue", "verify", "questions"].map(str::to_owned));
        for seat in self.seats() {
            self.follow(&seat, &lines);
        }
    }

    /// Runs each line, and then each command that it suggests. Every suggestion must succeed.
    fn follow(&mut self, seat: &Seat, lines: &[impl AsRef<str>]) {
        let kept = TestDir::on_disk();
        let (world, copy) = (seat.world.path(""), kept.path().join("world"));
        let (world, copy) = (world.display(), copy.display());
        let shell = |line: String| assert!(typed(&seat.at("/".into()), &line).0, "{line}");
        shell(format!("cp -a '{world}' '{copy}'"));
        let put_back = || shell(format!("rm -rf '{world}'* && cp -a '{copy}'/* '{world}'"));
        let mut tried = BTreeSet::new();
        for line in lines {
            let line = format!("git quorum {}", line.as_ref());
            let (_, answer) = typed(seat, &line);
            assert!(!answer.contains("Usage:"), "{line}\n{answer}");
            for (place, command) in suggested(&answer).into_iter().enumerate() {
                if !tried.insert(command.clone()) {
                    continue;
                }
                if place > 0 {
                    put_back();
                    typed(seat, &line);
                }
                self.run(seat, &line, &command);
            }
            put_back();
        }
    }

    fn run(&mut self, seat: &Seat, source: &str, command: &str) {
        let name: Vec<_> = command.split(' ').skip(1).take(2).collect();
        self.ran.insert(name.join(" ").replace("quorum ", ""));
        let mut line = command.to_owned();
        for (capitals, value) in FILLED {
            line = line.replace(capitals, value);
        }
        if line.contains(" wait ") || line.contains(" --wait") {
            line.push_str(" --timeout 0");
        }
        if line.contains("propose --replaces") {
            seat.commit("revision", "revision");
        }
        let (succeeded, text) = typed(seat, &line);
        if text.contains("[NOT_CONFIRMED]") {
            // No suggestion gives a confirmation in the user's place.
            return self.run(seat, &line, &suggested(&text)[0]);
        }
        // Waiting may end without news, and a merge by hand stops at its conflict.
        let is_expected =
            text.contains("[TIMEOUT]") || (line.contains("git merge") && text.contains("CONFLICT"));
        assert!(succeeded || is_expected, "{source}\n{line}\n{text}");
    }

    fn assert_ran(&self, commands: &[&str]) {
        for command in commands {
            assert!(self.ran.contains(*command), "{command}: {:?}", self.ran);
        }
    }
}

/// Returns the commands of the `next:` line. A line with words can offer several.
fn suggested(answer: &str) -> Vec<String> {
    let Some(next) = answer.lines().find_map(|line| line.strip_prefix("next: ")) else {
        return Vec::new();
    };
    if next.starts_with("git ") {
        return vec![next.to_owned()];
    }
    let mut commands = Vec::new();
    for (start, _) in next.match_indices("git ") {
        let rest = &next[start..];
        let end = rest.find([',', ';', '`']).unwrap_or(rest.len());
        commands.push(rest[..end].to_owned());
    }
    commands
}

#[test]
fn the_suggestions_work_from_a_proposal_to_its_landing() {
    let mut follower = Follower::new(&["--check", "true"]);
    let [alice, bob] = follower.seats();
    let change = alice.propose("a");
    bob.sync();
    follower.look_at(&change);
    follower.follow(
        &bob,
        &[
            format!("try {change} -- true"),
            format!("try {change} -- false"),
        ],
    );
    bob.approve(&change);
    follower.look_at(&change);
    bob.ok(&["check", &change, "--name", "tests"]);
    follower.team.settle(&change);
    follower.look_at(&change);
    follower.assert_ran(&[
        "show",
        "approve",
        "reject",
        "check",
        "wait",
        "land",
        "switch main",
    ]);
}

#[test]
fn the_suggestions_work_for_a_change_that_is_rejected_conflicts_or_is_withdrawn() {
    let mut follower = Follower::new(&[]);
    let [alice, bob] = follower.seats();
    let rejected = alice.propose("a");
    bob.ok(&["reject", &rejected, "-m", "No."]);
    alice.sync();
    follower.look_at(&rejected);
    alice.ok(&["withdraw", &rejected]);
    bob.sync();
    follower.follow(
        &bob,
        &[
            format!("approve {rejected}"),
            format!("withdraw {rejected}"),
        ],
    );

    bob.commit("b", "by bob");
    let conflicting = id(&bob.ok(&["propose", "-m", "Mine"]));
    follower.team.decide("b");
    bob.sync();
    follower.look_at(&conflicting);
    follower.follow(&bob, &["propose --merge -m Again", "sync"]);
    follower.assert_ran(&["propose", "switch --detach"]);
}

#[test]
fn the_suggestions_work_for_charters_and_questions() {
    let mut follower = Follower::new(&[]);
    let [alice, bob] = follower.seats();
    let charter = id(&alice.ok(&["charter", "protect", "release/*"]));
    bob.sync();
    follower.look_at(&charter);
    let lines = ["charter show", "charter diff", "approve"].map(|line| format!("{line} {charter}"));
    follower.follow(&bob, &lines);
    alice.ok(&["withdraw", &charter]);

    alice.ok(&["ask", "storage", "-m", "Which one?"]);
    bob.sync();
    follower.follow(&bob, &["next", "questions storage", "prime"]);
    let answer = id(&bob.ok(&["answer", "storage", "Files", "-m", "Simple."]));
    alice.sync();
    follower.look_at(&answer);
    follower.assert_ran(&["approve", "answer", "next"]);
}

#[test]
fn the_suggestions_work_for_a_clone_that_is_not_ready() {
    let mut follower = Follower::new(&[]);
    let [alice, _] = follower.seats();
    follower.follow(
        &alice,
        &["show 0000", "show x", "propose --onto x -m x", "doctor"],
    );
    follower.follow(
        &alice,
        &["charter set --lines /src/", "charter remove-member erin"],
    );
    let fresh = alice.elsewhere("fresh", &follower.team.server, false);
    follower.follow(&fresh, &["status", "join"]);
    fresh.ok(&["join"]);
    fs::write(fresh.dir.join("notes"), "notes").unwrap();
    follower.follow(&fresh, &["prime", "next", "propose -m x"]);
    follower.assert_ran(&["sync", "status", "join", "charter"]);
}

#[test]
fn the_suggestions_work_for_revisions_evidence_and_settings() {
    let mut follower = Follower::new(&["--format", "1"]);
    let [alice, bob] = follower.seats();
    let decided = follower.team.decide("a");
    let first = alice.propose("b");
    bob.ok(&["reject", &first, "-m", "No."]);
    alice.commit("b", "better");
    let second = id(&alice.ok(&["propose", "--replaces", &first]));
    bob.sync();
    fs::write(bob.dir.join("CODEOWNERS"), "/docs/ @alice\n").unwrap();
    let lines = [
        "next".to_owned(),
        format!("status {first}"),
        format!("approve {first}"),
        format!("show {second} --since {first}"),
        format!("diff {second} b"),
        format!("comment {second} -m Why"),
        format!("certificate {second} -o ../proof"),
        format!("why {decided}"),
        "checkpoint -o ../checkpoint".to_owned(),
        "export ../evidence".to_owned(),
        "charter import --codeowners CODEOWNERS -o next.toml".to_owned(),
        "sync --remote nowhere".to_owned(),
    ];
    follower.follow(&bob, &lines);
    bob.git(&["config", "quorum.patience", "soon"]);
    follower.follow(&bob, &["sync"]);
    follower.assert_ran(&[
        "show",
        "diff",
        "charter",
        "compare",
        "config quorum.patience",
    ]);
}
