//! A tester fetches the submodules and the files of Git LFS that a change needs (ADR 0077).

use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use git_quorum_forge::testing::Gitea;
use testutils::fixtures::team::{Watcher, app, soon};
use testutils::world::{Seat, World, id};

/// Fails if a submodule is empty, or if a picture is only a pointer.
const TESTS: &str = "! grep -rs --include=*.png git-lfs . && ! find . -type d -empty | grep .";

/// A box that tests and votes, a person who approves, and an agent, each in a clone of its own.
struct Project {
    machine: Seat,
    ann: Seat,
    coder: Seat,
}

impl Project {
    /// `url` gives the address at which a member reaches the project.
    fn at(world: &Arc<World>, url: impl Fn(&str) -> String, tests: &str) -> Self {
        let [machine, ann, coder] = ["box", "ann", "coder"].map(|it| world.seat(it, &url(it)));
        let request = |seat: &Seat, options: &str| {
            let run = seat.sh(&format!("git quorum join --request {options}"));
            run.out.trim().to_owned()
        };
        let approver = request(&ann, "--as ann --approver --no-passphrase");
        let author = request(&coder, "--as coder --author");
        machine.works(&format!(
            "git quorum team new box {approver} {author} --approvals 1 --check '{tests}'"
        ));
        let ledger = machine.git(&["config", "quorum.ledger"]);
        for seat in [&ann, &coder] {
            seat.ok(&["join", "--genesis", &ledger]);
        }
        Self {
            machine,
            ann,
            coder,
        }
    }

    /// The same on this machine, where submodules may have paths for addresses.
    fn local(tests: &str) -> Self {
        let app = app();
        app.git(&["config", "--global", "protocol.file.allow", "always"]);
        let url = format!("file://{}", app.world.path("server.git").display());
        Self::at(&app.world, |_| url.clone(), tests)
    }

    /// Lets the agent commit what a line of the shell does, on a new branch, and propose it even if a
    /// guard objects. Returns the change.
    fn propose(&self, branch: &str, edit: &str) -> String {
        self.coder.works(&format!(
            "git fetch -q && git switch -q --no-track -c {branch} origin/main && {edit} &&
             git add -A && git commit -qm {branch}"
        ));
        id(&self.coder.ok(&["propose", "--ask-owner"]))
    }

    fn watch_once(&self) -> String {
        self.machine.works("git quorum team watch --once")
    }

    /// Approves a change, and lets the box work until it has landed.
    fn land(&self, change: &str) {
        self.ann.approve(change);
        let printed = self.watch_once();
        assert_eq!(self.machine.state(change), "landed", "{printed}");
    }

    /// Returns why the box has not tested a change, as its author reads it.
    fn reason(&self, change: &str) -> String {
        self.coder.sync();
        self.coder.works(&format!("git quorum status {change}"))
    }

    /// Creates a repository beside the project's, with one commit. Returns a clone of it.
    fn library(&self, name: &str) -> Seat {
        let world = &self.coder.world;
        let server = world.server(&format!("{name}.git"));
        let library = world.seat(name, &format!("file://{}", server.display()));
        library.commit("version", name);
        library.works("git push -q origin HEAD:main");
        library
    }
}

const TRACK_PICTURES: &str = "git lfs install --local >/dev/null; git lfs track '*.png'";

/// A server on loopback that only counts its connections.
struct Bystander {
    url: String,
    connections: Arc<AtomicUsize>,
}

impl Bystander {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/new", listener.local_addr().unwrap());
        let connections = Arc::new(AtomicUsize::new(0));
        let counter = connections.clone();
        std::thread::spawn(move || {
            for _connection in listener.incoming() {
                counter.fetch_add(1, Ordering::SeqCst);
            }
        });
        Self { url, connections }
    }

    fn was_contacted(&self) -> bool {
        self.connections.load(Ordering::SeqCst) > 0
    }
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn the_box_fetches_large_files_and_nested_submodules_with_theirs() {
    let team = Project::local(TESTS);
    team.land(&team.propose("logo", &format!("{TRACK_PICTURES} && echo a >a.png")));

    team.library("inner");
    team.library("lib").works(&format!(
        "{TRACK_PICTURES} && echo b >b.png && git submodule add -q ../inner.git inner &&
         git add -A && git commit -qm More && git push -q origin HEAD:main"
    ));
    team.land(&team.propose("lib", "git submodule add -q ../lib.git lib"));
    assert_eq!(team.machine.git(&["status", "--porcelain"]), "");
}

#[test]
fn a_failure_is_confirmed_on_a_base_that_has_its_submodules() {
    let team = Project::local("grep -x lib lib/version");
    let library = team.library("lib");
    team.land(&team.propose("lib", "git submodule add -q ../lib.git lib"));
    team.machine.works("rm -r .git/quorum/submodules");
    library.commit("version", "broken");
    library.works("git push -q origin HEAD:main");
    let change = team.propose("update", "git submodule update -q --remote");
    team.ann.approve(&change);
    team.watch_once();
    team.coder.no(6, "CHECK_FAILED", &["propose", "--wait"]);
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn a_new_address_is_shown_and_is_contacted_only_after_the_approval() {
    let team = Project::local(TESTS);
    team.library("lib");
    let start = format!("{TRACK_PICTURES} && git submodule add -q ../lib.git lib");
    team.land(&team.propose("start", &start));
    // With a runner, the box tests a change before its approval.
    team.machine.git(&["config", "quorum.runner", "env"]);
    let watcher = Watcher::start(&team.machine, &["--accept-settings"]);

    let pointer = format!(
        "printf 'version https://git-lfs.github.com/spec/v1\\noid sha256:{}\\nsize 5\\n' >b.png",
        "ab".repeat(32)
    );
    let unpushed = "git -C lib commit -q --allow-empty -m Unpushed";
    let edits = [
        format!("git config -f .lfsconfig lfs.url URL && {pointer}"),
        format!("git config -f .gitmodules submodule.lib.url URL && {unpushed}"),
    ];
    // The agent uploads nothing, so each connection is one of the box.
    team.coder.git(&["config", "core.hooksPath", "/dev/null"]);
    for (number, edit) in edits.iter().enumerate() {
        let bystander = Bystander::start();
        let change = team.propose(
            &format!("new{number}"),
            &edit.replace("URL", &bystander.url),
        );
        let is_held = || {
            team.reason(&change)
                .contains("only once the change has its approvals")
        };
        soon(is_held, || watcher.output());
        assert!(!bystander.was_contacted(), "{edit}");

        team.ann.sync();
        let shown = team.ann.works(&format!("git quorum show {change}"));
        let named = format!("the new address {}", bystander.url);
        assert!(shown.contains(&named), "{shown}");
        team.ann.approve(&change);
        soon(|| bystander.was_contacted(), || watcher.output());
    }
}

#[test]
fn a_change_whose_files_cannot_be_had_holds_up_no_other_and_its_author_reads_why() {
    let team = Project::local(TESTS);
    team.library("lib");
    team.land(&team.propose("lib", "git submodule add -q ../lib.git lib"));
    let first = team.propose("first", "touch first");
    let good = team.propose("good", "touch good");
    let unpushed = team.propose("unpushed", "git -C lib commit -q --allow-empty -m Unpushed");
    // The other two lose their slot, and then share a batch.
    team.land(&first);
    team.ann.approve(&unpushed);
    team.ann.approve(&good);
    let watcher = Watcher::start(&team.machine, &[]);
    watcher.wait_for_landing(&team.machine, "good");
    let words = "1 submodule (\"lib\"). The server lacks the submodule's commit. Run `git push` in the \
                 submodule.";
    soon(
        || team.reason(&unpushed).contains(words),
        || watcher.output(),
    );
    drop(watcher);

    team.coder.works("git -C lib push -q origin HEAD:main");
    team.watch_once();
    assert_eq!(team.machine.state(&unpushed), "landed");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_failure_in_confinement_shows_its_output_once() {
    let team = Project::local("echo Run $$; cat /data/of/the/box");
    let change = team.propose("one", "touch one");
    team.ann.approve(&change);
    for _ in 0..2 {
        let printed = team.machine.works("git quorum team watch --confine --once");
        assert!(printed.contains("cat: /data"), "{printed}");
    }
    team.coder.sync();
    let shown = team.coder.works(&format!("git quorum show {change}"));
    assert_eq!(shown.matches("cat: /data").count(), 1, "{shown}");
}

#[test]
#[cfg_attr(not(all(has_gitea, has_git_lfs)), ignore = "needs gitea and git-lfs")]
fn on_gitea_a_large_file_and_an_update_of_a_submodule_land_while_nobody_touches_the_box() {
    let gitea = Gitea::shared("[server]\nLFS_START_SERVER = true\n");
    let owner = gitea.user("ann");
    let [project, library] = ["app", "lib"].map(|it| owner.create_numbered_project(it));
    for name in ["box", "coder"] {
        project.add_collaborator(&gitea.user(name), "write");
        library.add_collaborator(&gitea.user(name), "write");
    }
    let world = World::new();
    let team = Project::at(&world, |name| project.clone_url(&gitea.user(name)), TESTS);
    let watcher = Watcher::start(&team.machine, &[]);
    let library_url = library.clone_url(&owner);
    let (_, name) = library_url.rsplit_once('/').unwrap();
    let edits = [
        format!("{TRACK_PICTURES} && head -c 300000 /dev/urandom >a.png"),
        format!("git submodule add -q ../{name} lib"),
        "cd lib && git commit -q --allow-empty -m Next && git push -q && cd ..".to_owned(),
    ];
    for (number, edit) in edits.iter().enumerate() {
        team.ann
            .approve(&team.propose(&format!("edit{number}"), edit));
        let printed = team.coder.works("git quorum propose --wait");
        assert!(printed.contains("landed as"), "{printed}");
        assert!(!printed.contains("fail"), "{printed}");
    }
    let log = watcher.output();
    assert!(!log.contains("fail") && !log.contains("error"), "{log}");
}

#[test]
fn a_submodule_that_git_skips_is_skipped_and_named_once_that_has_landed() {
    let project = Project::local("true");
    project.library("private");
    project.land(&project.propose("add", "git submodule -q add ../private.git"));
    let skip = "git config -f .gitmodules submodule.private.update none";
    project.land(&project.propose("skip", skip));
    project
        .machine
        .works("rm -rf .git/quorum/submodules ../private.git");
    let change = project.propose("other", "echo text >other");
    project.land(&change);
    project.coder.sync();
    let shown = project.coder.ok(&["show", &change, "--full"]).to_string();
    assert!(shown.contains("ran without 1 submodule"), "{shown}");
}
