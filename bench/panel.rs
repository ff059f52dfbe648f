//! Measures panels. The part `solo` is one person with `git quorum start`, and `growth` is the
//! disk space that her panel takes.
//!
//! The part `fleet` is a fleet of authors behind one panel: three reviewers and a tester, whose
//! jobs sleep. It has the limits that `start` sets: eight jobs at once, and one run of the tests.
//! Of twenty changes, one fails the tests, and one has a fault that only one reviewer finds.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "a benchmark may panic"
)]

#[path = "team/crew.rs"]
mod crew;
mod solo;
mod timing;

use std::io::Read as _;
use std::process::Command;
use std::time::{Duration, Instant};

use crew::Crew;
use timing::{Form, Task, compare, describe_machine};

const REVIEWERS: [&str; 3] = ["rev-a", "rev-b", "rev-c"];
const TESTER: &str = "tests";

const CHECK: &str = "sleep 5; ! ls | grep -q ^broken";

/// The time between two changes, for 1,000 in an hour.
const GAP: Duration = Duration::from_millis(3600);

/// How many clock ticks `/proc` counts in a second.
const TICKS: f64 = 100.0;

const REVIEWER: &str = r#"
prompt=$(cat)
sleep 5
words=$(printf '%s\n' "$prompt" | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
case $prompt in *"+fault for ${HOME##*/}"*)
    findings='{"blocking":true,"file":"?","line":1,"what":"A fault."}'
esac
printf '{"words":[%s],"summary":"Read it.","findings":[%s]}\n' "$words" "$findings"
"#;

fn main() {
    let asked = Vec::from_iter(std::env::args().skip(1).filter(|arg| arg != "--bench"));
    let is_asked = |part| asked.is_empty() || asked.iter().any(|it| it == part || it == "panel");
    let form = Form::of_process();
    describe_machine(form);
    if is_asked("solo") {
        solo::measure(form);
    }
    if is_asked("growth") {
        solo::measure_growth(form);
    }
    if is_asked("fleet") {
        measure_confinement(form);
        measure_fleet(form);
    }
}

/// Starts `true` directly, and through the helper with the system and all of `PATH` as readable.
fn measure_confinement(form: Form) {
    let (job, path) = (tempfile::tempdir().unwrap(), std::env::var("PATH").unwrap());
    let mut confined = Command::new(crew::program());
    confined.args(["--confined-job", "--namespaces"]);
    let system = [
        "/usr", "/bin", "/lib", "/lib64", "/etc", "/opt", "/proc", "/sys",
    ];
    for directory in path.split(':').chain(system) {
        confined.args(["--read", directory]);
    }
    confined.args(["--", "/bin/true"]);
    let commands = [
        ("a job", Command::new("/bin/true")),
        ("a confined job", confined),
    ];
    let tasks = commands.map(|(name, mut command)| {
        command.current_dir(job.path()).env_clear();
        Task::new(name, move |_| {
            assert!(command.output().unwrap().status.success())
        })
    });
    println!("\nstarting a job that does nothing");
    compare(form.pick(5, 300), tasks.into());
}

fn measure_fleet(form: Form) {
    let (authors, changes) = (form.pick(10, 100), form.pick(20, 60));
    let authors: Vec<&str> = (0..authors)
        .map(|n| &*format!("author-{n}").leak())
        .collect();
    let crew = crew_with(&authors);
    let mut serving = crew.start(REVIEWERS[0], &["serve", "../panel.toml"]);
    let mut output = serving.stdout.take().unwrap();
    let log = std::thread::spawn(move || {
        let mut log = String::new();
        output.read_to_string(&mut log).map(|_| log).unwrap()
    });

    let start = Instant::now();
    let mut seconds: Vec<_> = std::thread::scope(|scope| {
        let mut threads = Vec::new();
        for number in 0..changes {
            std::thread::sleep((GAP * number as u32).saturating_sub(start.elapsed()));
            let (crew, author) = (&crew, authors[number % authors.len()]);
            threads.push(scope.spawn(move || work(crew, author, number)));
        }
        let ended = threads.into_iter();
        ended.filter_map(|it| it.join().unwrap()).collect()
    });
    let usage = usage(serving.id(), start.elapsed());
    serving.kill().unwrap();
    serving.wait().unwrap();

    let (log, files) = (log.join().unwrap(), crew.files());
    let landed = |kind: &str| files.iter().filter(|it| it.starts_with(kind)).count();
    let bad = changes / 10;
    seconds.sort_by(f64::total_cmp);
    println!(
        "\n{changes} changes by {} authors, one every {GAP:?}",
        authors.len()
    );
    println!(
        "  good changes in main: {} of {}",
        landed("good"),
        changes - bad
    );
    println!(
        "  bad changes in main: {} of {bad}",
        landed("bad") + landed("broken")
    );
    for (what, words) in [
        ("reviews", " begins: "),
        ("jobs of the tests", ": checking "),
    ] {
        let count = log.matches(words).count();
        println!(
            "  {what} for each change: {:.2}",
            count as f64 / changes as f64
        );
    }
    let at = |percent: usize| seconds[(seconds.len() * percent).div_ceil(100) - 1];
    println!(
        "  seconds from propose to main: median {:.0}, 95 % within {:.0}, longest {:.0}",
        at(50),
        at(95),
        at(100)
    );
    println!("{usage}");
}

fn crew_with(authors: &[&'static str]) -> Crew {
    let mut members = Vec::from_iter(REVIEWERS.map(|name| (name, "")));
    members.push((TESTER, ",kind=ci,vote=no"));
    members.extend(authors.iter().map(|name| (*name, ",vote=no")));
    let crew = Crew::new(&members, &["--check", CHECK]);
    let mut settings = format!("clone = '{}'\n", REVIEWERS[0]);
    for name in REVIEWERS {
        settings += &format!("[reviewers.{name}]\nkey = 'keys/{name}'\ncommand = 'sh review.sh'\n");
    }
    settings += &format!("[testers.{TESTER}]\nkey = 'keys/{TESTER}'\nparallel = 1\n");
    std::fs::write(crew.path("panel.toml"), settings).unwrap();
    std::fs::write(crew.path("review.sh"), REVIEWER).unwrap();
    crew
}

/// Proposes one change, and stays until it is decided or rejected. Returns the seconds of a good one.
fn work(crew: &Crew, author: &str, number: usize) -> Option<f64> {
    let (kind, text) = match number % 20 {
        9 => ("broken", "fine\n"),
        19 => ("bad", "fault for rev-b\n"),
        _ => ("good", "fine\n"),
    };
    let file = format!("{kind}-{number}");
    crew.commit(author, &[(&file, text)]);
    let start = Instant::now();
    let proposed = crew.ask(author, &["propose", "--merge", "-m", &file]);
    let id = proposed["proposal"]["id"].as_str().expect("a proposal");
    if kind != "good" {
        crew.try_quorum(author, &["next", "--wait", "--timeout", "600"]);
        crew.try_quorum(author, &["withdraw", id]);
        return None;
    }
    crew.try_quorum(author, &["wait", id, "--timeout", "600"]);
    Some(start.elapsed().as_secs_f64())
}

/// Says what a process has used, according to Linux.
fn usage(process: u32, time: Duration) -> String {
    let read = |file| std::fs::read_to_string(format!("/proc/{process}/{file}")).unwrap();
    let (stat, status) = (read("stat"), read("status"));
    let fields = stat
        .rsplit(") ")
        .next()
        .unwrap()
        .split(' ')
        .skip(11)
        .take(4);
    let shares: Vec<_> = fields
        .map(|ticks| ticks.parse::<f64>().unwrap() / TICKS / time.as_secs_f64())
        .collect();
    let peak = status.lines().find_map(|it| it.strip_prefix("VmHWM:"));
    format!(
        "  serve: at most {}, and {:.2} of a processor\n  \
         its children (git, the server's gate, and jobs): {:.2} of a processor",
        peak.unwrap().trim(),
        shares[0] + shares[1],
        shares[2] + shares[3]
    )
}
