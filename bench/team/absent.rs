//! Measures whether a change lands whose author leaves after `propose`, when another one lands first.

use std::time::{Duration, Instant};

use super::crew::{Crew, FOUR, proposal_in, wait_until};
use super::timing::Form;

/// Prints how long the change takes after its last approval, under two format versions.
pub fn measure(form: Form) {
    // Each of the four members has had a turn by then.
    let limit = Duration::from_secs(form.pick(2, 60).try_into().unwrap());
    println!("\nthe author leaves after propose, and another change lands first");
    for (name, rules) in [
        ("version 2", &[][..]),
        ("version 3", &["--history", "linear"]),
    ] {
        match time_to_land(rules, limit) {
            Some(took) => println!("  {name}: in main after {} s", took.as_secs()),
            None => println!("  {name}: still waits after {} s", limit.as_secs()),
        }
    }
}

fn time_to_land(rules: &[&str], limit: Duration) -> Option<Duration> {
    let mut crew = Crew::new(&FOUR.map(|name| (name, "")), rules);
    let [left, first] = ["dave", "alice"].map(|author| {
        crew.commit(author, &[(author, author)]);
        proposal_in(&crew.quorum(author, &["propose", "-m", author]))
    });
    crew.send_away("dave");
    crew.watch(&[]);
    let approve = |change: &str| {
        for reviewer in ["bob", "carol"] {
            crew.quorum(reviewer, &["approve", change]);
        }
    };
    approve(&first);
    wait_until(|| crew.files().len() == 1);
    approve(&left);
    let start = Instant::now();
    wait_until(|| crew.files().len() == 2 || start.elapsed() > limit);
    (crew.files().len() == 2).then(|| start.elapsed())
}
