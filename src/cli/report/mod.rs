//! The report for auditors. [`parts`] turns the records of changes into a [`document`], which
//! [`terminal`], [`markdown`] and [`html`] only lay out. `verify` prints the beginning of the same
//! report.

pub(crate) mod csv;
pub(crate) mod document;
pub(crate) mod html;
pub(crate) mod markdown;
pub(crate) mod parts;
pub(crate) mod terminal;

#[cfg(test)]
mod tests;
