//! Measures what an auditor waits for: `why` beside `git blame`, and `audit` beside `verify`. See
//! README.md.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    missing_docs
)]

mod timing;
mod world;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::{Duration, Instant};

use timing::{Form, Task, compare, describe_machine, median, milliseconds, ratio};
use world::{PROGRAM, Storage, World};

/// The entries of each decision of four members.
const ENTRIES: usize = 10;

/// Runs a program with these arguments.
type Run<'a> = Box<dyn Fn(&str, &[&str]) -> Output + 'a>;

/// A repository to measure in, and a directory for files beside it.
struct Place<'a> {
    run: Run<'a>,
    folder: PathBuf,
}

fn main() {
    // `cargo bench -- NAME` asks all benchmarks for one part.
    if std::env::args()
        .skip(1)
        .any(|arg| arg != "--bench" && arg != "audit")
    {
        return;
    }
    let form = Form::of_process();
    describe_machine(form);
    if let Some(folder) = std::env::var_os("GIT_QUORUM_HISTORY") {
        println!("\na replayed history");
        let place = Place::of_history(Path::new(&folder));
        let lines: Vec<_> = (0..10).map(|n| n * 60 + 1).collect();
        of_lines(&place, "ten lines of a file", "src/lib.rs", &lines, form);
        of_everything(&place, form);
    }
    for decisions in [
        form.pick(5, 2_000),
        form.pick(10, 10_000),
        form.pick(20, 20_000),
    ] {
        println!(
            "\n{decisions} decisions, {} entries, 4 members",
            decisions * ENTRIES
        );
        let world = World::new(4, decisions * ENTRIES + 2, Storage::Packed);
        let place = Place::of_world(&world);
        of_lines(&place, "a line of the last days", "src/f3.rs", &[1], form);
        of_lines(&place, "a line of the middle", "LICENSE", &[1], form);
        of_lines(&place, "a line of the first decision", "README", &[1], form);
        of_everything(&place, form);
    }
}

impl Place<'_> {
    fn of_world(world: &World) -> Place<'_> {
        Place {
            run: Box::new(|program, args| {
                let mut command = world.command(program, &world.git_dir(), args);
                command.output().unwrap()
            }),
            folder: world.path("."),
        }
    }

    /// The repository that `bench/ledgers/history` made in this directory.
    fn of_history(folder: &Path) -> Place<'static> {
        let folder = folder.canonicalize().unwrap();
        let repo = folder.join("repo");
        let run = move |program: &str, args: &[&str]| {
            let mut command = Command::new(program);
            command.args(args).current_dir(&repo).output().unwrap()
        };
        Place {
            run: Box::new(run),
            folder,
        }
    }

    /// Runs a program that must end with one of these exit statuses.
    fn ends(&self, statuses: &[i32], program: &str, args: &[&str]) -> Output {
        let output = (self.run)(program, args);
        let error = String::from_utf8_lossy(&output.stderr);
        let status = output.status.code().unwrap_or(-1);
        assert!(statuses.contains(&status), "{program} {args:?}: {error}");
        output
    }

    /// The most memory that the program needs for these arguments, in kB.
    fn peak(&self, args: &[&str]) -> String {
        let tool = self.folder.join("peak");
        timing::compile_peak(&tool);
        let tool = tool.to_str().unwrap();
        let file = self.folder.join("peaks");
        let measured = [&[file.to_str().unwrap(), PROGRAM], args].concat();
        self.ends(&[0], tool, &measured);
        let peak = std::fs::read_to_string(&file).unwrap();
        std::fs::remove_file(file).unwrap();
        peak.trim().to_owned()
    }
}

/// Asks `git blame` and `why` about each of these lines.
fn of_lines(place: &Place<'_>, what: &str, path: &str, lines: &[usize], form: Form) {
    // The snapshot exists in daily use.
    place.ends(&[0], PROGRAM, &["status"]);
    let blame = |_| {
        for line in lines {
            let range = format!("{line},{line}");
            let args = [
                "blame",
                "-M",
                "-C",
                "-L",
                &range,
                "refs/heads/main",
                "--",
                path,
            ];
            place.ends(&[0], "git", &args);
        }
    };
    let why = |_| {
        for line in lines {
            // A line can be older than all decisions.
            place.ends(&[0, 6], PROGRAM, &["why", &format!("{path}:{line}")]);
        }
    };
    let medians = compare(
        form.pick(1, 9),
        vec![
            Task::new(format!("git blame -M -C: {what}"), blame),
            Task::new(format!("git quorum why: {what}"), why),
        ],
    );
    ratio("why over git blame", medians[1], medians[0]);
}

fn of_everything(place: &Place<'_>, form: Form) {
    let audit = ["audit", "--format", "json"];
    let medians = compare(
        form.pick(1, 3),
        vec![
            Task::new("git quorum verify", |_| {
                place.ends(&[0], PROGRAM, &["verify"]);
            }),
            Task::new("git quorum audit --format json", |_| {
                place.ends(&[0], PROGRAM, &audit);
            }),
        ],
    );
    ratio("audit over verify", medians[1], medians[0]);
    line("peak memory of verify", &place.peak(&["verify"]), "kB");
    line("peak memory of audit", &place.peak(&audit), "kB");
    let page = place.ends(&[0], PROGRAM, &["audit", "--format", "html"]);
    line(
        "the HTML report",
        &(page.stdout.len() / 1000).to_string(),
        "kB",
    );
    let file = place.folder.join("report.html");
    std::fs::write(&file, page.stdout).unwrap();
    if let Some(time) = opening(place, &file, form) {
        let time = format!("{:.0}", milliseconds(time));
        line("chromium opens it, without its own start", &time, "ms");
    }
}

/// How long a browser without a window takes for a page, without its own start. `None` if there is
/// no browser.
fn opening(place: &Place<'_>, page: &Path, form: Form) -> Option<Duration> {
    Command::new("chromium").arg("--version").output().ok()?;
    let empty = place.folder.join("empty.html");
    std::fs::write(&empty, "").unwrap();
    let settings = place.folder.join("chromium");
    let open = |page: &Path| {
        let start = Instant::now();
        let folder = format!("--user-data-dir={}", settings.display());
        let address = format!("file://{}", page.display());
        let args = [
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--no-first-run",
        ];
        let args = [&args[..], &[&folder, "--dump-dom", &address]].concat();
        place.ends(&[0], "chromium", &args);
        start.elapsed()
    };
    open(&empty);
    let times = (0..form.pick(1, 5)).map(|_| {
        let start = open(&empty);
        open(page).saturating_sub(start)
    });
    Some(median(times.collect()))
}

fn line(what: &str, value: &str, unit: &str) {
    println!("  {what:<62} {value:>10} {unit}");
}
