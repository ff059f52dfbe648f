//! A real Gitea, with its own SSH server.

use std::net::TcpListener;
use std::sync::LazyLock;

use git_quorum_forge::testing::{Gitea, Project};
use serde_json::{Value, json};
use testutils::fixtures::team::soon;
use testutils::world::{World, id};

use super::Laptop;

fn gitea() -> &'static Gitea {
    static SETTINGS: LazyLock<String> = LazyLock::new(|| {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        format!(
            "[server]\nDISABLE_SSH = false\nSTART_SSH_SERVER = true\nSSH_DOMAIN = 127.0.0.1\n\
             SSH_LISTEN_HOST = 127.0.0.1\nSSH_PORT = {}\nSSH_SERVER_HOST_KEYS = ssh/gitea.ed25519",
            listener.local_addr().unwrap().port()
        )
    });
    Gitea::shared(&SETTINGS)
}

/// Git logs in with another token than the one that she lends.
fn laptop_for(project: &Project) -> Laptop {
    let seat = World::new().seat("app", &project.clone_url(&project.owner));
    Laptop::new(seat, &gitea().user("ann").token)
}

fn settings_of(project: &Project) -> [Value; 2] {
    ["/branch_protections", "/keys"].map(|path| {
        let mut items = project.owner.api("GET", &project.path(path), Value::Null);
        for item in items.as_array_mut().unwrap() {
            item["updated_at"].take();
        }
        items
    })
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn only_the_box_moves_main_and_an_outsiders_request_lands_and_she_leaves() {
    let project = gitea().user("ann").create_numbered_project("app");
    let before = settings_of(&project);
    let laptop = laptop_for(&project);
    let her = &laptop.0;
    let told =
        laptop.new_team("--reserve --token-file ../token --protect main --protect 'refs/tags/v*'");
    assert!(told.contains("origin refuses each push"), "{told}");
    assert!(told.contains("cannot reserve refs/tags/v*"), "{told}");
    laptop.await_file("AGENTS.md");
    assert!(!laptop.can_bypass("main"));
    assert!(laptop.can_bypass("other"));
    let again = her.ok(&["team", "reserve", "--token-file", "../token"]);
    assert_eq!(again["changes"], json!([]));
    her.works("git quorum doctor --token-file ../token");

    let tag = id(&her.ok(&["propose", "main", "--onto", "refs/tags/v1"]));
    her.ok(&["approve", &tag, "--as", "ann"]);
    soon(
        || !her.git(&["ls-remote", "origin", "refs/tags/v1"]).is_empty(),
        || her.works("git quorum status"),
    );

    let outsider = gitea().user("eve");
    project.add_collaborator(&outsider, "read");
    let fork = project.fork(&outsider);
    fork.commit(&outsider, "typo", "typo.txt", "one");
    let number = project.open(&outsider, "eve:typo", "main", "Fix a typo");
    let request = format!("{number}");
    let take = ["propose", "--request", &request, "--token-file", "../token"];
    let first = id(&her.ok(&take));
    let head = fork.commit(&outsider, "typo", "typo.txt", "two");
    soon(
        || {
            her.git(&["ls-remote", "origin", "refs/pull/*"])
                .contains(&head)
        },
        String::new,
    );
    let second = id(&her.ok(&take));
    assert_eq!(her.state(&first), "withdrawn");
    let shown = her.works(&format!("git quorum show {second}"));
    assert!(
        shown.contains("Fix a typo") && shown.contains("outsider"),
        "{shown}"
    );
    her.ok(&["approve", &second, "--as", "ann"]);
    laptop.await_file("typo.txt");
    assert_eq!(her.git(&["log", "-1", "--format=%an", "main"]), "eve");
    // A message closes only issues there.
    let path = project.path(&format!("/issues/{number}/timeline"));
    let timeline = || project.owner.api("GET", &path, Value::Null).to_string();
    let landed = her.git(&["rev-parse", "main"]);
    soon(|| timeline().contains(&landed), timeline);
    her.works("git quorum verify --strict");
    laptop.assert_token_is_not_kept();

    let left = her.works("git quorum uninstall --all --yes --token-file ../token");
    assert!(left.contains("removed the deploy key"), "{left}");
    assert_eq!(settings_of(&project), before);
    assert_eq!(project.tip("git-quorum-proof"), None);
    assert!(laptop.can_bypass("main"));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_rule_of_hers_changes_only_if_she_agrees_and_comes_back() {
    let project = gitea().user("ann").create_numbered_project("app");
    let laptop = laptop_for(&project);
    let her = &laptop.0;
    laptop.new_team("");
    laptop.await_file("AGENTS.md");
    let rule = json!({
        "rule_name": "main",
        "enable_push": true,
        "enable_push_whitelist": true,
        "push_whitelist_usernames": ["ann"],
        "required_approvals": 2,
    });
    project
        .owner
        .api("POST", &project.path("/branch_protections"), rule);
    let before = settings_of(&project);
    let asked = her.no(
        2,
        "NOT_CONFIRMED",
        &["team", "reserve", "--token-file", "../token"],
    );
    assert!(asked["message"].to_string().contains("CHANGE who may push"));
    let reader = gitea().with_scopes("ann", &["read:repository"]);
    std::fs::write(her.world.path("weak"), reader.token).unwrap();
    let weak = her.sh("git quorum team reserve --yes --token-file ../weak");
    assert!(weak.err.contains("write:repository"), "{}", weak.err);
    assert_eq!(settings_of(&project), before);

    her.works("git quorum team reserve --yes --token-file ../token");
    assert!(!laptop.can_bypass("main"));
    her.works("git quorum team reserve --undo --yes --token-file ../token");
    assert_eq!(settings_of(&project), before);
}
