//! The long stories that go with `tests/program/comfort/pages.rs`.

use std::collections::BTreeSet;
use std::path::Path;

use testutils::fixtures::comfort::{finished, install, with_path};
use testutils::world::{Seat, World, write_program};

use super::PROGRAM;

fn seat(world: &std::sync::Arc<World>) -> Seat {
    world.git(&world.path(""), &["init", "-q", "seat"]);
    Seat {
        world: world.clone(),
        dir: world.path("seat"),
        state: world.path("state"),
        env: vec![],
    }
}

fn files(directory: &Path) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut directories = vec![directory.to_owned()];
    while let Some(next) = directories.pop() {
        for file in std::fs::read_dir(next).unwrap() {
            let path = file.unwrap().path();
            match path.is_dir() {
                true => directories.push(path),
                false => found.extend(
                    path.strip_prefix(directory)
                        .unwrap()
                        .to_str()
                        .map(str::to_owned),
                ),
            }
        }
    }
    found
}

#[test]
fn make_installs_into_a_package_directory_and_removes_everything_again() {
    let world = World::new();
    let make = |target: &str| {
        let mut make = world.command("make", Path::new(env!("CARGO_MANIFEST_DIR")));
        make.args(["-s", target, "CARGO=:", "PREFIX=/usr"])
            .arg(format!("BINARY={PROGRAM}"));
        finished(make.arg(format!("DESTDIR={}", world.path("root").display())));
    };
    make("install");
    let there = files(&world.path("root"));
    for file in [
        "usr/bin/git-quorum",
        "usr/share/man/man1/git-quorum.1",
        "usr/share/man/man1/git-quorum-charter-propose.1",
        "usr/share/bash-completion/completions/git-quorum",
        "usr/share/zsh/site-functions/_git-quorum",
        "usr/share/fish/vendor_completions.d/git-quorum.fish",
    ] {
        assert!(there.contains(file), "{file}: {there:?}");
    }
    std::fs::write(
        world.path("root/usr/share/man/man1/git.1"),
        "somebody else's",
    )
    .unwrap();
    make("install");
    make("uninstall");
    assert_eq!(
        files(&world.path("root")),
        BTreeSet::from(["usr/share/man/man1/git.1".to_owned()])
    );
}

#[test]
fn git_quorum_help_opens_the_page_after_make_install() {
    let world = World::new();
    let prefix = install(&world);
    assert_help(&world, &prefix);
}

/// Checks that Git's help finds our pages through the `PATH` alone.
fn assert_help(world: &World, prefix: &Path) {
    for (args, title) in [
        (["quorum", "--help"], "GIT-QUORUM(1)"),
        (["help", "git-quorum-propose"], "GIT-QUORUM-PROPOSE(1)"),
    ] {
        let mut git = world.command("git", &world.path(""));
        with_path(&mut git, prefix);
        let page = finished(git.args(args).env("MANPAGER", "cat").env("MANWIDTH", "100"));
        assert!(
            page.contains(title) && page.contains("EXIT STATUS"),
            "{args:?}: {page}"
        );
    }
}

#[test]
fn git_quorum_help_opens_the_page_after_man_install() {
    // As after `cargo install`: the program alone, in a directory of the `PATH`.
    let world = World::new();
    let (prefix, here) = (world.path("cargo"), world.path(""));
    std::fs::create_dir_all(prefix.join("bin")).unwrap();
    write_program(
        &prefix.join("bin/git-quorum"),
        std::fs::read(PROGRAM).unwrap(),
    );
    let run = |with_it: bool| {
        let mut program = world.command(prefix.join("bin/git-quorum"), &here);
        if with_it {
            with_path(&mut program, &prefix);
        }
        let text = finished(program.args(["man", "--install", "--json"]));
        serde_json::from_str::<serde_json::Value>(&text).unwrap()
    };
    let there = run(true);
    assert_eq!(
        (&there["data"]["found"], &there["notes"]),
        (&true.into(), &serde_json::json!([])),
        "{there}"
    );
    assert_eq!(
        there["data"]["dir"],
        prefix.join("share/man/man1").to_str().unwrap()
    );
    assert_help(&world, &prefix);
    let elsewhere = run(false);
    assert_eq!(elsewhere["data"]["found"], false);
    assert!(
        elsewhere["notes"][0]
            .as_str()
            .unwrap()
            .contains("export MANPATH="),
        "{elsewhere}"
    );
}

#[test]
fn man_pages_are_printed_and_an_unknown_name_is_an_error() {
    let world = World::new();
    let seat = seat(&world);
    let page = |args: &[&str]| seat.ok(args)["page"].as_str().unwrap().to_owned();
    assert_eq!(page(&["man"]), "git-quorum");
    for args in [
        &["man", "charter", "show"][..],
        &["man", "charter-show"],
        &["man", "git-quorum-charter-show"],
    ] {
        assert_eq!(page(args), "git-quorum-charter-show");
    }
    assert!(
        seat.run(&["man", "propose"])
            .out
            .starts_with(".TH \"GIT-QUORUM-PROPOSE\" \"1\"")
    );
    seat.no(3, "NOT_FOUND", &["man", "no-such-command"]);
    seat.no(3, "NOT_FOUND", &["man", "hook"]);
    std::fs::write(seat.dir.join("file"), "").unwrap();
    seat.no(
        1,
        "WRITE_FAILED",
        &["man", "--install", "--dir", "file/man1"],
    );
}

#[test]
fn man_and_mandoc_find_no_fault_in_any_page() {
    let world = World::new();
    let seat = seat(&world);
    let pages = seat.ok(&["man", "--install", "--dir", "man1"]);
    for page in pages["pages"].as_array().unwrap() {
        let file = Path::new("man1").join(page.as_str().unwrap());
        let mut man = world.command("man", &seat.dir);
        let output = man
            .args(["--warnings", "-l", "-Tutf8"])
            .arg(&file)
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{page}");
        let mut mandoc = world.command("mandoc", &seat.dir);
        let lint = mandoc
            .args(["-T", "lint", "-W", "warning"])
            .arg(&file)
            .output()
            .unwrap();
        let faults =
            String::from_utf8(lint.stdout).unwrap() + &String::from_utf8(lint.stderr).unwrap();
        // These two complaints are accepted. A date would change the pages every day, and their
        // source may have long lines.
        let meant = |line: &&str| {
            line.contains("missing date") || line.contains("STYLE: input text line longer")
        };
        let faults: Vec<_> = faults.lines().filter(|line| !meant(line)).collect();
        assert!(faults.is_empty(), "{faults:?}");
    }
}
