//! Changes the record: with her passphrase, by an option where no key is locked, or by anybody who only
//! takes something away.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;

use super::record::Record;
use super::setting::TestSettings;
use crate::approver::confirmers;
use crate::session::identity::{file_signer, only_at_terminal};
use crate::session::own_key::OwnKey;
use crate::session::speaker::has_author_here;
use crate::{Answer, Context, Note, Result, Session};

/// The command that changes the record.
const CONFIRM: &str = "git quorum team watch --background";

/// What a command that starts a tester asks of the record.
#[derive(Default)]
pub struct RecordUpdate {
    /// What its options set. Git's settings are wanted too.
    pub given: TestSettings,
    /// The options of the clone's last watcher in the background. A first record keeps them.
    pub earlier: TestSettings,
    /// Whether it replaces the clone's watcher, so that the options which it lacks are taken away.
    pub replaces_watcher: bool,
    /// `--accept-settings`
    pub accepts_git_settings: bool,
    /// Whether she has just agreed to these settings, and the context has her passphrase.
    pub is_agreed: bool,
}

/// Brings the record as near to the wanted settings as this caller may. Returns the options with which
/// the tester may run, and a note about what is left. A clone without an author needs no record.
pub fn update_record(
    session: &Session,
    context: &Context,
    update: &RecordUpdate,
) -> Result<Answer<TestSettings>> {
    let repo = &session.repo.with_lasting_settings();
    let options = update.given.options();
    let Some(record) = Record::of(repo)? else {
        return Ok(Answer::yes(options));
    };
    let mut wanted = TestSettings::configured(repo)?.with(&update.given);
    let before = match record.read()? {
        Some(recorded) => recorded,
        None if has_author_here(session)? => {
            // A team of an earlier release keeps what it has, and she is asked once.
            let present = wanted.with(&update.earlier);
            record.write_unsigned(&present)?;
            present
        }
        None => return Ok(Answer::yes(options)),
    };
    if !update.replaces_watcher {
        wanted = wanted.with(&before.options());
    }
    let mut now = before.towards(&wanted);
    let mut notes = Vec::new();
    if now == wanted && record.is_signed() {
        if now != before {
            record.write(&now)?;
        }
    } else if let Some((person, key)) = locked_confirmer(session, context)? {
        let steps = unconfirmed_steps(&record, &now, &wanted);
        if update.is_agreed || is_confirmed(context, &person, &steps)? {
            record.write_signed(
                &wanted,
                &file_signer(&key.file, &only_at_terminal(context))?,
            )?;
            return Ok(Answer::yes(options));
        }
        if now.options() != wanted.options() {
            // A refused command line takes nothing away either.
            now = now.with(&before.options());
        }
        if now != before {
            record.write(&now)?;
        }
        notes.extend(note(&now, &wanted, Some(&person), &steps));
    } else {
        now = if update.accepts_git_settings {
            wanted.clone()
        } else {
            now.with(&update.given)
        };
        if now != before {
            record.write_unsigned(&now)?;
        }
        notes.extend(note(&now, &wanted, None, &now.steps_to(&wanted)));
    }
    let is_permitted = options.iter().all(|option| now.has(option));
    let permitted = if is_permitted { options } else { now.options() };
    Ok(Answer::yes(permitted).notes(notes))
}

/// Makes the restrictions in Git's settings last, so that only she can lift them.
pub fn record_restrictions(repo: &Repo) -> Result<()> {
    if let Some(record) = Record::of(repo)?
        && let Some(recorded) = record.read()?
    {
        let now = TestSettings::of(repo)?;
        if now != recorded {
            record.write(&now)?;
        }
    }
    Ok(())
}

/// Says which settings wait for a confirmation. `None` if the record agrees with Git's settings.
pub fn note_on_unconfirmed(session: &Session, context: &Context) -> Result<Option<Note>> {
    let repo = &session.repo;
    let Some(record) = Record::of(repo)? else {
        return Ok(None);
    };
    let now = TestSettings::of(repo)?;
    let wanted = TestSettings::configured(repo)?.with(&now.options());
    let steps = unconfirmed_steps(&record, &now, &wanted);
    if steps.is_empty() || record.read()?.is_none() {
        return Ok(None);
    }
    Ok(match locked_confirmer(session, context)? {
        Some((person, _)) => note(&now, &wanted, Some(&person), &steps),
        None => note(&now, &wanted, None, &now.steps_to(&wanted)),
    })
}

/// Returns what she would confirm. In a record that nobody has signed, that is all.
fn unconfirmed_steps(
    record: &Record<'_>,
    now: &TestSettings,
    wanted: &TestSettings,
) -> Vec<String> {
    if record.is_signed() {
        return now.steps_to(wanted);
    }
    let mut steps = TestSettings::default().towards(wanted).steps_to(wanted);
    steps.extend(now.with(wanted).steps_to(wanted));
    steps
}

/// Returns a person who confirms settings, if her key is on this machine and needs a passphrase.
fn locked_confirmer(session: &Session, context: &Context) -> Result<Option<(MemberName, OwnKey)>> {
    for person in confirmers(session.charter()?.1) {
        if let Some(key) = OwnKey::locked(&session.repo, context, person.key)? {
            return Ok(Some((person.name.clone(), key)));
        }
    }
    Ok(None)
}

/// Asks her, if there is something to confirm and she is there.
fn is_confirmed(context: &Context, person: &MemberName, steps: &[String]) -> Result<bool> {
    let Some(terminal) = &context.terminal else {
        return Ok(false);
    };
    if steps.is_empty() {
        return Ok(false);
    }
    let mut lines = vec![format!(
        "These settings decide what the watcher runs, and what the tests can reach. An agent may have \
         chosen them, so {person} must confirm them:"
    )];
    lines.extend(steps.iter().map(|step| format!("    {step}")));
    terminal.confirm(&lines, "Confirm them with your passphrase?")
}

/// `person` is `None` if no key is locked.
fn note(
    now: &TestSettings,
    wanted: &TestSettings,
    person: Option<&MemberName>,
    steps: &[String],
) -> Option<Note> {
    if steps.is_empty() {
        return None;
    }
    let steps = steps.join("; ");
    let state = if now == wanted {
        format!("The watcher keeps its settings, but nobody has confirmed them yet: {steps}.")
    } else {
        format!("The watcher goes on with its confirmed settings, and ignores this: {steps}.")
    };
    let how = match person {
        Some(person) if wanted.without_options() == *wanted => {
            format!("To confirm that, {person} runs in a terminal: {CONFIRM}")
        }
        Some(person) => {
            format!("To confirm that, {person} starts the watcher with its options, in a terminal.")
        }
        None => format!("To confirm that: {CONFIRM} --accept-settings"),
    };
    Some(Note::ToDo(format!("{state} {how}")))
}
