//! Measures how long a change takes from `propose` to `main`, if reviews and tests take no time.
//! Four members run `watch` with its default interval, and all are idle when a change comes.

use std::time::{Duration, Instant};

use super::crew::{Crew, wait_until};
use super::timing::Form;
use super::traffic::Traffic;

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// After this time without news, a `watch` polls at its longest interval.
const IDLE: Duration = Duration::from_secs(17);

pub fn measure(form: Form) {
    let changes = form.pick(1, 5);
    let mut crew = Crew::new(&MEMBERS.map(|name| (name, "")), &["--check", "true"]);
    let traffic = Traffic::count_requests(&crew, "dave");
    crew.watch_with(&["--land", "--checks"]);
    let (mut seconds, mut idle_requests) = (Vec::new(), 0);
    for number in 0..changes {
        let before = traffic.requests();
        std::thread::sleep(IDLE * form.pick(0, 1) as u32);
        idle_requests += traffic.requests() - before;
        seconds.push(land_one(&crew, &format!("file-{number}")).as_secs_f64());
    }
    seconds.sort_by(f64::total_cmp);
    println!("\n{changes} changes, one at a time, with instant reviews and tests");
    println!(
        "  seconds from propose to main: median {:.1}, of {seconds:.1?}",
        seconds[changes / 2]
    );
    println!("  requests of one member between the changes: {idle_requests}");
}

fn land_one(crew: &Crew, file: &str) -> Duration {
    crew.commit(MEMBERS[0], &[(file, "text\n")]);
    let start = Instant::now();
    crew.quorum(MEMBERS[0], &["propose", "-m", file]);
    std::thread::scope(|scope| {
        for reviewer in &MEMBERS[1..] {
            scope.spawn(move || review_until_landed(crew, reviewer, file));
        }
        wait_until(|| has_landed(crew, file));
        start.elapsed()
    })
}

/// Approves the change as soon as `next --wait` names it. Two approvals are enough.
fn review_until_landed(crew: &Crew, member: &str, file: &str) {
    while !has_landed(crew, file) {
        let inbox = crew.ask(member, &["next", "--wait", "--timeout", "5"]);
        let task = &inbox.get("data").unwrap_or(&inbox)["tasks"]["shown"][0];
        if let ("review", Some(id)) = (
            task["kind"].as_str().unwrap_or(""),
            task["proposal"].as_str(),
        ) {
            crew.try_quorum(member, &["approve", id, "-m", "Read it."]);
            return;
        }
    }
}

fn has_landed(crew: &Crew, file: &str) -> bool {
    crew.files().iter().any(|name| name == file)
}
