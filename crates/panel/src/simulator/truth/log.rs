//! What really happened to each change, in short sentences, and the same sentences from records.
//!
//! The tests with real repositories include this file too, so it uses nothing of the library.

use serde_json::Value;

/// The sentences that a script notes while it acts. Each begins with the title of its change.
#[derive(Default)]
pub(crate) struct Log {
    facts: Vec<String>,
    /// What is true too, but reaches the ledger only in some schedules.
    pub optional: Vec<String>,
    /// The members that lie. A record may repeat their words only as their claims.
    pub liars: Vec<&'static str>,
}

impl Log {
    pub(crate) fn note(&mut self, title: &str, fact: impl AsRef<str>) {
        self.facts.push(format!("{title}: {}", fact.as_ref()));
    }

    pub(crate) fn note_each(&mut self, title: &str, words: &str, members: &[&str]) {
        for member in members {
            self.note(title, format!("{words} {member}"));
        }
    }

    /// Returns what the JSON of an audit says wrongly, says twice, or leaves out.
    pub(crate) fn errors_in(&self, audit: &Value) -> Vec<String> {
        let mut unsaid = self.facts.clone();
        let mut errors = Vec::new();
        for record in ["records", "waiting", "rejected"]
            .iter()
            .flat_map(|it| items(&audit[it]))
        {
            for sentence in [
                basics(record),
                opinions(record),
                self.irregularities(record),
            ]
            .concat()
            {
                let said = format!("{}: {sentence}", text(&record["title"]));
                if let Some(index) = unsaid.iter().position(|it| *it == said) {
                    unsaid.remove(index);
                } else if !self.optional.contains(&said) {
                    errors.push(format!("false: {said}"));
                }
            }
        }
        errors.extend(unsaid.iter().map(|it| format!("missing: {it}")));
        errors
    }

    fn irregularities(&self, record: &Value) -> Vec<String> {
        let mut said = Vec::new();
        for exception in items(&record["exceptions"]) {
            if items(&exception["claimed_by"])
                .iter()
                .all(|it| !self.liars.contains(&text(it)))
            {
                let kind = text(&exception["kind"]);
                let weight = text(&exception["weight"]);
                said.push(format!(
                    "{kind} ({weight}){}",
                    names(" by", &exception["responsible"])
                ));
            }
        }
        for finding in items(&record["known_defects"]) {
            let accepted = names(" accepted by", &finding["accepted_by"]);
            said.push(format!(
                "{}finding of {}{accepted}",
                late(finding),
                text(&finding["member"])
            ));
        }
        said
    }
}

fn basics(record: &Value) -> Vec<String> {
    let mut said = Vec::new();
    for (words, value) in [
        ("is", &record["state"]),
        ("written by", &record["author"]),
        ("on", &record["branch"]),
        ("merged by", &record["merged_by"]),
        ("needs", &record["quorum"]["needed"]),
        // The simulators add these two.
        ("defects:", &record["defects"]),
        ("keys on one machine:", &record["keys"]),
    ] {
        match value {
            Value::Null => {}
            Value::String(name) => said.push(format!("{words} {name}")),
            number => said.push(format!("{words} {number}")),
        }
    }
    said.extend(
        items(&record["co_authors"])
            .iter()
            .map(|it| format!("with {}", text(it))),
    );
    for check in items(&record["checks"]) {
        let state = text(&check["outcome"]["state"]);
        if state != "no-result" {
            said.push(format!("{} {state}", text(&check["name"])));
        }
    }
    said
}

fn opinions(record: &Value) -> Vec<String> {
    let mut said = Vec::new();
    for (list, key, words) in [
        ("models", "member", "approval"),
        ("people", "name", "approval"),
        ("rejections", "member", "rejection"),
    ] {
        for review in items(&record[list]) {
            said.push(format!("{}{words} by {}", late(review), text(&review[key])));
        }
    }
    for rejection in items(&record["rejections"]) {
        // Simulated programs make up the words of their findings.
        let reason = text(&rejection["reason"]);
        if !reason.contains("blocking: ") {
            said.push(format!("reason: {reason}"));
        }
    }
    said.extend(
        items(&record["retracted"])
            .iter()
            .map(|it| format!("retraction by {}", text(it))),
    );
    said
}

/// An honest member's claim must be true too, so this drops the words "according to".
fn names(words: &str, list: &Value) -> String {
    let plain = items(list)
        .iter()
        .filter_map(|it| text(it).split(" (according to").next());
    Vec::from_iter(plain.map(|name| format!("{words} {name}"))).concat()
}

fn late(value: &Value) -> &'static str {
    if value["is_late"] == true {
        "late "
    } else {
        ""
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
