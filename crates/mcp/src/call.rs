//! Turns the arguments of a call into a run of the program.

use rmcp::model::JsonObject;
use serde_json::Value;

use crate::arguments::{self, BadArgument};
use crate::pages::{FULL_PAGE_BYTES, PAGE_BYTES, Page};
use crate::tools::Tool;

/// How long a plain call waits by default. Many clients give up on a request after a minute.
const CALL_SECONDS: u64 = 45;

/// How long a task waits by default.
const TASK_SECONDS: u64 = 600;

pub(crate) struct Call {
    /// The words after the name of the command.
    pub words: Vec<String>,
    /// The page of the output. `None` if the tool has no pages.
    pub page: Option<Page>,
    /// Whether the call returns a task.
    pub is_task: bool,
    /// Whether the command waits for others or runs a check, which can take minutes.
    pub is_slow: bool,
}

impl Call {
    /// Checks the arguments. `has_tasks` says whether the client can poll a task.
    pub(crate) fn new(
        tool: &Tool,
        sent: &JsonObject,
        has_tasks: bool,
    ) -> Result<Self, BadArgument> {
        let given = arguments::without_empty(tool.parameters, sent);
        let is_set = |name| given.get(name) == Some(&Value::Bool(true));
        let is_absent = |name| !given.contains_key(name);
        let mut words = arguments::words(tool.parameters, &given)?;
        let waits = is_set("wait");
        if waits && is_absent("timeout") {
            let seconds = if has_tasks {
                TASK_SECONDS
            } else {
                CALL_SECONDS
            };
            words.push(format!("--timeout={seconds}"));
        }
        if tool.name == "next" && !waits {
            // Models fill in every argument, and the command refuses these two without `--wait`.
            words.retain(|word| !word.starts_with("--timeout=") && !word.starts_with("--since="));
        }
        if tool.name == "diff" && !is_set("full") {
            // Pages take the place of the command's own limit.
            words.push("--full".to_owned());
        }
        let number = given.get("page").and_then(Value::as_u64).unwrap_or(1);
        let page = Page {
            number: usize::try_from(number).unwrap_or(usize::MAX),
            bytes: if is_set("full") {
                FULL_PAGE_BYTES
            } else {
                PAGE_BYTES
            },
        };
        Ok(Self {
            words,
            page: tool.has_pages().then_some(page),
            is_task: waits && has_tasks,
            is_slow: waits || (tool.name == "check" && is_absent("result")),
        })
    }
}
