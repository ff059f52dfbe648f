//! `git quorum export`: a directory that anybody can check, and that nobody can change unnoticed.

use testutils::fixtures::evidence::files;
use testutils::world::Team;

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

#[test]
fn an_exported_directory_appears_completely_or_not_at_all() {
    let team = Team::with_seats(&MEMBERS, 1);
    let alice = &team.seats[0];
    let world = &team.world;
    std::fs::create_dir(world.path("full")).unwrap();
    std::fs::write(world.path("full/note"), "mine").unwrap();
    let refused = alice.no(4, "FILE_EXISTS", &["export", "../full"]);
    assert!(refused["message"].as_str().unwrap().contains("not empty"));
    assert_eq!(files(&world.path("full")).len(), 1);
    std::fs::create_dir(world.path("empty")).unwrap();
    alice.ok(&["export", "../empty"]);
    assert!(world.path("empty/manifest.json").exists());

    // The last file cannot be written: an object of main is lost.
    let lost = alice.git(&["rev-parse", "main:readme"]);
    let (start, rest) = lost.split_at(2);
    std::fs::remove_file(alice.dir.join(".git/objects").join(start).join(rest)).unwrap();
    let names = || {
        let entries = std::fs::read_dir(world.path("")).unwrap();
        let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
        names.sort();
        names
    };
    let before = names();
    let run = alice.run(&["export", "../evidence"]);
    assert_eq!(run.code, 1, "{run:?}");
    assert_eq!(names(), before);
}
