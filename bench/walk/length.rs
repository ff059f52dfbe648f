//! Measures `verify`, `audit` and `status` on forge branches of different lengths.

use std::io::Write as _;
use std::ops::RangeInclusive;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use git_quorum::id::ObjectFormat;
use testutils::forge_lab::files::create_repository;
use testutils::forge_lab::{ForgeLab, revocation, team, tip};

use crate::timing::{Form, describe_machine, ratio, show};
use crate::{git, scratch};

/// How often a fast command is repeated.
const REPETITIONS: u32 = 20;

/// The processor time of a process, and its peak memory in kB.
#[derive(Clone, Copy)]
struct Cost(Duration, u32);

pub fn run(form: Form) {
    describe_machine(form);
    let tasks = [
        "verify",
        "audit as HTML",
        "status",
        "status after a new merge",
    ];
    let mut smallest = None;
    for size in form.sizes(&[10, 100], &[1_000, 10_000]) {
        println!("\n{size} merged requests");
        let costs = measure(size);
        let first = *smallest.get_or_insert(costs);
        for ((task, Cost(time, memory)), first) in tasks.iter().zip(costs).zip(first) {
            show(&format!("{task}, processor time"), time);
            ratio("relative to the shortest branch", time, first.0);
            let growth = f64::from(memory) / f64::from(first.1);
            println!("  {:<62} {memory:>10} kB, {growth:.2} x", "peak memory");
        }
    }
}

/// Creates a bare repository with this many merged requests, and pins its ledger.
pub fn write_history(git_dir: &Path, size: usize) -> ForgeLab {
    let mut forge = ForgeLab::under(ObjectFormat::Sha1, |start| team(&["alice"], Some(start)));
    for number in 0..size {
        merge_next(&mut forge, number);
    }
    create_repository(git_dir, ObjectFormat::Sha1);
    forge.write_to(git_dir);
    pack(git_dir, &forge);

    let pin = ["config", "quorum.ledger", &forge.lab.ledger.to_string()];
    assert!(git(git_dir, &pin).status().unwrap().success());
    forge
}

fn measure(size: usize) -> [Cost; 4] {
    let directory = scratch();
    let git_dir = directory.path();
    let mut forge = write_history(git_dir, size);
    crate::timing::compile_peak(&git_dir.join("peak"));

    let verify = cost_of("verify", git_dir);
    let audit = cost_of("audit --format=html", git_dir);
    cost_of("status", git_dir);
    let status = mean(|_| cost_of("status", git_dir));
    // Only what is new gets written from here on.
    let files = forge.objects.files(forge.main);
    forge.objects.all.retain(|oid, _| *oid == forge.main);
    forge.objects.store_tree(&files);
    forge.lab.made.clear();
    let after_merge = mean(|repetition| {
        merge_next(&mut forge, size + repetition as usize);
        forge.write_to(git_dir);
        cost_of("status", git_dir)
    });
    [verify, audit, status, after_merge]
}

/// Clears and squashes one request, and signs its receipt.
fn merge_next(forge: &mut ForgeLab, number: usize) {
    let request = forge.cleared(&[(&format!("src/{}", number % 4), &format!("{number}\n"))]);
    let receipt = forge.squash(&request);
    let revocation = revocation(request.id, receipt.after).into();
    forge.say(
        "alice",
        vec![receipt.into(), revocation, tip(receipt.after).into()],
    );
}

/// Moves all objects into one pack, including those that no ref keeps.
fn pack(git_dir: &Path, forge: &ForgeLab) {
    let entries = forge.lab.made.iter().map(|made| &made.oid);
    let all = forge.objects.all.keys().chain(entries);
    let ids: String = all.map(|oid| format!("{oid}\n")).collect();
    std::fs::create_dir(git_dir.join("objects/pack")).unwrap();
    let mut child = git(git_dir, &["pack-objects", "-q", "--window=0"])
        .arg(git_dir.join("objects/pack/pack"))
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    child
        .stdin
        .take()
        .unwrap()
        .write_all(ids.as_bytes())
        .unwrap();
    assert!(child.wait().unwrap().success());
    assert!(git(git_dir, &["prune-packed"]).status().unwrap().success());
}

/// Returns the mean time and the highest peak of several runs.
fn mean(run: impl FnMut(u32) -> Cost) -> Cost {
    let costs: Vec<_> = (0..REPETITIONS).map(run).collect();
    let total: Duration = costs.iter().map(|it| it.0).sum();
    let memory = costs.iter().map(|it| it.1).max().unwrap();
    Cost(total / REPETITIONS, memory)
}

/// Runs a command of the program, which must succeed.
fn cost_of(command: &str, git_dir: &Path) -> Cost {
    let other = std::env::var("GIT_QUORUM_BENCH_OTHER").ok();
    let program = other.as_deref().unwrap_or(env!("CARGO_BIN_EXE_git-quorum"));
    let before = time_of_children();
    let output = Command::new(git_dir.join("peak"))
        .args(["peaks", program])
        .args(command.split(' '))
        .current_dir(git_dir)
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_QUORUM_STATE", git_dir.join("state"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let peaks = std::fs::read_to_string(git_dir.join("peaks")).unwrap();
    let memory = peaks.lines().last().unwrap().parse().unwrap();
    Cost(time_of_children() - before, memory)
}

/// Returns the processor time of all child processes that have ended.
fn time_of_children() -> Duration {
    time_in_stat("self", 16..=17)
}

/// Adds up fields of a process's `stat`, numbered as in proc(5). Linux counts them in 10 ms.
pub fn time_in_stat(process: &str, numbers: RangeInclusive<usize>) -> Duration {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap();
    let (_, from_third) = stat.rsplit_once(") ").unwrap();
    let fields = from_third
        .split(' ')
        .skip(numbers.start() - 3)
        .take(numbers.count());
    let ticks: u64 = fields.map(|it| it.parse::<u64>().unwrap()).sum();
    Duration::from_millis(10 * ticks)
}
