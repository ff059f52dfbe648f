//! Every row of the table meets a missing file, a damaged file, a newer version and a full disk.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::json;

use super::*;

fn sample(file: StateFile, text: &str) -> Value {
    match file.format {
        Format::Json => json!({"field": text}),
        Format::Text => json!(text),
    }
}

/// Returns the text that [`sample`] has put into the file.
fn text_in(file: StateFile, directory: &Path) -> Result<Option<String>> {
    let value: Option<Value> = file.read(directory)?;
    Ok(value.map(|it| it.get("field").unwrap_or(&it).as_str().unwrap().to_owned()))
}

fn for_each_file(test: impl Fn(StateFile, &Path)) {
    for file in StateFile::ALL {
        println!("{}", file.name);
        test(*file, tempfile::tempdir().unwrap().path());
    }
}

#[test]
fn a_missing_file_is_none_and_can_be_written_and_removed() {
    for_each_file(|file, directory| {
        assert_eq!(text_in(file, directory).unwrap(), None);
        file.write(directory, &sample(file, "new")).unwrap();
        assert_eq!(text_in(file, directory).unwrap().unwrap(), "new");
        file.remove(directory).unwrap();
        file.remove(directory).unwrap();
        assert_eq!(fs::read_dir(directory).unwrap().count(), 0);
    });
}

#[test]
fn an_object_is_written_with_its_version_and_read_without_one() {
    let (file, directory) = (StateFile::RUNS, tempfile::tempdir().unwrap());
    let path = file.path(directory.path());
    fs::write(&path, r#"{"day":3}"#).unwrap();
    let old: BTreeMap<String, u8> = file.read(directory.path()).unwrap().unwrap();
    file.write(directory.path(), &old).unwrap();
    let written = fs::read_to_string(path).unwrap();
    assert_eq!(written, "{\"day\":3,\"version\":1}\n");
}

#[test]
fn a_damaged_file_counts_as_missing_only_if_it_can_be_rebuilt() {
    let rebuilt = "service.json started ssh-agent request report.json health.json temporary \
                   checks-directory warm.json warm-off untried dismissed.json proxy-logins";
    for_each_file(|file, directory| {
        let cut_off = (file.format == Format::Json).then_some(r#"{"field": "o"#);
        for content in [""].into_iter().chain(cut_off) {
            fs::write(file.path(directory), content).unwrap();
            if rebuilt.split(' ').any(|name| name == file.name) {
                assert_eq!(text_in(file, directory).unwrap(), None);
            } else {
                let error = text_in(file, directory).unwrap_err();
                assert_eq!(error.code, Code::StateDamaged);
                assert!(error.message.contains(file.name) && error.offered_hint().is_some());
            }
            assert_eq!(for_repair(text_in(file, directory)).unwrap(), None);
            file.write(directory, &sample(file, "new")).unwrap();
            assert_eq!(text_in(file, directory).unwrap().unwrap(), "new");
        }
    });
}

#[test]
fn a_file_of_a_newer_version_is_neither_read_nor_overwritten_nor_removed() {
    for_each_file(|file, directory| {
        let newer = json!({"field": "newer", "version": file.version + 1}).to_string();
        fs::write(file.path(directory), &newer).unwrap();
        let errors = [
            for_repair(text_in(file, directory)).unwrap_err(),
            file.write(directory, &sample(file, "new")).unwrap_err(),
            file.remove(directory).unwrap_err(),
        ];
        assert_eq!(errors.map(|it| it.code), [Code::StateNewer; 3]);
        assert_eq!(fs::read_to_string(file.path(directory)).unwrap(), newer);
    });
}

#[test]
fn a_file_that_cannot_be_read_is_not_missing() {
    for_each_file(|file, directory| {
        fs::create_dir(file.path(directory)).unwrap();
        let error = for_repair(text_in(file, directory)).unwrap_err();
        assert_eq!(error.code, Code::Io);
    });
}

/// A fault holds for a whole process, so the test runs itself again in a process of its own.
#[test]
#[cfg(debug_assertions)]
fn a_full_disk_leaves_the_old_file_whole_and_no_other_file() {
    let (variable, fault) = ("GIT_QUORUM_FAULT", "state.persist=error");
    if std::env::var(variable).as_deref() != Ok(fault) {
        let mut again = Command::new(std::env::current_exe().unwrap());
        again.arg("a_full_disk_leaves_the_old_file_whole_and_no_other_file");
        let output = again.env(variable, fault).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(printed.contains("ok. 1 passed"), "{printed}");
        return;
    }
    for_each_file(|file, directory| {
        let old = match sample(file, "old") {
            Value::String(text) => text,
            object => object.to_string(),
        };
        fs::write(file.path(directory), old).unwrap();
        let error = file.write(directory, &sample(file, "new")).unwrap_err();
        assert!(error.may_be_full_disk() && error.message.contains(file.name));
        assert_eq!(text_in(file, directory).unwrap().unwrap(), "old");
        assert_eq!(fs::read_dir(directory).unwrap().count(), 1);
    });
}
