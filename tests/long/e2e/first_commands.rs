//! Whatever a newcomer types first, in whatever situation, the hints lead to success.
//!
//! The newcomer knows only what the output says. She types the command after `next:`, or else the
//! first hinted command whose capital words she can fill in.

use testutils::fixtures::hints::{typed, works};
use testutils::fixtures::solo::REVIEWER;
use testutils::world::{Seat, Team, World};

/// The most hints that she follows for one command.
const MAX_STEPS: usize = 3;

const IN_A_CLONE: [&str; 8] = [
    "doctor",
    "install",
    "status",
    "log",
    "sync",
    "verify",
    "audit",
    "why readme:1",
];
const AS_A_MEMBER: [&str; 2] = ["next", "propose topic -m Topic"];
const ON_A_SERVER: [&str; 4] = ["doctor", "install --server", "status", "verify"];

struct Newcomer {
    /// Where she types.
    seat: Seat,
    /// Where she goes if a hint sends her to a clone.
    clone: Seat,
    /// What she writes for words in capitals.
    knows: Vec<(&'static str, String)>,
}

impl Newcomer {
    /// In a clone of a project that has no ledger anywhere.
    fn without_ledger() -> Self {
        let world = World::new();
        let server = world.server("server.git");
        let seat = world.seat("app", server.to_str().unwrap());
        seat.commit("readme", "Hello");
        seat.git(&["push", "-q", "origin", "main"]);
        Self {
            clone: seat.clone(),
            seat,
            knows: vec![("NAME...", "alice".to_owned())],
        }
    }

    /// In a plain clone of a team's server.
    fn in_plain_clone(team: &Team) -> Self {
        let seat = team.world.seat("app", team.server.to_str().unwrap());
        Self {
            clone: seat.clone(),
            seat,
            knows: Vec::new(),
        }
    }

    fn on_the_server(mut self) -> Self {
        self.seat = self.seat.at(self.seat.world.path("server.git"));
        self
    }

    fn prepare(&self, line: &str) {
        works(&self.seat, line);
    }

    /// Tries each command, every time from the present situation.
    fn succeeds_with(&self, commands: &[&str]) {
        let store = World::new();
        let world = self.seat.world.path("").display().to_string();
        let copy = store.path("copy").display().to_string();
        self.prepare(&format!("cp -a '{world}' '{copy}'"));
        for command in commands {
            self.follow_hints(&format!("git quorum {command}"));
            self.prepare(&format!(
                "cd / && rm -rf '{world}'* && cp -a '{copy}'/* '{world}'"
            ));
        }
    }

    fn follow_hints(&self, first: &str) {
        let (mut succeeded, mut text) = typed(&self.seat, first);
        let mut story = format!("$ {first}\n{text}");
        for _ in 0..MAX_STEPS {
            if succeeded {
                break;
            }
            let chosen = self.choose(&text);
            let (seat, step) = chosen.unwrap_or_else(|| panic!("No hint helps:\n{story}"));
            (succeeded, text) = typed(seat, &step);
            story += &format!("$ {step}\n{text}");
            // Her own command with a further option gives her what she wanted.
            if succeeded && !step.starts_with(first) {
                (succeeded, text) = typed(&self.seat, first);
                story += &format!("$ {first}\n{text}");
            }
        }
        assert!(succeeded, "The hints take too many steps:\n{story}");
    }

    /// Returns where she types next, and what.
    fn choose(&self, text: &str) -> Option<(&Seat, String)> {
        let next = text.lines().filter(|it| it.starts_with("next: "));
        let hints = text.lines().filter(|it| it.starts_with("hint: "));
        for line in next.chain(hints) {
            let Some((words, rest)) = line.split_once(": git ") else {
                continue;
            };
            let mut command = format!("git {rest}");
            for (capitals, value) in &self.knows {
                command = command.replace(capitals, value);
            }
            if !command
                .split(' ')
                .any(|word| word.starts_with(char::is_uppercase))
            {
                let seat = if words.contains("in a clone") {
                    &self.clone
                } else {
                    &self.seat
                };
                return Some((seat, command));
            }
        }
        None
    }
}

/// A team that has landed a change of `readme`. Its server has no gate.
fn team() -> Team {
    let team = Team::new(&["alice"]);
    land(&team, "One");
    team
}

fn land(team: &Team, text: &str) {
    let alice = &team.seats[0];
    alice.git(&["switch", "-q", "--detach"]);
    alice.commit("readme", text);
    alice.ok(&["propose", "-m", text]);
    alice.ok(&["land"]);
}

/// `why` is left out where nothing has landed, because its true answer is negative there.
fn without_why() -> &'static [&'static str] {
    &IN_A_CLONE[..7]
}

#[test]
fn in_a_clone_without_a_ledger() {
    Newcomer::without_ledger().succeeds_with(without_why());
}

#[test]
fn in_a_repository_without_a_ledger_or_a_remote() {
    let newcomer = Newcomer::without_ledger();
    newcomer.prepare("git remote remove origin");
    newcomer.succeeds_with(without_why());
}

#[test]
fn on_a_server_without_a_ledger() {
    Newcomer::without_ledger()
        .on_the_server()
        .succeeds_with(&ON_A_SERVER);
}

#[test]
fn on_a_server_without_a_gate() {
    Newcomer::in_plain_clone(&team())
        .on_the_server()
        .succeeds_with(&ON_A_SERVER);
}

#[test]
fn in_a_plain_clone_with_or_without_the_ledger_id() {
    let team = team();
    let mut newcomer = Newcomer::in_plain_clone(&team);
    newcomer.succeeds_with(&IN_A_CLONE);
    newcomer
        .knows
        .push(("ID", team.seats[0].git(&["config", "quorum.ledger"])));
    newcomer.succeeds_with(&["verify", "audit", "why readme:1"]);
}

#[test]
fn in_a_plain_clone_with_a_members_key() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let mut newcomer = Newcomer::in_plain_clone(&team);
    newcomer.knows = vec![
        ("NAME", "bob".to_owned()),
        ("FILE", "../keys/bob".to_owned()),
    ];
    newcomer.prepare("git switch -qc topic && echo Topic >readme && git commit -qam Topic");
    newcomer.succeeds_with(&AS_A_MEMBER);
}

#[test]
fn in_an_old_clone_that_has_pulled_without_the_ledger() {
    let team = team();
    let newcomer = Newcomer::in_plain_clone(&team);
    newcomer.prepare("git quorum join");
    land(&team, "Two");
    newcomer.prepare("git pull -q");
    newcomer.succeeds_with(&IN_A_CLONE);
}

#[test]
fn where_the_program_that_the_hooks_call_is_missing() {
    let newcomer = Newcomer::in_plain_clone(&team());
    newcomer.prepare(
        "git quorum join && cp \"$(command -v git-quorum)\" ../old && ../old install && \
         ../old -C ../server.git install --server && rm ../old",
    );
    newcomer.succeeds_with(&IN_A_CLONE);
    newcomer.on_the_server().succeeds_with(&ON_A_SERVER);
}

const WATCH: &str = "team watch --once";

impl Newcomer {
    /// In the clone of a member, who has a branch to propose. Her watches end at once.
    fn as_member(seat: &Seat) -> Self {
        works(
            seat,
            "git switch -qc topic && echo Topic >readme && git commit -qam Topic",
        );
        Self {
            seat: seat.clone(),
            clone: seat.clone(),
            knows: vec![("team watch", WATCH.to_owned())],
        }
    }

    fn can_take_part(&self) {
        self.succeeds_with(&[without_why(), &AS_A_MEMBER, &[WATCH]].concat());
    }
}

#[test]
fn with_a_separate_key_that_the_team_has_listed() {
    let alice = Newcomer::without_ledger().seat;
    let server = alice.world.path("server.git");
    let mut bob = Newcomer::as_member(&alice.world.seat("bob", server.to_str().unwrap()));
    bob.prepare("git quorum join --as bob --request >../request");
    alice.ok(&["team", "new", "alice", "bob=../request"]);
    bob.knows
        .push(("ID", alice.git(&["config", "quorum.ledger"])));
    bob.can_take_part();
}

#[test]
fn in_a_team_without_a_server() {
    let app = Newcomer::without_ledger().seat;
    works(
        &app,
        "git remote remove origin && git quorum team new alice bob",
    );
    Newcomer::as_member(&app.at(app.world.path("app-bob"))).can_take_part();
}

#[test]
fn with_a_replaced_key() {
    let team = team();
    let alice = Newcomer::as_member(&team.seats[0]);
    // The only member decides at once, and is then told that she has another name.
    let (_, text) = typed(
        &alice.seat,
        "git quorum join --as alice --request --new-key | tail -1 | sh; git quorum next",
    );
    assert!(text.contains("alice-2 has replaced alice"), "{text}");
    alice.can_take_part();
}

#[test]
fn with_a_server_that_lags() {
    let team = team();
    let seat = &team.seats[0];
    works(
        seat,
        "git quorum -C ../server.git install --server && cp -a ../server.git ../backup",
    );
    land(&team, "Two");
    works(seat, "rm -rf ../server.git && mv ../backup ../server.git");
    Newcomer::as_member(seat).can_take_part();
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "the kernel has no Landlock")]
fn without_the_reviewer_program() {
    let mut newcomer = Newcomer::as_member(&Newcomer::without_ledger().seat);
    newcomer.seat.world.script("review.sh", REVIEWER);
    newcomer
        .knows
        .push(("NAME=COMMAND", "own=../review.sh".to_owned()));
    // Only these programs are on her PATH, whatever this machine has installed.
    newcomer.prepare("mkdir ../only && for it in git git-quorum sh cat grep sed paste; do ln -s \"$(command -v $it)\" ../only; done");
    let path = newcomer.seat.world.path("only");
    newcomer.seat = newcomer.seat.with("PATH", path.to_str().unwrap());
    newcomer.follow_hints("git quorum preview");
}
