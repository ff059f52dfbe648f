//! Measures the same at several sizes of the ledger, and prints one table. See README.md.
//!
//! This is not a test. It prints numbers.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod scale;
mod servers;
mod signatures;
mod timing;
mod world;

use std::path::Path;
use std::time::{Duration, Instant};

use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::store::{Trust, load};
use scale::Scale;
use servers::{Servers, push_to};
use signatures::{check, signatures};
use timing::{Form, Task, compare, describe_machine, median, milliseconds};
use world::{PROGRAM, World};

/// The most entries whose signatures are checked alone. The time for more is computed from it.
const CHECKED: usize = 100_000;

/// The most entries with which a clone is joined.
const JOINED: usize = 100_000;

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let sizes = form.sizes(&[100, 300], &[100, 10_000, 100_000]);
    let columns = sizes.iter().map(|entries| {
        println!("\n{entries} entries, 4 members, packed");
        measure(&World::kept(*entries), *entries, form)
    });
    let columns: Vec<_> = columns.collect();
    let heads: Vec<_> = sizes.iter().map(ToString::to_string).collect();
    println!("\n| entries | {} |", heads.join(" | "));
    println!("| --- |{}", " --- |".repeat(sizes.len()));
    for (number, (what, _)) in columns[0].iter().enumerate() {
        let took: Vec<_> = columns.iter().map(|rows| rows[number].1.as_str()).collect();
        println!("| {what} | {} |", took.join(" | "));
    }
}

/// Measures everything with one ledger.
fn measure(world: &World, entries: usize, form: Form) -> Vec<(String, String)> {
    let mut rows = Vec::new();
    let mut row = |what: &str, took: String| rows.push((what.to_owned(), took));
    let scale = Scale::in_world(world);
    // The first command after a clone judges everything, and keeps it.
    world.quorum(&["status"]);

    let slow = form.pick(1, (300_000 / entries).clamp(1, 5));
    let bare = bare_checks(world, entries, slow);
    let verify = timed(slow, || drop(world.quorum(&["verify"])));
    row("`verify` over the bare checks", over(verify, bare));
    let peak = |args| scale.of(world, &world.git_dir(), PROGRAM, args);
    row("peak memory of `verify`", megabytes(peak(&["verify"])));

    let quick = form.pick(2, 15);
    let [empty, gated] = push(world, quick);
    row("a push over an empty hook", over(gated, empty));

    let tree = text_of(world, &["rev-parse", "refs/heads/main^{tree}"]);
    let stock = Task::new("git commit-tree -S and git update-ref", |n| {
        let message = format!("review {n}");
        let commit = text_of(world, &["commit-tree", "-S", "-m", &message, &tree]);
        world.git(&["update-ref", "refs/heads/stock", &commit]);
    });
    let review = Task::new("review --local", |n| review(world, &format!("said {n}")));
    let status = Task::new("status", |_| drop(world.quorum(&["status"])));
    let next = Task::new("next", |_| drop(world.quorum(&["next"])));
    let medians = compare(quick, vec![stock, review, status, next]);
    row(
        "`review --local` over stock Git",
        over(medians[1], medians[0]),
    );
    row("`status`", time(medians[2]));
    row("peak memory of `status`", megabytes(peak(&["status"])));
    row("`next`", time(medians[3]));
    row(
        "the snapshot",
        megabytes(size_of(&world.git_dir().join("quorum")) / 1000),
    );

    let joined = (entries <= JOINED).then(|| join(world, slow));
    let joined = joined.map_or("not measured".to_owned(), |[fetched, joined]| {
        over(joined, fetched)
    });
    row("`join` over a fetch and `verify`", joined);
    rows
}

/// Checks the signatures of the ledger alone. Returns the time for all of them.
fn bare_checks(world: &World, entries: usize, repetitions: usize) -> Duration {
    let loaded = load(&world.repo(), world.ledger, Trust::CacheReadOnly).unwrap();
    let checked = entries.min(CHECKED);
    let first = loaded.tally.dag().entries().take(checked);
    let raw = first.map(|(_, entry)| {
        let object = loaded.objects().read(entry.oid).unwrap().unwrap();
        (entry.id, object.data)
    });
    let signatures = signatures(&loaded.tally, raw);
    let took = timed(repetitions, || check(&signatures));
    took.mul_f64(entries as f64 / checked as f64)
}

/// Pushes one entry at a time to a server with an empty hook, and to one with the gate.
fn push(world: &World, repetitions: usize) -> [Duration; 2] {
    for server in ["gated", "empty"] {
        let _ = std::fs::remove_dir_all(world.path(server));
    }
    let servers = Servers::of(world, &[]);
    // A server in use has judged the ledger before.
    let (from, to) = (world.git_dir().join("quorum"), servers.gated.join("quorum"));
    for name in ["snapshot", "layers"] {
        let [from, to] = [from.join(name), to.join(name)].map(|path| path.display().to_string());
        world.run("rm", &world.path("."), &["-rf", &to]);
        world.run("cp", &world.path("."), &["-r", &from, &to]);
    }
    let lane = LedgerRefs::of(world.ledger).lane(&world.author.parse().unwrap());
    let mut times = [Vec::new(), Vec::new()];
    for n in 0..=repetitions {
        review(world, &format!("pushed {n}"));
        for (server, times) in servers.both().into_iter().zip(&mut times) {
            let start = Instant::now();
            push_to(world, server, &[format!("{lane}:{lane}")]);
            if n > 0 {
                times.push(start.elapsed());
            }
        }
    }
    times.map(median)
}

/// Joins the ledger in a new clone. Returns the time for fetching and verifying the same without
/// `join`, and the time of `join`.
fn join(world: &World, repetitions: usize) -> [Duration; 2] {
    let (server, ledger) = (world.path("empty"), world.ledger.to_string());
    let clone = world.path("clone");
    let refs = format!("+{0}*:{0}*", LedgerRefs::of(world.ledger).prefix());
    let anew = || {
        let _ = std::fs::remove_dir_all(&clone);
        let server = format!("file://{}", server.display());
        let options = ["clone", "--quiet", "--single-branch", &server];
        world.git(&[&options[..], &[clone.to_str().unwrap()]].concat());
    };
    let run = |program: &str, args: &[&str]| drop(world.run(program, &clone, args));
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..repetitions {
        anew();
        let start = Instant::now();
        run("git", &["fetch", "--quiet", "origin", &refs]);
        run(PROGRAM, &["verify", "--genesis", &ledger]);
        times[0].push(start.elapsed());
        anew();
        let start = Instant::now();
        run(PROGRAM, &["join", "--genesis", &ledger]);
        times[1].push(start.elapsed());
    }
    let _ = std::fs::remove_dir_all(&clone);
    times.map(median)
}

fn review(world: &World, text: &str) {
    let open = world.open.to_string();
    world.quorum(&["review", &open, "--abstain", "-m", text, "--local"]);
}

fn text_of(world: &World, args: &[&str]) -> String {
    world::text(&world.git(args))
}

/// Returns the median of the time that this takes.
fn timed(repetitions: usize, run: impl Fn()) -> Duration {
    let time = |_| {
        let start = Instant::now();
        run();
        start.elapsed()
    };
    median((0..repetitions).map(time).collect())
}

fn over(ours: Duration, other: Duration) -> String {
    let ratio = ours.as_secs_f64() / other.as_secs_f64();
    format!("{ratio:.2} x ({} over {})", time(ours), time(other))
}

fn time(time: Duration) -> String {
    if time.as_secs() >= 10 {
        return format!("{:.0} s", time.as_secs_f64());
    }
    format!("{:.0} ms", milliseconds(time))
}

fn megabytes(kilobytes: u64) -> String {
    format!("{:.1} MB", kilobytes as f64 / 1000.0)
}

/// Returns the bytes of all files in a directory.
fn size_of(directory: &Path) -> u64 {
    let files = std::fs::read_dir(directory)
        .unwrap()
        .map(|file| file.unwrap());
    let size = |file: std::fs::DirEntry| match file.metadata().unwrap() {
        directory if directory.is_dir() => size_of(&file.path()),
        file => file.len(),
    };
    files.map(size).sum()
}
