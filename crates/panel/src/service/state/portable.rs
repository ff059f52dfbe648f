//! The part of a panel's settings that is the same on every machine (`ledger-spec/steps.md`,
//! "Signed settings").

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Digest;
use serde_json::{Map, Value, json};

/// The settings that describe the machine.
pub(crate) const OF_MACHINE: [&str; 4] = ["source", "hide", "environment", "versions"];

/// The same in the table of a tester.
pub(crate) const OF_TESTER: [&str; 2] = ["variables", "home"];

/// The settings that hold the words of a command.
pub(crate) const COMMANDS: [&str; 2] = ["command", "notify"];

/// Returns settings without what depends on the machine. `copies` has the digests of their copied
/// files. Returns `None` if the text is malformed.
pub(super) fn form(text: &str, copies: &BTreeMap<PathBuf, Digest>) -> Option<Value> {
    let mut settings: Map<String, Value> = toml::from_str(text).ok()?;
    settings.retain(|name, _| !OF_MACHINE.contains(&name.as_str()));
    if let Some(Value::Object(testers)) = settings.get_mut("testers") {
        for tester in testers.values_mut().filter_map(Value::as_object_mut) {
            tester.retain(|name, _| !OF_TESTER.contains(&name.as_str()));
        }
    }
    let mut form = Value::Object(settings);
    replace_paths(&mut form, false, copies);
    Some(form)
}

fn replace_paths(value: &mut Value, is_command: bool, copies: &BTreeMap<PathBuf, Digest>) {
    match value {
        Value::Object(table) => {
            for (name, inner) in table {
                replace_paths(inner, COMMANDS.contains(&name.as_str()), copies);
            }
        }
        Value::Array(items) => {
            for item in items {
                replace_paths(item, is_command && item.is_string(), copies);
            }
        }
        Value::String(text) => {
            let path = Path::new(text.as_str());
            if let Some(digest) = copies.get(path) {
                *value = json!({"copy": digest});
            } else if is_command && path.is_absolute() {
                *value = json!({"file": path.file_name().map(|it| it.to_string_lossy())});
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SETTINGS: &str = "source = '/home/ann/app'\n\
        [environment]\nPATH = '/home/ann/bin'\n\
        [reviewers.a]\ncommand = ['/home/ann/bin/python', '/copies/1/a.py', '--strict']\n\
        [testers.tests]\nsetup = '/usr/bin/make'\nvariables = { A = '1' }\n";

    fn is_same_after(old: &str, new: &str) -> bool {
        assert!(SETTINGS.contains(old), "{old}");
        let copies = [
            ("/copies/1/a.py", "one"),
            ("/srv/1/a.py", "one"),
            ("/copies/2/a.py", "two"),
        ];
        let copies = copies.map(|(path, text)| (path.into(), Digest::of(text.as_bytes())));
        let copies = BTreeMap::from(copies);
        form(SETTINGS, &copies).unwrap() == form(&SETTINGS.replace(old, new), &copies).unwrap()
    }

    #[test]
    fn another_machine_may_have_other_directories_and_variables() {
        assert!(is_same_after("/home/ann", "/srv"));
        assert!(is_same_after("/copies/1", "/srv/1"));
        assert!(is_same_after("A = '1'", "B = '2'"));
    }

    #[test]
    fn another_machine_may_not_have_other_programs_or_rules() {
        for (old, new) in [
            ("bin/python", "bin/true"),
            ("/copies/1", "/copies/2"),
            ("/copies/1", "/not-a-copy"),
            ("--strict", "--lenient"),
            ("/usr/bin/make", "/tmp/make"),
            ("source", "confine = false\nsource"),
        ] {
            assert!(!is_same_after(old, new), "{new}");
        }
    }
}
