//! Each daily command gives the right answer, or soon names the damaged file and its cure. The gate
//! lets nothing in.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use testutils::formats::Formats;
use testutils::world::{Run, Seat, Team, World, id, write_program};

use super::{Case, Harm, one_of_each_kind, try_cases};

/// Commands whose output must stay the same. `verify` is last, because the others would show whether
/// its fetch has succeeded.
const READERS: [&str; 4] = ["log", "why loose:1", "diff $OPEN", "verify"];

/// Commands of Alice that must succeed.
const WRITERS: [&str; 4] = ["sync", "status", "approve $OPEN -m Fine", "propose -m Mine"];

/// The exit status of `timeout`.
const TIMED_OUT: i32 = 124;

/// A team with a gate and hooks, packed and loose files, a snapshot, and an open change of Bob.
struct Scene {
    team: Team,
    alice: Seat,
    /// Runs scripts above all repositories.
    top: Seat,
}

impl Scene {
    fn new() -> Self {
        let team = Team::new(&["alice", "bob"]);
        let top = team.seats[0].at(team.world.path(""));
        top.works("git --git-dir=server.git quorum install --server");
        top.works("rm alice/.git/hooks/* && git -C alice quorum install");
        for title in ["one", "two", "three"] {
            team.decide(title);
        }
        top.works("git --git-dir=server.git gc -q && git -C alice gc -q");
        team.decide("loose");
        let open = team.seats[1].propose("open");
        let alice = team.seats[0].with("OPEN", &open);
        alice.works("git switch -q main && git pull -q && git quorum sync && git switch -qc work");
        alice.commit("mine", "mine");
        team.seats[1].ok(&["comment", &open, "-m", "Alice has not fetched this."]);
        top.works("mkdir intact && cp -a alice state-alice server.git intact");
        Self { team, alice, top }
    }

    fn damage(&self, case: &Case) {
        self.top
            .works("rm -rf alice state-alice server.git && cp -a intact/* .");
        case.apply();
    }

    /// Returns a file of each kind in a repository, with loose objects of each kind.
    fn files(&self, git_dir: &Path) -> Vec<PathBuf> {
        let lane = self.team.ledger_ref("lane/alice");
        let names = [
            "--git-dir=.",
            "rev-parse",
            "main",
            "main^{tree}",
            "main:loose",
            &lane,
        ];
        let mut files = one_of_each_kind(git_dir);
        files.retain(|it| !it.starts_with(git_dir.join("logs/refs")));
        for id in self.team.world.git(git_dir, &names).lines() {
            files.push(loose_object(git_dir, id));
        }
        files
    }

    /// Runs a command in Alice's clone. `git` may have options. An error after more than ten seconds
    /// counts as a timeout. Success may take longer, because `doctor` then tries many pushes.
    fn run(&self, git: &str, command: &str) -> Run {
        let started = Instant::now();
        let mut run = self
            .alice
            .sh(&format!("timeout -k 1 60 {git} quorum {command}"));
        if run.code != 0 && started.elapsed() > Duration::from_secs(10) {
            run.code = TIMED_OUT;
        }
        run
    }

    fn answers(&self, git: &str) -> [String; 4] {
        READERS.map(|command| {
            let run = self.run(git, command);
            assert_eq!(run.code, 0, "{command}: {run:?}");
            run.out
        })
    }

    fn check_readers(&self, git: &str, answers: &[String], case: &Case) -> Result<(), String> {
        for (command, answer) in READERS.iter().zip(answers) {
            let run = self.run(git, command);
            if run.code != 0 || run.out != *answer {
                check_error(command, &run, case)?;
            }
        }
        Ok(())
    }

    /// Runs the cure that `doctor` prints, if that is a whole command. Then all must be well.
    fn check_cure(&self, git: &str, intact: &str, case: &Case) -> Result<(), String> {
        let run = self.run(git, "doctor");
        if run.code == 0 {
            return Ok(());
        }
        check_error("doctor", &run, case)?;
        let text = run.out + &run.err;
        let starts = [": mv ", ": rm ", ": echo "];
        let Some(start) = starts.iter().filter_map(|it| text.find(it)).min() else {
            return Ok(());
        };
        let cure = text[start + 2..].lines().next().unwrap();
        let filled = cure
            .replace("INTACT", intact)
            .replace("BRANCH", "main")
            .replace(
                "COMMIT",
                &format!("$(git --git-dir={intact} rev-parse main)"),
            );
        let cured = self.alice.sh(&format!(
            "{filled} && git quorum sync && {git} quorum verify"
        ));
        if cured.code != 0 {
            return Err(format!("{cure} does not help: {cured:?}"));
        }
        Ok(())
    }
}

fn loose_object(git_dir: &Path, id: &str) -> PathBuf {
    git_dir.join(format!("objects/{}/{}", &id[..2], &id[2..]))
}

/// Judges a command that has not given the right answer.
fn check_error(command: &str, run: &Run, case: &Case) -> Result<(), String> {
    let text = format!("{}{}", run.out, run.err);
    let has_cure = ["hint: ", "next: "].iter().any(|it| text.contains(it));
    let is_clear = run.code != 0 && text.contains(case.name()) && has_cure;
    // Nothing tells these from a repository with fewer refs or settings.
    let is_rollback = matches!(
        (case.name(), case.harm),
        ("packed-refs" | "config", Harm::Empty)
            | ("config" | "hooks.config" | "HEAD", Harm::Cut(_))
    );
    // `timeout` and a panic exit with more than 100, and Git with 128 before it starts our program.
    let has_ended = run.code < 100 || run.code == 128;
    if has_ended && (is_clear || is_rollback) {
        return Ok(());
    }
    Err(format!("{command}: {run:?}"))
}

#[test]
fn damage_in_a_clone_is_harmless_or_named() {
    let scene = Scene::new();
    let mut files = scene.files(&scene.alice.dir.join(".git"));
    files.extend(one_of_each_kind(&scene.alice.state));
    let answers = scene.answers("git");
    try_cases(files, 6, |case| {
        scene.damage(case);
        scene.check_readers("git", &answers, case)?;
        for command in WRITERS {
            let run = scene.run("git", command);
            if run.code != 0 {
                check_error(command, &run, case)?;
            }
        }
        scene.check_cure("git", "../intact/alice/.git", case)
    });
}

#[test]
fn verify_does_not_succeed_if_its_fetch_has_left_out_a_ref() {
    let scene = Scene::new();
    let ledger = scene.alice.git(&["config", "quorum.ledger"]);
    let hook = scene.alice.dir.join(".git/hooks/reference-transaction");
    write_program(&hook, "#!/bin/sh\n! grep -q lane/bob\n");
    for options in ["", "--wait 0", &format!("--genesis {ledger}")] {
        let run = scene.run("git", &format!("verify {options}"));
        assert!(run.code == 1 && run.out.contains("STALE"), "{run:?}");
    }

    // One fetch tries twice, so only a later fetch brings the lane.
    let refuses_three_times = r#"#!/bin/sh
        grep -q lane/bob && [ "$1" = prepared ] || exit 0
        echo >>"$0.calls"
        [ "$(wc -l <"$0.calls")" -gt 3 ]
    "#;
    write_program(&hook, refuses_three_times);
    let run = scene.run("git", &format!("verify --wait 50 --genesis {ledger}"));
    assert_eq!(run.code, 0, "{run:?}");
}

#[test]
fn verify_does_not_succeed_if_the_remote_has_lost_the_ledger() {
    let team = Team::new(&["alice", "bob"]);
    team.decide("one");
    let alice = &team.seats[0];
    let ledger = alice.git(&["config", "quorum.ledger"]);
    let server = alice.at(team.world.path("server.git"));
    server.works(
        "git for-each-ref --format='delete %(refname)' refs/quorum | git update-ref --stdin",
    );
    for wait in [&[][..], &["--wait", "0"]] {
        let run = alice.run(&[&["verify", "--genesis", &ledger], wait].concat());
        assert!(run.code == 1 && run.out.contains("STALE"), "{run:?}");
    }
}

#[test]
fn damage_on_a_server_is_harmless_or_named_and_lets_nothing_in() {
    let scene = Scene::new();
    let git = "git --git-dir=../server.git";
    let files = scene.files(&scene.team.server);
    let answers = scene.answers(git);
    let lane = scene.team.ledger_ref("lane/alice");
    try_cases(files, 6, |case| {
        scene.damage(case);
        scene.check_readers(git, &answers, case)?;
        for refspecs in [
            "HEAD:refs/heads/main HEAD:refs/heads/side",
            &format!("HEAD:{lane}"),
        ] {
            let push =
                format!("timeout -k 1 10 git push -f --no-verify --porcelain origin {refspecs}");
            let run = scene.alice.sh(&push);
            if !matches!(run.code, 1 | 128) || run.out.lines().any(is_guarded_move) {
                return Err(format!("{push}: {run:?}"));
            }
        }
        let honest = scene.run("git", "approve $OPEN -m Fine");
        if honest.code != 0 {
            // Git may give up before it starts the gate. Then the operator must find the cause.
            check_error("approve", &honest, case)
                .or_else(|_| check_error("doctor", &scene.run(git, "doctor"), case))?;
        }
        scene.check_cure(git, "../intact/server.git", case)
    });
}

fn is_guarded_move(line: &str) -> bool {
    line.contains("\tHEAD:") && !line.starts_with('!') && !line.contains("side")
}

#[test]
fn a_server_that_has_lost_the_end_of_its_settings_refuses_an_undecided_ref_beside_another() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    alice.works("export GIT_DIR=../server.git && git quorum install --server && git config --remove-section receive");
    let commit = alice.commit("mine", "mine");
    let run = alice.sh("git push origin HEAD:main HEAD:refs/heads/side");
    assert!(run.err.contains("receive.procReceiveRefs"), "{run:?}");
    assert_ne!(team.world.git(&team.server, &["rev-parse", "main"]), commit);
}

fn cut_off(file: PathBuf) -> Case {
    let case = Case {
        file,
        harm: Harm::Cut(50),
    };
    case.apply();
    case
}

/// Leaves a stale lock for a file of the server.
fn lock(team: &Team, name: &str) {
    let case = Case {
        file: team.server.join(name),
        harm: Harm::Lock,
    };
    case.apply();
}

/// Returns a team with a gate, and with refs in files. Alice's branch is decided and has not landed.
fn before_a_landing() -> Team {
    let world = World::in_formats(Formats::chosen().with_files());
    let team = Team::within(world, &["alice", "bob"], 2);
    let alice = &team.seats[0];
    alice.git(&["switch", "-qc", "work"]);
    alice.commit("mine", "mine");
    let change = id(&alice.ok(&["propose", "-m", "Mine"]));
    team.seats[1].approve(&change);
    team.settle(&change);
    alice.works("git --git-dir=../server.git quorum install --server");
    team
}

#[test]
fn a_stale_lock_on_the_server_ends_the_wait_for_a_landing() {
    let team = before_a_landing();
    let alice = &team.seats[0];
    lock(&team, "refs/heads/main");
    let failure = alice.no(4, "BUSY", &["propose", "--wait"]).to_string();
    assert!(failure.contains("is decided, but cannot land"), "{failure}");
    assert!(failure.contains("main.lock"), "{failure}");
    alice.works("rm ../server.git/refs/heads/main.lock && git quorum propose --wait");
}

#[test]
fn a_damaged_tree_on_the_server_ends_the_wait_and_is_not_blamed_on_the_proposal() {
    let team = before_a_landing();
    let alice = &team.seats[0];
    let tree = alice.git(&["rev-parse", "HEAD^{tree}"]);
    let case = cut_off(loose_object(&team.server, &tree));
    let failure = alice.no(6, "REFUSED", &["propose", "--wait"]).to_string();
    assert!(failure.contains("GATE_UNAVAILABLE"), "{failure}");
    assert!(failure.contains(case.name()), "{failure}");
}

#[test]
fn the_doctor_tries_no_push_behind_a_stale_lock_and_so_leaves_no_ref() {
    let team = before_a_landing();
    let server = team.seats[0].at(team.server.clone());
    let refs = server.works("git --git-dir=. pack-refs --all && git --git-dir=. show-ref");
    lock(&team, "packed-refs");
    let run = server.sh("git --git-dir=. quorum doctor");
    assert!(run.out.contains("packed-refs.lock"), "{run:?}");
    assert!(run.out.contains("no push was tried"), "{run:?}");
    assert_eq!(server.works("git --git-dir=. show-ref"), refs);
}

#[test]
fn a_cut_off_commit_is_not_taken_for_an_unknown_name() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let commit = alice.commit("mine", "mine");
    let case = cut_off(loose_object(&alice.dir.join(".git"), &commit));
    for args in [["propose", "--wait"], ["propose", "-mMine"]] {
        let failure = alice.no(1, "IO", &args);
        assert!(
            failure["message"].to_string().contains(case.name()),
            "{failure}"
        );
    }
}

#[test]
fn a_damaged_file_of_a_landed_change_is_named_and_casts_no_doubt_on_its_decision() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    team.decide("landed");
    let open = team.seats[1].propose("open");
    alice.works("git quorum sync && rm -rf .git/quorum/compared-*");
    let blob = alice.git(&["rev-parse", "origin/main:landed"]);
    let file = loose_object(&alice.dir.join(".git"), &blob);
    let intact = std::fs::read(&file).unwrap();
    let case = cut_off(file);
    for command in ["show", "diff"] {
        let failure = alice.no(1, "GIT", &[command, &open]).to_string();
        assert!(failure.contains(case.name()), "{failure}");
    }

    std::fs::write(&case.file, intact).unwrap();
    let view = alice.works(&format!("git quorum show {open}"));
    assert!(!view.contains("NOT COMPARED"), "{view}");
}

#[test]
fn damage_in_a_borrowed_store_is_named_and_cured() {
    let scene = Scene::new();
    // Alice borrows all objects through a second store, which also borrows from her.
    scene.top.works(
        "cp -a alice/.git lender.git && rm -rf alice/.git/objects/?? alice/.git/objects/pack/* &&
         mkdir -p between/info && echo \"$PWD/between\" >alice/.git/objects/info/alternates &&
         printf '../lender.git/objects\\n../alice/.git/objects\\n' >between/info/alternates",
    );
    let lender = scene.team.world.path("lender.git");
    let tree = scene.alice.git(&["rev-parse", "main^{tree}"]);
    let mut files = vec![loose_object(&lender, &tree)];
    files.extend(one_of_each_kind(&lender.join("objects/pack")));
    files.retain(|file| {
        file.extension()
            .is_none_or(|it| it == "pack" || it == "idx")
    });
    scene.top.works("cp -a lender.git intact");
    for file in files {
        scene
            .top
            .works("rm -rf lender.git && cp -a intact/lender.git .");
        let case = cut_off(file);
        check_error("doctor", &scene.run("git", "doctor"), &case).unwrap();
        scene
            .check_cure("git", "../intact/alice/.git", &case)
            .unwrap();
    }
}
