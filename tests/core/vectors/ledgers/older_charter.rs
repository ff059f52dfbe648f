//! Section 2 of `deciding.md`, "Acceptance": approvals under a charter that is older than the
//! proposal.

use testutils::lab::{charter, prevote};

use super::story::{BROKEN, FOUR, KEPT, Named, Story, THREE, TWO};

const RULE: &str = "section 2, older charter";

pub fn vectors() -> Vec<Named> {
    let mut story = Story::new(&FOUR);
    let second = story.change_charter(&THREE, charter(&FOUR));
    let p = story.propose("alice", story.genesis());
    story.approvals(&TWO, &[p]);

    let mut broken = story.clone();
    broken.speak_under(broken.genesis());
    broken.approvals(&["dave"], &[p]);
    broken.speak_under(second);
    broken.say_in_vain("bob", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);

    story.approvals(&["dave"], &[p]);
    story.change_charter(&THREE, charter(&FOUR));
    story.prevotes(&["bob"], p, 0);
    let carried = "P is made and approved under the second charter, and accepted under the third.";
    let lost = "P is made under the second charter. Dave's approval under the first one does not carry over.";
    vec![
        story.shows(RULE, KEPT, "", carried),
        broken.shows(RULE, BROKEN, "", lost),
    ]
}
