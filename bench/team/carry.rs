//! Measures the renewal of a change whose file many decisions have changed since, each in another
//! line.

use std::time::{Duration, Instant};

use super::crew::{Crew, proposal_in};
use super::one_file::settings;
use super::timing::{Form, milliseconds};

const FILE: &str = "settings";
/// Alice is the only voter, and Bob runs the tests. The others are away during the decisions.
const MEMBERS: [&str; 5] = ["alice", "bob", "early", "late", "reader"];

/// Prints what the first commands cost for members who return after the decisions.
pub fn measure(form: Form) {
    let (few, many) = (form.pick(1, 20), form.pick(10, 200));
    let features = many + 2;
    let crew = Crew::with_clones(&MEMBERS);
    crew.commit_on_head("alice", &[(FILE, &settings(features, 0..0))]);
    let members = MEMBERS.map(|name| match name {
        "alice" => (name, ""),
        "bob" => (name, ",vote=no,kind=ci"),
        _ => (name, ",vote=no"),
    });
    crew.found(&members, &["--check", "true", "--lines", FILE]);
    for number in 0..many {
        let decided = settings(features, 0..number);
        if number == 0 {
            propose(&crew, "early", &decided, many);
        } else if number == many - few {
            propose(&crew, "late", &decided, many + 1);
        }
        let id = propose(&crew, "alice", &decided, number);
        crew.quorum("bob", &["check", &id, "--name", "tests", "--pass"]);
        crew.quorum("alice", &["sync"]);
    }
    assert_eq!(crew.decisions(), many);

    println!("\nline by line carry-over, in one run each");
    println!("  {:<44} {:>12} {:>12}", "", "status", "sync");
    for (member, what, renewals) in [
        ("reader", "no own change".to_owned(), 0),
        ("late", format!("one, with {few} decisions since"), 1),
        ("early", format!("one, with {many} decisions since"), 1),
    ] {
        // Git's transfer and the first reading of the entries are not measured.
        crew.git(&crew.path(member), &["fetch", "-q"]);
        crew.quorum(member, &["log", "-n", "1"]);
        let (status, _) = timed(&crew, member, "status");
        let (sync, synced) = timed(&crew, member, "sync");
        assert_eq!(synced["renewed"].as_array().unwrap().len(), renewals);
        let [status, sync] = [status, sync].map(milliseconds);
        println!("  {what:<44} {status:>9.0} ms {sync:>9.0} ms");
    }
}

/// Proposes to turn on one more feature. Returns the id of the proposal.
fn propose(crew: &Crew, author: &str, decided: &str, feature: usize) -> String {
    let [off, on] = [false, true].map(|on| format!("[feature-{feature}]\non = {on}"));
    crew.commit(author, &[(FILE, &decided.replace(&off, &on))]);
    let title = format!("Turn on feature {feature}");
    proposal_in(&crew.quorum(author, &["propose", "-m", &title]))
}

fn timed(crew: &Crew, member: &str, command: &str) -> (Duration, serde_json::Value) {
    let start = Instant::now();
    let answer = crew.ask(member, &[command]);
    (start.elapsed(), answer)
}
