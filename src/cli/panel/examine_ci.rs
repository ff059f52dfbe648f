//! How `propose` reads the workflows of a change. Only a program with a panel can.

use git_quorum_team::ci_change::ExamineCi;

#[cfg(feature = "panel")]
pub(crate) const EXAMINE_CI: Option<ExamineCi> =
    Some(git_quorum_panel::team_ci::refuse_new_obstacles);

#[cfg(not(feature = "panel"))]
pub(crate) const EXAMINE_CI: Option<ExamineCi> = None;
