//! Counts the proposals and reviews that bring three dependent commits into `main`.

use serde_json::Value;

use super::crew::{Crew, FOUR, wait_until};
use super::timing::Form;

/// Prints the counts for each format version.
pub fn measure(form: Form) {
    let formats = [
        ["--format", "1"],
        ["--format", "2"],
        ["--history", "linear"],
    ];
    println!("\na stack of three commits of one file, with one propose each");
    println!(
        "  {:<18} {:>10} {:>22}",
        "", "proposals", "reviews by each of two"
    );
    for rules in formats.iter().rev().take(form.pick(1, 3)) {
        let (proposals, reviews) = land_stack(rules);
        println!("  {:<18} {proposals:>10} {reviews:>22}", rules.join(" "));
    }
}

fn land_stack(rules: &[&str]) -> (usize, usize) {
    let mut crew = Crew::new(&FOUR.map(|name| (name, "")), rules);
    let mut text = String::new();
    for step in ["one", "two", "three"] {
        text += &format!("{step}\n");
        crew.commit_on_head("alice", &[("steps", &text)]);
        crew.quorum("alice", &["propose", "-m", step]);
    }
    crew.watch(&[]);
    wait_until(|| {
        for reviewer in ["bob", "carol"] {
            let task = &crew.ask(reviewer, &["next"])["tasks"]["shown"][0];
            if task["kind"] == "review" {
                crew.quorum(reviewer, &["approve", task["change_id"].as_str().unwrap()]);
            }
        }
        crew.try_git(&crew.path("server"), &["show", "main:steps"])
            .stdout
            == text.as_bytes()
    });
    crew.quorum("bob", &["sync"]);
    let log = crew.ask("bob", &["log", "-n", "100000"]);
    (
        count(&log, "alice", "propose"),
        count(&log, "bob", "review"),
    )
}

fn count(log: &Value, member: &str, kind: &str) -> usize {
    let entries = log["entries"].as_array().unwrap().iter();
    entries
        .filter(|entry| entry["member"] == member)
        .flat_map(|entry| entry["statements"].as_array().unwrap())
        .filter(|statement| statement["kind"] == kind)
        .count()
}
