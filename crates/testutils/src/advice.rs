//! Checks the advice in whatever the program prints during a test.

#[path = "../../../src/cli/command_lines/finder.rs"]
mod finder;

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::Mutex;

use serde_json::Value;

use crate::world::Run;

/// The commands that have parsed in this process, without the digits of their ids.
static PARSED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Fails unless the program's parser accepts each of its commands in the advice of a run.
pub fn assert_commands_parse(run: &Run) {
    assert_tasks_have_commands(run);
    for advice in advice_of(run) {
        for command in finder::commands_in(&advice) {
            // The finder ends a command at a comma, also inside a quoted argument.
            let Some(arguments) = finder::arguments_of(first_sentence(&command)) else {
                continue;
            };
            // A repeated command has parsed before, and its own directory would let it run.
            if arguments.iter().any(|it| it.starts_with("-C")) {
                continue;
            }
            let shape = Vec::from_iter(arguments.iter().map(|it| shape_of(it))).join(" ");
            if !PARSED.lock().unwrap().contains(&shape) {
                assert_eq!(usage_error(&arguments), None, "{advice}");
                PARSED.lock().unwrap().insert(shape);
            }
        }
    }
}

/// Fails unless the `command` of each task is one line for a shell, which has no prose and withdraws
/// nothing (`ledger-spec/duties.md`, "Tasks and floods").
fn assert_tasks_have_commands(run: &Run) {
    let Ok(envelope) = serde_json::from_str::<Value>(&run.out) else {
        return;
    };
    let data = &envelope["data"];
    let lists = [&data["tasks"]["shown"], &data["due"]["tasks"]["shown"]];
    let tasks = lists.into_iter().filter_map(Value::as_array).flatten();
    for task in tasks.chain([&data["next_task"]]) {
        let Some(line) = task["command"].as_str() else {
            continue;
        };
        assert!(!line.contains(['\n', '`']), "{task}");
        for command in line.split("; ").flat_map(|it| it.split(" && ")) {
            let program = command.split(' ').find(|word| !word.contains('='));
            assert_eq!(program, Some("git"), "{task}");
            assert!(!command.contains("quorum withdraw"), "{task}");
        }
    }
}

/// Fails unless the text names the next step of the envelope. Both are answers to the same question.
pub fn assert_same_next_step(text: &Run, envelope: &Value) {
    let printed = text.out.clone() + &text.err;
    let Some(line) = printed.lines().find_map(|it| it.strip_prefix("next: ")) else {
        return;
    };
    let step = envelope["next"].as_str().or(envelope["hint"].as_str());
    let first_line = step.and_then(|it| it.lines().next());
    let is_named = first_line.is_some_and(|it| line.contains(it))
        || envelope["hint"]
            .as_str()
            .is_some_and(|it| it.starts_with(line));
    assert!(is_named, "{line}\n{envelope}");
}

fn advice_of(run: &Run) -> Vec<String> {
    if let Ok(envelope) = serde_json::from_str::<Value>(&run.out) {
        let tasks = envelope["data"]["tasks"]["shown"].as_array();
        let commands = tasks.into_iter().flatten().map(|task| &task["command"]);
        let fields = commands.chain([&envelope["next"], &envelope["hint"]]);
        return Vec::from_iter(fields.filter_map(Value::as_str).map(str::to_owned));
    }
    let lines = run.out.lines().chain(run.err.lines());
    let advice = lines.filter_map(|it| it.strip_prefix("next: ").or(it.strip_prefix("hint: ")));
    advice.map(str::to_owned).collect()
}

/// Cuts a command where its sentence ends. The cures in `causes.toml` are whole sentences.
fn first_sentence(command: &str) -> &str {
    if command.contains("...") {
        return command;
    }
    let first = command.split(". ").next().unwrap_or(command);
    first
        .strip_suffix('.')
        .filter(|it| !it.ends_with(' '))
        .unwrap_or(first)
}

fn shape_of(argument: &str) -> String {
    if argument.len() >= 12 && argument.bytes().all(|it| it.is_ascii_hexdigit()) {
        return format!("<{}>", argument.len());
    }
    argument.to_owned()
}

/// Returns why the parser refuses the arguments. A directory that cannot exist ends the program
/// before it runs the command.
fn usage_error(arguments: &[String]) -> Option<String> {
    let output = Command::new(crate::program())
        .env_clear()
        .args(["-C", "/dev/null/none"])
        .args(arguments)
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let has_parsed = output.status.success() || printed.contains("NO_FOLDER");
    (!has_parsed).then_some(printed)
}
