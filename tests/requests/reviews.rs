//! A request from its first head to its merge.

use git_quorum_forge::RequestState;

use crate::fixtures::requests::host::Host;
use crate::fixtures::requests::hosted::Hosted;
use crate::fixtures::requests::posts::EXPECT_CI;
use crate::fixtures::requests::reviews::{reject_revise_clear_merge_and_verify, runs};

#[test]
fn a_request_is_rejected_revised_cleared_merged_and_verified() {
    reject_revise_clear_merge_and_verify(Host::any());
}

#[test]
fn an_agents_one_command_ends_with_failed_ci_or_with_a_backed_merge() {
    let hosted = Hosted::new(&[EXPECT_CI]);
    let solo = &hosted.solo;
    let [runs_before, _] = runs(&hosted);
    let propose_with = |text: &str, result: &str| {
        solo.app.commit("code", text);
        std::thread::scope(|scope| {
            let agent = scope.spawn(|| solo.app.run(&["propose", "--wait"]));
            let mut opened = None;
            solo.wait(|| {
                let open = hosted.forge().open_requests().unwrap().into_iter();
                opened = open.into_iter().find(|it| {
                    hosted
                        .forge()
                        .statuses(&it.head)
                        .unwrap()
                        .iter()
                        .all(|it| it.context != "build")
                });
                opened.is_some() || agent.is_finished()
            });
            if let Some(request) = &opened {
                hosted.ci(&request.head, result);
            }
            (agent.join().unwrap(), opened.map(|it| it.number))
        })
    };
    solo.app.git(&["switch", "-q", "-c", "work"]);

    let (rejected, request) = propose_with("bug\n", "success");
    assert_eq!((rejected.code, request), (6, None), "{rejected:?}");
    let (failed, first) = propose_with("slow\n", "failure");
    assert!(
        failed.code != 0 && failed.out.contains("build failed"),
        "{failed:?}"
    );
    let (merged, second) = propose_with("fine\n", "success");
    assert_eq!(merged.code, 0, "{merged:?}");

    assert!(hosted.is_merged(second.unwrap()));
    let state = || hosted.forge().request(first.unwrap()).unwrap().state;
    solo.wait(|| state() == RequestState::Closed);
    solo.wait(|| {
        solo.app
            .git(&["ls-remote", "origin", "refs/heads/quorum/*"])
            .is_empty()
    });
    hosted.wait_until_verified();
    assert_eq!(runs(&hosted), [runs_before + 3; 2]);
}
