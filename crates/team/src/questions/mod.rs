//! Questions, the answers that members decide on, and the command `decide`, which makes both at once.

pub mod ask;
pub mod decide;
pub mod design_list;
pub mod design_news;
pub mod design_of_change;
pub mod list;
pub mod seen_design;
pub mod withdraw_design;
