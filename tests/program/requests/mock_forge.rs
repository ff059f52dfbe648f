//! What the adapter must see on the mock, as it does on Gitea.

use git_quorum_forge::testing::eventually;
use git_quorum_forge::{CheckState, PostKind, ReviewState};
use testutils::fixtures::requests::hosted::Hosted;

#[test]
fn the_forge_tells_who_wrote_edited_pushed_and_merged() {
    let Hosted {
        project,
        ann,
        bob,
        solo,
        ..
    } = &Hosted::unstarted();
    let forge = project.connect(ann);
    project.commit(bob, "a", "a", "one\n");
    let number = project.open(bob, "a", "main", "A change");
    let comments = ["kept", "edited", "deleted"].map(|text| project.comment(bob, number, text));
    project.edit_comment(ann, comments[1], "new");
    project.delete_comment(ann, comments[2]);
    project.comment_at(bob, number, "a", 1, "here");
    project.request_changes(ann, number, "no");
    project.dismiss_review(number, project.approve(ann, number));

    let mut texts = Vec::new();
    let mut states = Vec::new();
    for post in forge.posts(number).unwrap() {
        match post.kind {
            PostKind::Review { state, .. } => states.push(state),
            _ => texts.push(format!(
                "{} {}",
                post.body,
                forge.is_edited(number, &post).unwrap()
            )),
        }
    }
    assert_eq!(texts, ["kept false", "new true", "here false"]);
    assert_eq!(
        states,
        [
            ReviewState::Commented,
            ReviewState::Dismissed,
            ReviewState::Dismissed
        ]
    );

    solo.app.git(&["pull", "-q", "--ff-only", "origin", "a"]);
    solo.app.git(&["commit", "-q", "--amend", "-m", "Amended"]);
    solo.app.git(&["push", "-qf", "origin", "HEAD:a"]);
    let pushers = [bob, ann].map(|it| Some(it.account()));
    eventually("both pushers", || {
        let pushes = forge.pushes(&forge.request(number).unwrap()).unwrap();
        pushes.iter().map(|it| &it.by).eq(&pushers).then_some(())
    });
    project.merge(bob, number, "squash");
    assert_eq!(forge.merge_event(number).unwrap().by, Some(bob.account()));
    assert_eq!(forge.account_named("BOB"), Ok(bob.account()));
}

#[test]
fn the_forge_tells_who_posted_each_status() {
    let Hosted {
        project, ann, bob, ..
    } = &Hosted::unstarted();
    let head = project.commit(bob, "a", "a", "one\n");
    project.post_status(bob, &head, "build", "failure");
    project.post_status(ann, &head, "build", "success");

    let history = project.connect(ann).status_history(&head).unwrap();
    let posted = Vec::from_iter(history.into_iter().map(|(by, status)| (by, status.state)));
    assert_eq!(
        posted,
        [
            (bob.account(), CheckState::Failure),
            (ann.account(), CheckState::Success)
        ]
    );
}
