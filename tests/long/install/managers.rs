//! Tests `install` together with the real hook managers husky, lefthook, pre-commit and prek.
//! `.ci/managers` puts them into the directory that `GIT_QUORUM_MANAGERS` names.

use std::path::PathBuf;

use Manager::{Husky, Lefthook, PreCommit, Prek};
use testutils::fixtures::install::bench::{Bench, Tree, assert_same};
use testutils::needs::present;

/// A manager of hooks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Manager {
    Husky,
    Lefthook,
    PreCommit,
    Prek,
}

fn folder() -> PathBuf {
    let folder = std::env::var_os("GIT_QUORUM_MANAGERS").map(PathBuf::from);
    present(folder, "hook managers in the folder GIT_QUORUM_MANAGERS")
}

/// Runs a test with a manager, once for each Git.
fn with(benches: Vec<Bench>, manager: Manager, test: fn(&Bench, Set)) {
    let folder = folder();
    for bench in benches {
        let set = Set {
            manager,
            folder: folder.clone(),
        };
        set.configure(&bench);
        test(&bench, set);
    }
}

/// A manager, and the directory of all managers.
struct Set {
    manager: Manager,
    folder: PathBuf,
}

impl Set {
    /// The name that the manager's hooks record.
    fn name(&self) -> &'static str {
        match self.manager {
            Husky => "husky",
            Lefthook => "lefthook",
            PreCommit => "pre-commit",
            Prek => "prek",
        }
    }

    /// Writes and commits the manager's settings. Its hooks record their name at a commit and at a
    /// push.
    fn configure(&self, bench: &Bench) {
        self.configure_with(bench, |when| {
            format!("echo {} {when} >> \"$RAN\"", self.name())
        });
    }

    /// The same, where `say` returns the command for an event.
    fn configure_with(&self, bench: &Bench, say: impl Fn(&str) -> String) {
        match self.manager {
            Husky => ["pre-commit", "pre-push"].iter().for_each(|when| {
                bench.put(format!(".husky/{when}"), &format!("{}\n", say(when)), 0o644)
            }),
            Lefthook => {
                let job = |when: &str| {
                    format!(
                        "{when}:\n  jobs:\n    - name: say\n      run: {}\n",
                        say(when)
                    )
                };
                bench.put(
                    "lefthook.yml",
                    &(job("pre-commit") + &job("pre-push")),
                    0o644,
                );
            }
            PreCommit | Prek => {
                let hook = |when: &str| {
                    format!(
                        "  - id: {when}\n    name: {when}\n    language: system\n    entry: sh -c '{}'\n    stages: [{when}]\n    always_run: true\n    pass_filenames: false\n",
                        say(when)
                    )
                };
                let text = format!(
                    "repos:\n- repo: local\n  hooks:\n{}{}",
                    hook("pre-commit"),
                    hook("pre-push")
                );
                bench.put(".pre-commit-config.yaml", &text, 0o644);
            }
        }
        bench.git(&["add", "."]);
        bench.git(&["commit", "-q", "-m", "hooks"]);
    }

    /// Runs the manager's own installation.
    fn install(&self, bench: &Bench) {
        let both = [
            "install",
            "--hook-type",
            "pre-commit",
            "--hook-type",
            "pre-push",
        ];
        let (program, args) = match self.manager {
            Husky => ("node_modules/.bin/husky", &[][..]),
            Lefthook => ("node_modules/.bin/lefthook", &["install"][..]),
            PreCommit => ("venv/bin/pre-commit", &both[..]),
            Prek => ("venv/bin/prek", &both[..]),
        };
        let run = bench.run(self.folder.join(program), args);
        assert_eq!(
            (run.code, self.manager == Husky && !run.out.is_empty()),
            (0, false),
            "{run:?}"
        );
    }

    fn runs(&self) -> Vec<String> {
        vec![
            format!("{} pre-commit", self.name()),
            format!("{} pre-push", self.name()),
        ]
    }

    fn assert_runs(&self, bench: &Bench) {
        assert_eq!(bench.work(), self.runs());
    }

    /// Checks that the manager's hooks and ours run, and that a second installation changes
    /// nothing.
    fn assert_both(&self, bench: &Bench) {
        self.assert_runs(bench);
        bench.assert_gated();
        let installed = tree(bench);
        assert_eq!(bench.install()["changes"], serde_json::json!([]));
        assert_same(&installed, &tree(bench));
    }
}

/// The tree without the file in which lefthook stores the time.
fn tree(bench: &Bench) -> Tree {
    let mut tree = bench.tree();
    tree.remove("info/lefthook.checksum");
    // Lefthook runs Git LFS wherever that is installed.
    tree.retain(|path, _| !std::path::Path::new(path).starts_with("lfs"));
    tree
}

/// The manager first, then ours. Then the manager again, as set-up scripts do, and ours again.
fn before(bench: &Bench, set: Set) {
    set.install(bench);
    set.assert_runs(bench);
    let alone = tree(bench);
    bench.install();
    set.assert_both(bench);
    bench.uninstall();
    assert_same(&alone, &tree(bench));
    set.assert_runs(bench);
    bench.assert_free();

    bench.install();
    set.install(bench);
    set.assert_runs(bench);
    bench.install();
    set.assert_both(bench);
    bench.uninstall();
    assert_same(&alone, &tree(bench));
    set.assert_runs(bench);
    bench.assert_free();
}

/// Ours first, then the manager. Then both again.
fn after(bench: &Bench, set: Set) {
    let nothing = tree(bench);
    set.install(bench);
    let alone = tree(bench);
    bench.restore(&nothing);

    bench.install();
    set.install(bench);
    set.assert_runs(bench);
    match set.manager {
        Husky | Lefthook if !bench.has_config_hooks => {
            assert!(
                bench.note().is_some(),
                "`status` must report that our hooks do not run"
            )
        }
        _ => bench.assert_gated(),
    }
    for _ in 0..2 {
        bench.install();
        set.assert_both(bench);
        set.install(bench);
        set.assert_runs(bench);
    }
    bench.uninstall();
    assert_same(&alone, &tree(bench));
    set.assert_runs(bench);
    bench.assert_free();
}

/// A plain hook first, then ours, then the manager. The manager decides what happens to a plain
/// hook.
fn between(bench: &Bench, set: Set) {
    bench.hook(".git/hooks/pre-push", "plain");
    let nothing = tree(bench);
    set.install(bench);
    let alone = tree(bench);
    let runs = bench.work();
    bench.restore(&nothing);

    bench.install();
    set.install(bench);
    bench.install();
    assert_eq!(bench.work(), runs);
    bench.assert_gated();
    bench.uninstall();
    assert_same(&alone, &tree(bench));
    assert_eq!(bench.work(), runs);
    bench.assert_free();
}

/// Here a hook is a link. With an older Git, `install` then uses a hook directory of its own, and
/// the manager writes its hooks into that directory.
fn into_ours(bench: &Bench, set: Set) {
    bench.put("scripts/hook", "#!/bin/sh\n", 0o755);
    bench.link("../../scripts/hook", ".git/hooks/reference-transaction");
    let nothing = tree(bench);
    set.install(bench);
    let alone = tree(bench);
    bench.restore(&nothing);
    for again in [true, false] {
        assert_eq!(bench.install()["manner"], "folder");
        set.install(bench);
        set.assert_runs(bench);
        if again {
            bench.install();
            set.assert_both(bench);
        }
        bench.uninstall();
        assert_same(&alone, &tree(bench));
        set.assert_runs(bench);
        bench.assert_free();
        bench.restore(&nothing);
    }
}

/// The manager runs a secret scanner before each push.
fn scanner(bench: &Bench, set: Set) {
    let scan = "#!/bin/sh\necho scan >>\"$RAN\"\n! git grep TOKEN= HEAD -- settings\n";
    bench.put("scan", scan, 0o755);
    set.configure_with(bench, |when| {
        if when == "pre-push" {
            "./scan"
        } else {
            "exit 0"
        }
        .to_owned()
    });
    bench.git(&["switch", "-qc", "work"]);
    set.install(bench);
    bench.install();
    let alice = bench.seat();
    let ledger = || bench.git(&["for-each-ref", "refs/quorum/"]);
    alice.sync();
    let before = ledger();

    alice.commit("settings", "TOKEN=1");
    let refusal = bench.no(1, "TRANSPORT", &["propose", "-m", "Settings"]);
    assert!(refusal.to_string().contains("TOKEN=1"), "{refusal}");
    assert_eq!(ledger(), before);
    // The secret is still in her working tree, and stops nothing else.
    bench.ok(&["ask", "secrets", "-m", "Where do they go?"]);

    bench.git(&["reset", "-q", "--hard", "HEAD~"]);
    alice.commit("settings", "none");
    bench.ok(&["propose", "-m", "Settings"]);
    let ran = std::fs::read_to_string(bench.path("ran")).unwrap();
    assert_eq!(ran, "scan\nscan\n");
}

macro_rules! tests {
    ($benches:expr; $($name:ident: $manager:ident, $test:ident;)*) => {
        $(#[test]
        #[ignore = "needs hook managers in GIT_QUORUM_MANAGERS"]
        fn $name() { with($benches, $manager, $test); })*
    };
}

tests! {
    Bench::all();
    husky_before_us: Husky, before;
    husky_after_us: Husky, after;
    husky_after_us_and_a_plain_hook: Husky, between;
    lefthook_before_us: Lefthook, before;
    lefthook_after_us: Lefthook, after;
    lefthook_after_us_and_a_plain_hook: Lefthook, between;
    pre_commit_before_us: PreCommit, before;
    pre_commit_after_us: PreCommit, after;
    pre_commit_after_us_and_a_plain_hook: PreCommit, between;
    prek_before_us: Prek, before;
    prek_after_us: Prek, after;
    prek_after_us_and_a_plain_hook: Prek, between;
    a_scanner_under_husky_stops_a_proposal: Husky, scanner;
    a_scanner_under_lefthook_stops_a_proposal: Lefthook, scanner;
    a_scanner_under_pre_commit_stops_a_proposal: PreCommit, scanner;
    a_scanner_under_prek_stops_a_proposal: Prek, scanner;
}

tests! {
    vec![Bench::older()];
    lefthook_into_our_directory: Lefthook, into_ours;
    prek_into_our_directory: Prek, into_ours;
}
