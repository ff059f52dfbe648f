//! Finds answer, usage and errors in what a program prints, by the fields of its settings.

use std::collections::BTreeMap;

use git_quorum_repository::repo::Ending;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::reviewer_answer::loose_json::text_of;
use git_quorum_team::reviewer_answer::{ANSWER_BYTES, has_answer};
use serde_json::Value;

use super::no_result::{NoResult, Reaction};
use super::settings::ReviewerSettings;

/// The exit statuses of `sysexits.h` by which any program can name a cause.
const EX_TEMPFAIL: i32 = 75;
const EX_NOPERM: i32 = 77;

/// Parts of the errors with which many providers name a lack of quota.
const QUOTA_ERRORS: [&str; 4] = [
    "insufficient_quota",
    "usage limit",
    "no quota",
    "Quota exceeded.",
];

/// Parts of the errors of all providers, in lower case, and the cause that they show.
const PASSING_ERRORS: [(&[&str], &str); 4] = [
    (&[" 429", "rate limit", "request rate"], "a rate limit"),
    (&["overloaded", "at capacity"], "an overload"),
    (&["connection", "fetch failed"], "a network error"),
    (
        &[
            "apierror",
            "api error",
            "provider returned",
            "upstream error",
        ],
        "an error of its provider",
    ),
];

/// What a program printed, read by its settings.
pub(super) struct Output<'a> {
    settings: &'a ReviewerSettings,
    /// The lines of its standard output that have a wanted field, the last one first.
    values: Vec<Value>,
    stdout: String,
    stderr: String,
}

impl<'a> Output<'a> {
    pub(crate) fn new(settings: &'a ReviewerSettings, stdout: &[u8], stderr: &[u8]) -> Self {
        let mut values = Vec::new();
        // Parsed JSON takes far more memory than its text, so only values with a wanted field stay.
        let pointers = [
            &settings.answer_at,
            &settings.text_at,
            &settings.model_at,
            &settings.usage_at,
            &settings.cost_at,
        ];
        let sums = settings.sums_at.iter().flat_map(BTreeMap::values);
        let listed = sums.chain(&settings.error_at).flatten();
        let wanted: Vec<_> = pointers.into_iter().flatten().chain(listed).collect();
        if !wanted.is_empty() {
            let lines = stdout.split(|byte| *byte == b'\n').rev().take(1000);
            // The whole output can also be one value that spans lines.
            let whole = stdout.trim_ascii().contains(&b'\n').then_some(stdout);
            for line in lines.chain(whole) {
                if line.len() <= ANSWER_BYTES
                    && let Ok(value) = serde_json::from_slice::<Value>(line)
                {
                    // In a list of events, the last one has the result.
                    let last = value.as_array().and_then(|events| events.last());
                    let mut candidates = [&value].into_iter().chain(last);
                    let found =
                        candidates.find(|it| wanted.iter().any(|at| !values_at(it, at).is_empty()));
                    values.extend(found.cloned());
                }
            }
        }
        Self {
            settings,
            values,
            stdout: String::from_utf8_lossy(stdout).into(),
            stderr: String::from_utf8_lossy(stderr).into(),
        }
    }

    /// Returns the last value at a JSON pointer.
    fn at(&self, pointer: Option<&String>) -> Option<&Value> {
        let pointer = pointer?;
        self.values.iter().find_map(|value| value.pointer(pointer))
    }

    /// Returns the answer inside the program's own JSON, and the parts that follow it.
    pub(crate) fn answer(&self) -> Vec<u8> {
        let pointer = self.settings.answer_at.as_deref().unwrap_or_default();
        let values = self
            .values
            .iter()
            .rev()
            .filter_map(|it| it.pointer(pointer));
        let mut parts = Vec::from_iter(values.cloned().map(text_of));
        if parts.iter().all(String::is_empty) {
            let text = self.at(self.settings.text_at.as_ref()).cloned();
            parts.extend(text.map(text_of).filter(|it| has_answer(it)));
        }
        let first = parts.iter().rposition(|it| has_answer(it));
        parts.split_off(first.unwrap_or(0)).join("\n").into_bytes()
    }

    /// Returns the model that the program names: a string, or the keys of an object.
    pub(crate) fn model(&self) -> Option<String> {
        match self.at(self.settings.model_at.as_ref())? {
            Value::String(model) => Some(model.clone()),
            Value::Object(models) if !models.is_empty() => Some(with_commas(models.keys())),
            _ => None,
        }
    }

    /// Returns the tokens as the program reports them, and its cost as `cost_usd`.
    pub(crate) fn usage(&self) -> Option<Value> {
        let reported = self.at(self.settings.usage_at.as_ref());
        let mut usage = reported
            .and_then(Value::as_object)
            .cloned()
            .unwrap_or_default();
        if let Some(cost) = self.at(self.settings.cost_at.as_ref()) {
            usage.insert("cost_usd".to_owned(), cost.clone());
        }
        for (field, pointers) in self.settings.sums_at.iter().flatten() {
            let mut found = Vec::new();
            for pointer in pointers {
                let values = self.values.iter().flat_map(|it| values_at(it, pointer));
                found.extend(values.filter_map(Value::as_f64));
            }
            if !found.is_empty() {
                usage.insert(field.clone(), found.iter().sum::<f64>().into());
            }
        }
        (!usage.is_empty()).then_some(usage.into())
    }

    /// Returns whether the program says that it has failed. Some do so with the status 0.
    pub(crate) fn is_error(&self) -> bool {
        self.values.iter().any(|it| it["is_error"] == true)
    }

    /// Returns the values at `error_at`, on a line each.
    fn reported_errors(&self) -> String {
        let pointers = self.settings.error_at.iter().flatten();
        let values = pointers.filter_map(|pointer| self.at(Some(pointer)));
        let messages = values.filter(|it| it.is_string() || it.is_number());
        Vec::from_iter(messages.cloned().map(text_of)).join("\n")
    }

    /// Returns the program's own words about a failure. Without a message at `error_at`, these are
    /// both streams, because a warning on one must not hide the error on the other.
    pub(crate) fn message(&self) -> String {
        let reported = self.reported_errors();
        if !reported.trim().is_empty() {
            return reported.trim().to_owned();
        }
        let both = format!("{}\n{}", self.stderr.trim(), self.stdout.trim());
        both.trim().to_owned()
    }

    /// Returns why a program failed.
    ///
    /// Looks only at its errors. Its other output may quote the patch, and then an author could
    /// pause a reviewer. Standard error counts only if there is no message at `error_at`, because
    /// agent programs also log errors there that they survived.
    pub(crate) fn failure(&self, ending: Ending) -> NoResult {
        let mut errors = self.reported_errors();
        if errors.trim().is_empty() {
            errors.clone_from(&self.stderr);
            // Plain text in place of JSON comes from the program, and not from its model.
            let prints_json = self.settings.error_at.is_some() || self.settings.answer_at.is_some();
            if prints_json && !self.stdout.contains('{') {
                errors += &self.stdout;
            }
        }
        let says =
            |texts: &Option<Vec<String>>| texts.iter().flatten().any(|it| errors.contains(it));
        let no_quota = NoResult::new(Reaction::WaitForQuota, "its quota is used up");
        let mut failure = match ending {
            Ending::TooLate => NoResult::retry("it did not answer in time"),
            _ if ending == Ending::Status(EX_TEMPFAIL) || says(&self.settings.quota_errors) => {
                no_quota
            }
            _ if ending == Ending::Status(EX_NOPERM) || says(&self.settings.login_errors) => {
                NoResult::login()
            }
            _ if says(&self.settings.model_errors) => NoResult::unknown_model(),
            _ if says(&self.settings.size_errors) => {
                NoResult::too_large("it does not fit into the model's context")
            }
            _ if QUOTA_ERRORS.iter().any(|it| errors.contains(it)) => no_quota,
            Ending::Status(0) => NoResult::retry("its output has no answer"),
            Ending::Status(125..=127) => NoResult::cannot_start(),
            Ending::Status(status) => NoResult::retry(format!("it ended with status {status}")),
            Ending::Killed => NoResult::retry("a signal ended it"),
        };
        let lower = errors.to_lowercase();
        let mut known = PASSING_ERRORS.iter();
        if failure.reaction == Reaction::RetrySoon
            && let Some((_, cause)) = known.find(|row| row.0.iter().any(|it| lower.contains(it)))
        {
            failure.reaction = Reaction::RetryProvider;
            failure.cause += &format!(", after {cause}");
        }
        failure.with_detail(self.message())
    }
}

/// Returns the values at a JSON pointer, in which `*` stands for each key of an object.
fn values_at<'a>(value: &'a Value, pointer: &str) -> Vec<&'a Value> {
    let Some((outer, inner)) = pointer.split_once("/*") else {
        return Vec::from_iter(value.pointer(pointer));
    };
    let object = value.pointer(outer).and_then(Value::as_object);
    let members = object.into_iter().flatten();
    members.flat_map(|(_, it)| values_at(it, inner)).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::reviewer::no_result::Lack;
    use crate::reviewer::preset::presets;

    /// Returns what a real program printed. `tests/presets/README.md` says how it was recorded.
    macro_rules! recorded {
        ($name:literal) => {
            include_bytes!(concat!("recorded/", $name, ".jsonl")).as_slice()
        };
    }

    fn preset(name: &str) -> ReviewerSettings {
        ReviewerSettings::default().with_preset(name).unwrap()
    }

    fn failure(name: &str, stdout: &[u8], stderr: &str) -> NoResult {
        Output::new(&preset(name), stdout, stderr.as_bytes()).failure(Ending::Status(1))
    }

    #[test]
    fn the_output_of_claude_has_answer_model_and_usage() {
        let settings = preset("claude");
        let output = Output::new(&settings, recorded!("claude-success"), b"");
        let answer: Value = serde_json::from_slice(&output.answer()).unwrap();
        assert_eq!(answer["words"], json!(["aaa", "bbb", "fileword"]));
        assert_eq!(output.model().as_deref(), Some("claude-opus-5-6"));
        assert!(output.usage().unwrap()["cost_usd"].is_number());
        assert_eq!(output.usage().unwrap()["output_tokens"], 40);
    }

    #[test]
    fn the_output_of_codex_has_the_usage() {
        let settings = preset("codex");
        let output = Output::new(&settings, recorded!("codex-success"), b"");
        assert_eq!(output.usage().unwrap()["output_tokens"], 40);
    }

    #[test]
    fn an_error_with_the_status_0_gets_its_reaction() {
        let settings = preset("claude");
        for is_error in [false, true] {
            let value = json!({"is_error": is_error, "result": "You've hit your limit"});
            let output = Output::new(&settings, value.to_string().as_bytes(), b"");
            assert_eq!(output.is_error(), is_error);
            assert_eq!(
                output.failure(Ending::Status(0)).reaction,
                Reaction::WaitForQuota
            );
        }
    }

    #[test]
    fn plain_text_in_place_of_json_is_an_error_and_a_cost_needs_no_tokens() {
        let plain = failure("codex", b"You've hit your usage limit.", "");
        assert_eq!(plain.reaction, Reaction::WaitForQuota);
        let of_model = failure("copilot", b"You've run out of luck.", "");
        assert_eq!(of_model.reaction, Reaction::RetrySoon);
        assert_eq!(of_model.detail, "You've run out of luck.");
        let settings = preset("claude");
        let output = Output::new(&settings, br#"{"total_cost_usd":2}"#, b"");
        assert_eq!(output.usage(), Some(json!({"cost_usd": 2})));
    }

    #[test]
    fn an_unknown_error_is_shown_from_either_stream_as_json_or_as_text() {
        let json = r#"{"fault":{"text":"Tier retired"}}"#;
        for name in presets().unwrap().keys() {
            for (stdout, stderr) in [
                ("", "Tier retired"),
                ("Tier retired", "Loaded cached credentials."),
                (json, "Loaded cached credentials."),
                ("Starting.", json),
            ] {
                let failure = failure(name, stdout.as_bytes(), stderr);
                assert_eq!(failure.reaction, Reaction::RetrySoon, "{name}");
                assert!(failure.detail.contains("Tier retired"), "{name}: {failure}");
            }
        }
    }

    #[test]
    fn the_message_of_a_long_error_is_one_line_with_both_of_its_ends() {
        let stderr = format!("Error: first\n{}Error: last", "    at é.js:1\n".repeat(500));
        let message = failure("gemini", b"", &stderr).message().unwrap();
        assert!(message.starts_with("Error: first at") && message.ends_with("Error: last"));
        assert!(message.chars().count() < 310, "{message}");
        assert_eq!(failure("gemini", b"", " \n").message(), None);
    }

    #[test]
    fn the_last_of_a_list_of_events_has_the_answer() {
        let events = br#"[{"type":"system"},{"structured_output":{}}]"#;
        assert_eq!(Output::new(&preset("claude"), events, b"").answer(), b"{}");
    }

    #[test]
    fn one_value_that_spans_lines_has_answer_and_models() {
        let settings = preset("gemini");
        let value = json!({"response": "{}", "stats": {"models": {"a": {}, "b": {}}}});
        let output = Output::new(&settings, format!("{value:#}\n").as_bytes(), b"");
        assert_eq!(output.answer(), b"{}");
        assert_eq!(output.model().as_deref(), Some("a, b"));
    }

    #[test]
    fn each_recorded_error_gets_its_reaction() {
        use Reaction::{LeaveToPerson, RetryProvider, TellPerson, WaitForQuota};
        for (name, stdout, reaction) in [
            ("claude", recorded!("claude-quota"), WaitForQuota),
            ("claude", recorded!("claude-login"), TellPerson(Lack::Login)),
            ("claude", recorded!("claude-overload"), RetryProvider),
            ("codex", recorded!("codex-quota"), WaitForQuota),
            ("codex", recorded!("codex-login"), TellPerson(Lack::Login)),
            ("codex", recorded!("codex-credit"), TellPerson(Lack::Login)),
            ("codex", recorded!("codex-overload"), RetryProvider),
            ("codex", recorded!("codex-too-long"), LeaveToPerson),
            (
                "opencode",
                br#"{"error":{"name":"APIError"}}"#,
                RetryProvider,
            ),
        ] {
            let failure = failure(name, stdout, "");
            assert_eq!(failure.reaction, reaction, "{name}: {failure}");
            assert!(!failure.detail.is_empty(), "{name}: {failure}");
        }
    }

    #[test]
    fn a_limit_or_an_ended_plan_of_claude_is_not_tried_again_soon() {
        for text in [
            "API Error: 400 You have reached your specified API usage limits.",
            "Request rejected (429) - You have reached your usage limit.",
            "Claude Code can't use your Claude subscription",
            "Your usage allocation has been disabled by your admin",
            "Your seat type doesn't include usage credits",
            "Your group's usage limit is set to $0",
            "Your ANTHROPIC_API_KEY belongs to a disabled organization",
            "429 Quota exceeded. Check your plan and billing details.",
            "402 You have no quota",
        ] {
            let lasting = [Reaction::WaitForQuota, Reaction::TellPerson(Lack::Login)];
            assert!(
                lasting.contains(&failure("claude", b"", text).reaction),
                "{text}"
            );
        }
    }

    #[test]
    fn a_spend_limit_or_an_ineligible_plan_needs_a_person() {
        for (name, text) in [
            (
                "codex",
                "status 429: the project has reached its enforced spend limit",
            ),
            (
                "gemini",
                "Error authenticating: IneligibleTierError: not eligible",
            ),
        ] {
            assert!(failure(name, b"", text).lacks(Lack::Login), "{text}");
        }
    }

    #[test]
    fn an_unknown_model_is_not_tried_again_soon() {
        let of_openai = "The model `x` does not exist or you do not have access to it.";
        for (name, text) in [
            ("claude", "There's an issue with the selected model (x)."),
            ("codex", of_openai),
            ("codex", "The 'x' model requires a newer version of Codex."),
            ("copilot", "Model 'x' not found on provider at y."),
            ("gemini", "models/x is not found for API version v1beta."),
            ("llm", "Error: 'Unknown model: x'"),
            ("llm", of_openai),
            ("opencode", of_openai),
        ] {
            let failure = failure(name, b"", text);
            assert!(failure.lacks(Lack::Model), "{name}: {failure}");
            assert!(failure.cause.contains("model"), "{name}: {failure}");
        }
    }

    #[test]
    fn a_refused_token_needs_a_login_whatever_else_the_error_says() {
        let advice = "(401): GitHub returned: Bad credentials. Check your network connection";
        assert!(failure("copilot", b"", advice).lacks(Lack::Login));
        let event = br#"{"error":{"name":"APIError","data":{"statusCode":401}}}"#;
        assert!(failure("opencode", event, "").lacks(Lack::Login));
    }

    #[test]
    fn the_text_of_claude_counts_only_as_its_one_answer() {
        let preset = preset("claude");
        for (stdout, answer) in [
            (r#"{"result":"{\"words\":1}"}"#, r#"{"words":1}"#),
            (r#"{"result":"{\"words\":1}","structured_output":{}}"#, "{}"),
            (r#"{"result":"You've hit your limit"}"#, ""),
        ] {
            let output = Output::new(&preset, stdout.as_bytes(), b"");
            assert_eq!(output.answer(), answer.as_bytes());
        }
    }

    #[test]
    fn standard_error_counts_only_without_a_message() {
        let log = "ERROR failed to refresh available models: unexpected status 401 Unauthorized";
        let overload = failure("codex", recorded!("codex-overload"), log);
        assert_eq!(overload.reaction, Reaction::RetryProvider);
        assert_eq!(overload.cause, "it ended with status 1, after an overload");
        assert!(
            overload
                .detail
                .starts_with("Selected model is at capacity.")
        );
        assert!(failure("codex", b"", log).lacks(Lack::Login));
    }

    #[test]
    fn a_file_that_quotes_an_error_does_not_pause_the_reviewer() {
        let stdout = String::from_utf8_lossy(recorded!("codex-success"));
        let quoting = stdout.replace("fileword", "You’ve hit your usage limit");
        let failure = failure("codex", quoting.as_bytes(), "");
        assert_eq!(failure.reaction, Reaction::RetrySoon);
    }

    #[test]
    fn an_answer_in_parts_is_joined_without_its_draft() {
        let parts = [r#"{"words":1}"#, r#"{"words":"#, "2}", "Done."];
        let lines = parts.map(|text| serde_json::json!({"part": {"text": text}}).to_string());
        let answer = Output::new(&preset("opencode"), lines.join("\n").as_bytes(), b"").answer();
        assert_eq!(answer, b"{\"words\":\n2}\nDone.");
    }

    #[test]
    fn the_steps_of_opencode_add_up() {
        let step = r#"{"part":{"cost":0.25,"tokens":{"input":9,"cache":{"read":1}}}}"#;
        for steps in [1_u8, 3] {
            let stdout = format!("{step}\n").repeat(steps.into());
            let usage = Output::new(&preset("opencode"), stdout.as_bytes(), b"")
                .usage()
                .unwrap();
            assert_eq!(usage["input_tokens"], 10.0 * f64::from(steps));
            assert_eq!(usage["cost_usd"], 0.25 * f64::from(steps));
        }
    }

    #[test]
    fn a_log_line_hides_no_error_that_stands_in_place_of_json() {
        let failure = failure("gemini", b"API key expired", "Loaded cached credentials.");
        assert!(failure.lacks(Lack::Login));
    }

    #[test]
    fn a_sum_over_all_keys_needs_no_other_pointer() {
        let settings = toml::from_str(r#"sums_at.input_tokens = ["/models/*/in"]"#).unwrap();
        let output = Output::new(&settings, br#"{"models":{"a":{"in":1},"b":{"in":2}}}"#, b"");
        assert_eq!(output.usage().unwrap()["input_tokens"], 3.0);
    }

    #[test]
    fn the_tokens_of_all_models_of_gemini_count() {
        let model = r#"{"tokens":{"prompt":10,"candidates":2,"thoughts":1}}"#;
        let stdout = format!(r#"{{"stats":{{"models":{{"a":{model},"b":{model}}}}}}}"#);
        let preset = preset("gemini");
        let usage = Output::new(&preset, stdout.as_bytes(), b"")
            .usage()
            .unwrap();
        assert_eq!(
            [&usage["input_tokens"], &usage["output_tokens"]],
            [20.0, 6.0]
        );
    }
}
