//! The long stories that go with `tests/program/gate/forges.rs`.

use testutils::fixtures::gate::forges::{hosted, on_server};
use testutils::server::*;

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
