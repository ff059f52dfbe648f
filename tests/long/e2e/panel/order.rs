//! The long stories that go with `tests/program/e2e/panel/order.rs`.

use testutils::fixtures::panel::{Panel, read};

#[test]
fn without_confinement_tests_wait_for_the_approvals() {
    let panel = Panel::new("");
    let _serving = panel.serve();
    let unread = panel.propose("code", "bug for rev-a");
    panel.is_rejected(&unread);
    assert_eq!(panel.events("checking").len(), 0);
    let broken = panel.propose("broken", "yes");
    panel.until(&broken, |proposal| proposal["blocker"] == "failed-check");
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn confined_tests_run_before_reviewers_are_paid_also_on_stale_changes() {
    let panel = Panel::new("");
    let first = panel.propose("one", "x");
    let serving = panel.serve_with(&[]);
    panel.lands(&first);
    drop(serving);

    // Both lose their slot to a change that members decide by hand. Their author is away.
    let [broken, stale] = ["broken", "two"].map(|file| panel.propose(file, "x"));
    let winner = panel.propose("three", "x");
    for name in ["ci-1", "rev-b", "rev-c", "rev-b", "rev-c"] {
        let key = panel.world.key(name);
        let member = ["--as", name, "--key", key.to_str().unwrap()];
        let command: &[&str] = match name {
            "ci-1" => &["check", &winner, "tests"],
            _ => &["approve", &winner],
        };
        panel.clone.ok(&[command, &member].concat());
    }
    assert_eq!(panel.clone.state(&winner), "decided");
    let _serving = panel.serve_with(&[]);
    let status = |change: &str| panel.clone.ok(&["status", change])["proposal"].take();
    panel.wait(|| status(&broken)["blocker"] == "failed-check");
    panel.wait(|| status(&stale)["state"] == "queued");
    panel.lands(&stale);
    assert_eq!(panel.runs(), [2, 2, 2]);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn confined_jobs_read_no_secret_and_leave_no_file_for_the_next_change() {
    let panel = Panel::with(
        "",
        "sh check",
        &[(
            "check",
            "cd $XDG_CACHE_HOME && mkdir -p go-mod && touch go-mod/from-main unlisted",
        )],
    );
    let secrets = [
        panel.world.key("rev-b"),
        panel.clone.state.clone(),
        panel.clone.dir.join(".git/config"),
        panel.world.path("panel.toml"),
        panel.home("rev-b"),
    ];
    let paths = secrets.map(|path| path.display().to_string()).join(" ");
    let snoop = format!("for p in {paths}; do ! grep -rc '' $p || exit 1; done\n");
    panel.before(
        "rev-a",
        &format!("({snoop}) >/dev/null 2>&1 || echo read >~/leak"),
    );
    let _serving = panel.serve_with(&[]);
    panel.wait(|| {
        panel
            .world
            .path("panel.d/caches/tests/go-mod/from-main")
            .exists()
    });
    for name in ["one", "two"] {
        let check = format!(
            "# {name}\n{snoop}cd $XDG_CACHE_HOME/go-mod && test ! -e ../unlisted && \
             test -e from-main && test ! -e left && touch left"
        );
        panel.lands(&panel.propose("check", &check));
    }
    assert_eq!(read(panel.home("rev-a").join("leak")), "");
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn a_change_on_a_red_main_lands_after_main_is_fixed() {
    let panel = Panel::with("", "sh check", &[("check", "false")]);
    let _serving = panel.serve_with(&[]);
    let change = panel.propose("code", "fine");
    panel.until(&change, |proposal| proposal["no_result"].is_string());
    panel.lands(&panel.propose("check", "true"));
    panel.lands(&change);
}
