//! Teams with a long past. These tests count work, and measure no time.

mod audits;
mod daily;
mod limits;
mod refill;
mod upkeep;

use testutils::past::{OldTeam, Shape, Story};
use testutils::test_dir::TestDir;

/// Returns one team at several ages, which are counted in decisions.
pub fn team_after<const N: usize>(shape: Shape, ages: [usize; N]) -> [OldTeam; N] {
    let directory = TestDir::new();
    let mut story = Story::begin(directory.path(), shape);
    ages.map(|decisions| {
        story.extend_to(decisions);
        OldTeam::after(directory.path())
    })
}
