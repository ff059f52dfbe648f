//! Each daily command gives the right answer, or soon names the damaged file and its cure. The gate
//! lets nothing in.

use std::path::{Path, PathBuf};

use testutils::world::{Run, Seat, Team};

use super::{Case, Harm, one_of_each_kind, try_cases};

/// Commands whose output must stay the same.
const READERS: [&str; 4] = ["verify", "log", "why loose:1", "diff $OPEN"];

/// Commands of Alice that must succeed.
const WRITERS: [&str; 4] = ["sync", "status", "approve $OPEN -m Fine", "propose -m Mine"];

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
            files.push(git_dir.join(format!("objects/{}/{}", &id[..2], &id[2..])));
        }
        files
    }

    /// Runs a command in Alice's clone. `git` may have options.
    fn run(&self, git: &str, command: &str) -> Run {
        // `doctor` makes many pushes, which a busy machine slows down.
        let seconds = if command == "doctor" { 30 } else { 10 };
        self.alice
            .sh(&format!("timeout -k 1 {seconds} {git} quorum {command}"))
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
