//! Input that is too large.

use git_quorum_repository::repo::RepoError;
use testutils::world::World;

#[test]
fn paths_are_counted_before_any_file_is_read() {
    let world = World::new();
    let server = world.server("server");
    let tree = |count: usize, entry: String| {
        let lines = String::from_iter((0..count).map(|number| format!("{entry}\t{number}\n")));
        world.git_with(&server, &["mktree", "--missing"], lines.as_bytes())
    };
    let missing = "11".repeat(world.format().id_bytes());
    let objects = world.open(&server).objects().unwrap();
    let digest_of = |files: usize| {
        let directory = tree(files, format!("100644 blob {missing}"));
        let top = tree(2000, format!("040000 tree {directory}"));
        let commit = world.git(&server, &["commit-tree", "-m", "Many", &top]);
        objects.change_digest(None, Some(commit.parse().unwrap()))
    };
    assert!(matches!(digest_of(2000), Err(RepoError::Missing(_))));
    assert!(matches!(digest_of(2001), Err(RepoError::TooLarge { .. })));
}
