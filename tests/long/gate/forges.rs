//! Tests the gate in `pre-receive` alone, behind stand-ins that start hooks as each forge does.

use git_quorum_core::id::Oid;
use testutils::fixtures::gate::forges::{GITEA, hosted, on_server};
use testutils::server::*;

fn gated_gitea() -> (Site, Oid) {
    let (site, first) = hosted("gitea");
    on_server(&site, 0, "install --server");
    (site, first)
}

#[test]
fn a_command_that_could_undo_a_simultaneous_push_is_refused() {
    let (mut site, first) = gated_gitea();
    let next = site.commit(&[first], "next");
    let said = site.raw_push(&[(Some(next), Some(first), MAIN.as_bytes())], "");
    assert!(said.contains("[STALE]"), "{said}");
    site.refused(&[&format!(":{}lane/a", site.refs.prefix())], &["STALE"]);
    // The probes of `charter upgrade` have that form too.
    site.accepted(&[&format!(":{}lane2/upgrade-probe", site.refs.prefix())]);
    site.accepted(&[&format!(":{}lane3/upgrade-probe", site.refs.prefix())]);
    site.refused(
        &[&format!(":{}upgrade-probe", site.refs.prefix())],
        &["STRAY_NAME"],
    );
}

#[test]
fn the_forge_can_pack_main_but_not_delete_or_move_it() {
    let (site, first) = gated_gitea();
    site.shell(
        &site.server(),
        "git branch topic main && git pack-refs --all && git branch -D topic",
    );
    let genesis = site.refs.genesis();
    for args in [["update-ref", "-d", MAIN], ["update-ref", MAIN, &genesis]] {
        let said = text(&site.try_git(&site.server(), &args, b"", &[]));
        assert!(said.contains("NO_PROPOSAL"), "{said}");
        assert_eq!(site.at(MAIN), Some(first));
    }
}

/// Git tells this hook about symbolic refs from version 2.46 on.
#[test]
fn the_forge_cannot_make_a_free_protected_name_symbolic() {
    let mut site = Site::without_gate(protecting(&[MAIN]));
    site.accepted(&[&site.genesis()]);
    site.hook("pre-receive", GITEA);
    site.hook("pre-receive.d/gitea", "#!/bin/sh\n");
    on_server(&site, 0, "install --server");
    let zero = site.lab.tally.dag().format().zero();
    for (name, status) in [(MAIN, 1), ("refs/heads/alias", 0)] {
        let hook = format!(
            "echo {zero} ref:refs/heads/topic {name} | hooks/reference-transaction prepared"
        );
        site.shell(
            &site.server(),
            &format!("status=0; {hook} || status=1; test $status = {status}"),
        );
    }
}

#[test]
fn a_forge_that_lost_the_ledger_takes_nothing_but_its_genesis() {
    let (mut site, first) = gated_gitea();
    site.git(
        &site.server(),
        &["update-ref", "-d", &site.refs.genesis()],
        b"",
    );
    let main = format!("{}:{MAIN}", site.commit(&[first], "second"));
    site.refused(&[&main], &["GATE_UNAVAILABLE"]);
    site.accepted(&[&site.genesis()]);
}

#[test]
fn the_hook_for_gitlab_can_be_written_elsewhere_and_travel_in_a_tar() {
    let (mut site, _) = hosted("gitlab");
    on_server(&site, 0, "install --server --forge gitlab --into ../out");
    assert!(!site.server().join("custom_hooks").exists());
    site.shell(
        &site.server(),
        "tar -C ../out -cf - custom_hooks | tar -xf -",
    );
    on_server(
        &site,
        2,
        "install --server --forge gitlab --shadow --into ../shadow",
    );
    site.refused(&[&format!(":{MAIN}")], &["NO_PROPOSAL"]);
}

#[test]
fn without_the_program_the_gate_refuses_and_shadow_mode_does_not() {
    let (mut site, first) = hosted("gitea");
    let script = site.server().join("hooks/pre-receive.d/git-quorum");
    for (install, passes) in [
        ("install --server --shadow", true),
        ("install --server", false),
    ] {
        on_server(&site, 0, install);
        let whole = std::fs::read_to_string(&script).unwrap();
        std::fs::write(&script, whole.replace("git_quorum='", "git_quorum='/gone")).unwrap();
        let pushed = site.push_with(&[], &[&format!("{first}:refs/heads/{passes}")], &[]);
        assert_eq!(pushed.ok, passes, "{}", pushed.text);
    }
}

#[test]
fn on_each_forge_main_moves_only_by_entries_that_the_server_holds() {
    for forge in ["gitea", "forgejo", "gitlab"] {
        let (mut site, first) = hosted(forge);
        on_server(&site, 0, &format!("install --server --forge {forge}"));
        let second = site.commit(&[first], "second");
        let (main, topic) = (
            format!("{second}:{MAIN}"),
            format!("{second}:refs/heads/topic"),
        );
        let pushed = site.refused(&[&topic, &main], &["NO_PROPOSAL", "no ref has moved"]);
        assert_eq!(pushed.text.contains("GL-HOOK-ERR: "), forge == "gitlab");

        let proposal = site.propose(site.lab.ledger, first, second);
        site.accepted(&[&site.lane("a"), &site.proposal_ref(proposal), &topic]);
        site.decide(proposal);
        let lanes = site.lanes();
        site.refused(&[parts(&lanes), vec![&main]].concat(), &["ENTRIES_FIRST"]);
        site.accepted(&parts(&lanes));
        let deletion = format!(":{}", site.refs.proposal(proposal));
        site.refused(&[&main, &deletion], &["IMMUTABLE"]);
        site.accepted(&[&main]);
        site.accepted(&[&deletion]);
        assert_eq!(site.at(MAIN), Some(second));
    }
}

#[test]
fn doctor_tries_the_gate_of_a_forge_and_uninstall_leaves_the_hooks_of_the_forge() {
    let (site, _) = hosted("gitea");
    let hooks = site.server().join("hooks");
    let (files, refs) = (files_below(&hooks), site.server_refs());
    on_server(&site, 2, "install --server --auto-land");
    site.set("remote.origin.mirror", "true");
    let said = text(&site.quorum(&site.server(), &["install", "--server"]));
    assert!(said.contains("pull mirror"), "{said}");
    site.set("remote.origin.mirror", "false");
    on_server(&site, 0, "install --server");
    assert!(on_server(&site, 0, "install --server").contains("Nothing had to change"));
    assert!(on_server(&site, 0, "doctor --all").contains("without a push was refused"));
    run_bit(&hooks.join("pre-receive.d/git-quorum"), false);
    assert!(on_server(&site, 7, "doctor").contains("was not refused"));
    on_server(&site, 0, "uninstall --server --yes");
    assert_eq!((files_below(&hooks), site.server_refs()), (files, refs));
}

#[test]
fn shadow_mode_records_and_refuses_nothing_and_never_replaces_a_gate() {
    for (forge, pusher) in [("none", "-"), ("gitea", "mallory")] {
        let (mut site, first) = hosted(forge);
        on_server(&site, 0, "install --server --shadow");
        let second = site.commit(&[first], "second");
        let pushed = site.accepted(&[
            &format!("{second}:{MAIN}"),
            &format!("{second}:refs/heads/x"),
        ]);
        assert!(pushed.text.contains("shadow mode"), "{}", pushed.text);
        let found = on_server(&site, 7, "doctor");
        assert!(
            found.contains(&format!("Z {pusher} {MAIN} NO_PROPOSAL")),
            "{found}"
        );
        assert_eq!(found.matches("would have refused").count(), 1);

        on_server(&site, 0, "install --server");
        on_server(&site, 2, "install --server --shadow");
        site.refused(&[&format!("{first}:{MAIN}")], &["NO_PROPOSAL"]);
    }
}
