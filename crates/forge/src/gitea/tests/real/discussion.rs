//! Who wrote, edited, approved and pushed what.

use super::*;

fn wait_for_next_second() {
    std::thread::sleep(std::time::Duration::from_secs(1));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn an_edit_shows_even_within_the_first_second() {
    let world = World::new();
    let World {
        ann,
        project,
        forge,
        ..
    } = &world;
    let (number, _) = world.propose("a");
    let long = "▸ é🎉".repeat(3000);
    forge.post_comment(number, &long).unwrap();
    project.comment(ann, number, " /quorum accept a|b\r\n\r\nc ");
    let id = project.comment(ann, number, "Fine.");
    project.edit_comment(&world.bot, id, "Fine.\n/quorum accept");
    let mut edited = forge.posts(number).unwrap().remove(2);
    // A busy machine may have needed more than that second.
    edited.may_be_edited = false;
    assert_eq!(edited.author, ann.account());
    assert_eq!(forge.is_edited(number, &edited), Ok(true));

    let before = forge.calls();
    let posts = forge.posts(number).unwrap();
    assert_eq!(forge.calls() - before, 2);
    assert!(posts[0].body == long);
    assert!(
        posts[0]
            .url
            .ends_with(&format!("#issuecomment-{}", posts[0].id))
    );
    assert_eq!(forge.is_edited(number, &posts[0]), Ok(false));
    assert_eq!(forge.is_edited(number, &posts[1]), Ok(false));

    forge.edit_post(&posts[0], "Short").unwrap();
    assert_eq!(forge.posts(number).unwrap()[0].body, "Short");
    project.delete_comment(ann, posts[1].id);
    assert_eq!(forge.edit_post(&posts[1], "Gone"), Err(Error::NotFound));
    assert_eq!(forge.is_edited(number, &posts[1]), Ok(true));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_review_is_a_post_from_its_submission_and_shows_its_dismissal() {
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
    let comments = json!([{"path": "a", "new_position": 1, "body": "Here."}]);
    let draft = json!({"event": "PENDING", "body": "Draft", "comments": comments});
    let begun = bot.api("POST", &project.path("/pulls/1/reviews"), draft);
    assert_eq!(forge.posts(number).unwrap(), []);

    wait_for_next_second();
    project.request_changes(bot, number, "No.");
    let begun_at = wire::utc(begun["submitted_at"].as_str().unwrap()).unwrap();
    let posts = forge.posts(number).unwrap();
    assert_eq!(posts.len(), 2);
    assert!(
        posts
            .iter()
            .all(|it| it.at > begun_at && it.at.ends_with('Z'))
    );

    let states = || {
        let mut states = Vec::new();
        for post in forge.posts(number).unwrap() {
            if let PostKind::Review { state, commit } = post.kind {
                assert_eq!(commit.as_ref(), Some(&head));
                states.push(state);
            }
        }
        states
    };
    assert_eq!(states(), [ReviewState::ChangesRequested]);
    let approval = project.approve(bot, number);
    assert_eq!(states(), [ReviewState::Dismissed, ReviewState::Approved]);
    project.dismiss_review(number, approval);
    assert_eq!(states(), [ReviewState::Dismissed; 2]);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn pushers_and_comments_at_lines_outlive_a_force_push() {
    let world = World::new();
    let World {
        ann,
        bot,
        project,
        forge,
        ..
    } = &world;
    let first = project.commit(bot, "a", "a", "one\n");
    let number = project.open(ann, "a", "main", "Somebody else's commit");
    let review = review_at_first_line(&first, "");
    forge.post_review(number, &review).unwrap();
    let pushes_up_to = |head: &str| {
        eventually("the record of a push", || {
            let pushes = forge.pushes(&forge.request(number).unwrap()).unwrap();
            let is_complete = pushes.last()?.head == head && pushes[0].by.is_some();
            is_complete.then(|| Vec::from_iter(pushes.into_iter().map(|it| it.by)))
        })
    };
    assert_eq!(pushes_up_to(&first), [Some(bot.account())]);

    let shy = world.gitea.user("shy");
    shy.api("PATCH", "/user/settings", json!({"hide_activity": true}));
    project.add_collaborator(&shy, "write");
    project.commit(&shy, "a", "a", "two\n");
    let clone = tempfile::tempdir().unwrap();
    git(
        clone.path(),
        &["clone", "-b", "a", &project.clone_url(ann), "."],
    );
    git(clone.path(), &["commit", "--amend", "-m", "Amended"]);
    git(clone.path(), &["push", "--force"]);
    let head = git(clone.path(), &["rev-parse", "HEAD"]);
    assert_eq!(
        pushes_up_to(&head),
        [Some(bot.account()), None, Some(ann.account())]
    );
    let as_fork = Request {
        is_fork: true,
        ..forge.request(number).unwrap()
    };
    let oldest = eventually("the timeline", || {
        forge.pushes(&as_fork).unwrap().into_iter().next()
    });
    assert_eq!(oldest.by, None);

    let at_line = || {
        let posts = forge.posts(number).unwrap();
        posts
            .into_iter()
            .find(|it| it.kind == PostKind::AtLine)
            .unwrap()
    };
    forge.edit_post(&at_line(), "Fixed.").unwrap();
    assert_eq!(forge.merge_event(number).unwrap().by, None);
    assert_eq!(forge.merge_event(number).unwrap().at, None);
    project.merge(bot, number, "squash");
    assert_eq!(forge.merge_event(number).unwrap().by, Some(bot.account()));
    assert!(forge.merge_event(number).unwrap().at.is_some());
    assert_eq!(at_line().body, "Fixed.");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn an_assignee_of_an_organization_need_not_be_a_writer() {
    let world = World::new();
    let eve = world.gitea.user("eve");
    let ann = world.gitea.with_scopes("ann", &["all"]);
    ann.api("POST", "/orgs", json!({"username": "acme"}));
    ann.api("POST", "/orgs/acme/repos", json!({"name": "app"}));
    for (member, mode) in [("eve", "read"), ("bot", "write")] {
        let units = json!({"repo.code": mode, "repo.pulls": mode});
        let team = json!({"name": mode, "includes_all_repositories": true, "units_map": units});
        let id = &ann.api("POST", "/orgs/acme/teams", team)["id"];
        ann.api("PUT", &format!("/teams/{id}/members/{member}"), Value::Null);
    }
    let address = Address::parse(&format!("{}/acme/app", world.gitea.url()), Kind::Gitea);
    let forge = connect(&address.unwrap(), Token::new(&world.bot.token).unwrap()).unwrap();
    assert_eq!(forge.may_write(&eve.account()), Ok(Answer::Unknown));
    assert_eq!(forge.tells_who_may_write(), Ok(false));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_draft_of_a_person_who_shares_the_account_stays_private() {
    let world = World::new();
    let (number, head) = world.propose("a");
    let comments = json!([{"path": "a", "new_position": 1, "body": "Private."}]);
    let draft = json!({"event": "PENDING", "body": "Draft", "comments": comments});
    let path = world.project.path(&format!("/pulls/{number}/reviews"));
    world.bot.api("POST", &path, draft);
    let review = review_at_first_line(&head, "");
    world.forge.post_review(number, &review).unwrap();
    let posts = world.forge.posts(number).unwrap();
    let bodies = Vec::from_iter(posts.iter().map(|it| it.body.as_str()));
    assert_eq!(bodies, ["`a`, line 1:\n\nHere."]);
}

/// Otherwise its request for changes would hold an automatic merge for ever.
#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_deleted_account_may_not_write() {
    let world = World::new();
    let ghost = crate::gitea::json::account(None);
    let as_owner = world.project.connect(&world.ann);
    assert_eq!(as_owner.may_write(&ghost), Ok(Answer::No));
}
