//! Checks the promises of `ledger-spec/duties.md`, "Turns", against every view.

use std::collections::BTreeSet;

use serde_json::Value;
use testutils::world::Seat;

use super::board;
use super::office::{Office, Person, SetUp, Work, shown, turns};

/// The steps that need judgement. Each is a task of its own, with the same name.
const JUDGED: [&str; 3] = ["review", "revise", "propose-again"];

/// Checks all views once the watcher or the panel has done what it can.
pub fn check(office: &Office, works: &[Work]) {
    office.await_that(|| {
        let Some(before) = at_rest(office) else {
            return false;
        };
        let broken = broken_promises(office, works);
        // Views that were read while the watcher went on may well differ.
        if at_rest(office) != Some(before) {
            return false;
        }
        assert!(broken.is_empty(), "{}", broken.join("\n"));
        true
    });
}

/// Returns the standings, after all clones have synced. `None` while a program has a turn.
pub fn at_rest(office: &Office) -> Option<Vec<Value>> {
    if !office.shares_clone() {
        for seat in [&office.agents, &office.machine] {
            seat.ok(&["sync"]);
        }
        for person in &office.people {
            person.seat.ok(&["sync"]);
        }
    }
    let changes = Office::unfinished(&office.machine);
    let is_of_program = |turn: &String| {
        let member = turn.split(' ').next().unwrap();
        let is_person = office.people.iter().any(|person| person.name == member);
        turn.ends_with(" watcher") || (member != office.author && !is_person)
    };
    let is_busy = changes
        .iter()
        .flat_map(turns)
        .any(|turn| is_of_program(&turn));
    (!is_busy || !office.is_watched).then_some(changes)
}

fn broken_promises(office: &Office, works: &[Work]) -> Vec<String> {
    let mut broken = Vec::new();
    for person in &office.people {
        let changes = Office::unfinished(&person.seat);
        for change in &changes {
            broken.extend(lacks_holder(office, change, works));
        }
        broken.extend(her_views_differ(office, person, &changes));
    }
    let mut seats = vec![&office.agents];
    seats.extend(works.iter().filter_map(|work| work.agent.as_ref()));
    let mut tasks = BTreeSet::new();
    for seat in &seats {
        tasks.extend(judged_tasks(&shown(&seat.ok(&["next", "--all"])["tasks"])));
    }
    let changes = Office::unfinished(&office.agents);
    let own = judged_turns(&changes, office.author);
    if tasks != own {
        broken.push(format!(
            "the agents have the tasks {tasks:?}, and the turns {own:?}"
        ));
    }
    broken.extend(other_views_differ(&office.agents, &changes));
    if office.is_watched {
        broken.extend(warnings(&office.agents));
    }
    broken
}

/// Somebody has the turn, and can act now.
fn lacks_holder(office: &Office, change: &Value, works: &[Work]) -> Option<String> {
    let all = turns(change);
    let has = |words: &str| all.iter().any(|turn| turn.contains(words));
    let is_own = |turn: &Value| turn["member"] == office.author && turn["on"].is_null();
    let mut raw = change["turns"].as_array().into_iter().flatten();
    let waits_for_author =
        raw.any(|turn| is_own(turn) && JUDGED.iter().any(|own| turn["step"] == *own));
    let work = works.iter().find(|work| change["title"] == work.title);
    let is_agent_gone = waits_for_author && work.is_some_and(|work| work.agent.is_none());
    let why = if all.is_empty() {
        "nobody has the turn"
    } else if has(" watcher") && !office.is_watched {
        "a dead watcher has the turn"
    } else if has("stopped-watcher") && office.shares_clone() && !has(" unblock ") {
        "nobody is asked to start the watcher"
    } else if is_agent_gone && office.shares_clone() && !has(" unblock ") {
        "nobody is asked to find an agent"
    } else {
        return None;
    };
    Some(format!("{why}: {change}"))
}

/// Her list and the dashboard have her turns, and nothing else.
fn her_views_differ(office: &Office, person: &Person, changes: &[Value]) -> Vec<String> {
    let name = person.name;
    let list = person.list();
    let mut broken = Vec::new();
    let tasks = judged_tasks(&list);
    let own = judged_turns(changes, name);
    if tasks != own {
        broken.push(format!(
            "{name} has the tasks {tasks:?}, and the turns {own:?}"
        ));
    }
    let unblock = format!("{name} unblock member");
    let must_unblock = changes
        .iter()
        .any(|change| turns(change).contains(&unblock));
    if must_unblock != list.iter().any(|task| task["kind"] == "unblock") {
        broken.push(format!("the list of {name} is {list:?}, for {changes:?}"));
    }
    // The dashboard of a panel is served from the panel's own repository.
    if office.set_up != SetUp::Panel && name == office.her().name {
        let page = board(&person.seat);
        let asks_her = page.contains("One thing needs you") || page.contains("things need you");
        if asks_her == list.is_empty() {
            broken.push(format!(
                "her list is {list:?}, and the dashboard says: {page}"
            ));
        }
    }
    broken
}

/// `status ID`, `show` and `queue` name the turns of the overview.
fn other_views_differ(seat: &Seat, changes: &[Value]) -> Vec<String> {
    let mut broken = Vec::new();
    let queue = seat.ok(&["queue"]);
    for change in changes {
        let id = change["change_id"].as_str().unwrap();
        let mut views = vec![seat.ok(&["status", id]), queue.clone()];
        // Under a panel, a stacked change is only a record in the author's clone.
        if change["state"] != "stacked" {
            views.push(seat.ok(&["show", id]));
        }
        for other in views.iter().flat_map(|view| views_of(view, &change["id"])) {
            if turns(other) != turns(change) {
                broken.push(format!("one view has {change}, and another one {other}"));
            }
        }
    }
    broken
}

/// Returns each view of a proposal that some output has, at any depth.
fn views_of<'a>(output: &'a Value, id: &Value) -> Vec<&'a Value> {
    match output {
        Value::Object(fields) if output["id"] == *id && fields.contains_key("quorum") => {
            vec![output]
        }
        Value::Object(fields) => Vec::from_iter(fields.values().flat_map(|own| views_of(own, id))),
        Value::Array(items) => Vec::from_iter(items.iter().flat_map(|own| views_of(own, id))),
        _ => Vec::new(),
    }
}

/// An ordinary day prints no warning.
fn warnings(seat: &Seat) -> Vec<String> {
    let told = seat.works("git quorum status 2>&1; git quorum next 2>&1; git quorum queue 2>&1");
    let is_warning = |line: &&str| {
        ["warning", "stands out", "NOBODY DECIDED", "is silent"]
            .iter()
            .any(|words| line.contains(words))
    };
    told.lines().filter(is_warning).map(str::to_owned).collect()
}

fn judged_tasks(tasks: &[Value]) -> BTreeSet<String> {
    let judged = tasks
        .iter()
        .filter(|task| JUDGED.iter().any(|own| task["kind"] == *own));
    judged
        .map(|task| format!("{} {}", task["kind"], task["title"]))
        .collect()
}

fn judged_turns(changes: &[Value], member: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for change in changes {
        for turn in change["turns"].as_array().into_iter().flatten() {
            if turn["member"] == member
                && turn["by"] == "member"
                && turn["on"].is_null()
                && JUDGED.iter().any(|step| turn["step"] == *step)
            {
                found.insert(format!("{} {}", turn["step"], change["title"]));
            }
        }
    }
    found
}
