//! Measures how long it takes to propose and to approve a change with a large file. See README.md.
//!
//! This is not a test. It prints numbers.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod timing;
mod world;

use std::io::{Read as _, Write as _};
use std::time::Instant;

use timing::{Form, describe_machine, ratio, show};
use world::{Storage, World, text};

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let megabytes = form.pick(20, 500);
    println!("\na file of {megabytes} MB");
    let world = World::new(4, 100, Storage::Packed);
    let file = world.path("large");
    let random = std::fs::File::open("/dev/urandom").unwrap();
    let bytes = &mut random.take(megabytes as u64 * 1_000_000);
    std::io::copy(bytes, &mut std::fs::File::create(&file).unwrap()).unwrap();
    let file = file.display().to_string();

    let git = |args: &[&str]| text(&world.git(args)).trim().to_owned();
    let blob = git(&["hash-object", "-w", &file]);
    let mut tree = git(&["ls-tree", "refs/heads/main"]).into_bytes();
    write!(tree, "\n100644 blob {blob}\tlarge\n").unwrap();
    let tree = text(&world.git_with(&["mktree"], &tree)).trim().to_owned();
    let parent = ["-p", "refs/heads/main"];
    let commit = git(&[&["commit-tree", "-m", "x"], &parent[..], &[&tree]].concat());

    let timed = |name: &str, run: &dyn Fn()| {
        let start = Instant::now();
        run();
        let took = start.elapsed();
        show(name, took);
        took
    };
    let hashing = timed("git hash-object", &|| drop(git(&["hash-object", &file])));
    let ours = timed("propose --local, which approves it too", &|| {
        world.quorum(&["propose", &commit, "--onto", "main", "-m", "x", "--local"]);
    });
    ratio("propose over hash-object", ours, hashing);
}
