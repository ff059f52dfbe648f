//! Kills watchers with their children, beside the README's reviewing agents. Nobody steps in.
//!
//! `WATCHER_KILLS` says how often, and `WATCHER_SEED` chooses the moments.
#![cfg(target_os = "linux")]

use std::fs::{self, File};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use testutils::aftermath::locks_in;
use testutils::fixtures::team::{has_landed, soon};
use testutils::past::{OldTeam, Shape, Story};
use testutils::rng::{Rng, cases};
use testutils::test_dir::TestDir;
use testutils::world::{Daemon, Seat, id};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// The age at which a lock is surely stale.
const STALE: Duration = Duration::from_secs(25);

/// Kills its process group while Git holds the locks of the transaction that `KILL_AT` names.
const HOOK: &str = r#"
[ "$1" = prepared ] && [ -n "$KILL_AT" ] || exit 0
if [ "$KILL_AT" = upkeep ]; then
    [ "$(grep -c ' 00* refs/quorum/[0-9a-f]*/proposal/')" -ge 64 ] || exit 0
else
    echo >>.git/transactions
    [ "$(wc -l <.git/transactions)" -ge "$KILL_AT" ] || exit 0
fi
echo "$KILL_AT" >>~/kills
kill -KILL 0
"#;

/// A program with its children. Dropping the value kills them all.
struct Group(Child);

impl Group {
    fn start(seat: &Seat, log: &str, program: &str, args: &[&str]) -> Self {
        let path = seat.dir.with_extension(log);
        let output = File::options()
            .create(true)
            .append(true)
            .open(path)
            .unwrap();
        let mut command = seat.world.command(program, &seat.dir);
        command
            .env("PATH", seat.world.path_with_program())
            .env("GIT_QUORUM_STATE", &seat.state)
            .envs(seat.env.clone());
        command.stderr(output.try_clone().unwrap()).stdout(output);
        Self(command.args(args).process_group(0).spawn().unwrap())
    }

    fn watcher(seat: &Seat) -> Self {
        Self::start(seat, "log", testutils::program(), &["team", "watch"])
    }

    fn agent(seat: &Seat) -> Self {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/agent.py");
        Self::start(seat, "reviews", "python3", &[script, "review"])
    }

    /// Does not wait for the process, so its id stays that of this group.
    fn has_ended(&self) -> bool {
        let stat = fs::read_to_string(format!("/proc/{}/stat", self.0.id())).unwrap();
        stat.contains(") Z ")
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let line = format!("kill -KILL -{}", self.0.id());
        let _ = Command::new("sh").args(["-c", &line]).output();
        let _ = self.0.wait();
    }
}

/// When a watcher is killed.
#[derive(Clone, Copy)]
enum Moment {
    After(Duration),
    InTransaction(usize),
    InUpkeep,
}

impl Moment {
    fn draw(rng: &mut Rng) -> Self {
        match rng.below(8) {
            0 => Self::InUpkeep,
            1 | 2 => Self::InTransaction(1 + rng.below(4)),
            _ => Self::After(Duration::from_millis(rng.below(3000) as u64)),
        }
    }
}

fn logs(seat: &Seat) -> String {
    seat.sh("tail -n 20 ../*.log ../*.reviews").out
}

/// Starts a watcher, lets it get past the locks of the last one, and kills it.
fn kill_watcher(seat: &Seat, moment: Moment, longest: Duration) {
    let mut left = locks_in(&seat.dir);
    left.retain(|lock| !lock.starts_with(seat.dir.join(".git/quorum")));
    seat.works("rm -f .git/transactions");
    let (trigger, life) = match moment {
        Moment::After(life) => (String::new(), life),
        Moment::InTransaction(number) => (number.to_string(), longest),
        Moment::InUpkeep => {
            // This makes the upkeep due again, unless a lock is in the way.
            seat.sh("git fetch -q ../clone $PROPOSALS:$PROPOSALS");
            ("upkeep".to_owned(), longest)
        }
    };
    let watcher = Group::watcher(&seat.with("KILL_AT", &trigger));
    // A watcher without news does not sync, and so leaves a lock for later.
    let started = Instant::now();
    while left.iter().any(|it| it.exists()) && !watcher.has_ended() && started.elapsed() < STALE {
        std::thread::sleep(Duration::from_millis(200));
    }
    let started = Instant::now();
    while !watcher.has_ended() && started.elapsed() < life {
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Lets the watchers run the check, for which the generated charter has no command.
fn name_a_command([alice, bob, carol, _]: &[Seat; 4]) {
    let line = "charter require-check tests --kind agent --count 2 --not-author --run true";
    let proposal = id(&alice.ok(&Vec::from_iter(line.split(' '))));
    for seat in [bob, carol] {
        seat.approve(&proposal);
    }
    for seat in [alice, bob, carol, alice, bob] {
        seat.sync();
    }
    assert_eq!(bob.state(&proposal), "decided");
}

#[test]
#[cfg_attr(not(has_python), ignore = "Python is not installed")]
fn each_approved_change_lands_whenever_watchers_are_killed() {
    let seed = cases("WATCHER_SEED", 0);
    let kills = cases("WATCHER_KILLS", 8);
    let past = TestDir::new();
    Story::begin(past.path(), Shape::Format3).extend_to(60);
    let team = OldTeam::after(past.path());
    let world = &team.seats[0].world;
    world.git(&team.server, &["config", "quorum.autoLand", "false"]);
    // The server's processes are no children of a watcher.
    let daemon = Daemon::new(world);
    let url = format!("{}/server.git", daemon.url);
    let proposals = format!("{}proposal/*", team.refs.prefix());
    let seats = MEMBERS.map(|member| {
        let seat = world.seat(member, &url).with("PROPOSALS", &proposals);
        seat.join(member);
        world.script(format!("{member}/.git/hooks/reference-transaction"), HOOK);
        seat.works("git config maintenance.auto true && git config gc.auto 16");
        seat
    });
    name_a_command(&seats);
    let author = seats[0].elsewhere("author", url.as_ref(), true);
    author.join("alice");

    // No agent runs yet that could do the upkeep first.
    kill_watcher(&seats[0], Moment::InUpkeep, Duration::from_secs(120));
    assert_eq!(author.works("cat ~/kills"), "upkeep\n");
    let _agents = seats.each_ref().map(Group::agent);
    let mut changes = Vec::new();
    std::thread::scope(|scope| {
        let killers = Vec::from_iter((0..).zip(&seats).map(|(number, seat)| {
            let mut rng = Rng::new(seed * 4 + number);
            scope.spawn(move || {
                for _ in 0..kills / 4 {
                    kill_watcher(seat, Moment::draw(&mut rng), Duration::from_secs(5));
                }
            })
        }));
        while changes.is_empty() || killers.iter().any(|it| !it.is_finished()) {
            if changes
                .last()
                .is_none_or(|it: &String| has_landed(&author, it))
            {
                let file = format!("change-{}", changes.len());
                author.works("git fetch -q && git switch -q --detach origin/main");
                author.commit(&file, &file);
                println!("{file}: {}", id(&author.ok(&["propose", "--merge"])));
                changes.push(file);
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    });

    let _watchers = seats.each_ref().map(Group::watcher);
    let explain = || format!("WATCHER_SEED={seed}\n{}", logs(&author));
    let last = changes.last().unwrap();
    soon(|| has_landed(&author, last), explain);
    // Three members land a change, so the fourth could still be stuck.
    let main = world.git(&team.server, &["rev-parse", "main"]);
    for seat in &seats {
        soon(|| seat.git(&["rev-parse", "origin/main"]) == main, explain);
    }
    author.sync();
    author.verify();
    author.ok(&["faults"]);
    print!("{}", author.works("sort ~/kills | uniq -c"));
}
