//! Merging requests, and updating their branches.

use super::*;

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
        matches!(&refusal, MergeOutcome::Refused { message } if message.ends_with("requires: git-quorum")),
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
