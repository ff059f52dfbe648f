//! A clone with the hooks, and what a test does in it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::Arc;

use crate::needs;
use crate::world::{Seat, Team, World};

pub const MAIN: &str = "refs/heads/main";

/// A version of Git for a test.
pub struct Git {
    path: String,
}

impl Git {
    /// The Git on the `PATH`.
    pub fn stock() -> Git {
        Git {
            path: std::env::var("PATH").unwrap(),
        }
    }

    /// The Git that `GIT_QUORUM_NEWER_GIT` names.
    pub fn newer() -> Git {
        let directory = needs::newer_git();
        Git {
            path: format!("{directory}:{}", Git::stock().path),
        }
    }

    pub fn world(&self) -> Arc<World> {
        World::with_path(self.path.clone())
    }

    /// A team of one member, who decides alone.
    pub fn team(&self) -> Team {
        Team::within(self.world(), &["alice"], 1)
    }

    /// A team of four, in which one member cannot decide alone.
    pub fn team_of_four(&self) -> Team {
        Team::within(self.world(), &["alice", "bob", "carol", "dave"], 1)
    }
}

/// Whether this Git shows symbolic refs to hooks (2.46 and newer).
pub fn shows_symbolic(team: &Team) -> bool {
    let version = team.world.git(&team.server, &["version"]);
    let mut numbers = version
        .trim_start_matches("git version ")
        .split('.')
        .map(|n| n.parse::<u32>().unwrap_or(0));
    (numbers.next(), numbers.next()) >= (Some(2), Some(46))
}

/// Installs the hooks in a clone that has joined. `chained` has the hooks of other programs, by
/// name.
pub fn install(seat: &Seat, chained: &BTreeMap<&str, PathBuf>) {
    install_program(seat, Path::new(env!("CARGO_BIN_EXE_git-quorum")), chained);
}

/// The same, with another program in the place of git-quorum.
pub fn install_program(seat: &Seat, program: &Path, chained: &BTreeMap<&str, PathBuf>) {
    let common =
        PathBuf::from(seat.git(&["rev-parse", "--path-format=absolute", "--git-common-dir"]));
    for (name, script) in [
        (
            "reference-transaction",
            include_str!("../../hooks/reference-transaction"),
        ),
        (
            "pre-merge-commit",
            include_str!("../../hooks/pre-merge-commit"),
        ),
        ("pre-push", include_str!("../../hooks/pre-push")),
    ] {
        let next = chained
            .get(name)
            .map(|path| path.display().to_string())
            .unwrap_or_default();
        let text = script
            .replace("@GIT_QUORUM@", &format!("'{}'", program.display()))
            .replace("@EARLIER@", "''")
            .replace("@UMASK@", "''");
        let hook = common.join("hooks").join(name);
        std::fs::write(&hook, text.replace("@CHAINED@", &format!("'{next}'"))).unwrap();
        executable(&hook, true);
    }
    let ledger = seat.git(&["config", "quorum.ledger"]);
    let lanes = format!("refs/quorum/{}", &ledger[..16]);
    let refspec = format!("+{lanes}/lane/*:{lanes}/incoming/origin/lane/*");
    seat.git(&["config", "--add", "remote.origin.fetch", &refspec]);
    std::fs::create_dir_all(common.join("quorum")).unwrap();
    std::fs::write(common.join("quorum/protected"), format!("{MAIN}\n")).unwrap();
}

pub fn executable(path: &Path, on: bool) {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::set_permissions(
        path,
        std::fs::Permissions::from_mode(if on { 0o755 } else { 0o644 }),
    )
    .unwrap();
}

/// A clone of an observer, with the hooks.
pub fn observer(team: &Team, name: &str) -> Seat {
    let seat = team.world.seat(name, team.server.to_str().unwrap());
    seat.ok(&["join"]);
    install(&seat, &BTreeMap::new());
    seat
}

/// The result of a command.
#[derive(Debug)]
pub struct Ran {
    pub ok: bool,
    pub text: String,
}

impl From<Output> for Ran {
    fn from(output: Output) -> Ran {
        let text = [output.stdout, output.stderr].concat();
        Ran {
            ok: output.status.success(),
            text: String::from_utf8_lossy(&text).into_owned(),
        }
    }
}

impl Seat {
    /// Runs git, which may fail.
    pub fn try_git(&self, args: &[&str]) -> Ran {
        let mut command = self.world.command("git", &self.dir);
        command
            .env("GIT_EDITOR", "true")
            .envs(self.env.iter().cloned());
        command.args(args).output().unwrap().into()
    }

    /// What the program answers when the `reference-transaction` hook passes it these lines.
    pub fn asked(&self, lines: &str) -> Ran {
        let file = self.world.path("lines");
        std::fs::write(&file, lines).unwrap();
        let mut command = self
            .world
            .command(env!("CARGO_BIN_EXE_git-quorum"), &self.dir);
        command
            .args(["hook", "reference-transaction", "prepared"])
            .stdin(std::fs::File::open(&file).unwrap());
        command.output().unwrap().into()
    }

    /// All refs, and the branch of HEAD.
    pub fn refs(&self) -> String {
        let head = self
            .try_git(&["rev-parse", "--symbolic-full-name", "HEAD"])
            .text;
        let listed = self.git(&[
            "for-each-ref",
            "--format=%(refname) %(objectname) %(symref)",
        ]);
        // Lanes are left out, because a refused fetch can still update them.
        listed
            .lines()
            .filter(|line| !line.starts_with("refs/quorum/"))
            .map(|line| format!("{line}\n"))
            .collect::<String>()
            + &head
    }

    /// Runs git, which must fail with these words. All refs must stay the same, and the repository
    /// must stay intact. `mend` is the command that Git suggests to clean up.
    pub fn refused(&self, args: &[&str], says: &[&str], mend: &[&str]) -> String {
        let before = self.refs();
        let ran = self.try_git(args);
        for words in says {
            assert!(
                ran.text.contains(words),
                "{args:?}: {words:?} is not in: {}",
                ran.text
            );
        }
        assert!(!ran.ok, "{args:?} went through: {}", ran.text);
        if !mend.is_empty() {
            self.git(mend);
        }
        assert_eq!(self.refs(), before, "{args:?}: {}", ran.text);
        assert_eq!(
            self.git(&["status", "--porcelain", "--untracked-files=no"]),
            "",
            "{args:?}"
        );
        self.git(&["fsck", "--no-progress", "--no-dangling"]);
        ran.text
    }

    /// The same machine in another directory.
    pub fn at_dir(&self, name: &str) -> Seat {
        self.at(self.world.path(name))
    }

    pub fn value(&self, name: &str) -> String {
        self.git(&["rev-parse", "--verify", name])
    }
}
