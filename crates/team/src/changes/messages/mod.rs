//! Comments that tools read, such as those of a panel.

pub mod notice_format;
pub mod pause;
pub mod relayed;
pub mod repeated;
