//! What the searches have found.

use git_quorum_core::charter::History;

use super::files::{Edit, Files, heading};
use super::project::Project;

/// Returns the first files with these entries in the list, the last one on top.
fn with_news(entries: &[&str]) -> Files {
    let edits = entries.iter().map(|line| Edit::Insert {
        line: (*line).to_owned(),
        after: heading("NEWS", 0),
    });
    Files::first().with(&Vec::from_iter(edits)).unwrap()
}

/// The entry of the lower change comes between the two copies, so the merge alone sees two pieces.
#[test]
fn an_entry_of_a_list_that_landed_before_the_lower_change_does_not_come_again() {
    for is_reverted in [false, true] {
        let mut project = Project::new(History::Merges);
        let lower = project.propose_files(None, &with_news(&["lower"]));
        let upper = project.propose_files(Some(lower), &with_news(&["lower", "upper"]));
        let copy = project.propose_files(None, &with_news(&["upper"]));
        assert!(project.land(copy) && project.land(lower));
        assert_eq!(project.files(project.main), with_news(&["upper", "lower"]));
        if is_reverted {
            let revert = project.propose_files(None, &with_news(&["lower"]));
            assert!(project.land(revert));
        }
        assert!(!project.land(upper), "{}", project.history());
    }
}
