//! Checks JSON against a JSON Schema. The validator takes long to compile, so only the feature
//! `schemas` has it, which the program's feature `ci` turns on. Without it, every value passes.

use serde_json::Value;

pub struct Schema(#[cfg(feature = "schemas")] jsonschema::Validator);

#[cfg(feature = "schemas")]
impl Schema {
    pub fn new(schema: &Value) -> Self {
        Self(jsonschema::validator_for(schema).unwrap())
    }

    /// Fails with the first place at which a value departs from the schema.
    pub fn check(&self, value: &Value) -> Result<(), String> {
        self.0
            .validate(value)
            .map_err(|error| format!("at {}: {}", error.instance_path(), error.masked()))
    }
}

#[cfg(not(feature = "schemas"))]
impl Schema {
    pub fn new(_: &Value) -> Self {
        Self()
    }

    pub fn check(&self, _: &Value) -> Result<(), String> {
        Ok(())
    }
}
