//! The time to a clearance with one machine and with four. `README.md` has the method.
//!
//! This is a module of `tests/long/requests/`, because it needs the same Gitea and the same machines.

use std::time::{Duration, Instant};

use git_quorum_forge::CheckState;

use super::cluster::Cluster;
use testutils::rng::cases;

/// Opens a request whose CI passes at once, and returns the time until its status is green.
fn time_clearance(cluster: &Cluster, branch: &str) -> Duration {
    let hosted = &cluster.hosted;
    let (_, head) = hosted.request(branch, branch, "fine\n");
    hosted.ci(&head, "success");
    let start = Instant::now();
    cluster.wait(branch, || {
        hosted
            .status(&head)
            .is_some_and(|it| it.state == CheckState::Success)
    });
    start.elapsed()
}

fn median_time(cluster: &Cluster, prefix: &str) -> Duration {
    time_clearance(cluster, &format!("{prefix}-warm-up"));
    let mut times = Vec::new();
    for index in 0..cases("GIT_QUORUM_REQUESTS", 5).max(1) {
        times.push(time_clearance(cluster, &format!("{prefix}-{index}")));
    }
    times.sort();
    times[times.len() / 2]
}

#[test]
#[ignore = "a benchmark: bench/machines/run"]
fn time_to_a_clearance() {
    let wait = cases("GIT_QUORUM_WAIT", 120);
    let mut cluster = Cluster::of_one(None);
    let one = median_time(&cluster, "one");
    cluster.grow_to_four(wait);
    let four = median_time(&cluster, "four");

    let speaker = &cluster.machines[0];
    assert!(
        !speaker.has_entry_with("asks for term"),
        "the speaker may have changed: raise GIT_QUORUM_WAIT"
    );
    speaker.kill();
    let first = time_clearance(&cluster, "first-without-speaker");
    let second = time_clearance(&cluster, "second-without-speaker");

    println!("wait_for_reviewer: {wait}s\none machine, median: {one:.0?}");
    for (what, time, base) in [
        ("four machines, median", four, one),
        ("first request after the speaker died", first, four),
        ("second request", second, four),
    ] {
        let delay = time.as_secs_f64() - base.as_secs_f64();
        println!("{what}: {time:.0?} ({delay:+.0}s)");
    }
}
