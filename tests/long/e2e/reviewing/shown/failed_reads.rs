//! A read that fails never looks like a "no" (`ledger-spec/view.md`, "A failed read").

use testutils::fixtures::box_team::BoxTeam;

#[test]
fn a_view_says_that_it_could_not_look_for_earlier_rejections() {
    let team = BoxTeam::new("merges");
    let ann = &team.ann;
    let rejected = team.offer("rejected");
    ann.sync();
    ann.ok(&["reject", &rejected.to_string(), "-m", "It is wrong."]);
    let next = team.offer("next").to_string();
    ann.sync();
    let warns = || {
        let view = ann.run(&["show", &next]).out;
        assert!(view.contains("| +next"), "{view}");
        view.contains("could not be checked whether it repeats a rejected change")
    };
    assert!(!warns());

    let tree = team.tree_of(team.commit_of(rejected));
    let file = format!(".git/objects/{}/{}", &tree[..2], &tree[2..]);
    ann.works(&format!("rm {file} && echo damaged >{file}"));
    assert!(warns());
}
