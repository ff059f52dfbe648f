use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, symlink};
use std::time::{Duration, SystemTime};

use git_quorum_core::id::Digest;
use tempfile::TempDir;

use super::*;
use crate::repo::testing::Sandbox;

/// The files of a commit, by path.
type Tree = BTreeMap<String, String>;

struct Scene {
    sandbox: Sandbox,
    repo: Repo,
    /// On a disk, because nothing stays in a directory on tmpfs.
    disk: TempDir,
    directory: WarmDirectory,
}

impl Scene {
    fn new() -> Self {
        Self::keeping(Keeping::Everything)
    }

    fn keeping(keeping: Keeping) -> Self {
        let sandbox = Sandbox::new();
        let disk = tempfile::tempdir_in("/var/tmp").unwrap();
        Self {
            repo: sandbox.bare("repo"),
            directory: WarmDirectory::open(
                disk.path().join("place"),
                disk.path().join("store"),
                keeping,
            ),
            sandbox,
            disk,
        }
    }

    fn restart(&mut self) {
        let top = self.disk.path();
        self.directory = WarmDirectory::open(
            top.join("place"),
            top.join("store"),
            self.directory.keeping(),
        );
    }

    fn commit(&self, parents: &[Oid], files: &[(&str, &str)]) -> Oid {
        self.sandbox.commit_text(&self.repo, parents, files)
    }

    fn prepare(&mut self, base: Oid, commit: Oid) -> Warmth {
        let checkout = Checkout::new(&self.repo, "refs/heads/main", (Some(base), commit));
        let prepared = self
            .directory
            .prepare(&checkout, Warmth::Warm, self.disk.path());
        prepared.unwrap().1
    }

    /// Makes a commit with these further files the warm state.
    fn warm_up(&mut self, commit: Oid, written: &[&str]) {
        self.prepare(commit, commit);
        for name in written {
            write(&self.path(name), "warm");
        }
        self.directory.save(&self.repo).unwrap();
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.top().join(name)
    }

    fn git(&self, args: &[&str]) -> String {
        self.sandbox.git(&self.path("files"), args)
    }

    /// Returns all files that a job can read, outside of `.git`.
    fn files(&self) -> Tree {
        let mut files = Tree::new();
        read_all(&self.directory.top(), "", &mut files);
        files
    }
}

fn write(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().ok().map(|it| it.modified().unwrap())
}

fn set_modified(path: &Path, time: SystemTime) {
    fs::File::open(path).unwrap().set_modified(time).unwrap();
}

fn read_all(directory: &Path, prefix: &str, files: &mut Tree) {
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let name = format!("{prefix}{}", entry.file_name().to_str().unwrap());
        let kind = entry.file_type().unwrap();
        if kind.is_symlink() {
            files.insert(name, format!("{:?}", fs::read_link(entry.path()).unwrap()));
        } else if kind.is_file() {
            files.insert(name, fs::read_to_string(entry.path()).unwrap());
        } else if !name.ends_with(".git") {
            read_all(&entry.path(), &format!("{name}/"), files);
        }
    }
}

#[test]
fn ignored_files_and_the_cache_stay_and_nothing_else() {
    let mut scene = Scene::new();
    let main = scene.commit(&[], &[(".gitignore", "out/\n*.o\n"), ("a", "1")]);
    scene.prepare(main, main);
    write(&scene.path("files/venv/.gitignore"), "*");
    for name in [
        "out/x",
        "new/:y.o",
        "new/other",
        "venv/z",
        "a",
        "../cache/c",
        "../home/h",
    ] {
        write(&scene.path("files").join(name), "warm");
    }
    scene.directory.save(&scene.repo).unwrap();
    scene.restart();
    remove_all(&scene.disk.path().join("place")).unwrap();
    assert_eq!(scene.prepare(main, main), Warmth::Warm);
    let files = scene.files();
    assert_eq!(
        Vec::from_iter(files.keys().map(|it| it.trim_start_matches("files/"))),
        [
            "cache/c",
            ".gitignore",
            "a",
            "new/:y.o",
            "out/x",
            "venv/.gitignore",
            "venv/z"
        ]
    );
    assert_eq!(files["files/a"], "1");
}

#[test]
fn by_default_only_dependencies_stay_and_they_bring_no_removed_directory_back() {
    let mut scene = Scene::keeping(Keeping::Dependencies);
    let ignore = (".gitignore", "target/\nout/\n");
    let main = scene.commit(&[], &[ignore, ("a", "1"), ("app/b", "1")]);
    scene.prepare(main, main);
    let sources = format!("six.d: {}/lib.rs", scene.directory.cache().display());
    for name in [
        "cache/cargo/git/six",
        "cache/other",
        "files/app/target/debug/.fingerprint/six-1/lib",
        "files/app/target/debug/deps/six-1.d",
        "files/app/target/debug/app",
        "files/out/x",
    ] {
        write(&scene.path(name), &sources);
    }
    scene.directory.save(&scene.repo).unwrap();

    let next = scene.commit(&[main], &[ignore, ("app/b", "2")]);
    assert_eq!(scene.prepare(main, next), Warmth::Warm);
    assert_eq!(
        Vec::from_iter(scene.files().into_keys()),
        [
            "cache/cargo/git/six",
            "files/.gitignore",
            "files/app/b",
            "files/app/target/debug/.fingerprint/six-1/lib",
            "files/app/target/debug/deps/six-1.d",
        ]
    );
    let without_app = scene.commit(&[main], &[ignore]);
    assert_eq!(scene.prepare(main, without_app), Warmth::Cold);
    assert!(!scene.path("files/app").exists());
}

#[test]
fn only_what_differs_is_written_and_sources_that_differ_are_dated_last() {
    let mut scene = Scene::new();
    let main = scene.commit(&[], &[(".gitignore", "out/"), ("a", "1"), ("d/b", "1")]);
    scene.warm_up(main, &["files/out/x", "files/out/y"]);
    let stamp = |scene: &Scene, name| contents::Stamp::of(&scene.path(name).metadata().unwrap());
    let before = ["files/a", "files/out/x"].map(|name| stamp(&scene, name));
    let built = modified(&scene.path("files/out/y")).unwrap();
    write(&scene.path("files/out/y"), "evil");
    set_modified(&scene.path("files/out/y"), built);

    let next = scene.commit(&[main], &[(".gitignore", "out/"), ("a", "1"), ("d/b", "2")]);
    assert_eq!(scene.prepare(main, next), Warmth::Warm);
    assert_eq!(
        ["files/a", "files/out/x"].map(|name| stamp(&scene, name)),
        before
    );
    assert_eq!(scene.files()["files/out/y"], "warm");
    assert_eq!(modified(&scene.path("files/out/y")), Some(built));
    let seconds = |name| scene.path(name).metadata().unwrap().mtime();
    assert!(seconds("files/d/b") > seconds("files/out/y"));
    assert!(modified(&scene.path("files/d/b")) < Some(SystemTime::now()));
}

#[test]
fn a_new_file_dates_the_others_of_its_kind_anew() {
    let mut scene = Scene::new();
    let old = ["a.md", "db/1.sql", "db/b.md"].map(|name| (name, ""));
    let main = scene.commit(&[], &old);
    scene.warm_up(main, &[]);
    let dates = |scene: &Scene| old.map(|(name, _)| modified(&scene.path("files").join(name)));
    let before = dates(&scene);
    let next = scene.commit(
        &[main],
        &[&old[..], &[("db/2.sql", ""), ("c.md", "")]].concat(),
    );
    assert_eq!(scene.prepare(main, next), Warmth::Warm);
    let after = dates(&scene);
    assert_eq!(
        [0, 1, 2].map(|n| after[n] > before[n]),
        [false, true, false]
    );
}

#[test]
fn a_removal_or_a_new_manifest_starts_without_ignored_files_and_with_the_cache() {
    let mut scene = Scene::new();
    let ignore = (".gitignore", "out/");
    let main = scene.commit(&[], &[ignore, ("a", "1")]);
    scene.warm_up(main, &["files/out/x", "cache/c"]);
    for files in [
        &[ignore][..],
        &[ignore, ("a", "1"), ("sub/package.json", "{}")],
        &[(".gitignore", "out/\nmore"), ("a", "1")],
        &[ignore, ("a", "1"), (".gitattributes", "a eol=crlf")],
    ] {
        let next = scene.commit(&[main], files);
        assert_eq!(scene.prepare(main, next), Warmth::Cold, "{files:?}");
        assert!(!scene.path("files/out").exists() && scene.path("cache/c").exists());
    }
    assert_eq!(scene.prepare(main, main), Warmth::Warm);
}

#[test]
fn a_damaged_warm_state_costs_only_time() {
    let mut scene = Scene::new();
    let main = scene.commit(&[], &[(".gitignore", "out/")]);
    for damaged in ["saved/0", "contents.1"] {
        scene.warm_up(main, &["files/out/x"]);
        remove_all(&scene.path("files/out")).unwrap();
        write(&scene.disk.path().join("store").join(damaged), "");
        scene.restart();
        assert_eq!(scene.prepare(main, main), Warmth::Cold);
        assert_eq!(scene.files().len(), 1);
    }
}

#[test]
fn the_repository_has_the_history_and_its_tags_and_no_other_object() {
    let mut scene = Scene::new();
    let old = scene.commit(&[], &[("a", "1")]);
    let noise = String::from_iter((0..200).map(|n| Digest::of(&[n]).to_string()));
    let main = scene.commit(&[old], &[("a", &noise)]);
    let private = scene.commit(&[main], &[("key", "secret")]);
    let change = scene.commit(
        &[main],
        &[
            ("a", "3"),
            ("d/.gitattributes", "* eol=crlf"),
            ("d/b", "x\n"),
        ],
    );
    let on_old = scene.commit(&[old], &[("a", "4")]);
    for (name, commit) in [("v1", old), ("backup", private)] {
        let args = ["tag", "-am", name, name, &commit.to_string()];
        scene.sandbox.git(scene.repo.git_dir(), &args);
    }
    for (base, commit) in [(main, change), (old, on_old)] {
        scene.prepare(base, commit);
        assert_eq!(
            scene.git(&["rev-parse", "main", "HEAD"]),
            format!("{base}\n{commit}")
        );
        assert_eq!(
            scene.path("files/.git/objects/info/alternates").exists(),
            base == main
        );
        assert!(scene.git(&["describe"]).starts_with("v1-"));
        // This command trusts the index, and hashes no file that is older.
        assert_eq!(scene.git(&["diff-index", "HEAD"]), "");
        assert_eq!(
            scene.git(&["remote"]) + &scene.git(&["status", "--short"]),
            ""
        );
        assert_eq!(scene.git(&["fsck", "--unreachable", "--no-progress"]), "");
        assert_eq!(scene.git(&["tag"]), "v1");
    }
}

#[test]
fn a_submodule_has_its_files_and_a_repository_of_its_own() {
    let mut scene = Scene::new();
    let sub = scene.sandbox.bare("repo/modules/sub");
    let first = scene.sandbox.commit_text(&sub, &[], &[("s", "1")]);
    let second = scene.sandbox.commit_text(&sub, &[first], &[("s", "2")]);
    for (inner, text) in [(first, "1"), (second, "2")] {
        let id = inner.to_string();
        let top = scene.sandbox.commit(
            &scene.repo,
            &[],
            &[
                (b"lib/sub", "160000", id.as_bytes()),
                (
                    b".gitmodules",
                    "100644",
                    b"[submodule \"sub\"]\npath = lib/sub",
                ),
            ],
        );
        scene.warm_up(top, &[]);
        assert_eq!(scene.files()["files/lib/sub/s"], text);
        assert_eq!(
            scene.git(&["submodule", "status"]).chars().next(),
            Some(' ')
        );
        assert_eq!(scene.git(&["-C", "lib/sub", "rev-parse", "HEAD"]), id);
        assert_eq!(scene.git(&["status", "--short"]), "");
    }
}

#[test]
fn hooks_settings_and_links_of_a_job_make_nothing_run_and_nothing_be_read_or_written() {
    let mut scene = Scene::new();
    let main = scene.commit(&[], &[(".gitignore", "out\n"), ("d/a", "1"), ("e/b", "1")]);
    let outside = scene.disk.path().join("outside");
    write(&outside.join("a"), "secret");
    let trap = scene.disk.path().join("trap");
    write(
        &trap,
        &format!("#!/bin/sh\ntouch {}/ran", outside.display()),
    );
    fs::set_permissions(&trap, fs::Permissions::from_mode(0o755)).unwrap();
    for is_saved in [false, true] {
        scene.prepare(main, main);
        let setting = format!("[core]\nfsmonitor = {}\n", trap.display());
        write(&scene.path("files/.git/config"), &setting);
        for hook in ["post-index-change", "reference-transaction"] {
            symlink(&trap, scene.path("files/.git/hooks").join(hook)).unwrap();
        }
        for name in [
            "files/d",
            "files/out",
            "files/e/.gitignore",
            "cache",
            "home",
        ] {
            remove_all(&scene.path(name)).unwrap();
            symlink(&outside, scene.path(name)).unwrap();
        }
        if is_saved {
            scene.directory.save(&scene.repo).unwrap();
        }
        fs::set_permissions(scene.path("files/e"), fs::Permissions::from_mode(0o000)).unwrap();
        scene.prepare(main, main);
        assert_eq!(scene.git(&["status", "--short"]), "");
        assert_eq!(
            fs::read_dir(scene.path("files/.git/hooks"))
                .unwrap()
                .count(),
            0
        );
        assert!(scene.files().values().all(|text| text != "secret"));
        assert_eq!(scene.directory.warm.saved_bytes(), 0);
        let mut after = Tree::new();
        read_all(&outside, "", &mut after);
        assert_eq!(after, Tree::from([("a".to_owned(), "secret".to_owned())]));
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_attribute_of_a_directory_does_not_reach_the_next_job() {
    let mut scene = Scene::new();
    let main = scene.commit(&[], &[("d/a", "1")]);
    scene.prepare(main, main);
    let (path, flags) = (scene.path("files/d"), rustix::fs::XattrFlags::empty());
    rustix::fs::setxattr(&path, "user.note", b"left", flags).unwrap();
    scene.prepare(main, main);
    assert!(rustix::fs::getxattr(&path, "user.note", &mut [0; 8]).is_err());
}

/// Numbers that a seed determines.
struct Dice(Digest);

impl Dice {
    fn below(&mut self, n: usize) -> usize {
        self.0 = Digest::of(self.0.bytes());
        usize::from(self.0.bytes()[0]) % n
    }

    fn pick<T: Clone>(&mut self, items: impl IntoIterator<Item = T>) -> T {
        let items = Vec::from_iter(items);
        items[self.below(items.len())].clone()
    }
}

/// Builds as a careless Makefile does, and returns the program and how many sources it compiled.
/// It compares whole seconds, never notices new flags, and links every object that it finds.
fn build(files: &Path) -> (String, usize) {
    let flags = fs::read_to_string(files.join("Makefile")).unwrap();
    let seconds = |path: &Path| path.metadata().ok().map(|it| it.mtime());
    let (mut sources, mut objects, mut compiled) = (Tree::new(), Tree::new(), 0);
    read_all(&files.join("src"), "", &mut sources);
    for (name, text) in sources {
        let object = files.join("out").join(&name);
        if seconds(&object) < seconds(&files.join("src").join(&name)) {
            write(&object, &format!("{flags}({text})"));
            compiled += 1;
        }
    }
    read_all(&files.join("out"), "", &mut objects);
    (format!("{objects:?}"), compiled)
}

/// Returns the program that a tree has without any earlier build.
fn cold_build(tree: &Tree) -> String {
    let directory = tempfile::tempdir().unwrap();
    for (name, text) in tree {
        write(&directory.path().join(name), text);
    }
    build(directory.path()).0
}

/// Edits, adds, deletes, renames or reverts.
fn change(dice: &mut Dice, landed: &[(Oid, Tree)], base: &Tree) -> Tree {
    let mut tree = base.clone();
    let sources = Vec::from_iter(base.keys().filter(|it| it.starts_with("src/")));
    let (old, new) = (dice.pick(&sources), format!("src/{}", dice.below(6)));
    let text = dice.below(10).to_string();
    match dice.below(10) {
        0 if sources.len() > 1 => drop(tree.remove(*old)),
        1 => drop(tree.remove(*old).map(|moved| tree.insert(new, moved))),
        2 => tree = dice.pick(landed).1.clone(),
        3 => drop(tree.insert("Makefile".to_owned(), text)),
        4 => drop(tree.insert(new, text)),
        _ => drop(tree.insert(old.to_string(), text)),
    }
    tree
}

/// Writes rubbish over a file and beside it, and hides that as well as a job can.
fn vandalise(dice: &mut Dice, scene: &Scene) {
    let path = scene.path(&dice.pick(scene.files().into_keys()));
    let (date, length) = (modified(&path).unwrap(), path.metadata().unwrap().len());
    write(&path, &"!".repeat(length as usize));
    let hour = Duration::from_secs(3600);
    set_modified(&path, dice.pick([date, date + hour, date - hour]));
    write(
        &scene.path(dice.pick(["files/out/!", "files/src/!", "cache/!", "home/!", "!"])),
        "!",
    );
}

/// Returns how many jobs compiled less than a cold build.
fn play(seed: u64) -> usize {
    let (mut scene, mut dice) = (Scene::new(), Dice(Digest::of(&seed.to_le_bytes())));
    let first = [
        (".gitignore", "out/"),
        ("Makefile", "0"),
        ("src/0", "0"),
        ("src/1", "0"),
    ];
    let tree = Tree::from(first.map(|(name, text)| (name.to_owned(), text.to_owned())));
    let (mut landed, mut saved_work) = (vec![(scene.commit(&[], &first), tree)], 0);
    for step in 0..16 {
        let back = dice.pick([0, 0, 0, 1, 3]).min(landed.len() - 1);
        let (base, base_tree) = &landed[landed.len() - 1 - back];
        let tree = change(&mut dice, &landed, base_tree);
        let files = Vec::from_iter(tree.iter().map(|(name, text)| (&**name, &**text)));
        let commit = scene.commit(&[*base], &files);
        scene.prepare(*base, commit);

        let found = format!("{:?}", scene.files());
        assert!(!found.contains('!'), "seed {seed}, step {step}: {found}");
        let (program, compiled) = build(&scene.path("files"));
        assert_eq!(program, cold_build(&tree), "seed {seed}, step {step}");
        saved_work += usize::from(compiled + 2 < tree.len());

        if back == 0 && dice.below(2) == 0 {
            scene.directory.save(&scene.repo).unwrap();
            landed.push((commit, tree));
        } else {
            for _ in 0..dice.below(4) {
                vandalise(&mut dice, &scene);
            }
        }
        if dice.below(8) == 0 {
            scene.restart();
        }
    }
    saved_work
}

/// `WARM_HISTORIES=500` makes this a long search.
#[test]
#[ignore = "takes long"]
fn warm_builds_equal_cold_ones_and_no_unlanded_change_reaches_a_later_one() {
    let count = std::env::var("WARM_HISTORIES").map_or(10, |it| it.parse().unwrap());
    let mut saved_work = 0;
    // A job after a landing waits for the next second, so histories run side by side.
    for seeds in Vec::from_iter(0..count).chunks(10) {
        std::thread::scope(|scope| {
            let threads = Vec::from_iter(seeds.iter().map(|seed| scope.spawn(|| play(*seed))));
            saved_work += threads
                .into_iter()
                .map(|it| it.join().unwrap())
                .sum::<usize>();
        });
    }
    assert!(
        saved_work as u64 >= 4 * count,
        "only {saved_work} jobs were warm"
    );
}
