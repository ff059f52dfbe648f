//! What a panel takes from the user's clone and settings: submodules, files of Git LFS, and her
//! settings for the forge. Her other settings do not break it.

use std::fs;

use testutils::fixtures::solo::moves::{Server, export};
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::world::{Seat, id};

fn set_globally(solo: &Solo, settings: &[(&str, &str)]) {
    for (key, value) in settings {
        solo.app.git(&["config", "--global", key, value]);
    }
}

/// Creates a repository whose file `case` has its name, so that no other has its commit.
fn library(solo: &Solo, name: &str) -> Seat {
    solo.app
        .git(&["init", "-q", solo.world.path(name).to_str().unwrap()]);
    let library = solo.app.at(solo.world.path(name));
    fs::write(library.dir.join(".gitattributes"), "* text eol=lf\n").unwrap();
    library.commit("case", name);
    library
}

/// Waits until the panel's events have a text.
fn await_event(solo: &Solo, text: &str) {
    let events = solo.panel().join("events.jsonl");
    solo.wait(|| fs::read_to_string(&events).unwrap().contains(text));
}

#[test]
fn checks_get_the_submodules_that_she_has_and_name_those_that_a_change_needs() {
    let solo = Solo::unstarted();
    let app = &solo.app;
    set_globally(&solo, &[("protocol.file.allow", "always")]);
    let cases = library(&solo, "cases");
    library(&solo, "app/embedded");
    library(&solo, "theme");
    for address in ["../cases", "./embedded", "../theme"] {
        app.git(&["submodule", "-q", "add", address]);
    }
    app.git(&["commit", "-qm", "Add submodules"]);
    app.git(&["submodule", "-q", "deinit", "theme"]);
    fs::remove_dir_all(app.dir.join(".git/modules/theme")).unwrap();
    let check = "--check=test -f cases/case -a -f embedded/case";
    let failed = app.run(&solo.start_args(&[PANEL[0], "--check=test -f theme/case"]));
    let shown = failed.out + &failed.err;
    for part in [r#"without 1 submodule ("theme")"#, "git submodule update"] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    solo.start(&[PANEL[0], check]);

    // The new commit of the submodule is only in a linked worktree.
    cases.commit("case", "2\n");
    app.git(&["worktree", "add", "-q", "../linked"]);
    let linked = app.at(solo.world.path("linked"));
    linked.git(&["submodule", "-q", "update", "--init", "--remote", "cases"]);
    linked.git(&["commit", "-qam", "Move a submodule"]);
    linked.ok(&["propose", "--wait"]);

    let unknown = cases.commit("case", "3\n");
    let entry = format!("160000,{unknown},cases");
    linked.git(&["update-index", "--cacheinfo", &entry]);
    linked.git(&["commit", "-qm", "Move it to a commit that is not here"]);
    linked.ok(&["propose", "-m", "Move it again"]);
    await_event(&solo, r#"lacks 1 submodule (\"cases\")"#);
    await_event(&solo, "git submodule update --init");
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn files_of_git_lfs_reach_checks_and_forge_also_after_she_has_pruned_them() {
    let solo = Solo::unstarted();
    let app = &solo.app;
    app.git(&["lfs", "install", "--force"]);
    app.git(&["lfs", "track", "*.png"]);
    app.commit("old.png", "picture 1\n");
    app.git(&["push", "-q", "origin", "main"]);
    // It passes only if each picture is there.
    solo.start(&[PANEL[0], "--check=! grep -L picture *.png | grep ."]);
    let settings = solo.panel().join("panel.toml");
    let text = fs::read_to_string(&settings).unwrap();
    let quick = "[mirror]\npoll_interval = 1\npush_interval = 1\n";
    fs::write(&settings, text.replace("[mirror]\n", quick)).unwrap();
    solo.start(&[]);

    let away = solo.world.path("away.git");
    fs::rename(&solo.forge, &away).unwrap();
    solo.write("new.png", "picture 2\n");
    app.ok(&["propose", "--wait"]);
    fs::remove_dir_all(app.dir.join(".git/lfs/objects")).unwrap();
    fs::rename(&away, &solo.forge).unwrap();
    solo.wait(|| solo.world.git(&solo.forge, &["rev-parse", "main"]) == solo.main());
    let address = format!("file://{}", solo.forge.display());
    let bot = solo.world.seat("bot", &address);
    let picture = fs::read_to_string(bot.dir.join("new.png")).unwrap();
    assert_eq!(picture, "picture 2\n");

    // Her branch tracks the service, and she still gets files from the forge.
    for name in ["old.png", "new.png"] {
        fs::remove_file(app.dir.join(name)).unwrap();
        app.git(&["checkout", name]);
    }
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn files_of_git_lfs_that_the_forge_lacks_move_with_the_panel() {
    let solo = Solo::unstarted();
    let app = &solo.app;
    app.git(&["lfs", "install", "--force"]);
    app.git(&["lfs", "track", "*.png"]);
    app.commit("old.png", "picture 1\n");
    app.git(&["push", "-q", "origin", "main"]);
    solo.start(&PANEL[..1]);
    solo.wait_for_forge();

    // One change lands while the forge is away, and another one waits for the owner.
    let away = solo.world.path("away.git");
    fs::rename(&solo.forge, &away).unwrap();
    solo.write("landed.png", "picture 2\n");
    app.ok(&["propose", "--wait"]);
    solo.write(".github/open.png", "picture 3\n");
    let open = id(&app.ok(&["propose", "-m", "Open"]));
    app.ok(&["stop"]);
    fs::rename(&away, &solo.forge).unwrap();
    export(&solo);
    assert_eq!(solo.sh("grep -q 'picture 1' ../app.panel").code, 1);
    app.ok(&["approve", &open, "--as=owner", "--key", &solo.owner_key]);

    Server::new(&solo, "server").import();
    let tree = ["ls-tree", "main", ".github"];
    solo.wait(|| !solo.world.git(&solo.forge, &tree).is_empty());
    let address = format!("file://{}", solo.forge.display());
    let bot = solo.world.seat("bot", &address);
    for (name, text) in [
        ("landed.png", "picture 2\n"),
        (".github/open.png", "picture 3\n"),
    ] {
        assert_eq!(fs::read_to_string(bot.dir.join(name)).unwrap(), text);
    }
}

#[test]
fn her_settings_break_nothing_and_those_for_her_clone_reach_the_mirror() {
    let solo = Solo::unstarted();
    let (app, path) = (&solo.app, |name| {
        solo.world.path(name).display().to_string()
    });
    // Old histories have commits that `git fsck` refuses.
    let tree = app.git(&["rev-parse", "HEAD^{tree}"]);
    let parent = app.git(&["rev-parse", "HEAD"]);
    let by = "A<a@example.org> 1 +0000";
    let raw = format!("tree {tree}\nparent {parent}\nauthor {by}\ncommitter {by}\n\nOld\n");
    let flawed = solo
        .world
        .store(&app.dir.join(".git"), "commit", raw.as_bytes());
    app.git(&["merge", "-q", &flawed]);
    app.commit(".gitattributes", "* filter=hers\n");
    app.git(&["push", "-q", "origin", "main"]);

    // Her hooks and her filter work only in her clone.
    fs::create_dir_all(path("hers/hooks")).unwrap();
    let in_her_clone = r#"test "$(git config her.clone)" = yes"#;
    for hook in ["pre-push", "pre-receive", "reference-transaction"] {
        let script = format!("cat >/dev/null; {in_her_clone}");
        solo.world.script(format!("hers/hooks/{hook}"), &script);
    }
    app.git(&["config", "her.clone", "yes"]);
    for (key, value) in [
        ("core.hooksPath", "hooks"),
        ("receive.advertisePushOptions", "true"),
    ] {
        solo.world.git(&solo.forge, &["config", key, value]);
    }
    // Only a setting for her clone leads to the forge, as an identity for ssh would.
    app.git(&["remote", "set-url", "origin", "ssh://forge.invalid/app.git"]);
    solo.world.script("ssh", &format!(
        r#"for last; do :; done; case $last in git-*) last=${{last%% *}}; exec git "${{last#git-}}" {}; esac"#,
        path("app.git")
    ));
    let included = format!("[core]\nsshCommand = {}\n", path("ssh"));
    fs::write(path("work.config"), included).unwrap();
    let filter = format!("{in_her_clone} && cat");
    let condition = format!("includeIf.gitdir:{}/.path", path("app"));
    set_globally(
        &solo,
        &[
            ("core.sshCommand", "false"),
            (&condition, &path("work.config")),
            ("core.hooksPath", &path("hers/hooks")),
            ("init.templateDir", &path("hers")),
            ("filter.hers.clean", &filter),
            ("filter.hers.smudge", &filter),
            ("filter.hers.required", "true"),
            ("safe.bareRepository", "explicit"),
            ("protocol.file.allow", "never"),
            ("http.extraHeader", "Authorization: Basic bWFkZTp1cA=="),
            ("http.proxy", "unusable://"),
            ("url.https://.insteadOf", "http://"),
            ("url.unusable://.pushInsteadOf", "http://"),
            ("fetch.fsckObjects", "true"),
            ("transfer.fsckObjects", "true"),
            ("push.pushOption", "ci.skip"),
            ("commit.gpgSign", "true"),
            ("gpg.program", "false"),
        ],
    );
    // Only the commit of `start` is hers to sign.
    solo.app.no(1, "GIT", &solo.start_args(&PANEL[..1]));
    app.git(&["config", "commit.gpgSign", "false"]);
    let started = solo.start(&PANEL[..1]);
    assert_eq!(started["tried"]["mirror"]["push"], "possible", "{started}");
    assert!(!solo.panel().join("clone/readme").exists());
    // `start` has hashed all files, so no step of the first change does.
    for git_dir in [app.dir.join(".git"), solo.panel().join("repo.git")] {
        let digests = fs::read_to_string(git_dir.join("quorum/digests")).unwrap();
        assert!(digests.contains(&app.git(&["rev-parse", "main^{tree}"])));
    }

    solo.write("code", "fine\n");
    app.ok(&["propose", "--wait"]);
    let forge = format!("--git-dir={}", path("app.git"));
    let first = app.git(&["rev-parse", "main^"]);
    solo.wait(|| app.git(&[&forge, "rev-list", "main"]).contains(&first));
    app.ok(&["start"]);
}
