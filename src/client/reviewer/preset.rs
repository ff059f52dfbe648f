//! The presets, and how their fields find answer, usage and errors in what a program prints.

use std::collections::BTreeMap;

use serde_json::Value;

use super::no_result::{NoResult, Reaction};
use super::settings::ReviewerSettings;
use crate::client::{Code, Error, Result};
use crate::repo::Ending;
use crate::wording::with_commas;

/// The exit statuses of `sysexits.h` by which any program can name a cause.
const EX_TEMPFAIL: i32 = 75;
const EX_NOPERM: i32 = 77;

/// How many characters of a program's errors an operator sees.
const DETAIL_CHARS: usize = 600;

impl ReviewerSettings {
    /// Completes the settings of the reviewer `name` from its preset, if it has one.
    pub fn with_preset(self, name: &str) -> Result<Self> {
        let wanted = match (&self.preset, &self.command) {
            (Some(preset), _) => preset.as_str(),
            (None, None) => name,
            (None, Some(_)) => return Ok(self),
        };
        let mut presets: BTreeMap<String, Self> = toml::from_str(include_str!("presets.toml"))
            .map_err(|error| Error::internal(error.to_string()))?;
        match presets.remove(wanted) {
            Some(preset) => Ok(self.or(preset)),
            None => {
                let message = format!(
                    "The reviewer {name} has no command, and {wanted:?} is not a preset. The presets \
                     are {}.",
                    with_commas(presets.keys())
                );
                Err(Error::new(Code::BadConfig, message))
            }
        }
    }
}

/// What a program printed, read by its settings.
pub(super) struct Output<'a> {
    settings: &'a ReviewerSettings,
    /// The JSON values at the start of its standard output.
    values: Vec<Value>,
    stderr: String,
}

impl<'a> Output<'a> {
    pub fn new(settings: &'a ReviewerSettings, stdout: &[u8], stderr: &[u8]) -> Self {
        let mut values = Vec::new();
        // Parsed JSON takes far more memory than its text, so only values with a wanted field stay.
        let pointers = [&settings.answer_at, &settings.model_at, &settings.usage_at];
        let errors = settings.error_at.iter().flatten();
        let wanted: Vec<_> = pointers.into_iter().flatten().chain(errors).collect();
        if !wanted.is_empty() {
            for line in stdout.split(|byte| *byte == b'\n').rev().take(1000) {
                if line.len() <= super::answer::ANSWER_BYTES
                    && let Ok(value) = serde_json::from_slice::<Value>(line)
                    && wanted.iter().any(|at| value.pointer(at).is_some())
                {
                    values.push(value);
                }
            }
        }
        Self {
            settings,
            values,
            stderr: String::from_utf8_lossy(stderr).into(),
        }
    }

    /// Returns the last value at a JSON pointer.
    fn at(&self, pointer: Option<&String>) -> Option<&Value> {
        let pointer = pointer?;
        self.values.iter().find_map(|value| value.pointer(pointer))
    }

    /// Returns the answer inside the program's own JSON. Empty if it is not there.
    pub fn answer(&self) -> Vec<u8> {
        match self.at(self.settings.answer_at.as_ref()) {
            None | Some(Value::Null) => Vec::new(),
            Some(Value::String(text)) => text.clone().into_bytes(),
            Some(value) => value.to_string().into_bytes(),
        }
    }

    /// Returns the model that the program names: a string, or the keys of an object.
    pub fn model(&self) -> Option<String> {
        match self.at(self.settings.model_at.as_ref())? {
            Value::String(model) => Some(model.clone()),
            Value::Object(models) if !models.is_empty() => Some(with_commas(models.keys())),
            _ => None,
        }
    }

    pub fn usage(&self) -> Option<Value> {
        self.at(self.settings.usage_at.as_ref()).cloned()
    }

    /// Returns why a program failed.
    ///
    /// Looks only at its errors. Its other output may quote the patch, and then an author could
    /// pause a reviewer.
    pub fn failure(&self, ending: Ending) -> NoResult {
        let pointers = self.settings.error_at.iter().flatten();
        let messages = pointers.filter_map(|pointer| self.at(Some(pointer))?.as_str());
        let errors = format!("{}\n{}", self.stderr, Vec::from_iter(messages).join("\n"));
        let says =
            |texts: &Option<Vec<String>>| texts.iter().flatten().any(|it| errors.contains(it));
        let failure = match ending {
            Ending::TooLate => NoResult::retry("it did not answer in time"),
            _ if ending == Ending::Status(EX_TEMPFAIL) || says(&self.settings.quota_errors) => {
                NoResult::new(Reaction::WaitForQuota, "its quota is used up")
            }
            _ if ending == Ending::Status(EX_NOPERM) || says(&self.settings.login_errors) => {
                NoResult::new(Reaction::TellPerson, "it needs a login or credit")
            }
            Ending::Status(125..=127) => NoResult::new(Reaction::TellPerson, "it cannot start"),
            Ending::Status(status) => NoResult::retry(format!("it ended with status {status}")),
            Ending::Killed => NoResult::retry("a signal ended it"),
        };
        let skipped = errors.trim().chars().count().saturating_sub(DETAIL_CHARS);
        failure.with_detail(errors.trim().chars().skip(skipped).collect::<String>())
    }
}
