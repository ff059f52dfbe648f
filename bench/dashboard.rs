//! Measures the pages of the dashboard on a long ledger with many open changes. See README.md.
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

use std::time::Instant;

use testutils::fixtures::dashboard::client::Dashboard;

use timing::{Form, Task, compare, describe_machine, median, show};
use world::{PROGRAM, Storage, World, text};

/// How many entries a decision of four members has.
const ENTRIES_PER_DECISION: usize = 10;

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let (open, repetitions) = (form.pick(10, 100), form.pick(2, 15));
    for decisions in form.sizes(&[30], &[100, 10_000]) {
        println!("\n{decisions} decisions, {open} open changes, 4 members, packed");
        let world = World::new(4, decisions * ENTRIES_PER_DECISION + 2, Storage::Packed);
        // The world comes with one open change.
        (1..open).for_each(|number| propose(&world, &format!("open-{number}")));
        let site = Dashboard::start(&mut world.command(PROGRAM, &world.git_dir(), &["dashboard"]));
        site.until(&site.home, &format!("On the way {open} "));
        measure_pages(&world, &site, repetitions);
        measure_news(&world, &site, repetitions);
    }
}

/// Proposes a commit on top of main that adds a file with this name.
fn propose(world: &World, name: &str) {
    let stream = format!(
        "commit refs/heads/{name}\ncommitter a <a@example.org> 1700000000 +0000\ndata 0\n\
         from refs/heads/main^0\nM 644 inline {name}\ndata 4\nnew\n\n"
    );
    world.git_with(&["fast-import", "--quiet"], stream.as_bytes());
    let commit = text(&world.git(&["rev-parse", name]));
    world.quorum(&["propose", &commit, "--onto", "main", "-m", name]);
}

fn measure_pages(world: &World, site: &Dashboard, repetitions: usize) {
    let ledger = site.ledger();
    let pages = [
        ("the first page", site.home.clone()),
        (
            "the page of an open change",
            format!("{ledger}/change/{}", world.open),
        ),
        (
            "the last 50 changes that landed",
            format!("{ledger}/landed/0"),
        ),
    ];
    let tasks = pages.map(|(name, path)| Task::new(name, move |_| drop(site.page(&path))));
    let status = Task::new("status --all", |_| drop(world.quorum(&["status", "--all"])));
    compare(repetitions, tasks.into_iter().chain([status]).collect());
}

/// Does what an open page does: it waits for an event, and loads itself again.
fn measure_news(world: &World, site: &Dashboard, repetitions: usize) {
    let mut times = Vec::new();
    for number in 0..repetitions {
        let (mut events, title) = (site.events(), format!("news-{number}-"));
        let start = Instant::now();
        propose(world, &title);
        events.wait();
        while !site.page(&site.home).contains(&title) {
            events.wait();
        }
        times.push(start.elapsed());
    }
    show(
        "from the start of propose until the page has it",
        median(times),
    );
}
