//! Finding requests, and what people add to them.

use super::*;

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
    let page = format!("/ann/{}/pulls/1", project.name);
    assert!(first.url.ends_with(&page) && first.updated.ends_with('Z'));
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
    assert_eq!(forge.retargeted_at(2).unwrap(), None);
    project.retarget(ann, 2, "c");
    assert!(forge.retargeted_at(2).unwrap().is_some());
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
        let review = review_at_first_line(&head, body);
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
