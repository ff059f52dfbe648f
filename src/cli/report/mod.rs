//! The report for auditors. [`parts`] turns the records of changes into a [`document`], which
//! [`terminal`], [`markdown`] and [`html`] only lay out. `verify` prints the beginning of the same
//! report.

pub mod csv;
pub mod document;
pub mod html;
pub mod markdown;
pub mod parts;
pub mod terminal;

#[cfg(test)]
mod tests;
