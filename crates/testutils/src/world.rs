//! Simulated machines for end-to-end tests: servers, clones and members, isolated from the user's
//! own settings. Runs the real program, and checks what every run promises.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Weak};

use git_quorum_core::id::{EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{Payload, Statement, encode};
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_repository::store::{Loaded, Trust, find_ledgers, load};
use serde_json::Value;

use crate::lab;
use crate::test_dir::TestDir;

pub mod template;

use crate::formats::Formats;

/// A directory for machines and servers, with settings that isolate them from the user's.
pub struct World {
    dir: TestDir,
    path: String,
    formats: Formats,
}

/// The result of a run of the program.
#[derive(Debug)]
pub struct Run {
    pub code: i32,
    pub out: String,
    pub err: String,
}

/// A clone on a machine: a working tree, and the sign state of the machine.
#[derive(Clone)]
pub struct Seat {
    pub world: Arc<World>,
    pub dir: PathBuf,
    pub state: PathBuf,
    pub env: Vec<(String, String)>,
}

/// A ledger on a server, and a seat for each member.
pub struct Team {
    pub world: Arc<World>,
    pub server: PathBuf,
    pub seats: Vec<Seat>,
}

/// Returns the arguments with which `script` runs a line at a terminal, and passes on its status.
pub fn script_args(line: &str) -> Vec<&str> {
    if cfg!(target_os = "linux") {
        vec!["-qec", line, "/dev/null"]
    } else {
        vec!["-q", "/dev/null", "/bin/sh", "-c", line]
    }
}

impl World {
    pub fn new() -> Arc<World> {
        World::in_formats(Formats::chosen())
    }

    /// Creates a world whose new repositories have these formats.
    pub fn in_formats(formats: Formats) -> Arc<World> {
        World::made(std::env::var("PATH").unwrap(), formats)
    }

    /// Creates a world that looks for programs in these directories.
    pub fn with_path(path: String) -> Arc<World> {
        World::made(path, Formats::chosen())
    }

    /// Creates a world in a new directory with exactly this path.
    pub fn at(dir: &Path) -> Arc<World> {
        let dir = TestDir::at(dir);
        World::made_in(dir, std::env::var("PATH").unwrap(), Formats::chosen())
    }

    fn made(path: String, formats: Formats) -> Arc<World> {
        let dir = TestDir::new();
        World::made_in(dir, path, formats)
    }

    fn made_in(dir: TestDir, path: String, formats: Formats) -> Arc<World> {
        let world = World {
            dir,
            path: formats.path(path),
            formats,
        };
        for directory in ["home", "keys", "template/hooks"] {
            std::fs::create_dir_all(world.path(directory)).unwrap();
        }
        let config = "[user]\nname = Test\nemail = test@example.org\n[init]\ndefaultBranch = main\n[advice]\ndetachedHead = false\n";
        // Git would start a process after each commit and push, only to find nothing to tidy up.
        let housekeeping =
            "[gc]\nauto = 0\n[maintenance]\nauto = false\n[receive]\nautogc = false\n";
        // Stories must take the same course on every kernel, and their tests signal through files,
        // so a trial would disturb them. `fixtures::confinement::by_default` takes the first back.
        let unconfined = "[quorum]\nunconfined = true\nskipTrial = true\n";
        std::fs::write(
            world.path("gitconfig"),
            [config, housekeeping, unconfined, formats.settings()].concat(),
        )
        .unwrap();
        // Every server counts the pushes that it accepts. This hook runs very often, so it starts no
        // further process.
        world.script(
            "template/hooks/post-receive",
            "while read -r _; do :; done; echo push >> accepted",
        );
        Arc::new(world)
    }

    /// Returns the object format of the repositories of this world.
    pub fn format(&self) -> ObjectFormat {
        self.formats.objects
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Writes an executable shell script.
    pub fn script(&self, path: impl AsRef<Path>, body: &str) {
        write_program(&self.dir.path().join(path), format!("#!/bin/sh\n{body}\n"));
    }

    /// Returns the environment of all machines. It has nothing of the user's but the places of
    /// programs.
    pub fn env(&self) -> Vec<(String, String)> {
        let text = |path: PathBuf| path.to_str().unwrap().to_owned();
        let pairs = [
            ("PATH", self.path.clone()),
            ("HOME", text(self.path("home"))),
            ("GIT_CONFIG_GLOBAL", text(self.path("gitconfig"))),
            ("GIT_CONFIG_NOSYSTEM", "1".to_owned()),
            ("GIT_TEMPLATE_DIR", text(self.path("template"))),
            ("LC_ALL", "C".to_owned()),
        ];
        pairs
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .chain(self.formats.git_defaults())
            .collect()
    }

    /// Returns the `PATH` of this world with the directory of this program before it, as after an
    /// installation.
    pub fn path_with_program(&self) -> String {
        let program = Path::new(crate::program());
        format!("{}:{}", program.parent().unwrap().display(), self.path)
    }

    /// Returns a command in this world, without a terminal.
    pub fn command(&self, program: impl AsRef<std::ffi::OsStr>, dir: &Path) -> Command {
        let mut command = Command::new(program);
        command
            .env_clear()
            .envs(self.env())
            .envs(self.formats.naming(dir))
            .current_dir(dir)
            .stdin(Stdio::null());
        command
    }

    /// Runs plain git, which must succeed, and returns its output.
    pub fn git(&self, dir: &Path, args: &[&str]) -> String {
        let output = self
            .command(find_program("git", &self.path), dir)
            .env("TZ", time_zone_of(dir))
            .args(args)
            .output()
            .unwrap();
        let err = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success(),
            "git {args:?} in {}: {err}",
            dir.display()
        );
        String::from_utf8_lossy(&output.stdout)
            .trim_end()
            .to_owned()
    }

    /// Runs plain git with bytes as standard input.
    pub fn git_with(&self, dir: &Path, args: &[&str], input: &[u8]) -> String {
        use std::io::Write as _;
        let mut command = self.command(find_program("git", &self.path), dir);
        let piped = command
            .args(args)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut child = piped.spawn().unwrap();
        child.stdin.take().unwrap().write_all(input).unwrap();
        let output = child.wait_with_output().unwrap();
        assert!(output.status.success(), "git {args:?}");
        String::from_utf8(output.stdout)
            .unwrap()
            .trim_end()
            .to_owned()
    }

    /// Creates a bare repository that counts the pushes it accepts.
    pub fn server(&self, name: &str) -> PathBuf {
        self.git(self.dir.path(), &["init", "-q", "--bare", name]);
        self.path(name)
    }

    /// Writes the key files of a member, whose key is the same as in the lab. Returns the path of
    /// the private key.
    pub fn key(&self, member: &str) -> PathBuf {
        let path = self.path("keys").join(member);
        if !path.exists() {
            write_key(&path, lab::signing_key(member).as_bytes());
        }
        path
    }

    /// Creates a clone on a machine of its own.
    pub fn seat(self: &Arc<World>, name: &str, url: &str) -> Seat {
        self.git(self.dir.path(), &["clone", "-q", url, name]);
        self.existing_seat(name)
    }

    pub(crate) fn existing_seat(self: &Arc<World>, name: &str) -> Seat {
        Seat {
            world: self.clone(),
            dir: self.path(name),
            state: self.path(&format!("state-{name}")),
            env: vec![],
        }
    }

    /// Returns how many pushes a server has accepted.
    pub fn accepted(&self, server: &Path) -> usize {
        lines(&server.join("accepted"))
    }

    /// Opens a repository in this world.
    pub fn open(&self, git_dir: &Path) -> Repo {
        let env = self
            .env()
            .into_iter()
            .map(|(name, value)| (name.into(), value.into()));
        Repo::open_with(git_dir, Environment::scrubbed(env)).unwrap()
    }

    /// Loads the lanes of the server.
    pub fn load(&self, git_dir: &Path) -> Loaded {
        let repo = self.open(git_dir);
        let ledger = find_ledgers(&repo).unwrap()[0];
        load(&repo, ledger, Trust::Nothing).unwrap()
    }

    /// Returns the last entry of a member on the server.
    pub fn tip(&self, server: &Path, member: &str) -> EntryId {
        let loaded = self.load(server);
        let dag = loaded.tally.dag();
        dag.entry(dag.tips(&lab::name(member))[0]).id
    }

    /// Stores an entry of a member in a server, whatever the member's own program knows. Without
    /// parents, the entry builds on the tip of the member's lane. Moves no ref.
    pub fn forge(
        &self,
        server: &Path,
        member: &str,
        parents: &[EntryId],
        said: Vec<Statement>,
    ) -> (EntryId, Oid) {
        let charter = self.load(server).tally.charter_in_force();
        self.forge_under(server, member, charter, parents, said)
    }

    /// Stores an entry of a member in a server, as [`Self::forge`] does, under this charter.
    pub fn forge_under(
        &self,
        server: &Path,
        member: &str,
        charter: EntryId,
        parents: &[EntryId],
        said: Vec<Statement>,
    ) -> (EntryId, Oid) {
        let loaded = self.load(server);
        let dag = loaded.tally.dag();
        let tip = dag
            .tips(&lab::name(member))
            .first()
            .map_or(dag.ledger(), |tip| dag.entry(*tip).id);
        let parents = if parents.is_empty() {
            vec![tip]
        } else {
            parents.to_vec()
        };
        let entries: Vec<_> = parents
            .iter()
            .map(|p| dag.entry(dag.find(*p).unwrap()))
            .collect();
        let own = entries
            .iter()
            .filter(|e| e.member.as_str() == member)
            .map(|e| e.seq)
            .max();
        let payload = Payload {
            charter,
            ledger: dag.ledger(),
            member: lab::name(member),
            parents,
            seq: own.unwrap_or(0) + 1,
            statements: said,
            v: dag.version(charter).number,
        };
        let oids: Vec<_> = entries.iter().map(|e| e.oid).collect();
        let unsigned = encode(&payload, &oids, 1_700_000_000).unwrap();
        let oid = self.store(server, "commit", &lab::sign(&unsigned, member));
        (unsigned.id, oid.parse().unwrap())
    }

    /// Stores an object in a repository, even if it is malformed.
    pub fn store(&self, git_dir: &Path, kind: &str, raw: &[u8]) -> String {
        self.git_with(
            git_dir,
            &["hash-object", "--literally", "-t", kind, "-w", "--stdin"],
            raw,
        )
    }
}

/// Looks a program up in a value of `PATH`.
///
/// With a bare name and another environment, `Command` forks the whole test process. With a path,
/// it uses `posix_spawn`, which copies no memory.
pub fn find_program(name: &str, path: &str) -> PathBuf {
    std::env::split_paths(path)
        .map(|directory| directory.join(name))
        .find(|file| file.is_file())
        .unwrap_or_else(|| panic!("{name} is not in {path}"))
}

/// Writes an OpenSSH key pair.
pub fn write_key(path: &Path, seed: &[u8; 32]) {
    use std::os::unix::fs::PermissionsExt as _;
    let key = ssh_key::PrivateKey::from(ssh_key::private::Ed25519Keypair::from_seed(seed));
    std::fs::write(
        path,
        key.to_openssh(ssh_key::LineEnding::LF).unwrap().as_bytes(),
    )
    .unwrap();
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o600)).unwrap();
    std::fs::write(
        path.with_extension("pub"),
        key.public_key().to_openssh().unwrap(),
    )
    .unwrap();
}

fn lines(path: &Path) -> usize {
    std::fs::read_to_string(path).map_or(0, |text| text.lines().count())
}

impl Seat {
    /// Returns a seat in another clone: on the same machine, or with the same key on another
    /// machine.
    pub fn elsewhere(&self, name: &str, url: &Path, same_machine: bool) -> Seat {
        let seat = self.world.seat(name, url.to_str().unwrap());
        if same_machine {
            Seat {
                state: self.state.clone(),
                ..seat
            }
        } else {
            seat
        }
    }

    /// Returns the same seat with an environment variable.
    pub fn with(&self, name: &str, value: &str) -> Seat {
        let mut seat = self.clone();
        seat.env.push((name.to_owned(), value.to_owned()));
        seat
    }

    /// Returns the same seat with shorter deadlines, for commands that wait for a frozen process.
    pub fn in_haste(&self) -> Seat {
        self.with("GIT_QUORUM_FAULT", "haste")
    }

    /// Returns the same seat in another directory.
    pub fn at(&self, dir: PathBuf) -> Seat {
        Seat {
            dir,
            ..self.clone()
        }
    }

    /// Runs the program, and checks what every run promises.
    pub fn run(&self, args: &[&str]) -> Run {
        let mut command = self.world.command(crate::program(), &self.dir);
        command
            .env("GIT_QUORUM_STATE", &self.state)
            .envs(self.env.iter().cloned());
        let output = command.args(args).output().unwrap();
        let run = Run {
            code: output.status.code().unwrap_or(-1),
            out: String::from_utf8(output.stdout).unwrap(),
            err: String::from_utf8(output.stderr).unwrap(),
        };
        assert!(
            run.code >= 0 && run.code != 101 && !run.err.contains("panicked"),
            "{args:?}: {run:?}"
        );
        assert_clean(&run.out);
        assert_clean(&run.err);
        crate::advice::assert_commands_parse(&run);
        run
    }

    fn envelope(&self, args: &[&str]) -> (Run, Value) {
        let mut all = args.to_vec();
        // What follows `--` belongs to another program.
        let end = args.iter().position(|arg| *arg == "--");
        all.insert(end.unwrap_or(args.len()), "--json");
        let run = self.run(&all);
        assert_eq!(
            run.out.lines().count(),
            1,
            "{args:?}: one envelope on one line: {run:?}"
        );
        let envelope: Value = serde_json::from_str(&run.out).unwrap();
        assert_eq!(envelope["ok"], run.code == 0, "{args:?}: {run:?}");
        (run, envelope)
    }

    /// Runs a command that must succeed. Returns its data.
    pub fn ok(&self, args: &[&str]) -> Value {
        let (run, mut envelope) = self.envelope(args);
        assert_eq!(
            run.code,
            0,
            "{args:?} in {}: {envelope}",
            self.dir.display()
        );
        assert!(envelope["command"].is_string());
        envelope["data"].take()
    }

    /// Runs a command that must succeed. Returns its data and its notes.
    pub fn noted(&self, args: &[&str]) -> (Value, String) {
        let (run, mut envelope) = self.envelope(args);
        assert_eq!(run.code, 0, "{args:?}: {envelope}");
        (envelope["data"].take(), run.err)
    }

    /// Runs a command that must fail with this status and code, and must say what to do next.
    /// Returns the envelope.
    pub fn no(&self, exit: i32, code: &str, args: &[&str]) -> Value {
        let (run, envelope) = self.envelope(args);
        assert_eq!(
            (run.code, envelope["code"].as_str().unwrap_or("no code")),
            (exit, code),
            "{args:?}: {envelope}"
        );
        let long = |field: &str| envelope[field].as_str().is_some_and(|text| text.len() > 8);
        assert!(
            long("message") && long("hint"),
            "{args:?}: what, why, and what next: {envelope}"
        );
        envelope
    }

    /// Runs a line of the shell in the clone. Commits get the same ids in each clone.
    pub fn sh(&self, line: &str) -> Run {
        let mut command = self.world.command("sh", &self.dir);
        command.env("PATH", self.world.path_with_program());
        command.args(["-c", line]).envs(self.env.clone());
        command.env("GIT_QUORUM_STATE", &self.state);
        command.env("NAME", self.dir.file_name().unwrap());
        command.env("GIT_SEQUENCE_EDITOR", "true");
        for name in ["GIT_AUTHOR_DATE", "GIT_COMMITTER_DATE"] {
            command.env(name, "1700000000 +0000");
        }
        let output = command.output().unwrap();
        Run {
            code: output.status.code().unwrap(),
            out: String::from_utf8_lossy(&output.stdout).into_owned(),
            err: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    /// Runs the program at a terminal on which nobody types. All that it prints is in `out`.
    pub fn at_terminal(&self, args: &[&str]) -> Run {
        let words = args.iter().map(|it| shell_word(it));
        let line = format!("git-quorum {}", Vec::from_iter(words).join(" "));
        let script = script_args(&line).into_iter().map(shell_word);
        self.sh(&format!("script {}", Vec::from_iter(script).join(" ")))
    }

    /// Runs a line that must succeed, and returns all that it prints.
    pub fn works(&self, line: &str) -> String {
        let run = self.sh(line);
        assert_eq!(run.code, 0, "{line}: {run:?}");
        run.out + &run.err
    }

    pub fn git(&self, args: &[&str]) -> String {
        self.world.git(&self.dir, args)
    }

    /// Writes a file and commits it. Returns the commit.
    pub fn commit(&self, file: &str, text: &str) -> String {
        std::fs::write(self.dir.join(file), text).unwrap();
        self.git(&["add", "."]);
        self.git(&["commit", "-q", "-m", file]);
        self.git(&["rev-parse", "HEAD"])
    }

    /// Joins the ledger as this member.
    pub fn join(&self, member: &str) -> Value {
        self.ok(&[
            "join",
            "--as",
            member,
            "--key",
            self.world.key(member).to_str().unwrap(),
        ])
    }

    /// Commits a change on top of main and proposes it. Returns the id of the proposal.
    pub fn propose(&self, title: &str) -> String {
        self.git(&["fetch", "-q", "origin"]);
        self.git(&["checkout", "-q", "--detach", "origin/main"]);
        self.commit(title, title);
        id(&self.ok(&["propose", "-m", title]))
    }

    /// Proposes on top of a branch that somebody moved around the gate.
    pub fn propose_ratifying(&self, title: &str) -> String {
        self.git(&["fetch", "-q", "origin"]);
        self.git(&["checkout", "-q", "--detach", "origin/main"]);
        self.commit(title, title);
        self.no(6, "FORCED_MOVE", &["propose", "-m", title]);
        id(&self.ok(&["propose", "-m", title, "--ratify"]))
    }

    /// Approves, also a charter change, and without reading an earlier rejection.
    pub fn approve(&self, proposal: &str) -> Value {
        let (run, envelope) = self.envelope(&["review", proposal, "--approve"]);
        if envelope["code"] != "NOT_SEEN" {
            assert_eq!(run.code, 0, "{envelope}");
            return envelope["data"].clone();
        }
        match envelope["data"]["seen"].as_str() {
            Some(seen) => self.ok(&["review", proposal, "--approve", "--seen", seen]),
            None => self.ok(&["review", proposal, "--approve", "--anyway"]),
        }
    }

    /// Approves one of several rivals, unless another one has been decided.
    pub fn approve_rival(&self, proposal: &str) {
        let (run, envelope) = self.envelope(&["review", proposal, "--approve"]);
        assert!(
            run.code == 0 || envelope["code"] == "SUPERSEDED",
            "{envelope}"
        );
    }

    pub fn sync(&self) -> Value {
        self.ok(&["sync"])
    }

    /// Makes another server the home remote of this clone, so that its votes do not meet those on
    /// the team's server. `None` makes `origin` the home remote again.
    pub fn set_home(&self, server: Option<&Path>) {
        if let Some(server) = server {
            self.git(&["remote", "add", "aside", server.to_str().unwrap()]);
            self.git(&["config", "quorum.remote", "aside"]);
        } else {
            self.git(&["config", "--unset", "quorum.remote"]);
        }
    }

    /// Casts the votes that are due without a look at the team's server.
    pub fn vote_unseen(&self) {
        self.set_home(Some(&self.world.server("unseen.git")));
        self.sync();
        self.set_home(None);
    }

    /// Returns the state of a proposal as this clone knows it.
    pub fn state(&self, proposal: &str) -> String {
        self.ok(&["status", proposal])["state"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    /// Returns the same seat, whose commands leave a trace for [`Seat::tried`].
    pub fn counting_pushes(&self) -> Seat {
        let trace = self.dir.join(".git/trace");
        std::fs::write(&trace, "").unwrap();
        self.with("GIT_TRACE", trace.to_str().unwrap())
    }

    /// Returns how many pushes this seat has tried since [`Seat::counting_pushes`].
    pub fn tried(&self) -> usize {
        let trace = std::fs::read_to_string(self.dir.join(".git/trace")).unwrap();
        trace.matches("built-in: git push ").count()
    }

    /// Checks that `verify` finds no problem. Returns its data.
    pub fn verify(&self) -> Value {
        self.ok(&["verify"])
    }
}

/// Returns the id in the answer of a command.
pub fn id(data: &Value) -> String {
    data["id"].as_str().unwrap().to_owned()
}

/// Checks that a text contains nothing that a terminal acts on, or that hides or reorders text.
pub fn assert_clean(text: &str) {
    let bad = |c: char| {
        (c.is_control() && c != '\n' && c != '\t')
            || matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{e0000}'..='\u{e007f}')
    };
    assert!(!text.contains(bad), "{text:?}");
}

/// The ledger that a team starts with. Its first member creates it.
#[derive(Debug)]
struct Founding<'a> {
    members: &'a [&'a str],
    /// How many of the members have a seat.
    seats: usize,
    /// The pattern of the protected refs.
    protected: &'a str,
    /// Further options of `init`.
    options: &'a [&'a str],
}

impl<'a> Founding<'a> {
    fn of(members: &'a [&'a str]) -> Self {
        Founding {
            members,
            seats: members.len(),
            protected: "main",
            options: &[],
        }
    }

    /// Runs `init` and `join` with the real program.
    fn run(&self, world: &Arc<World>, url: &str) {
        let name = self.members[0];
        world.server(SERVER);
        let founder = world.seat(name, url);
        founder.commit("readme", "readme");
        founder.git(&["push", "-q", "origin", "HEAD:main"]);
        let flags: Vec<_> = self
            .members
            .iter()
            .map(|m| format!("{m}={}.pub", world.key(m).display()))
            .collect();
        let key = world.key(name);
        let mut args = vec!["init", "--protect", self.protected];
        args.extend(["--as", name, "--key", key.to_str().unwrap()]);
        args.extend(self.options);
        args.extend(flags.iter().flat_map(|flag| ["--member", flag]));
        founder.ok(&args);
        for member in &self.members[1..self.seats] {
            world.seat(member, url).join(member);
        }
    }

    /// Creates the team in a new world. Tests with the same founding get copies of one ledger.
    fn copy_into(&self, world: Arc<World>) -> Team {
        // A test that has two teams at once needs two different ledgers.
        let number = count_teams_of_this_test(&world);
        let key = format!("{self:?} {number} {:?} {}", world.formats, world.path);
        template::set_up_once(&key, world.dir.path(), || {
            self.run(&world, world.path(SERVER).to_str().unwrap());
        });
        self.team_in(world)
    }

    fn team_in(&self, world: Arc<World>) -> Team {
        let seated = self.members[..self.seats].iter();
        Team {
            server: world.path(SERVER),
            seats: seated.map(|member| world.existing_seat(member)).collect(),
            world,
        }
    }
}

/// Notes the world of a new team. Returns how many teams the running test has now.
fn count_teams_of_this_test(world: &Arc<World>) -> usize {
    thread_local!(static WORLDS: RefCell<Vec<Weak<World>>> = const { RefCell::new(Vec::new()) });
    WORLDS.with_borrow_mut(|worlds| {
        worlds.retain(|world| world.strong_count() > 0);
        worlds.push(Arc::downgrade(world));
        worlds.len()
    })
}

/// The name of a team's server in its world.
const SERVER: &str = "server.git";

impl Team {
    /// Creates a ledger of these members that protects main, created by the first one, with a seat
    /// for each.
    pub fn new(members: &[&str]) -> Team {
        Founding::of(members).copy_into(World::new())
    }

    /// Creates a ledger behind a daemon.
    pub fn behind(world: Arc<World>, daemon: &Daemon, members: &[&str]) -> Team {
        let founding = Founding::of(members);
        founding.run(&world, &format!("{}/{SERVER}", daemon.url));
        founding.team_in(world)
    }

    /// Creates a ledger of these members in a world that is still empty, with that many seats.
    pub fn within(world: Arc<World>, members: &[&str], seats: usize) -> Team {
        let founding = Founding {
            seats,
            ..Founding::of(members)
        };
        founding.copy_into(world)
    }

    /// Creates a ledger of these members that protects the refs of a pattern.
    pub fn protecting(members: &[&str], protected: &str) -> Team {
        let founding = Founding {
            protected,
            ..Founding::of(members)
        };
        founding.copy_into(World::new())
    }

    /// Creates a ledger of these members, with seats for the first `seats` of them only.
    pub fn with_seats(members: &[&str], seats: usize) -> Team {
        Team::within(World::new(), members, seats)
    }

    /// Creates a ledger where each decision ends the approvals of all other proposals.
    pub fn without_carry_over(members: &[&str]) -> Team {
        Team::with_options(members, &["--no-carry-over"])
    }

    /// Creates a ledger with these options of `init`.
    pub fn with_options(members: &[&str], options: &[&str]) -> Team {
        let founding = Founding {
            options,
            ..Founding::of(members)
        };
        founding.copy_into(World::new())
    }

    /// Creates a ledger of format version 1.
    pub fn of_version_1(members: &[&str]) -> Team {
        Team::with_options(members, &["--format", "1"])
    }

    /// Returns the name of a ref of the ledger.
    pub fn ledger_ref(&self, rest: &str) -> String {
        let ledger = self.seats[0].git(&["config", "quorum.ledger"]);
        format!("refs/quorum/{}/{rest}", &ledger[..16])
    }

    /// Points a lane on the server to an object.
    pub fn place(&self, member: &str, oid: impl ToString) {
        let name = self.ledger_ref(&format!("lane/{member}"));
        self.world
            .git(&self.server, &["update-ref", &name, &oid.to_string()]);
    }

    /// Sets the unit of patience of all members.
    pub fn patience(&self, unit: &str) {
        self.seats
            .iter()
            .for_each(|seat| drop(seat.git(&["config", "quorum.patience", unit])));
    }

    /// All members sync until all know that the proposal is decided.
    pub fn settle(&self, proposal: &str) {
        assert!(
            self.settle_rival(proposal),
            "{}",
            self.seats[0].ok(&["show", proposal])
        );
    }

    /// All members sync until all know the decision in the proposal's slot. Returns whether it is
    /// this proposal.
    pub fn settle_rival(&self, proposal: &str) -> bool {
        for _ in 0..30 {
            self.sync(1);
            let states: Vec<_> = self.seats.iter().map(|seat| seat.state(proposal)).collect();
            if states
                .iter()
                .all(|state| ["decided", "landed", "superseded"].contains(&state.as_str()))
            {
                let lost = states.iter().filter(|state| *state == "superseded").count();
                assert!(
                    [0, states.len()].contains(&lost),
                    "all know the same: {states:?}"
                );
                return lost == 0;
            }
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
        panic!("{}", self.seats[0].ok(&["show", proposal]));
    }

    /// All members sync this many times.
    pub fn sync(&self, times: usize) {
        for _ in 0..times {
            self.seats.iter().for_each(|seat| drop(seat.sync()));
        }
    }

    /// Brings a proposal of the first seat so far that the next vote of the second seat decides it.
    pub fn nearly_decide(&self, proposal: &str) {
        for number in [1, 2] {
            self.seats[number].approve(proposal);
        }
        // The third seat has prevoted. The others prevote, and the last of them precommits.
        for number in [1, 0, 2] {
            self.seats[number].sync();
        }
    }

    /// The first two seats propose something for one slot. Returns the proposals, the one with the
    /// lower id first.
    pub fn rivals(&self) -> [String; 2] {
        let mut rivals = [0, 1].map(|n| self.seats[n].propose(&format!("rival {n}")));
        rivals.sort();
        rivals
    }

    /// The first two seats propose rivals, and the prevotes of round 0 split. The first and the
    /// third seat vote when a quorum approves only the one with the higher id. The second seat
    /// votes when a quorum approves both, and prefers the lower id.
    pub fn split(&self) -> [String; 2] {
        let [low, high] = self.rivals();
        for number in [0, 1, 2] {
            self.seats[number].approve(&high);
        }
        self.seats[0].sync();
        for number in [0, 2, 1] {
            self.seats[number].approve(&low);
        }
        self.seats[1].sync();
        [low, high]
    }

    /// Lets a proposal of the first seat be decided and landed.
    pub fn decide(&self, title: &str) -> String {
        let proposal = self.seats[0].propose(title);
        self.seats[1..]
            .iter()
            .for_each(|seat| drop(seat.approve(&proposal)));
        self.settle(&proposal);
        self.seats[0].ok(&["land", &proposal]);
        proposal
    }

    /// Checks that no member has contradicted its own votes.
    pub fn assert_honest(&self) {
        for seat in &self.seats {
            let status = seat.ok(&["status"]);
            assert_eq!(status["evidence"]["shown"], serde_json::json!([]));
            assert!(
                !status["discounted"].to_string().contains("SECOND_VOTE"),
                "{status}"
            );
        }
    }
}

/// A `git daemon` on the loopback interface that serves a world. It ends when the value is dropped.
pub struct Daemon {
    child: Child,
    pub url: String,
}

impl Daemon {
    pub fn new(world: &World) -> Daemon {
        let port = std::net::TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap()
            .port();
        let program = Path::new(&world.git(&world.path(""), &["--exec-path"])).join("git-daemon");
        let mut command = world.command(program, &world.path(""));
        command.args([
            "--reuseaddr",
            "--export-all",
            "--enable=receive-pack",
            "--listen=127.0.0.1",
        ]);
        command
            .arg(format!("--port={port}"))
            .arg(format!("--base-path={}", world.path("").display()));
        let child = command
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let up = || std::net::TcpStream::connect(("127.0.0.1", port)).is_ok();
        for _ in 0..200 {
            if up() {
                break;
            }
            std::thread::sleep(std::time::Duration::from_millis(25));
        }
        Daemon {
            child,
            url: format!("git://127.0.0.1:{port}"),
        }
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Writes an executable file, and returns when it can run.
///
/// A child that another test starts meanwhile inherits the open file until it executes its program.
/// So long, the system refuses to run this one: "Text file busy". The child inherits the lock too.
pub fn write_program(path: &Path, content: impl AsRef<[u8]>) {
    use std::io::Write as _;
    use std::os::unix::fs::PermissionsExt as _;
    let mut file = std::fs::File::create(path).unwrap();
    file.lock().unwrap();
    file.write_all(content.as_ref()).unwrap();
    drop(file);
    std::fs::File::open(path).unwrap().lock_shared().unwrap();
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755)).unwrap();
}

/// Returns a time zone that depends on the first letter of a clone's name.
///
/// All seats commit under one name. Without this, equal edits of two members would be taken for copies
/// whenever the machine is fast enough to commit both in the same second.
fn time_zone_of(clone: &Path) -> String {
    let name = clone.file_name().unwrap_or_default().as_encoded_bytes();
    let minutes = name.first().map_or(0, |letter| letter.saturating_sub(b'a'));
    format!("AAA-0:{:02}", minutes % 60)
}
