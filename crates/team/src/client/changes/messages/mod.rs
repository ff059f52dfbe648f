//! Comments that tools read, such as those of a panel.

pub(crate) mod notice_format;
pub(crate) mod notices;
pub(crate) mod pause;
