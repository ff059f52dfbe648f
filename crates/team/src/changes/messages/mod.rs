//! Comments that tools read, such as those of a panel.

pub mod notice_format;
pub mod notices;
pub mod pause;
