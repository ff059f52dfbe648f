//! Measures whether the commands of every day take longer on a longer ledger. See README.md.
//!
//! This is not a test. It prints numbers.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod scale;
mod timing;
mod world;

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use scale::Scale;
use timing::{Form, Task, compare, describe_machine, ratio};
use world::{PROGRAM, Storage, World};

/// A program to measure, with a repository and a sign state of its own.
struct Subject {
    name: &'static str,
    program: String,
    repo: PathBuf,
    state: PathBuf,
}

/// The commands: their names, and their arguments after the open proposal is filled in for `ID`.
const COMMANDS: [(&str, &[&str]); 4] = [
    ("status", &["status"]),
    ("next", &["next"]),
    ("sync, nothing new", &["sync"]),
    (
        "review --local",
        &["review", "ID", "--abstain", "-m", "N", "--local"],
    ),
];

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let sizes = form.sizes(&[100, 300], &[1_000, 10_000, 100_000]);
    let mut medians: Vec<Vec<Duration>> = Vec::new();
    let mut names = Vec::new();
    for entries in &sizes {
        println!("\n{entries} entries, 4 members, packed");
        let world = World::new(4, *entries, Storage::Packed);
        let subjects = subjects(&world);
        names = measured(&subjects);
        medians.push(measure(&world, &subjects, form));
    }
    println!("\nfrom {} to {} entries", sizes[0], sizes[sizes.len() - 1]);
    for (number, name) in names.iter().enumerate() {
        ratio(name, medians[medians.len() - 1][number], medians[0][number]);
    }
}

/// This program, and the one that `GIT_QUORUM_BENCH_OTHER` names, such as an earlier version.
fn subjects(world: &World) -> Vec<Subject> {
    let mut subjects = vec![Subject {
        name: "this program",
        program: PROGRAM.to_owned(),
        repo: world.git_dir(),
        state: world.path("state"),
    }];
    if let Ok(program) = std::env::var("GIT_QUORUM_BENCH_OTHER") {
        let copy = |from: &str, to: &str| {
            world.run("cp", &world.path("."), &["-r", from, to]);
            world.path(to)
        };
        subjects.push(Subject {
            name: "the other program",
            program,
            repo: copy("repo", "other-repo"),
            state: copy("state", "other-state"),
        });
    }
    subjects
}

fn measured(subjects: &[Subject]) -> Vec<String> {
    let of_command = |(command, _): &(&str, _)| {
        let named = |subject: &Subject| format!("{command}, {}", subject.name);
        subjects.iter().map(named).collect::<Vec<_>>()
    };
    COMMANDS.iter().flat_map(of_command).collect()
}

fn measure(world: &World, subjects: &[Subject], form: Form) -> Vec<Duration> {
    let open = world.open.to_string();
    let command = |subject: &Subject, args: &[&str], n: usize| {
        let text = format!("review {n}");
        let args: Vec<_> = args
            .iter()
            .map(|arg| match *arg {
                "ID" => open.as_str(),
                "N" => text.as_str(),
                other => other,
            })
            .collect();
        let mut command = world.command(&subject.program, &subject.repo, &args);
        command.env("GIT_QUORUM_STATE", &subject.state);
        command
    };
    // The first command after a clone judges everything, and keeps it.
    for subject in subjects {
        assert!(
            command(subject, &["status"], 0)
                .output()
                .unwrap()
                .status
                .success()
        );
    }
    let tasks = COMMANDS.iter().flat_map(|(name, args)| {
        subjects.iter().map(move |subject| {
            Task::new(format!("{name}, {}", subject.name), move |n| {
                let mut command = command(subject, args, n);
                let output = command.stdin(Stdio::null()).output().unwrap();
                assert!(output.status.success(), "{output:?}");
            })
        })
    });
    let medians = compare(form.pick(2, 15), tasks.collect());
    let scale = Scale::in_world(world);
    for subject in subjects {
        let peak = scale.of(world, &subject.repo, &subject.program, &["status"]);
        let what = format!("peak memory of status, {}", subject.name);
        println!("  {what:<62} {:>10.1} MB", peak as f64 / 1000.0);
    }
    medians
}
