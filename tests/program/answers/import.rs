//! `charter import` turns files of owners into drafts of charters. The files in `tests/program/answers/owners/` are
//! modelled on public ones.

use std::path::Path;

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::team;
use testutils::world::Seat;

/// A ledger of four members, and a machine that has the files of owners but no repository.
fn stage() -> (Stage, Seat, Seat) {
    let stage = Stage::new();
    let alice = team(&stage).swap_remove(0);
    let files = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/program/answers/owners");
    let mut copy = stage.world.command("cp", &files);
    let copied = copy.args(["-r", "."]).arg(stage.world.path("owners"));
    assert!(copied.status().unwrap().success());
    let elsewhere = alice.at(stage.world.path("owners"));
    (stage, alice, elsewhere)
}

/// The draft and the notes about it.
fn draft(stage: &mut Stage, seat: &Seat, args: &[&str]) -> String {
    let args = [&["charter", "import"], args].concat();
    stage.answer(seat, &args);
    let run = seat.run(&args);
    assert_eq!(run.code, 0, "{run:?}");
    stage.readable(&format!("{}--- stderr\n{}", run.out, run.err))
}

#[test]
fn a_file_of_each_dialect_becomes_a_draft() {
    let (mut stage, _, elsewhere) = stage();
    let mut draft = |args: &[&str]| draft(&mut stage, &elsewhere, args);
    assert_snapshot!("github", draft(&["--codeowners", "github/CODEOWNERS"]));
    let gitlab = ["--gitlab-codeowners", "gitlab/CODEOWNERS"];
    assert_snapshot!("gitlab", draft(&gitlab));
    assert_snapshot!("prow", draft(&["--owners", "prow"]));
    assert_snapshot!("prow_exact", draft(&["--owners", "prow", "--exact"]));
}

#[test]
fn a_draft_extends_the_charter_in_force_and_can_be_proposed_once_it_is_complete() {
    let (mut stage, alice, _) = stage();
    let both = [
        "--ruleset",
        "../owners/main.json",
        "--codeowners",
        "../owners/github/CODEOWNERS",
    ];
    assert_snapshot!("ruleset", draft(&mut stage, &alice, &both[..2]));
    let import = [&["charter", "import", "-o", "next.toml"], &both[..]].concat();
    let imported = alice.ok(&import);
    alice.no(4, "FILE_EXISTS", &import);
    let propose = ["charter", "propose", "--file", "next.toml", "-m", "Import"];
    let plan = [&propose[..], &["--dry-run"]].concat();
    alice.no(2, "BAD_CHARTER", &plan);

    let roles = imported["roles"]["shown"].as_array().unwrap().iter();
    let roles: Vec<_> = roles.map(|role| role["role"].to_string()).collect();
    let roles = format!("roles = [{}]", roles.join(", "));
    let file = alice.dir.join("next.toml");
    let text = std::fs::read_to_string(&file).unwrap();
    let text = text.replacen("kind = \"agent\"", "kind = \"ci\"", 1);
    std::fs::write(&file, text.replace("roles = []", &roles)).unwrap();
    let changes = alice.ok(&plan)["changes"].as_array().unwrap().len();
    let added = imported["requirements"].as_u64().unwrap() + imported["checks"].as_u64().unwrap();
    // Four members change, and two refs are new.
    assert_eq!(changes as u64, added + 4 + 2);
}

#[test]
fn a_file_that_cannot_be_imported_is_named_with_its_line() {
    let (mut stage, alice, elsewhere) = stage();
    std::fs::write(
        elsewhere.dir.join("prow/docs/OWNERS"),
        "approvers: &x [a]\n",
    )
    .unwrap();
    let import = ["charter", "import", "--owners", "prow"];
    assert_snapshot!("bad_owners", stage.show(&elsewhere, &import));
    std::fs::write(elsewhere.dir.join("bytes"), b"* @a\n\xff @b\n").unwrap();
    let bytes = ["charter", "import", "--codeowners", "bytes"];
    let refused = elsewhere.no(2, "BAD_OWNERS", &bytes);
    assert_eq!(
        refused["message"],
        "bytes, line 2: the byte 0xff is not UTF-8 here."
    );
    let long = format!("/{}/ @b\n", "a*".repeat(100)).repeat(400);
    for large in ["/a/ @b\n".repeat(1001), long] {
        std::fs::write(elsewhere.dir.join("large"), large).unwrap();
        let import = ["charter", "import", "--codeowners", "large"];
        elsewhere.no(2, "BAD_OWNERS", &import);
    }
    std::fs::create_dir(alice.dir.join("sub")).unwrap();
    alice.no(2, "BAD_OWNERS", &["charter", "import", "--owners", "sub"]);
    alice.no(3, "NOT_FOUND", &["charter", "import", "--owners", "."]);
    alice.no(2, "USAGE", &["charter", "import", "--exact"]);
}
