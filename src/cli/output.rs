//! What a command prints: for people, with colours where they are wanted, and as JSON.
//!
//! Everything that reaches a terminal passes through here, and is cleaned of control and
//! bidirectional characters. Notes and errors repeat words of Git, of hooks and of callers, so each
//! of their lines is marked.

use std::io::Write as _;
use std::process::ExitCode;

use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_repository::quote;
use git_quorum_repository::repo::FileObstacle;
use git_quorum_team::{Code, Error, Exit, Retry};
use serde::Serialize;
use serde_json::{Value, json};

use super::clean::clean_json;
use super::error_hints;
use super::pager::Pager;
use super::progress;
use super::style::{Role, Text};

/// What a command did or found.
#[derive(Debug)]
pub struct Reply {
    data: Value,
    text: Text,
    /// A finished file that is printed instead of the text.
    document: Option<Vec<u8>>,
    notes: Vec<String>,
    next: Option<Hint>,
    next_line: NextLine,
    pager: Option<Pager>,
    receipt: Option<Box<Receipt>>,
}

/// What a command records once its whole output was written.
struct Receipt(Box<dyn FnOnce() + Send>);

impl std::fmt::Debug for Receipt {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Receipt")
    }
}

/// How the text of a reply shows the next step. JSON names the same step in every case.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NextLine {
    /// A last line has the command, or the words if there is no command.
    Command,
    /// A last line has the words, which contain the command.
    Words,
    /// The text itself has the command.
    InText,
}

impl Reply {
    /// Data for programs, and the same as text for people.
    pub fn new(data: impl Serialize, text: impl Into<Text>) -> Result<Self, Failure> {
        let data = serde_json::to_value(data).map_err(|e| Error::internal(e.to_string()))?;
        Ok(Self {
            data,
            text: text.into(),
            ..Self::silent()
        })
    }

    /// Nothing to print.
    pub fn silent() -> Self {
        Self {
            data: Value::Null,
            text: Text::default(),
            document: None,
            notes: Vec::new(),
            next: None,
            next_line: NextLine::Command,
            pager: None,
            receipt: None,
        }
    }

    /// The same reply with a finished file instead of text, without colours and next step. The file
    /// is printed as it is, so the caller must clean text that others wrote.
    pub fn with_document(self, document: impl Into<Vec<u8>>) -> Self {
        Self {
            document: Some(document.into()),
            ..self
        }
    }

    /// The same reply, whose text goes through a pager if there is one.
    pub(super) fn with_pager(self, pager: Option<Pager>) -> Self {
        Self { pager, ..self }
    }

    /// Offers a next step. `None` keeps the one that the reply has.
    pub fn with_next(self, next: Option<Hint>) -> Self {
        let next = match self.next {
            Some(earlier) => Some(earlier.or(next)),
            None => next,
        };
        Self { next, ..self }
    }

    pub(super) fn with_more_text(mut self, text: &str) -> Self {
        self.text.push_str(text);
        self
    }

    /// The same reply, whose text shows its next step in another way.
    pub(super) fn showing_next(self, next_line: NextLine) -> Self {
        Self { next_line, ..self }
    }

    /// Returns the notes. The words of the next step are left out, so a note has its warning.
    fn all_notes(&self, as_json: bool) -> Vec<String> {
        let mut notes = self.notes.clone();
        if let Some(warning) = self.next.as_ref().and_then(|hint| hint.warning.as_ref())
            && (self.next_line == NextLine::Command || as_json)
        {
            notes.push(format!("Check the next step first. {warning}"));
        }
        notes
    }

    /// Returns the last line of the text. `None` if there is no next step, or the text names it.
    fn next_line(&self) -> Option<Text> {
        let hint = self.next.as_ref()?;
        let next = match self.next_line {
            NextLine::Command => hint.command.as_ref().unwrap_or(&hint.text),
            NextLine::Words => &hint.text,
            NextLine::InText => return None,
        };
        Some(Text::of(Role::Hint, "next:").with(Role::Plain, format!(" {}", quote::line(next))))
    }

    /// The same reply with more notes, which are printed to standard error.
    pub fn with_notes(mut self, notes: impl IntoIterator<Item = String>) -> Self {
        self.notes.extend(notes);
        self
    }
}

/// Why a command did not do what it was asked to do, as it is printed.
#[derive(Debug)]
pub struct Failure {
    pub(super) exit: Exit,
    /// Stable, in UPPER_SNAKE case.
    pub code: &'static str,
    pub(super) retry: Retry,
    /// What happened, and why.
    pub message: String,
    /// Whether this program wrote each line of the message.
    has_own_lines: bool,
    /// Whether the text says everything, so that people get no error beside it.
    is_result: bool,
    /// Why the system refused access to a file, if it did.
    pub(super) obstacle: Option<FileObstacle>,
    /// Whether Git got HTTP 403 from a remote or a proxy.
    pub(super) is_http_forbidden: bool,
    // Several fields are boxed to keep results small.
    hint: Box<Hint>,
    data: Option<Box<Value>>,
    /// What was found, for people. It is printed to standard output.
    text: Box<Text>,
    /// A finished file that is printed instead of the text.
    document: Option<Box<str>>,
    notes: Vec<String>,
    receipt: Option<Box<Receipt>>,
}

impl Failure {
    /// A failure with the exit status and the next step that are usual for its code.
    pub fn of_code(code: Code, message: impl Into<String>) -> Self {
        Self {
            exit: code.exit(),
            code: code.as_str(),
            retry: code.retry(),
            message: message.into(),
            has_own_lines: false,
            is_result: false,
            obstacle: None,
            is_http_forbidden: false,
            hint: Box::new(error_hints::usual(code)),
            data: None,
            text: Box::default(),
            document: None,
            notes: Vec::new(),
            receipt: None,
        }
    }

    /// A refusal by a hook, which has codes of its own.
    pub fn refusal(code: &'static str, message: impl Into<String>, hint: String) -> Self {
        let failure = Self::of_code(Code::Refused, message).hint(hint);
        Self { code, ..failure }
    }

    /// Returns a failure without a message. The command has printed the reason already.
    pub fn silent() -> Self {
        Self::of_code(Code::Refused, "").hint("")
    }

    /// Prints the lines of the message without continuation marks. Use it only if this program
    /// wrote every line break in the message.
    pub fn in_own_lines(self) -> Self {
        Self {
            has_own_lines: true,
            ..self
        }
    }

    /// Prints the text and the next step to standard output, without an error. JSON stays as it is.
    pub(super) fn shown_as_result(self) -> Self {
        Self {
            is_result: true,
            ..self
        }
    }

    /// The same failure with a hint in words.
    pub fn hint(self, hint: impl Into<String>) -> Self {
        self.with_next(Some(Hint::words(hint)))
    }

    /// The same failure with more lines of advice.
    pub fn more_hint(mut self, lines: &str) -> Self {
        self.hint.text = format!("{}\n{lines}", self.hint.text);
        self
    }

    /// Returns whether the message or a note contains these words.
    pub fn mentions(&self, words: &str) -> bool {
        self.message.contains(words) || self.notes.iter().any(|note| note.contains(words))
    }

    /// The same failure with an obstacle as its cause, unless it has one already.
    pub(super) fn or_obstacle(mut self, obstacle: Option<FileObstacle>) -> Self {
        self.obstacle = self.obstacle.or(obstacle);
        self
    }

    /// Offers a next step. `None` keeps the one that the failure has.
    pub fn with_next(self, next: Option<Hint>) -> Self {
        Self {
            hint: Box::new(self.hint.or(next)),
            ..self
        }
    }

    /// Offers a step in words, without which no other step helps.
    pub(super) fn blocked(self, words: impl Into<String>) -> Self {
        self.with_next(Some(Hint::words(words).ranked(Rank::Obstacle)))
    }

    /// The same failure with what was found, for programs.
    pub fn data(self, data: impl Serialize) -> Self {
        Self {
            data: serde_json::to_value(data).ok().map(Box::new),
            ..self
        }
    }

    /// The same failure with what was found, for people.
    pub fn with_text(self, text: Text) -> Self {
        Self {
            text: Box::new(text),
            ..self
        }
    }

    /// See [`Reply::with_document`].
    pub fn with_document(self, document: String) -> Self {
        Self {
            document: Some(document.into()),
            ..self
        }
    }

    /// The same failure with more notes.
    pub fn with_notes(mut self, notes: impl IntoIterator<Item = String>) -> Self {
        self.notes.extend(notes);
        self
    }
}

/// The result of a command, ready to print.
pub type CommandResult = Result<Reply, Failure>;

/// Returns the chosen next step of a result, to fit it to the command line and the repository.
pub(super) fn chosen_hint(answer: &mut CommandResult) -> Option<&mut Hint> {
    match answer {
        Ok(reply) => reply.next.as_mut(),
        Err(failure) => Some(&mut *failure.hint),
    }
}

/// Puts a note before the others of a result.
pub(super) fn with_first_note(mut answer: CommandResult, note: String) -> CommandResult {
    match &mut answer {
        Ok(reply) => reply.notes.insert(0, note),
        Err(failure) => failure.notes.insert(0, note),
    }
    answer
}

/// Runs `record` after a result was printed. It does not run if the process is killed before, or if
/// the reader has gone.
pub(super) fn after_delivery(
    mut answer: CommandResult,
    record: impl FnOnce() + Send + 'static,
) -> CommandResult {
    *receipt_of(&mut answer) = Some(Box::new(Receipt(Box::new(record))));
    answer
}

fn receipt_of(answer: &mut CommandResult) -> &mut Option<Box<Receipt>> {
    match answer {
        Ok(reply) => &mut reply.receipt,
        Err(failure) => &mut failure.receipt,
    }
}

/// Prints a result and returns the exit status.
pub(crate) fn render(command: &str, mut answer: CommandResult, as_json: bool) -> ExitCode {
    let code = match &answer {
        Ok(_) => ExitCode::SUCCESS,
        Err(failure) => ExitCode::from(failure.exit.number()),
    };
    progress::clear();
    let receipt = receipt_of(&mut answer).take();
    let written = match (answer, as_json) {
        (Ok(reply), _) => print_one(command, &reply, as_json),
        (Err(failure), true) => print_json(&failure.notes, &failure_envelope(command, &failure)),
        (Err(failure), false) => print_failure(&failure),
    };
    if written.is_ok()
        && let Some(receipt) = receipt
    {
        (receipt.0)();
    }
    // A reader that went away (`| head`) is no failure of the command.
    match written {
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            ExitCode::from(Exit::Failed.number())
        }
        _ => code,
    }
}

/// Prints one of several replies of a command that is still running. Fails if the reader is gone.
pub(crate) fn print_one(command: &str, reply: &Reply, as_json: bool) -> std::io::Result<()> {
    progress::clear();
    if as_json {
        print_json(&reply.all_notes(true), &reply_envelope(command, reply))
    } else {
        print_reply(reply)
    }
}

/// Prints notes while a command is still running.
pub(crate) fn note(text: String) -> std::io::Result<()> {
    progress::clear();
    print_notes(&[text])
}

/// The same as [`note`], for a command that must go on if standard error is closed.
pub(crate) fn note_if_possible(text: String) {
    let _ = note(text);
}

/// Prints a line to standard output.
pub(crate) fn print_line(text: impl Into<Text>) -> std::io::Result<()> {
    match writeln!(anstream::stdout().lock(), "{}", text.into().coloured()) {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

fn reply_envelope(command: &str, reply: &Reply) -> Value {
    let mut envelope = json!({
        "ok": true, "command": command, "data": reply.data, "notes": reply.all_notes(true),
    });
    if let (Some(hint), Value::Object(fields)) = (&reply.next, &mut envelope) {
        match &hint.command {
            Some(command) => fields.insert("next".to_owned(), json!(command)),
            None => fields.insert("hint".to_owned(), json!(hint.text)),
        };
    }
    envelope
}

fn failure_envelope(command: &str, failure: &Failure) -> Value {
    let mut envelope = json!({
        "ok": false, "command": command, "code": failure.code, "retry": failure.retry.as_str(),
        "message": failure.message, "hint": failure.hint.text, "notes": failure.notes,
    });
    if let Value::Object(fields) = &mut envelope {
        if let Some(next) = &failure.hint.command {
            fields.insert("next".to_owned(), json!(next));
        }
        if let Some(data) = &failure.data {
            fields.insert("data".to_owned(), (**data).clone());
        }
    }
    envelope
}

fn print_json(notes: &[String], envelope: &Value) -> std::io::Result<()> {
    print_notes(notes)?;
    writeln!(
        std::io::stdout().lock(),
        "{}",
        clean_json(&envelope.to_string())
    )
}

/// Prints the answer first, then the notes, and then the next step.
fn print_reply(reply: &Reply) -> std::io::Result<()> {
    let notes = reply.all_notes(false);
    if let Some(document) = &reply.document {
        print_notes(&notes)?;
        return std::io::stdout().lock().write_all(document);
    }
    if let Some(pager) = &reply.pager {
        // The pager owns the terminal, so the notes go through it too.
        let mut lines = vec![reply.text.clone().trimmed()];
        lines.extend(notes.iter().map(|note| note_line(note)));
        lines.extend(reply.next_line());
        if pager.show(&Text::lines(lines))? {
            return Ok(());
        }
    }
    let answered = print_text(&reply.text);
    // The notes go to standard error, so they matter even if nobody reads the answer to its end.
    print_notes(&notes)?;
    answered?;
    match reply.next_line() {
        Some(line) => print_text(&line),
        None => Ok(()),
    }
}

fn note_line(note: &str) -> Text {
    Text::of(Role::Hint, "note:").with(Role::Plain, format!(" {}", quote::continued(note)))
}

/// Prints text to standard output, unless it is empty.
fn print_text(text: &Text) -> std::io::Result<()> {
    let trimmed = text.clone().trimmed();
    if trimmed.is_empty() {
        return Ok(());
    }
    writeln!(anstream::stdout().lock(), "{}", trimmed.coloured())
}

fn print_notes(notes: &[String]) -> std::io::Result<()> {
    for note in notes {
        writeln!(anstream::stderr().lock(), "{}", note_line(note).coloured())?;
    }
    Ok(())
}

fn print_failure(failure: &Failure) -> std::io::Result<()> {
    match &failure.document {
        Some(document) => std::io::stdout().lock().write_all(document.as_bytes())?,
        None => print_text(&failure.text)?,
    }
    print_notes(&failure.notes)?;
    if failure.is_result {
        let next = format!(" {}", quote::continued(&failure.hint.text));
        return print_line(Text::of(Role::Hint, "next:").with(Role::Plain, next));
    }
    if failure.message.is_empty() {
        return Ok(());
    }
    let message = if failure.has_own_lines {
        failure.message.clone()
    } else {
        quote::continued(&failure.message)
    };
    print_labelled(
        Role::Error,
        "error:",
        &format!("{message} [{}]", failure.code),
    )?;
    let Hint { text, command, .. } = &*failure.hint;
    // Each line gets its own label, because a hook's output is mixed with Git's.
    if command.as_ref() != Some(text) {
        for line in text.lines() {
            print_labelled(Role::Hint, "hint:", line)?;
        }
    }
    match command {
        Some(command) => print_labelled(Role::Hint, "next:", &quote::line(command)),
        None => Ok(()),
    }
}

/// Prints a line such as `hint: text` to standard error.
fn print_labelled(role: Role, label: &str, text: &str) -> std::io::Result<()> {
    let line = Text::of(role, label).with(Role::Plain, format!(" {text}"));
    writeln!(anstream::stderr().lock(), "{}", line.coloured())
}
