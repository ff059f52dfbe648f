//! Adds to the output of an agent's commands what has become of design decisions.

use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::Session;
use git_quorum_team::design::DesignState;
use git_quorum_team::questions::design_list::DesignDecisionView;
use git_quorum_team::questions::design_news::take_news;
use git_quorum_team::questions::seen_design::SeenDesign;

use super::commands::Command;
use super::style::Text;
use super::{CommandResult, Failure, shell, texts};

/// What a command tells.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The end of design decisions that the working tree knows.
    Ended,
    /// Those, and the ones that it does not know.
    All,
}

/// Returns `None` for the commands that are no part of an author's work.
pub(crate) fn scope_of(command: &Command) -> Option<Scope> {
    match command {
        Command::Propose(_) => Some(Scope::All),
        Command::Decide(_)
        | Command::Ask(_)
        | Command::Answer(_)
        | Command::Questions(_)
        | Command::Prime(_)
        | Command::Next(_)
        | Command::Sync(_)
        | Command::Status(_)
        | Command::Show(_)
        | Command::Diff(_)
        | Command::Why(_)
        | Command::Comment(_)
        | Command::Withdraw(_)
        | Command::Wait(_) => Some(Scope::Ended),
        _ => None,
    }
}

/// Adds the news to the notes of a command that has ended.
pub(crate) fn add(result: CommandResult, scope: Scope) -> CommandResult {
    // The command has done its work, so a note that cannot be made must not fail it.
    let notes = lazily_despite_damage(|| notes(scope)).unwrap_or_else(|failure| {
        tracing::debug!(code = failure.code, "no news about design decisions");
        Vec::new()
    });
    match result {
        Ok(reply) => Ok(reply.with_notes(notes)),
        Err(failure) => Err(failure.with_notes(notes)),
    }
}

fn notes(scope: Scope) -> Result<Vec<String>, Failure> {
    let repo = shell::repo_of_command()?;
    let seen = SeenDesign::read(&repo)?;
    if seen.is_empty() && scope == Scope::Ended {
        return Ok(Vec::new());
    }
    let session = Session::open(repo, &shell::context())?;
    let news = take_news(&session, seen, scope == Scope::All);
    let mut notes = Vec::from_iter(news.ended.shown.iter().map(ending));
    if news.ended.more > 0 {
        let count = news.ended.more;
        notes.push(format!(
            "{count} more design decisions do not hold any more. See what does: git quorum decide"
        ));
    }
    if !news.arrived.shown.is_empty() {
        let list = Text::lines(texts::design::list(&news.arrived)).plain();
        notes.push(format!(
            "You have not seen these design decisions. Follow those that concern your work.\n{list}"
        ));
    }
    Ok(notes)
}

fn ending(view: &DesignDecisionView) -> String {
    let advice = match view.state {
        DesignState::Rejected => {
            "Do not build on it. Follow the reviewer, or decide it differently."
        }
        _ => "Do not build on it any more.",
    };
    format!(
        "A design decision was {}. {advice} To see what holds: git quorum decide {}\n  {}",
        texts::design::state(view.state),
        view.topic,
        texts::design::decision(view)
    )
}
