//! The adapter against a real Gitea.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::testing::{Gitea, Project, User, eventually};
use crate::*;

/// Ann owns the project, and the adapter acts as a bot that may write.
struct World {
    gitea: Gitea,
    ann: User,
    bot: User,
    project: Project,
    forge: Box<dyn Forge>,
}

impl World {
    /// Pages have two items, and links name another host, as behind a proxy that is set up badly.
    fn new() -> Self {
        let settings = "[api]\nMAX_RESPONSE_ITEMS = 2\nDEFAULT_PAGING_NUM = 2\n\
                        [server]\nROOT_URL = http://localhost:%(HTTP_PORT)s/";
        let gitea = Gitea::start_with(settings);
        let ann = gitea.user("ann");
        gitea.user("bot");
        let bot = gitea.with_scopes("bot", &["write:repository", "write:issue", "read:user"]);
        let project = ann.create_project("app");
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

    /// Returns the first request with `number` that the polls after `cursor` report and `is_it`.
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
    assert_eq!(forge.may_write(&ann.account()), Ok(Answer::Unknown));
    let former_holder = Account {
        id: eve.id.clone(),
        login: bot.name.clone(),
    };
    assert_eq!(as_owner.may_write(&former_holder), Ok(Answer::Unknown));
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
    let wrong = connect(&project.address(), Token::new(&"0".repeat(40)).unwrap()).unwrap();
    assert_eq!(wrong.repository(), Err(Error::Unauthorized));

    gitea.stop();
    assert!(matches!(forge.repository(), Err(Error::Unreachable { .. })));
    gitea.restart();
    assert_eq!(forge.repository().unwrap().default_branch, "main");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_request_is_opened_found_by_its_branch_and_closed() {
    let world = World::new();
    let World {
        ann,
        bot,
        project,
        forge,
        ..
    } = &world;
    let branch = "quorum/a+b";
    assert_eq!(forge.request_from(branch), Ok(None));
    let head = project.commit(ann, branch.replace('+', "-").as_str(), "file", "one\n");
    ann.api(
        "POST",
        &project.path("/branches"),
        json!({"new_branch_name": branch, "old_ref_name": head}),
    );
    let new = NewRequest {
        title: "WIP: Add a file".to_owned(),
        body: "Because.".to_owned(),
        branch: branch.to_owned(),
        target: "main".to_owned(),
    };
    let first = forge.open_request(&new).unwrap();
    let expected = Request {
        number: 1,
        url: first.url.clone(),
        title: new.title.clone(),
        body: new.body.clone(),
        author: bot.account(),
        is_draft: true,
        target: new.target.clone(),
        branch: new.branch.clone(),
        head,
        updated: first.updated.clone(),
        is_behind: Answer::No,
        ..Request::default()
    };
    assert_eq!(first, expected);
    assert!(first.url.ends_with("/ann/app/pulls/1") && first.updated.ends_with('Z'));
    assert!(matches!(
        forge.open_request(&new),
        Err(Error::Refused { status: 409, .. })
    ));

    forge.close_request(1).unwrap();
    forge.open_request(&new).unwrap();
    world.propose("b");
    world.propose("c");
    assert_eq!(numbers(&forge.open_requests().unwrap()), [2, 3, 4]);
    forge.delete_branch(branch).unwrap();
    forge.delete_branch(branch).unwrap();
    assert_eq!(forge.rules(branch), Err(Error::NotFound));
    let oldest = forge.request_from(branch).unwrap().unwrap();
    assert_eq!((oldest.number, oldest.state), (1, RequestState::Closed));
    let before = forge.calls();
    assert_eq!(forge.request_from("other"), Ok(None));
    assert_eq!(forge.calls() - before, 1);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn polls_report_each_kind_of_change_and_take_one_call_without_any() {
    let world = World::new();
    let World {
        ann,
        project,
        forge,
        ..
    } = &world;
    for branch in ["a", "b", "c"] {
        world.propose(branch);
    }
    let mut cursor = world.quiet_cursor(Cursor::default());
    let before = forge.calls();
    assert_eq!(forge.changed_requests(&cursor).unwrap().requests, []);
    assert_eq!(forge.calls() - before, 1);

    for number in 1..=3 {
        project.comment(ann, number, "Hello");
    }
    let mut changed = numbers(&forge.changed_requests(&cursor).unwrap().requests);
    changed.sort();
    assert_eq!(changed, [1, 2, 3]);

    cursor = world.quiet_cursor(cursor);
    let head = project.commit(ann, "a", "a", "two\n");
    project.retarget(ann, 2, "c");
    project.close(ann, 3);
    world.poll_for(&mut cursor.clone(), 1, |request| request.head == head);
    world.poll_for(&mut cursor.clone(), 2, |request| request.target == "c");
    world.poll_for(&mut cursor, 3, |request| {
        request.state == RequestState::Closed
    });
    project.reopen(ann, 3);
    world.poll_for(&mut cursor, 3, |request| {
        request.state == RequestState::Open
    });
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_head_that_a_reader_supplies_counts_as_a_fork() {
    let world = World::new();
    let eve = world.reader("eve");
    let World { project, forge, .. } = &world;
    let head = project.fork(&eve).commit(&eve, "topic", "file", "one\n");
    project.open(&eve, "eve:topic", "main", "From a fork");

    let clone = tempfile::tempdir().unwrap();
    git(clone.path(), &["clone", &project.clone_url(&eve), "."]);
    git(clone.path(), &["fetch", "origin", &forge.head_ref(1)]);
    assert_eq!(git(clone.path(), &["rev-parse", "FETCH_HEAD"]), head);
    git(
        clone.path(),
        &["commit", "--allow-empty", "-m", "Without a branch"],
    );
    git(
        clone.path(),
        &["push", "origin", "HEAD:refs/for/main/topic"],
    );

    let open = forge.open_requests().unwrap();
    assert_eq!(numbers(&open), [1, 2]);
    assert!(open.iter().all(|request| request.is_fork));
    assert_eq!((&open[0].head, &open[0].author), (&head, &eve.account()));
    assert_eq!(forge.request_from("topic"), Ok(None));

    let url = project.clone_url(&world.bot);
    git(clone.path(), &["push", &url, "HEAD:refs/quorum/lane"]);
    assert!(git(clone.path(), &["ls-remote", "origin"]).contains("refs/quorum/lane"));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_labelling_names_its_account_and_notices_a_later_push() {
    let world = World::new();
    let World {
        ann,
        project,
        forge,
        ..
    } = &world;
    project.commit(ann, "a", "earlier", "one\n");
    let (number, _) = world.propose("a");
    for _ in 0..3 {
        project.comment(ann, number, "More events than a page holds");
    }
    project.label(ann, number, "other");
    assert_eq!(forge.labelling(number, "quorum"), Ok(None));
    project.label(ann, number, "quorum");
    let labelling = || forge.labelling(number, "quorum").unwrap().unwrap();
    let first = labelling();
    assert_eq!(
        (&first.account, first.is_pushed_since),
        (&ann.account(), Answer::No)
    );

    project.commit(ann, "a", "a", "two\n");
    eventually("the record of the push", || {
        let answer = labelling().is_pushed_since;
        assert_ne!(answer, Answer::No);
        (answer == Answer::Yes).then_some(())
    });

    forge.remove_label(number, "quorum").unwrap();
    forge.remove_label(number, "quorum").unwrap();
    assert_eq!(forge.request(number).unwrap().labels, ["other"]);
    assert_eq!(forge.labelling(number, "quorum"), Ok(None));
    project.label(ann, number, "quorum");
    assert_ne!(labelling().id, first.id);
    assert_eq!(labelling().is_pushed_since, Answer::No);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn reviews_and_comments_are_posted_and_read_back() {
    let world = World::new();
    let World {
        ann,
        bot,
        project,
        forge,
        ..
    } = &world;
    let (number, head) = world.propose("a");
    let path = project.path("/pulls/1/requested_reviewers");
    ann.api("POST", &path, json!({"reviewers": ["bot"]}));
    for body in ["one", "two", "three"] {
        let comment = LineComment {
            path: "a".to_owned(),
            line: 1,
            body: "Here.".to_owned(),
        };
        let review = NewReview {
            commit: head.clone(),
            body: body.to_owned(),
            comments: vec![comment],
        };
        forge.post_review(number, &review).unwrap();
        forge.post_comment(number, body).unwrap();
    }
    let reviews = forge.reviews(number).unwrap();
    let bodies: Vec<_> = reviews.iter().map(|review| &review.body).collect();
    assert_eq!(bodies, ["one", "two", "three"]);
    assert_eq!(
        (&reviews[2].author, &reviews[2].commit),
        (&bot.account(), &Some(head))
    );
    let path = project.path(&format!("/pulls/1/reviews/{}", reviews[2].id));
    assert_eq!(ann.api("GET", &path, Value::Null)["state"], "COMMENT");
    let lines = ann.api("GET", &format!("{path}/comments"), Value::Null);
    assert_eq!(
        (&lines[0]["path"], &lines[0]["position"]),
        (&json!("a"), &json!(1))
    );

    let comments = forge.comments(number).unwrap();
    assert_eq!(comments.len(), 3);
    assert!(
        comments
            .iter()
            .all(|comment| !comment.is_edited && comment.author == bot.account())
    );
    let path = project.path(&format!("/issues/comments/{}", comments[2].id));
    let mut edits = 0;
    eventually("an edit in a later second", || {
        edits += 1;
        ann.api("PATCH", &path, json!({"body": format!("edit {edits}")}));
        forge.comments(number).unwrap()[2].is_edited.then_some(())
    });
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_newest_status_of_each_context_is_read_from_all_pages() {
    let World {
        gitea: _gitea,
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
    assert_eq!(as_owner.failure_log(&run, 100), Ok(None));
    assert_eq!(as_owner.runs(&project.tip("main").unwrap()).unwrap(), []);

    assert_eq!(forge.runs(&head).unwrap(), []);
    let status = eventually("a status", || forge.statuses(&head).unwrap().pop());
    assert_eq!(status.context, "ci / a (push)");
    assert!(status.url.unwrap().starts_with("http://"));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn each_method_merges_once_and_reports_the_new_tip() {
    let world = World::new();
    let World { project, forge, .. } = &world;
    for method in forge.repository().unwrap().merge_methods {
        let (number, head) = world.propose(&format!("{method:?}"));
        let outcome = world.merge(number, &head, method);
        let commit = project.tip("main").unwrap();
        assert_eq!(
            outcome,
            MergeOutcome::Merged {
                commit: commit.clone()
            }
        );
        assert_eq!(forge.merge(number, &head, method).unwrap(), outcome);
        assert_eq!(project.tip("main").unwrap(), commit);
    }
    assert_eq!(
        numbers(&forge.merged_requests("main", 3).unwrap()),
        [5, 4, 3]
    );
    assert_eq!(forge.merged_requests("Squash", 3).unwrap(), []);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_merged_request_keeps_its_head_when_its_branch_moves_on() {
    let world = World::new();
    let World {
        ann,
        project,
        forge,
        ..
    } = &world;
    let (number, head) = world.propose("a");
    let commit = project.merge(ann, number, "squash");
    project.commit(ann, "a", "a", "two\n");
    let request = forge.request(number).unwrap();
    assert_eq!(
        (request.state, &request.head),
        (RequestState::Merged { commit }, &head)
    );
    let changes = forge.changed_requests(&Cursor::default()).unwrap();
    assert_eq!(changes.requests[0].head, head);
    assert_eq!(forge.merged_requests("main", 1).unwrap()[0].head, head);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_merge_obeys_the_pinned_head_and_the_rules() {
    let world = World::new();
    let World {
        ann,
        project,
        forge,
        ..
    } = &world;
    let (number, old) = world.propose("a");
    let head = project.commit(ann, "a", "a", "two\n");
    let main = project.commit(ann, "main", "other", "one\n");
    assert_eq!(
        world.merge(number, &old, MergeMethod::Squash),
        MergeOutcome::HeadMoved
    );
    assert_eq!(
        world.merge(number, &head, MergeMethod::FastForward),
        MergeOutcome::Behind
    );

    project.protect("main", &["git-quorum"]);
    project.require_up_to_date("main");
    let refusal = world.merge(number, &head, MergeMethod::Squash);
    assert!(
        matches!(&refusal, MergeOutcome::Refused { message } if message.contains("status")),
        "{refusal:?}"
    );
    let by_owner = project
        .connect(ann)
        .merge(number, &head, MergeMethod::Squash);
    assert!(
        matches!(by_owner, Ok(MergeOutcome::Refused { .. })),
        "{by_owner:?}"
    );
    project.post_status(ann, &head, "git-quorum", "success");
    eventually("Gitea to notice that the head is behind", || {
        (world.merge(number, &head, MergeMethod::Squash) == MergeOutcome::Behind).then_some(())
    });
    assert_eq!(project.tip("main").unwrap(), main);

    assert_eq!(forge.request(number).unwrap().is_behind, Answer::Yes);
    assert_eq!(
        forge.update_branch(number, &old),
        Ok(UpdateOutcome::HeadMoved)
    );
    assert_eq!(
        forge.update_branch(number, &head),
        Ok(UpdateOutcome::Accepted)
    );
    let updated = eventually("the update", || {
        let request = forge.request(number).unwrap();
        (request.is_behind == Answer::No).then_some(request.head)
    });
    assert!(matches!(
        forge.update_branch(number, &updated),
        Ok(UpdateOutcome::Refused { .. })
    ));
    project.post_status(ann, &updated, "git-quorum", "success");
    eventually("the merge", || {
        let outcome = world.merge(number, &updated, MergeMethod::Squash);
        matches!(outcome, MergeOutcome::Merged { .. }).then_some(())
    });
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_conflict_refuses_the_update_and_the_merge() {
    let world = World::new();
    let World {
        ann,
        project,
        forge,
        ..
    } = &world;
    let (number, head) = world.propose("a");
    project.commit(ann, "main", "a", "other\n");
    let update = forge.update_branch(number, &head).unwrap();
    assert!(
        matches!(&update, UpdateOutcome::Refused { message } if message.contains("conflict")),
        "{update:?}"
    );
    let merge = forge.merge(number, &head, MergeMethod::Merge).unwrap();
    assert!(matches!(merge, MergeOutcome::Refused { .. }), "{merge:?}");
}
