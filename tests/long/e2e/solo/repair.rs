//! `start` makes the machine match the settings, and says only what it has seen.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::net::UnixListener;

use serde_json::json;
use testutils::fixtures::solo::{PANEL, REVIEWER, Solo};

#[test]
fn a_reviewer_that_has_updated_itself_reads_the_next_change() {
    let mut solo = Solo::unstarted();
    for version in ["home/versions/1", "home/versions/2"] {
        solo.install(version, "judge", REVIEWER);
    }
    solo.install("home/bin", "other", "");
    let link = solo.world.path("home/bin/judge");
    symlink("../versions/1/judge", &link).unwrap();
    solo.start(&["--reviewer=a=judge"]);
    fs::remove_file(&link).unwrap();
    symlink("../versions/2/judge", &link).unwrap();
    solo.lands("one");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_reviewer_that_may_not_read_its_program_is_not_told_to_log_in() {
    let mut solo = Solo::unstarted();
    solo.install("home/tools", "claude", "echo 1");
    let real = solo.world.path("home/tools/claude");
    solo.install("bin", "claude", &format!("exec {}", real.display()));
    let run = solo.app.run(&solo.start_args(&["--reviewer=claude"]));
    assert!(run.err.contains("read = ["), "{run:?}");
    assert!(!run.err.contains("login"), "{run:?}");
}

#[test]
fn an_agent_repairs_the_clone_of_the_panel_the_hooks_and_the_address() {
    let solo = Solo::new();
    solo.lands("one");
    let clone = solo.panel().join("clone");
    let hooks = solo.app.git(&["rev-parse", "--git-path", "hooks/pre-push"]);
    let (hook, gate) = (
        solo.app.dir.join(hooks),
        solo.panel().join("repo.git/hooks"),
    );
    solo.app.ok(&["stop"]);
    fs::remove_dir_all(&clone).unwrap();
    fs::remove_file(&hook).unwrap();
    fs::remove_dir_all(&gate).unwrap();
    solo.app.git(&["remote", "remove", "quorum"]);
    solo.app.ok(&["start"]);
    assert!(hook.exists() && gate.exists());
    solo.lands("two");

    // The service runs meanwhile.
    fs::write(clone.join(".git/HEAD"), "").unwrap();
    solo.app.ok(&["start"]);
    solo.lands("three");
    solo.assert_sound();
}

#[test]
fn a_second_run_claims_no_trial_and_names_a_red_main() {
    let mut solo = Solo::unstarted();
    solo.install("bin", "suite", "true");
    let first = solo.start(&[PANEL[0], "--check=suite"]);
    let all = json!({"checks": ["tests"], "reviewers": ["a"], "mirror": true});
    assert_eq!(first["tried_now"], all);
    solo.app.ok(&["stop"]);
    solo.install("bin", "suite", "false");
    let second = solo.app.run(&["start"]);
    assert!(
        second.code == 0 && !second.out.contains("Tried"),
        "{second:?}"
    );

    solo.write("code", "fine\n");
    solo.app.run(&["propose", "--wait"]);
    solo.wait(|| solo.app.run(&["start"]).err.contains("tests fails on main"));
    assert_eq!(solo.app.ok(&["start"])["tried"]["checks"], json!({}));
}

#[test]
fn path_is_recorded_without_the_links_of_a_shell_and_only_the_owner_renews_it() {
    let mut solo = Solo::unstarted();
    solo.install("node-1", "judge", REVIEWER);
    let link = solo.world.path("fnm_multishells");
    symlink("node-1", &link).unwrap();
    solo.search_first("fnm_multishells");
    solo.start(&["--reviewer=a=judge"]);
    fs::remove_file(link).unwrap();
    solo.lands("one");

    // While the panel works, another `PATH` changes nothing.
    solo.install("node-2", "judge", REVIEWER);
    assert_eq!(solo.start(&[])["changes"], json!([]));

    solo.app.ok(&["stop"]);
    fs::remove_dir_all(solo.world.path("node-1")).unwrap();
    solo.app.no(6, "TRIAL_FAILED", &["start"]);
    solo.app.ok(&["stop"]);
    fs::remove_file(solo.panel().join("report.json")).unwrap();
    assert!(solo.start(&[])["changes"].to_string().contains("node-2"));
    solo.lands("two");
}

/// Makes the forge reachable through a stand-in for ssh, which opens no connection. It admits the
/// service if the shell condition holds.
fn behind_ssh(solo: &mut Solo, condition: &str) {
    let ssh = format!(
        "[ \"$1\" != -G ] || exit 0\nfor last; do :; done\n{condition} && exec sh -c \"$last\"\n\
         echo 'git@forge: Permission denied (publickey).' >&2; exit 255"
    );
    solo.install("bin", "ssh", &ssh);
    let url = format!("git@forge.invalid:{}", solo.forge.display());
    solo.app.git(&["remote", "set-url", "origin", &url]);
}

#[test]
fn anybody_replaces_a_dead_ssh_agent_and_nobody_a_living_one() {
    let mut solo = Solo::unstarted();
    behind_ssh(&mut solo, "[ -e \"$SSH_AUTH_SOCK.keys\" ]");
    let [old, new] = ["old", "new"].map(|name| solo.world.path(name));
    let (old_agent, _new_agent) = (UnixListener::bind(&old), UnixListener::bind(&new));
    fs::write(old.with_extension("keys"), "").unwrap();
    solo.app = solo.app.with("SSH_AUTH_SOCK", old.to_str().unwrap());
    solo.start(&PANEL[..1]);
    solo.app = solo.app.with("SSH_AUTH_SOCK", new.to_str().unwrap());
    assert_eq!(
        solo.app.ok(&["start"])["tried"]["mirror"]["push"],
        "possible"
    );

    // The file of the socket stays.
    drop(old_agent);
    fs::rename(old.with_extension("keys"), new.with_extension("keys")).unwrap();
    solo.lands("one");
    solo.app.ok(&["start"]);
    solo.wait_for_forge();
}

#[test]
fn the_mirror_gets_the_signed_proxy_until_the_owner_renews_it() {
    let mut solo = Solo::unstarted();
    let condition = "[ \"$https_proxy $GIT_SSL_CAINFO\" = \"$(cat \"$HOME/network\")\" ]";
    behind_ssh(&mut solo, condition);
    let network = solo.world.path("home/network");
    fs::write(&network, "proxy.invalid office.pem").unwrap();
    let office = solo.app.with("https_proxy", "proxy.invalid");
    office
        .with("GIT_SSL_CAINFO", "office.pem")
        .ok(&solo.start_args(&PANEL[..1]));
    solo.app.ok(&["stop"]);
    solo.app.ok(&["start"]);
    solo.lands("one");
    solo.wait_for_forge();

    fs::write(&network, " office.pem").unwrap();
    solo.lands("two");
    solo.wait(|| {
        solo.start(&[])["changes"]
            .to_string()
            .contains("- environment.https_proxy")
    });
    solo.wait_for_forge();
}

#[test]
fn the_panel_follows_a_branch_that_the_forge_has_renamed() {
    let solo = Solo::new();
    solo.lands("one");
    solo.wait_for_forge();
    let rename = solo.start_args(&["--protect=trunk"]);
    solo.world
        .git(&solo.forge, &["branch", "-m", "main", "trunk"]);
    let early = solo.app.no(2, "USAGE", &rename);
    assert!(
        early.to_string().contains("git fetch --prune origin"),
        "{early}"
    );
    solo.app.git(&["fetch", "-q", "--prune", "origin"]);
    assert_eq!(solo.app.ok(&rename)["branch"], "trunk");
    assert_eq!(solo.app.ok(&["start"])["branch"], "trunk");

    solo.app.git(&["switch", "-q", "-c", "topic", "trunk"]);
    solo.app.commit("two", "fine\n");
    solo.app.ok(&["propose", "--wait"]);
    solo.wait(|| {
        solo.world
            .git(&solo.forge, &["ls-tree", "trunk"])
            .contains("two")
    });
    assert_eq!(solo.world.git(&solo.forge, &["branch"]), "* trunk");
    solo.app.ok(&["verify", "--backed", "trunk"]);
}

#[test]
fn what_a_crash_or_a_restore_has_left_is_named_or_repaired() {
    let solo = Solo::new();
    solo.lands("one");
    solo.app.ok(&["stop"]);
    let program = solo.home().join("bin/git-quorum");
    fs::set_permissions(program, PermissionsExt::from_mode(0o644)).unwrap();
    let tree = solo.app.git(&["rev-parse", "HEAD^{tree}"]);
    let objects = solo.panel().join("clone/.git/objects");
    let object = objects.join(&tree[..2]).join(&tree[2..]);
    fs::remove_file(&object).unwrap();
    fs::write(&object, "damaged").unwrap();
    // A backup of files drops empty directories.
    let home = solo.panel().join("repo.git");
    solo.works(&format!(
        "cd '{}' && git pack-refs --all && find refs -type d -empty -delete",
        home.display()
    ));
    solo.app.ok(&["start"]);
    solo.lands("two");

    fs::write(solo.panel().join("repo.git/refs/heads/main.lock"), "").unwrap();
    solo.write("three", "fine\n");
    solo.app.ok(&["propose", "-m", "Work"]);
    solo.wait(|| solo.app.run(&["next"]).out.contains("main.lock"));
}

#[test]
#[cfg(target_os = "linux")]
fn starts_at_once_take_turns_and_the_service_inherits_no_file_and_no_ignored_signal() {
    let solo = Solo::new();
    let other = Solo::beside(solo.world.clone(), "other");
    other.start(&PANEL[..1]);
    solo.app.ok(&["stop"]);
    let lock = solo.world.path("callers-lock");
    let script = format!(
        "trap '' HUP QUIT; exec 7>{}; git -C ../other quorum start & git quorum start && wait $!",
        lock.display()
    );
    fs::remove_file(solo.home().join("bin/git-quorum")).unwrap();
    let mut shell = solo.world.command("sh", &solo.app.dir);
    shell.env("PATH", solo.world.path_with_program());
    let output = shell.args(["-c", &script]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let process = format!("/proc/{}", solo.address()["process"]);
    let mut open = fs::read_dir(format!("{process}/fd")).unwrap().flatten();
    assert!(open.all(|it| fs::read_link(it.path()).ok().as_ref() != Some(&lock)));
    let status = fs::read_to_string(format!("{process}/status")).unwrap();
    let mask = status.lines().find_map(|it| it.strip_prefix("SigIgn:\t"));
    assert_eq!(u64::from_str_radix(mask.unwrap(), 16).unwrap() & 0b111, 0);
}

#[test]
fn the_owner_repairs_a_moved_home_and_her_umask_does_not_reach_the_tests() {
    let mut solo = Solo::unstarted();
    fs::write(solo.app.dir.join("local"), "").unwrap();
    let check = "--check=touch made && ls -l made local | grep -e -rw-r--r--.*made";
    solo.start(&[PANEL[0], check, "--check-file=local"]);
    solo.works("git quorum stop && rm local && mv ../home/.local/share ../data");
    let data = solo.world.path("data");
    solo.app = solo.app.with("XDG_DATA_HOME", data.to_str().unwrap());
    let start = solo.start_args(&[]).join(" ");
    solo.works(&format!("umask 077 && git quorum {start}"));
    solo.write("one", "fine\n");
    solo.app.ok(&["propose", "--wait"]);
}

#[test]
fn a_start_while_the_forge_denies_a_login_that_has_worked_does_not_pause_the_mirror() {
    let mut solo = Solo::unstarted();
    let limit = solo.world.path("limit");
    let denial = "echo 'ERROR: Permission to app.git denied to ann.' >&2; exit 1";
    behind_ssh(
        &mut solo,
        &format!("! test -e {} || {{ {denial}; }}", limit.display()),
    );
    solo.start(&PANEL[..1]);
    solo.wait_for_forge();
    fs::write(&limit, "").unwrap();
    solo.lands("one");
    solo.wait(|| solo.app.ok(&["status"])["panel"]["mirror"]["state"] == "denied");
    assert_eq!(solo.app.ok(&["start"])["tried"]["mirror"]["push"], "denied");
    fs::remove_file(&limit).unwrap();
    solo.lands("two");
    solo.wait_for_forge();
}

#[test]
fn an_agent_repairs_an_empty_object_lost_modes_and_an_old_program() {
    let solo = Solo::unstarted();
    solo.world.script("app/own.sh", REVIEWER);
    solo.app.commit("readme", "with its own reviewer\n");
    solo.start(&["--reviewer=a=./own.sh"]);
    solo.lands("one");
    solo.app.ok(&["stop"]);
    let main = solo.main();
    solo.works(&format!(
        "cd {} && chmod 644 keys/* ../../copies/*/* && cd clone/.git/objects/{} && rm -f {2} && : >{2}",
        solo.panel().display(),
        &main[..2],
        &main[2..]
    ));
    let program = solo.home().join("bin/git-quorum");
    fs::remove_file(&program).unwrap();
    fs::write(&program, "older").unwrap();
    assert!(solo.works("git quorum status").contains("another build"));

    solo.app.ok(&["start"]);
    assert!(solo.panel().join("clone.damaged").exists());
    assert!(!solo.works("git quorum status").contains("another build"));
    solo.lands("two");
}
