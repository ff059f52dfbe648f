//! Measures what members cost who wait for tasks while nothing happens. Each runs one whole
//! `next --wait`, and the figures are scaled to an hour of such calls.

use std::time::Instant;

use super::crew::{Crew, proposal_in};
use super::timing::Form;
use super::traffic::Traffic;

const HOUR: f64 = 3600.0;

/// Lets all members wait at the same time, and prints what it cost.
pub fn measure(form: Form) {
    let count = form.pick(4, 100);
    let names: Vec<&str> = (0..count).map(|n| &*format!("m{n:03}").leak()).collect();
    let crew = crew_with_lanes(&names);
    let weighed = Traffic::count_bytes(&crew, names[0]);
    let others = names[1..].iter();
    let counted: Vec<_> = others.map(|m| Traffic::count_requests(&crew, m)).collect();
    // The full form waits as long as a member does who names no limit.
    let mut args = vec!["next", "--wait"];
    if form == Form::Quick {
        args.extend(["--timeout", "3"]);
    }

    let before = processor_seconds_of_children();
    let waiting: Vec<_> = names
        .iter()
        .map(|member| (Instant::now(), crew.start(member, &args)))
        .collect();
    let (mut lines, mut shortest) = (0, f64::MAX);
    for (start, child) in waiting {
        let output = child.wait_with_output().unwrap();
        assert!(output.status.success(), "{output:?}");
        shortest = shortest.min(start.elapsed().as_secs_f64());
        lines = lines.max(String::from_utf8(output.stdout).unwrap().lines().count());
    }
    let processor = processor_seconds_of_children() - before;

    let (calls, members) = (HOUR / shortest, count as f64);
    let requests: u64 = counted
        .iter()
        .chain([&weighed])
        .map(Traffic::requests)
        .sum();
    println!("\n{count} idle members in `next --wait` for {shortest:.0} s, scaled to an hour");
    println!("  {:<44} {:>12} {:>12}", "", "one member", "all");
    for (what, of_all) in [
        ("requests", requests as f64),
        ("kB", weighed.bytes() as f64 * members / 1000.0),
        ("seconds of processor time, with the server's", processor),
    ] {
        let hourly = of_all * calls;
        println!("  {what:<44} {:>12.1} {hourly:>12.0}", hourly / members);
    }
    let share = 100.0 * processor / members / shortest;
    println!("  one member takes {share:.2} % of a processor; the limit is 1 %");
    println!(
        "  it reads {calls:.1} answers an hour, of {lines} line(s); the limit is 36 of one line"
    );
}

/// Returns a team in which each member has a lane and no task, and knows all entries.
fn crew_with_lanes(names: &[&'static str]) -> Crew {
    let members: Vec<_> = names.iter().map(|name| (*name, "")).collect();
    let crew = Crew::new(&members, &[]);
    crew.commit(names[0], &[("draft", "draft\n")]);
    let id = proposal_in(&crew.quorum(names[0], &["propose", "-m", "Draft"]));
    for member in &names[1..] {
        crew.quorum(member, &["review", &id, "--abstain"]);
    }
    crew.quorum(names[0], &["withdraw", &id]);
    for member in names {
        crew.quorum(member, &["sync"]);
    }
    crew
}

/// Returns the processor time of all children that have ended, with their descendants.
fn processor_seconds_of_children() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap();
    // `cutime` and `cstime` of proc(5), in hundredths of a second.
    let fields = stat.rsplit_once(") ").unwrap().1.split(' ');
    let ticks = fields.skip(13).take(2).map(|it| it.parse::<f64>().unwrap());
    ticks.sum::<f64>() / 100.0
}
