//! The values that a job passes to the workflow that it calls.

use std::collections::BTreeMap;

use serde_json::Value;

use super::condition::{expression_in, fill_in};

/// A longer value counts as unknown. Each call could otherwise double its length.
const VALUE_BYTES: usize = 2000;

/// The inputs of a workflow as expressions, by their contexts, such as `inputs.deploy`.
#[derive(Default)]
pub(super) struct Inputs(BTreeMap<String, String>);

impl Inputs {
    /// Returns the inputs that a job with these inputs passes on. `declared` is the called
    /// workflow's `on.workflow_call.inputs`.
    pub(super) fn passed_by(&self, job: &Value, declared: &Value) -> Self {
        let mut passed = BTreeMap::new();
        for (name, input) in declared.as_object().into_iter().flatten() {
            let given = job.get("with").and_then(|with| with.get(name));
            // Null equals each of the forge's own defaults: false, 0 and the empty text.
            let value = given.or(input.get("default")).unwrap_or(&Value::Null);
            if let Some(expression) = self.expression_of(value)
                && expression.len() <= VALUE_BYTES
            {
                passed.insert(format!("inputs.{}", name.to_lowercase()), expression);
            }
        }
        Self(passed)
    }

    /// Returns the `if` of a job or a step, with the values of the inputs. It is empty if there is
    /// none, or if it cannot be parsed.
    pub(super) fn condition_of(&self, job_or_step: &Value) -> String {
        let filled = match job_or_step.get("if") {
            Some(Value::String(text)) => self.fill_in(expression_in(text).unwrap_or(text)),
            Some(Value::Null) | None => None,
            Some(other) => self.expression_of(other),
        };
        filled.unwrap_or_default()
    }

    /// Returns a value of the file as an expression. `None` for a text with expressions in it.
    pub(super) fn expression_of(&self, value: &Value) -> Option<String> {
        let Value::String(text) = value else {
            return Some(value.to_string());
        };
        match expression_in(text) {
            Some(expression) => self.fill_in(expression),
            None if text.contains("${{") => None,
            None => Some(format!("'{}'", text.replace('\'', "''"))),
        }
    }

    fn fill_in(&self, expression: &str) -> Option<String> {
        fill_in(expression, |context| {
            self.0.get(context).map(String::as_str)
        })
    }
}
