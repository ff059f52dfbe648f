//! Charters as people write them: TOML with defaults and key files.

mod builder;
mod forge;
mod parser;
#[cfg(test)]
pub(crate) mod tests;
mod writer;

pub use builder::{RulesInput, assemble, in_version, parse_pattern, with_workflow};
pub use builder::{assemble_in, broken_rule};
pub use parser::{CharterFile, ConditionTable, FILE_BYTES};
pub use writer::to_toml;
pub(crate) use writer::{condition_toml, protect_toml, to_toml_protecting};
