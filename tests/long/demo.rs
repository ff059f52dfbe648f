//! The long stories that go with `tests/program/demo.rs`.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use testutils::fixtures::demo::{demo, entries, told};
use testutils::test_dir::TestDir;

#[test]
fn the_commands_that_a_kept_demo_suggests_work() {
    let place = TestDir::on_disk();
    let output = demo(place.path(), &["--keep", "--json"]).output().unwrap();
    let story = told(&output);
    let directory = Path::new(story["folder"].as_str().unwrap());
    assert!(directory.join("server.git").is_dir());
    assert_eq!(entries(&place.path().join("tmp")), 1);
    let commands = story["explore"].as_array().unwrap();
    assert!(commands.len() >= 3);
    for words in commands {
        let words: Vec<_> = words
            .as_array()
            .unwrap()
            .iter()
            .map(|word| word.as_str().unwrap())
            .collect();
        // The commands must work from any directory, and with the reader's own settings.
        let output = Command::new(words[0])
            .args(&words[1..])
            .current_dir(place.path())
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(
            output.status.success() && text.contains("dave"),
            "{words:?}: {text}"
        );
    }
}

#[test]
fn the_demo_fits_a_terminal_and_leaves_no_files_when_it_is_killed() {
    let place = TestDir::on_disk();
    let mut child = demo(place.path(), &[])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = std::io::BufRead::lines(std::io::BufReader::new(child.stdout.take().unwrap()));
    let first_refusal = lines.by_ref().map_while(Result::ok).inspect(|line| {
        assert!(
            line.chars().count() <= 100 && !line.contains('\u{1b}'),
            "{line:?}"
        );
    });
    assert!(
        first_refusal
            .into_iter()
            .any(|line| line.contains("[NO_PROPOSAL]"))
    );
    assert_eq!(entries(&place.path().join("tmp")), 1);
    child.kill().unwrap();
    child.wait().unwrap();
    let end = Instant::now() + Duration::from_secs(20);
    while entries(&place.path().join("tmp")) > 0 {
        assert!(Instant::now() < end, "the folder is still there");
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn the_demo_needs_no_usable_tmpdir_and_no_optional_program() {
    let place = TestDir::on_disk();
    let bin = place.path().join("bin");
    std::fs::create_dir(&bin).unwrap();
    for name in ["kill", "ps", "python3", "ssh", "ssh-add", "ssh-keygen"] {
        testutils::world::write_program(&bin.join(name), "#!/bin/sh\nexit 127\n");
    }
    let path = format!("{}:{}", bin.display(), std::env::var("PATH").unwrap());
    let mut command = demo(place.path(), &["--panel", "--json"]);
    command.env("PATH", path).env("TMPDIR", bin.join("missing"));
    told(&command.output().unwrap());
}
