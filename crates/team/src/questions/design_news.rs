//! What a working tree has not been told about design decisions.

use super::design_list::DesignDecisionView;
use super::seen_design::SeenDesign;
use crate::design::{Design, is_topic};
use crate::{Bounded, Session};

#[derive(Default)]
pub struct DesignNews {
    /// Those that it knows, and that were rejected, replaced or withdrawn since.
    pub ended: Bounded<DesignDecisionView>,
    /// Those that it does not know.
    pub arrived: Bounded<DesignDecisionView>,
}

/// Returns the news, and marks them as shown. Without `wants_arrivals`, the only new design
/// decisions among them are those on the topics of ended ones.
pub fn take_news(session: &Session, mut seen: SeenDesign, wants_arrivals: bool) -> DesignNews {
    let design = Design::of(&session.loaded.tally);
    let ended = seen.ended(&design);
    // A team that never runs `decide` reads its answers with `questions`.
    let uses_decide =
        session.is_author_of_panel() || design.all().iter().any(|it| is_topic(it.question));
    let mut arrived = seen.unseen(&design);
    if !(wants_arrivals && uses_decide) {
        arrived.retain(|new| ended.iter().any(|old| old.topic() == new.topic()));
    }
    if ended.is_empty() && arrived.is_empty() {
        return DesignNews::default();
    }
    for old in &ended {
        seen.forget(old.id());
    }
    if let Err(error) = seen.mark(&arrived) {
        // The next command repeats the news, which is better than none.
        tracing::warn!(%error, "the design decisions were not marked as shown");
    }
    DesignNews {
        ended: session.design_excerpt(&ended),
        arrived: session.design_excerpt(&arrived),
    }
}
