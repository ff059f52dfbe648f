//! What the tests of `start` get of the owner's shell and home.

use std::fs;

use testutils::fixtures::solo::{PANEL, Solo};

#[test]
fn the_tests_get_ci_her_registries_and_versions_and_only_the_logins_that_she_names() {
    let mut solo = Solo::unstarted();
    let npmrc = "registry=https://npm.test\n//npm.test/:_authToken=sesame-1\n";
    fs::write(solo.world.path("home/.npmrc"), npmrc).unwrap();
    fs::create_dir_all(solo.world.path("home/.asdf")).unwrap();
    fs::write(solo.world.path("home/.tool-versions"), "nodejs 22\n").unwrap();
    solo.app = solo.app.with("GOPROXY", "https://me:sesame-2@go.test");
    solo.app = solo.app.with("DB_LOGIN", "sesame-3");
    let check = "--check=cat ~/.npmrc ~/.tool-versions; echo $CI $GOPROXY ${ASDF_DATA_DIR##*/}; \
                 echo $DB_LOGIN ${#DB_LOGIN} $OTHER; false";
    let options = [PANEL[0], check, "--env=DB_LOGIN", "--env=OTHER=sesame-4"];
    let run = solo.app.run(&solo.start_args(&options));
    let mut shown = run.out + &run.err;
    for part in [
        "| registry=https://npm.test\n",
        "| nodejs 22\n",
        "| true https://go.test .asdf\n",
        "| *** 8 ***\n",
        ".npmrc and GOPROXY. If they need one: git quorum start --env NAME",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    shown += &solo.app.run(&["start", "--env", "NEW=sesame-5"]).err;
    shown += &fs::read_to_string(solo.panel().join("panel.toml")).unwrap();
    for log in fs::read_dir(solo.panel().join("logs")).unwrap() {
        shown += &fs::read_to_string(log.unwrap().path()).unwrap();
    }
    assert!(!shown.contains("sesame"), "{shown}");
}

#[test]
fn a_reviewer_can_run_the_tools_in_its_package() {
    let solo = Solo::unstarted();
    for directory in ["package/bin", "package/tools"] {
        fs::create_dir_all(solo.world.path(directory)).unwrap();
    }
    fs::write(solo.world.path("package/codex-package.json"), "{}").unwrap();
    solo.world
        .script("package/tools/judge", testutils::fixtures::solo::REVIEWER);
    solo.world
        .script("package/bin/main", r#"exec "${0%/*}/../tools/judge""#);
    solo.start(&["--reviewer=a=../package/bin/main"]);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn no_proposed_library_is_loaded_before_the_confinement_holds() {
    let solo = Solo::unstarted();
    // The helper needs this library, and the shell does not.
    solo.app.commit("libgcc_s.so.1", "no library\n");
    let check = "--check=test $LD_LIBRARY_PATH = /opt/lib:";
    solo.start(&[PANEL[0], check, "--env=LD_LIBRARY_PATH=/opt/lib:"]);
}

#[test]
fn the_trial_has_a_temporary_directory_as_short_as_later_and_warns_without_tests() {
    let solo = Solo::unstarted();
    let lengths = solo.world.path("lengths");
    let check = format!(
        "--check=echo ${{#TMPDIR}} >>{}; echo Ran 0 tests",
        lengths.display()
    );
    let run = solo
        .app
        .run(&solo.start_args(&[PANEL[0], &check, "--unconfined"]));
    assert!(run.err.contains("it has found no tests"), "{run:?}");
    solo.lands("one");
    let text = fs::read_to_string(lengths).unwrap();
    let (first, later) = text.split_once('\n').unwrap();
    assert_eq!(first, later.trim_end());
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn the_tests_have_their_own_tmp_and_start_names_what_an_older_kernel_leaves_open() {
    let solo = Solo::unstarted();
    let fixed = "--check=mkdir /tmp/fixed-name && touch $XDG_RUNTIME_DIR/lock";
    let args = solo.start_args(&[PANEL[0], fixed]);

    let refused = solo.app.with("GIT_QUORUM_TEST_LANDLOCK", "2").run(&args);
    assert!(refused.err.contains("needs Linux 6.2"), "{refused:?}");

    // The service takes this switch only from the settings.
    solo.app.ok(&args);
    let file = solo.panel().join("panel.toml");
    let older = "[environment]\nGIT_QUORUM_TEST_LANDLOCK = '6'\n";
    let settings = fs::read_to_string(&file).unwrap();
    fs::write(file, settings.replace("[environment]\n", older)).unwrap();
    let run = solo.app.run(&solo.start_args(&[]));
    for part in ["cannot open a key file.", "connect to any other socket"] {
        assert!(run.out.contains(part), "{part}: {run:?}");
    }
    solo.lands("one");
}

#[test]
fn the_tests_do_not_run_on_a_mount_that_forbids_programs() {
    let solo = Solo::unstarted();
    let check = "'--check=echo true >made && chmod +x made && ./made'";
    let start = solo.start_args(&[PANEL[0], check]).join(" ");
    let script = format!(
        "mkdir $TMPDIR && mount -t tmpfs -o noexec tmpfs $TMPDIR && git quorum {start} && git quorum stop"
    );
    solo.world.script("mounted", &script);
    let directory = solo.world.path("noexec");
    solo.works(&format!(
        "TMPDIR={} unshare --mount ../mounted",
        directory.display()
    ));
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn start_and_doctor_name_a_reviewer_that_an_older_kernel_leaves_only_the_patch() {
    let solo = Solo::unstarted();
    solo.start(&PANEL[..1]);
    let file = solo.panel().join("panel.toml");
    let older = "[environment]\nGIT_QUORUM_TEST_LANDLOCK = '3'\n";
    let like_codex = "[reviewers.a]\nconfined_args = ['--sandbox', 'danger-full-access']\n";
    let settings = fs::read_to_string(&file)
        .unwrap()
        .replace("[environment]\n", older)
        .replace("[reviewers.a]\n", like_codex);
    fs::write(file, settings).unwrap();
    for args in [solo.start_args(&[]), vec!["doctor"]] {
        let run = solo.app.run(&args);
        let line = "a reads only the patch, because it reads files with a shell";
        assert!(run.code == 0 && run.out.contains(line), "{run:?}");
    }
}

#[test]
fn the_service_raises_a_low_limit_on_open_files() {
    let solo = Solo::unstarted();
    let args = solo.start_args(&[PANEL[0], "--check=test $(ulimit -n) -gt 256"]);
    let start = shlex::try_join(args).unwrap();
    solo.works(&format!("ulimit -S -n 256 && git quorum {start}"));
}
