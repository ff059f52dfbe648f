//! Tests how a clone treats remotes that were renamed or removed, that have other addresses, or
//! that it cannot read completely.

#[test]
fn a_ledger_is_not_founded_where_it_cannot_be_pushed() {
    let world = testutils::world::World::new();
    let server = world.server("server.git");
    let alice = world.seat("alice", server.to_str().unwrap());
    alice.git(&["remote", "rename", "origin", "one"]);
    alice.git(&["remote", "add", "two", "/nowhere"]);
    let key = world.key("alice");
    let key = key.to_str().unwrap();
    let member = format!("alice={key}.pub");
    let init = [
        "init",
        "--protect",
        "main",
        "--as",
        "alice",
        "--key",
        key,
        "--member",
        &member,
    ];
    alice.no(3, "NO_REMOTE", &init);
    assert_eq!(alice.git(&["for-each-ref", "refs/quorum"]), "");
    alice.ok(&[&init[..], &["--remote", "one"]].concat());
    alice.sync();
    assert!(
        !world
            .git(&server, &["for-each-ref", "refs/quorum"])
            .is_empty()
    );
}
