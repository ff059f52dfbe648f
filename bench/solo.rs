//! One person with `git quorum start`: two reviewers and tests that take no time, and a forge.

use std::cell::Cell;
use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use crate::crew::{Crew, wait_until};
use crate::timing::{Form, Task, compare, ratio, show};

const PERSON: &str = "person";

const REVIEWER: &str = r#"
words=$(sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
printf '{"words":[%s],"summary":"Read it.","findings":[]}\n' "$words"
"#;

/// Leaves a line for each push that the forge accepts.
const COUNTER: &str = "#!/bin/sh\necho >>pushes\n";

fn new_crew() -> Crew {
    let crew = Crew::with_clones(&[PERSON, "plain"]);
    let clone = crew.path(PERSON);
    crew.git(&clone, &["commit", "-q", "--allow-empty", "-m", "Begin"]);
    crew.git(&clone, &["push", "-q", "origin", "main"]);
    fs::write(crew.path("review.sh"), REVIEWER).unwrap();
    crew
}

/// Starts a panel with a check, two reviewers, and these further options.
fn start(crew: &Crew, options: &[&str]) {
    let mut start = vec![
        "start",
        "--port=0",
        "--owner-key=../keys/person",
        "--check=true",
    ];
    start.extend([
        "--reviewer=a=sh ../review.sh",
        "--reviewer=b=sh ../review.sh",
    ]);
    start.extend(options);
    crew.quorum(PERSON, &start);
}

pub fn measure(form: Form) {
    let crew = new_crew();
    println!("\none person, two reviewers and tests that take no time");
    let begun = Instant::now();
    start(&crew, &[]);
    show("start, the one command", begun.elapsed());
    let home = crew.path(".local/share/git-quorum");
    let address = fs::read(home.join("service.json")).unwrap();
    let address: serde_json::Value = serde_json::from_slice(&address).unwrap();
    let process = address["process"].to_string();

    measure_landing(&crew, form);
    count_pushes(&crew);
    measure_idling(&process, form);
    let program = home.join("bin/git-quorum");
    let all = fs::read_dir("/proc").unwrap().flatten();
    let own = all.filter(|it| fs::read_link(it.path().join("exe")).is_ok_and(|it| it == program));
    println!("  processes: {}", own.count());
    crew.quorum(PERSON, &["stop"]);
}

/// Measures in blocks of the disk, as `du` counts them.
pub fn measure_growth(form: Form) {
    let (crew, changes) = (new_crew(), form.pick(60, 1000));
    println!("\nthe panel's directory over {changes} small changes, with three reviewers");
    start(&crew, &["--reviewer=c=sh ../review.sh"]);
    let ledger = crew.git(&crew.path(PERSON), &["config", "quorum.ledger"]);
    let panel = crew.path(&format!(".local/share/git-quorum/panels/{ledger}"));
    let file = panel.join("panel.toml");
    let settings = fs::read_to_string(&file).unwrap();
    fs::write(&file, format!("reviews_per_day = 10000\n{settings}")).unwrap();
    start(&crew, &[]);
    let parts = [".", "repo.git", "clone", "state", "reviews", "events*"];
    let bytes = |part: &str| -> f64 {
        let mut du = Command::new("sh");
        du.args(["-c", &format!("du -skc {part} | tail -n 1 | cut -f 1")]);
        let printed = du.current_dir(&panel).output().unwrap().stdout;
        let blocks = String::from_utf8(printed).unwrap();
        blocks.trim().parse::<f64>().unwrap() * 1024.0
    };
    let before = parts.map(bytes);
    crew.git(&crew.path(PERSON), &["switch", "-q", "-c", "work"]);
    for number in 1..=changes {
        if number == changes {
            // Changes come faster here than the upkeep runs. The last one wakes it.
            std::thread::sleep(Duration::from_secs(11));
        }
        commit(&crew, PERSON, number);
        crew.quorum(PERSON, &["propose", "--wait"]);
    }
    std::thread::sleep(Duration::from_secs(3));
    for (part, before) in parts.iter().zip(before) {
        let each = (bytes(part) - before) / changes as f64 / 1000.0;
        println!("  {part:<10} {each:6.1} kB for each change");
    }
    crew.quorum(PERSON, &["stop"]);
}

fn commit(crew: &Crew, clone: &str, number: usize) {
    let clone = crew.path(clone);
    fs::write(clone.join(format!("file-{number}")), "fine\n").unwrap();
    crew.git(&clone, &["add", "."]);
    crew.git(&clone, &["commit", "-q", "-m", "Add a file"]);
}

fn measure_landing(crew: &Crew, form: Form) {
    crew.git(&crew.path(""), &["init", "-q", "--bare", "bare"]);
    crew.git(&crew.path(PERSON), &["switch", "-q", "-c", "work"]);
    let (number, bytes) = (Cell::new(0), Cell::new(0));
    let next = || number.replace(number.get() + 1);
    let propose = Task::new("propose --wait, until the change is on main", |_| {
        let output = crew.try_quorum(PERSON, &["propose", "--wait"]);
        assert!(output.status.success(), "{output:?}");
        bytes.set(bytes.get().max(output.stdout.len() + output.stderr.len()));
    });
    let push = Task::new("git push to a bare repository", |_| {
        crew.git(&crew.path("plain"), &["push", "-q", "../bare", "main"]);
    });
    let tasks = vec![
        propose.after(|| commit(crew, PERSON, next())),
        push.after(|| {
            // The panel tests the new main first.
            std::thread::sleep(Duration::from_millis(500));
            commit(crew, "plain", next());
        }),
    ];
    let medians = compare(form.pick(3, 21), tasks);
    ratio("propose --wait / push", medians[0], medians[1]);
    // No token is shorter than a byte.
    println!("  the agent reads at most {} bytes", bytes.get());
}

fn count_pushes(crew: &Crew) {
    let (clone, forge) = (crew.path(PERSON), crew.path("server"));
    let is_mirrored =
        || crew.git(&forge, &["rev-parse", "main"]) == crew.git(&clone, &["rev-parse", "HEAD"]);
    wait_until(is_mirrored);
    let hook = forge.join("hooks/post-receive");
    fs::write(&hook, COUNTER).unwrap();
    fs::set_permissions(&hook, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    commit(crew, PERSON, usize::MAX);
    crew.quorum(PERSON, &["propose", "--wait"]);
    wait_until(is_mirrored);
    // Longer than the pause between two pushes.
    std::thread::sleep(Duration::from_secs(12));
    let pushes = fs::read_to_string(forge.join("pushes")).unwrap();
    println!("  pushes to the forge for one change: {}", pushes.len());
}

/// Counts the service and the git processes that it starts.
fn measure_idling(process: &str, form: Form) {
    let read = |file| fs::read_to_string(format!("/proc/{process}/{file}")).unwrap();
    let ticks = || -> f64 {
        let stat = read("stat");
        let fields = stat.rsplit(") ").next().unwrap().split(' ');
        fields
            .skip(11)
            .take(4)
            .map(|it| it.parse::<f64>().unwrap())
            .sum()
    };
    // Polls thin out after the last change.
    std::thread::sleep(Duration::from_secs(form.pick(0, 30) as u64));
    let (seconds, before) = (form.pick(10, 180), ticks());
    std::thread::sleep(Duration::from_secs(seconds as u64));
    let share = (ticks() - before) / crate::TICKS / seconds as f64 * 100.0;
    let status = read("status");
    let memory = status.lines().find_map(|it| it.strip_prefix("VmRSS:"));
    let memory = memory.unwrap().trim();
    println!("  idle for {seconds} s: {share:.3} % of a processor, {memory}");
}
