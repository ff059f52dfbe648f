//! A server whose files several users of the machine share (`core.sharedRepository`).

use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt as _;
use std::process::Output;

use testutils::server::*;

/// The group that shares the repository, and two of its members.
const GROUP: u32 = 54_320;
const USERS: [u32; 2] = [54_321, 54_322];

/// Pushes as a user whose umask lets only its owner write new files.
fn push_as(site: &mut Site, user: u32, specs: &[&str]) -> Output {
    site.write_entries();
    let line = "umask 022; exec git push \"$@\"";
    let mut command = site.shell_command(&site.desk());
    let server = site.server();
    let args = ["-c", line, "push", "--force", server.to_str().unwrap()];
    command.args(args).args(specs);
    command.uid(user).gid(GROUP).output().unwrap()
}

#[test]
#[cfg_attr(not(has_root), ignore = "only root can act as two users")]
fn every_user_of_a_shared_repository_can_push() {
    for value in ["group", "0660"] {
        let (mut site, first) = Site::new();
        let server = site.server();
        let directory = server.parent().unwrap().to_owned();
        std::fs::set_permissions(&directory, PermissionsExt::from_mode(0o755)).unwrap();
        site.set("core.sharedRepository", value);
        let everywhere = ["config", "--global", "safe.directory", "*"];
        site.git(&server, &everywhere, b"");
        std::os::unix::fs::chown(&server, None, Some(GROUP)).unwrap();
        // The server was made for one user. The doctor says what to do about it.
        let output = site.quorum(&server, &["doctor", "--json"]);
        let answer: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        let findings = answer["data"]["findings"].as_array().unwrap();
        let shared = findings.iter().find(|f| f["check"] == "shared-files");
        let shared = shared.unwrap();
        assert_eq!(shared["standing"], "missing", "{answer}");
        site.shell(&server, shared["mend"].as_str().unwrap());
        site.shell(&server, &format!("chown -R {} .", USERS[0]));
        assert!(site.quorum(&server, &["doctor"]).status.success());
        // The first user makes these files anew, and the second must be able to use them.
        site.shell(
            &server,
            "rm -rf quorum/gate.lock quorum/verified quorum/snapshot quorum/layers",
        );

        for (round, user) in USERS.into_iter().chain(USERS).enumerate() {
            let member = FOUR[round];
            site.lab.say(member, vec![]);
            let branch = format!("{first}:refs/heads/{value}/{round}");
            let lane = site.lane(member);
            let output = push_as(&mut site, user, &[&lane, &branch]);
            assert!(
                output.status.success(),
                "{value}, {user}: {}",
                text(&output)
            );
        }
    }
}
