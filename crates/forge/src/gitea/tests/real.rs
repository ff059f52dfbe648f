//! The adapter against a real Gitea.

mod discussion;
mod merging;
mod requests;

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::testing::{Gitea, Project, User, eventually};
use crate::*;

/// Ann owns the project, and the adapter acts as a bot that may write.
struct World {
    gitea: &'static Gitea,
    ann: User,
    bot: User,
    project: Project,
    forge: Box<dyn Forge>,
}

impl World {
    fn new() -> Self {
        let gitea = Gitea::shared(super::SETTINGS);
        let ann = gitea.user("ann");
        gitea.user("bot");
        let bot = gitea.with_scopes("bot", &["write:repository", "write:issue", "read:user"]);
        let project = ann.create_numbered_project("app");
        project.add_collaborator(&bot, "write");
        let forge = project.connect(&bot);
        Self {
            gitea,
            ann,
            bot,
            project,
            forge,
        }
    }

    /// Opens a request for `main` with one new file, and returns its number and head.
    fn propose(&self, branch: &str) -> (u64, String) {
        let head = self.project.commit(&self.ann, branch, branch, "one\n");
        (self.project.open(&self.ann, branch, "main", branch), head)
    }

    fn reader(&self, name: &str) -> User {
        let user = self.gitea.user(name);
        self.project.add_collaborator(&user, "read");
        user
    }

    /// Asks for a merge until Gitea has finished its check for conflicts.
    fn merge(&self, number: u64, head: &str, method: MergeMethod) -> MergeOutcome {
        eventually("an outcome", || {
            match self.forge.merge(number, head, method).unwrap() {
                MergeOutcome::Refused { message } if message.contains("try again") => None,
                outcome => Some(outcome),
            }
        })
    }

    /// Polls until nothing is reported any more, and returns the cursor.
    fn quiet_cursor(&self, mut cursor: Cursor) -> Cursor {
        eventually("a poll without changes", || {
            let changes = self.forge.changed_requests(&cursor).unwrap();
            cursor = changes.cursor;
            changes.requests.is_empty().then(|| cursor.clone())
        })
    }

    /// Polls from `cursor` until request `number` is reported and satisfies `is_it`.
    fn poll_for(&self, cursor: &mut Cursor, number: u64, is_it: impl Fn(&Request) -> bool) {
        eventually("a poll with the change", || {
            let changes = self.forge.changed_requests(cursor).unwrap();
            *cursor = changes.cursor;
            let mut requests = changes.requests.into_iter();
            requests.find(|request| request.number == number && is_it(request))
        });
    }
}

fn git(directory: &Path, args: &[&str]) -> String {
    let output = Command::new("git")
        .current_dir(directory)
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap())
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .args(["-c", "user.name=Eve", "-c", "user.email=eve@example.org"])
        .args(args)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

/// Returns a review with one comment, at the first line of the file `a`.
fn review_at_first_line(commit: &str, body: &str) -> NewReview {
    NewReview {
        commit: commit.to_owned(),
        body: body.to_owned(),
        comments: vec![LineComment {
            path: "a".to_owned(),
            line: 1,
            body: "Here.".to_owned(),
        }],
    }
}

fn numbers(requests: &[Request]) -> Vec<u64> {
    requests.iter().map(|request| request.number).collect()
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_repository_its_rules_and_its_writers_are_read() {
    let world = World::new();
    let World {
        ann,
        bot,
        project,
        forge,
        ..
    } = &world;
    assert_eq!(detect(&project.clone_url(bot)).unwrap(), project.address());
    assert_eq!(forge.account().unwrap(), bot.account());

    let settings = json!({
        "has_pull_requests": true,
        "default_merge_style": "rebase",
        "allow_merge_commits": false,
        "allow_rebase_explicit": false,
    });
    ann.api("PATCH", &project.path(""), settings);
    let repository = forge.repository().unwrap();
    let methods = [
        MergeMethod::Rebase,
        MergeMethod::Squash,
        MergeMethod::FastForward,
    ];
    assert_eq!(repository.merge_methods, methods);
    assert_eq!(repository.default_branch, "main");
    assert!(repository.may_push && repository.allows_fast_forward);
    let eve = world.reader("eve");
    assert!(!project.connect(&eve).repository().unwrap().may_push);

    let mut rules = Rules {
        requires_requests: Answer::No,
        required_statuses: Some(Vec::new()),
        requires_up_to_date: Answer::No,
        has_merge_queue: Answer::No,
    };
    assert_eq!(forge.rules("main").unwrap(), rules);
    project.protect("main", &["git-quorum"]);
    project.require_up_to_date("main");
    rules.requires_requests = Answer::Yes;
    rules.required_statuses = Some(vec!["git-quorum".to_owned()]);
    rules.requires_up_to_date = Answer::Unknown;
    assert_eq!(forge.rules("main").unwrap(), rules);
    let as_owner = project.connect(ann);
    rules.requires_up_to_date = Answer::Yes;
    assert_eq!(as_owner.rules("main").unwrap(), rules);

    assert_eq!(as_owner.may_write(&bot.account()), Ok(Answer::Yes));
    assert_eq!(as_owner.may_write(&ann.account()), Ok(Answer::Yes));
    assert_eq!(as_owner.may_write(&eve.account()), Ok(Answer::No));
    assert_eq!(forge.may_write(&ann.account()), Ok(Answer::Yes));
    assert_eq!(forge.may_write(&eve.account()), Ok(Answer::No));
    assert_eq!(forge.tells_who_may_write(), Ok(true));
    assert_eq!(forge.account_named("ANN"), Ok(ann.account()));
    assert_eq!(forge.account_named("Ghost"), Err(Error::NotFound));
    let former_holder = Account {
        id: eve.id.clone(),
        login: bot.name.clone(),
    };
    assert_eq!(as_owner.may_write(&former_holder), Ok(Answer::Unknown));
    assert_eq!(forge.present_login(&former_holder), Ok(Some(eve.name)));
    let deleted = Account {
        id: "99999".to_owned(),
        ..former_holder
    };
    assert_eq!(forge.present_login(&deleted), Ok(None));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn no_token_takes_a_writer_in_a_team_for_a_stranger() {
    use Answer::{No, Unknown, Yes};
    let World {
        gitea,
        ann,
        bot,
        mut project,
        ..
    } = World::new();
    let [writer, reader, stranger] = ["dan", "eve", "sam"].map(|it| gitea.user(it));
    project.move_to_organization();
    project.add_team(&[&writer], "write");
    project.add_team(&[&reader], "read");
    let without_teams = gitea.with_scopes("ann", &["write:repository", "read:user"]);
    for (user, expected) in [
        (&ann, [Yes, No, No]),
        (&without_teams, [Unknown, Unknown, No]),
        (&writer, [Yes, Unknown, No]),
        (&bot, [Unknown, Unknown, No]),
    ] {
        let forge = project.connect(user);
        let answers =
            [&writer, &reader, &stranger].map(|it| forge.may_write(&it.account()).unwrap());
        assert_eq!(answers, expected, "{}", user.name);
        assert_eq!(
            forge.tells_who_may_write(),
            Ok(!expected.contains(&Unknown))
        );
    }
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn each_failure_has_its_own_error() {
    let mut gitea = Gitea::start_with("[service]\nREQUIRE_SIGNIN_VIEW = true");
    let ann = gitea.user("ann");
    let project = ann.create_project("app");
    let main = project.tip("main").unwrap();
    assert_eq!(detect(&project.url()).unwrap().kind, Kind::Gitea);

    let forge = project.connect(&gitea.with_scopes("ann", &["read:repository"]));
    let error = forge.post_status(&main, &Status::default()).unwrap_err();
    assert!(matches!(error, Error::Forbidden { .. }), "{error}");
    assert!(
        error.to_string().contains("required=[write:repository]"),
        "{error}"
    );
    assert_eq!(forge.request(7), Err(Error::NotFound));
    let missing = forge.missing_write_permissions();
    assert_eq!(missing, ["write:repository", "write:issue"]);
    assert!(project.connect(&ann).missing_write_permissions().is_empty());
    let wrong = connect(&project.address(), Token::new(&"0".repeat(40)).unwrap()).unwrap();
    assert_eq!(wrong.repository(), Err(Error::Unauthorized));

    gitea.stop();
    assert!(matches!(forge.repository(), Err(Error::Unreachable { .. })));
    gitea.restart();
    assert_eq!(forge.repository().unwrap().default_branch, "main");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_newest_status_of_each_context_is_read_from_all_pages() {
    let World {
        ann,
        project,
        forge,
        ..
    } = World::new();
    let main = project.tip("main").unwrap();
    assert_eq!(forge.statuses(&main).unwrap(), []);
    for job in 0..35 {
        project.post_status(&ann, &main, &format!("job {job:02}"), "success");
    }
    project.post_status(&ann, &main, "job 00", "failure");
    project.post_status(&ann, &main, "job 01", "skipped");
    let mut ours = Status {
        context: "git-quorum".to_owned(),
        description: "Waits for reviews".to_owned(),
        ..Status::default()
    };
    for state in [
        CheckState::Success,
        CheckState::Failure,
        CheckState::Pending,
    ] {
        ours.state = state;
        forge.post_status(&main, &ours).unwrap();
        assert_eq!(forge.statuses(&main).unwrap()[0], ours);
    }
    let statuses = forge.statuses(&main).unwrap();
    assert_eq!(statuses.len(), 36);
    let states: Vec<_> = statuses[1..4].iter().map(|status| status.state).collect();
    assert_eq!(
        states,
        [
            CheckState::Failure,
            CheckState::Skipped,
            CheckState::Success
        ]
    );
    assert_eq!(
        statuses[1].url,
        Some(format!("https://ci.example.org/{main}"))
    );
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_owner_sees_a_workflow_run_and_a_writer_sees_its_status() {
    let world = World::new();
    let World {
        ann,
        project,
        forge,
        ..
    } = &world;
    let workflow =
        "name: ci\non: [push]\njobs:\n  a:\n    runs-on: x\n    steps:\n      - run: id\n";
    let head = project.commit(ann, "a", ".gitea/workflows/ci.yml", workflow);
    let as_owner = project.connect(ann);
    let run = eventually("a run", || as_owner.runs(&head).unwrap().pop());
    assert_eq!(
        (run.workflow.as_str(), run.event.as_str()),
        ("ci.yml", "push")
    );
    assert_eq!((run.state, run.attempt), (CheckState::Pending, 1));
    assert!(
        as_owner
            .jobs(&run)
            .unwrap()
            .iter()
            .all(|it| !it.has_started)
    );
    assert_eq!(as_owner.runs(&project.tip("main").unwrap()).unwrap(), []);

    assert_eq!(forge.runs(&head).unwrap(), []);
    let status = eventually("a status", || forge.statuses(&head).unwrap().pop());
    assert_eq!(status.context, "ci / a (push)");
    assert!(status.url.unwrap().starts_with("http://"));

    project.commit(ann, "main", ".gitea/workflows/old.yml", workflow);
    assert_eq!(forge.disabled_workflows(), Ok(Vec::new()));
    ann.api(
        "PUT",
        &project.path("/actions/workflows/old.yml/disable"),
        Value::Null,
    );
    assert_eq!(forge.disabled_workflows().unwrap(), ["old.yml"]);
}
