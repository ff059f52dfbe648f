//! Tests that skip without their database let no broken change land, in a team and under a panel.

use serde_json::Value;
use testutils::fixtures::panel::Panel;
use testutils::fixtures::postgres::Postgres;
use testutils::fixtures::team::{has_landed, watch_until};
use testutils::world::id;

use super::{OneClone, offer};

const CHECK: &str = "python3 test.py";
const BROKEN: &str = "select 6 * 9;\n";
const SOUND: &str = "select 6 * 7;\n";

/// Returns a suite of two tests, of which one runs `answer.sql` if it can connect.
fn suite(database: &Postgres) -> String {
    format!(
        r#"import subprocess, unittest

def query(sql):
    return subprocess.run("{}", shell=True, input=sql, capture_output=True, text=True)

class Answer(unittest.TestCase):
    def test_ends_with_a_semicolon(self):
        self.assertIn(";", open("answer.sql").read())

    @unittest.skipIf(query("select 1").returncode, "no database")
    def test_is_42(self):
        self.assertEqual(query(open("answer.sql").read()).stdout, "42\n")

unittest.main()
"#,
        database.client()
    )
}

fn status(clone: &OneClone, change: &str) -> Value {
    clone.her.ok(&["status", change])["proposal"].take()
}

#[test]
#[cfg_attr(
    not(all(has_landlock_sockets, has_postgres, has_python)),
    ignore = "needs Linux 7.1, Python and PostgreSQL"
)]
fn the_box_passes_only_a_run_that_has_had_the_database() {
    let database = Postgres::start();
    let files = [
        ("test.py", &*suite(&database)),
        ("answer.sql", "select 42;\n"),
    ];
    let (clone, said) = OneClone::confined(&files, &format!("--check '{CHECK}'"));
    assert!(said.contains("Tests: 2 passed."), "{said}");
    assert!(
        said.contains("they end with 1 passed, 1 skipped."),
        "{said}"
    );

    let broken = offer(&clone.agent("broken"), "answer.sql", BROKEN);
    clone.work();
    let shown = clone.her.run(&["show", &broken]).out;
    assert!(shown.contains("tests: succeeded early for box"), "{shown}");
    assert!(shown.contains("Tests: 1 passed, 1 skipped."), "{shown}");
    assert_eq!(
        clone.ann(&["next"])["tasks"]["shown"][0]["change_id"],
        *broken
    );
    clone.ann(&["approve", &broken]);
    watch_until(&clone.her, || {
        status(&clone, &broken)["blocker"] == "failed-check"
    });

    let sound = offer(&clone.agent("sound"), "answer.sql", SOUND);
    clone.work();
    clone.ann(&["approve", &sound]);
    watch_until(&clone.her, || status(&clone, &sound)["state"] == "landed");

    // After a reboot, the watcher may be back before the database.
    database.stop();
    let unlucky = offer(&clone.agent("unlucky"), "unlucky", "1\n");
    clone.ann(&["approve", &unlucky]);
    clone.work();
    let shown = clone.her.run(&["show", &unlucky]).out;
    assert!(shown.contains("a service, which has stopped"), "{shown}");
    assert!(!has_landed(&clone.her, "unlucky"));
    clone
        .her
        .git(&["config", "quorum.testsNeedService", "false"]);
    clone
        .her
        .works("git quorum team watch --once --accept-settings");
    watch_until(&clone.her, || has_landed(&clone.her, "unlucky"));
}

#[test]
#[cfg_attr(
    not(all(has_landlock_sockets, has_postgres, has_python)),
    ignore = "needs Linux 7.1, Python and PostgreSQL"
)]
fn a_panel_reviews_after_an_early_success_and_then_tests_with_the_database() {
    let database = Postgres::start();
    let files = [
        ("test.py", &*suite(&database)),
        ("answer.sql", "select 42;\n"),
    ];
    let panel = Panel::with("", CHECK, &files);
    let order = id(&panel
        .clone
        .ok(&["charter", "set", "--review-after", "tests"]));
    for reviewer in ["rev-b", "rev-c"] {
        let key = panel.world.key(reviewer);
        let member = panel.clone.with("GIT_QUORUM_MEMBER", reviewer);
        member
            .with("GIT_QUORUM_KEY", key.to_str().unwrap())
            .approve(&order);
    }
    let _serving = panel.serve_with(&[]);
    panel.until(&order, |proposal| proposal["state"] == "decided");

    let broken = panel.propose("answer.sql", BROKEN);
    panel.until(&broken, |proposal| {
        assert_ne!(proposal["state"], "landed");
        proposal["blocker"] == "failed-check"
    });
    assert_eq!(panel.runs(), [1; 3]);
    panel.lands(&panel.propose("answer.sql", SOUND));
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Linux 7.1")]
fn tests_whose_output_varies_are_not_said_to_need_a_service() {
    let _service = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let files = [("test.sh", "head -c 600 /dev/urandom | tr -dc g-z")];
    let (_clone, said) = OneClone::confined(&files, "--check 'sh test.sh'");
    assert!(said.contains("differs from run to run"), "{said}");
    assert!(!said.contains("The tests need a service"), "{said}");
}
