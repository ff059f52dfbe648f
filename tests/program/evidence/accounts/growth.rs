//! Counts the objects that commands read, to show that neither old history nor tags add work.

use super::ledger::{Ledger, MAIN, Refs};
use super::project::Project;

impl Project {
    /// Begins a ledger after so many commits, with a tag in their middle.
    fn after(commits: usize) -> Self {
        let mut ledger = Ledger::new(1);
        let mut old = vec![ledger.commit(None, false)];
        for parent in 0..commits {
            ledger.tick();
            old.push(ledger.commit_dated(old[parent], ledger.now()));
        }
        let refs = Refs::from([
            (MAIN.to_owned(), old[commits]),
            ("refs/tags/v0".to_owned(), old[commits / 2]),
        ]);
        ledger.sign_start(0, ledger.lab.ledger, &refs);
        Self {
            ledger,
            refs,
            head: None,
        }
    }

    /// Lands a change, and gives it a tag and a branch.
    fn release(&mut self, number: usize) {
        let commit = self.commit_on_main();
        self.land(MAIN, commit);
        self.land(&format!("refs/tags/v{number}"), commit);
        self.land(&format!("refs/heads/release/{number}"), commit);
    }

    /// Runs a command that must succeed, and returns how many objects of a kind it reads.
    fn reads(&self, args: &[&str], kind: &str) -> usize {
        let output = self.server().run(args);
        assert!(output.status.success(), "{output:?}");
        let log = String::from_utf8(output.stderr).unwrap();
        log.matches(&format!("object read kind={kind}")).count()
    }
}

#[test]
fn verify_reads_the_history_from_before_the_ledger_only_to_count_it() {
    // The audit looks for rejected commits among the last 256 of a new ref.
    let [short, long] = [260, 360].map(|commits| {
        let mut project = Project::after(commits);
        project.release(1);
        let bypass = project.commit_on_main();
        project.refs.insert(MAIN.to_owned(), bypass);
        project.release(2);
        project
    });
    // Two threads can both read one of the few decided commits, so the counts may differ a little.
    let grows = |args: &[&str]| long.reads(args, "Commit") > short.reads(args, "Commit") + 25;
    assert!(!grows(&["verify"]));
    assert!(grows(&["verify", "--json"]));
}

#[test]
fn a_blob_is_read_once_however_many_releases_have_it() {
    // All files have the same content.
    let mut project = Project::after(0);
    project.release(1);
    project.release(2);
    for args in [&["verify"][..], &["audit"], &["export", "../evidence"]] {
        assert_eq!(project.reads(args, "Blob"), 1, "{args:?}");
    }
}

#[test]
fn a_forged_tag_does_not_make_old_commits_look_like_a_bypass() {
    let mut project = Project::after(6);
    let old = project.ledger.objects.parents(project.refs[MAIN])[0];
    project.refs.insert("refs/tags/v9".to_owned(), old);
    let output = project.server().run(&["verify"]);
    assert_eq!(output.status.code(), Some(7));
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("v9 was created without a decision"), "{text}");
    assert!(!text.contains("came in without approval"), "{text}");
}
