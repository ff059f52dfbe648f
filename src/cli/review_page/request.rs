//! What the command asks of the page.

use git_quorum_team::WriteOptions;

/// What `review` without a verdict asks for.
#[cfg_attr(not(feature = "panel"), expect(dead_code, reason = "it is refused"))]
pub(crate) struct PageReview {
    /// The first digits of the proposal's id. `None` for all that wait.
    pub proposal: Option<String>,
    /// Whether to go on when nothing waits any more.
    pub waits: bool,
    /// 0 lets the system choose.
    pub port: u16,
    pub opens_browser: bool,
    pub write: WriteOptions,
}
