//! Questions, the answers that members decide on, and the command `decide`, which makes both at once.

pub mod ask;
pub(crate) mod closed;
pub(crate) mod decide;
pub(crate) mod design_list;
pub(crate) mod design_news;
pub mod list;
pub(crate) mod seen_design;
pub(crate) mod withdraw_design;
