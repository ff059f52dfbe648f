//! Measures a plain `git fetch` in a clone with the hooks of git-quorum: of one new entry, and of a
//! thousand ordinary branches. See README.md.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod timing;
mod world;

use std::time::Instant;

use git_quorum::ledger::LedgerRefs;
use timing::{Form, Task, compare, describe_machine, median, ratio, show};
use world::{PROGRAM, Storage, World};

/// What is compared, with the options of git.
const COMPARED: [(&str, &str, &[&str]); 3] = [
    ("without git-quorum", "plain", &[]),
    ("with its hooks", "installed", &[]),
    (
        "the same, and Git's default negotiation",
        "installed",
        &["-c", "fetch.negotiationAlgorithm=default"],
    ),
];

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    branches(form);
    for entries in [form.pick(100, 10_000), form.pick(300, 100_000)] {
        println!("\nfetch one entry of {entries}, 4 members");
        fetch(form, entries);
    }
}

/// Fetches new branches in a clone with the hooks, and in one with an empty hook compiled from C.
fn branches(form: Form) {
    let count = form.pick(20, 1_000);
    println!("\nfetch {count} ordinary branches");
    let world = World::new(4, 100, Storage::Packed);
    let address = serve(&world);
    let hook = world.path("plain").join(".git/hooks/reference-transaction");
    let source = world.path("empty.c");
    std::fs::write(&source, "int main(void) { return 0; }\n").unwrap();
    let [hook, source] = [hook, source].map(|path| path.display().to_string());
    world.run("cc", &world.path("."), &["-O2", "-o", &hook, &source]);
    let lines = |verb: &str, directory: &str, value: &str| -> Vec<u8> {
        let line = |n| format!("{verb} refs/{directory}/b/{n}{value}\n").into_bytes();
        (0..count).flat_map(line).collect()
    };
    let value = format!(" {}", world.open_commit());
    let created = lines("create", "heads", &value);
    world.git_with(&["--git-dir", &address, "update-ref", "--stdin"], &created);
    let forgotten = lines("delete", "remotes/origin", "");
    let task = |name, clone: &'static str| {
        let git_dir = world.path(clone).join(".git").display().to_string();
        let (world, forgotten) = (&world, &forgotten);
        let fetch = move |_| {
            let branches = "+refs/heads/b/*:refs/remotes/origin/b/*";
            let args = ["fetch", "--quiet", "origin", branches];
            world.run("git", &world.path(clone), &args);
        };
        Task::new(name, fetch).after(move || {
            let without_hooks = ["-c", "core.hooksPath=/dev/null", "--git-dir", &git_dir];
            let args = [&without_hooks[..], &["update-ref", "--stdin"]].concat();
            world.git_with(&args, forgotten);
        })
    };
    let tasks = vec![
        task("with an empty hook", "plain"),
        task("with our hooks", "installed"),
    ];
    let medians = compare(form.pick(1, 3), tasks);
    ratio("our hooks over the empty one", medians[1], medians[0]);
}

fn fetch(form: Form, entries: usize) {
    let mut world = World::new(4, entries, Storage::Packed);
    let address = serve(&world);
    let members = world.members().to_vec();
    // Each entry builds on those of all others, as in a real ledger.
    let mut authors = members.iter().cycle();
    let mut times = [Vec::new(), Vec::new(), Vec::new()];
    for n in 0..=form.pick(1, 11) {
        for ((_, clone, options), times) in COMPARED.iter().zip(&mut times) {
            let author = authors.next().unwrap();
            world.say(author);
            world.git(&["push", "--quiet", &address, &world.lane_refspec(author)]);
            let args = [options, &["fetch", "--quiet"][..]].concat();
            let start = Instant::now();
            world.run("git", &world.path(clone), &args);
            if n > 0 {
                times.push(start.elapsed());
            }
            for clone in ["plain", "installed"] {
                world.run("git", &world.path(clone), &["fetch", "--quiet"]);
            }
        }
    }
    let medians = times.map(median);
    for ((name, ..), median) in COMPARED.iter().zip(medians) {
        show(name, median);
    }
    ratio("the hooks over no git-quorum", medians[1], medians[0]);
}

/// Makes a server with the ledger, and both clones of it. Returns the directory of the server.
fn serve(world: &World) -> String {
    let server = world.path("server").display().to_string();
    world.git(&["clone", "--quiet", "--mirror", ".", &server]);
    world.git(&["--git-dir", &server, "config", "gc.auto", "0"]);
    for clone in ["plain", "installed"] {
        prepare(world, &server, clone);
    }
    server
}

/// Makes a clone that fetches lanes and proposals. `installed` gets the hooks too.
fn prepare(world: &World, server: &str, clone: &str) {
    let path = world.path(clone);
    let to = path.display().to_string();
    let refs = LedgerRefs::of(world.ledger);
    world.git(&["clone", "--quiet", &format!("file://{server}"), &to]);
    let git = |args: &[&str]| drop(world.run("git", &path, args));
    git(&["config", "gc.auto", "0"]);
    if clone == "installed" {
        let ledger = world.ledger.to_string();
        world.run(PROGRAM, &path, &["join", "--genesis", &ledger]);
        world.run(PROGRAM, &path, &["install"]);
    } else {
        for kind in ["lane/*", "proposal/*"] {
            let name = format!("{}{kind}", refs.prefix());
            let refspec = format!("+{name}:{}", refs.incoming("origin", &name));
            git(&["config", "--add", "remote.origin.fetch", &refspec]);
        }
    }
    git(&["fetch", "--quiet"]);
}
