//! Other attacks: features of `git push`, settings of the server, and its worktrees.

use testutils::server::*;

/// Whoever starts the server's side of a push can also set variables there. Then no gate is safe,
/// because `core.hooksPath` can turn the hooks off. But the gate itself must ignore such settings.
#[test]
fn settings_of_the_pusher_do_not_affect_the_gate() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    site.lab.say("a", vec![]);
    let (main, lane) = (format!("{second}:{MAIN}"), site.lane("a"));
    let stranger = "0".repeat(64);
    for settings in [
        // Under the id of a ledger that nobody created, main would be free.
        format!("GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=quorum.ledger GIT_CONFIG_VALUE_0={stranger}"),
        format!("GIT_CONFIG_PARAMETERS=\"'quorum.ledger'='{stranger}'\""),
        format!("GIT_CONFIG_PARAMETERS=\"'quorum.ledger={stranger}'\""),
    ] {
        let receive = format!("--receive-pack=env {settings} git-receive-pack");
        site.refused_with(&["--force", &receive], &[&main], &["NO_PROPOSAL"]);
    }
    let narrow = "GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=quorum.maxPush GIT_CONFIG_VALUE_0=1";
    let receive = format!("--receive-pack=env {narrow} git-receive-pack");
    site.accepted_with(&[&receive], &[&lane]);
}

#[test]
fn a_server_whose_hooks_are_turned_off_by_a_setting_refuses_every_push() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let empty = site.path("empty");
    std::fs::create_dir(&empty).unwrap();
    for path in [empty.to_str().unwrap(), "/dev/null"] {
        site.set("core.hooksPath", path);
        for name in [MAIN, "refs/heads/x", "refs/quorum/x/y"] {
            site.refused_late(&["--force"], &[&format!("{second}:{name}")], &[]);
        }
    }
    site.git(
        &site.server(),
        &["config", "--unset", "core.hooksPath"],
        b"",
    );
    // A shallow push would leave commits without their parents under decided refs.
    site.set("receive.shallowUpdate", "true");
    site.refused(
        &[&format!("{second}:refs/heads/x")],
        &["GATE_UNAVAILABLE", "receive.shallowUpdate"],
    );
    site.set("receive.shallowUpdate", "false");
    site.accepted(&[&format!("{second}:refs/heads/x")]);
}

#[test]
fn a_shallow_clone_pushes_what_the_server_can_complete() {
    let (mut site, first) = Site::new();
    let (second, server) = (site.commit(&[first], "second"), site.server());
    site.accepted(&[&format!("{second}:refs/heads/x")]);
    let shallow = site.path("shallow");
    let url = format!("file://{}", server.display());
    site.git(
        &site.path(""),
        &[
            "clone",
            "--quiet",
            "--depth=1",
            "--branch=x",
            &url,
            "shallow",
        ],
        b"",
    );
    site.git(
        &shallow,
        &[
            "-c",
            "user.name=T",
            "-c",
            "user.email=t@x",
            "commit",
            "--quiet",
            "--allow-empty",
            "-m",
            "y",
        ],
        b"",
    );
    let refused = site.try_git(
        &shallow,
        &["push", "--force", "origin", "HEAD:main"],
        b"",
        &[],
    );
    assert!(text(&refused).contains("NO_PROPOSAL"), "{}", text(&refused));
    site.git(&shallow, &["push", "--quiet", "origin", "HEAD:y"], b"");
    assert!(!server.join("shallow").exists() && site.at("refs/heads/y").is_some());
}

#[test]
fn objects_of_an_alternate_count_as_present() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let alternates = site.server().join("objects/info/alternates");
    std::fs::write(
        alternates,
        format!("{}\n", site.desk().join("objects").display()),
    )
    .unwrap();
    site.refused(&[&format!("{second}:{MAIN}")], &["NO_PROPOSAL"]);
    let p = site.propose(site.lab.ledger, first, second);
    site.decide(p);
    let mut all = site.lanes();
    all.extend([site.proposal_ref(p), format!("{second}:{MAIN}")]);
    site.accepted(&parts(&all));
    assert_eq!(site.at(MAIN), Some(second));
}
