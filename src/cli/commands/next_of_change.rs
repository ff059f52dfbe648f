//! `git quorum next ID`: what one change needs from its author, in the words of her wait.

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_team::changes::agenda::one_change::{ChangeTask, next_of_change};

use crate::cli::output::NextLine;
use crate::cli::reply::{never, reply, with_hint};
use crate::cli::style::Text;
use crate::cli::{CommandResult, feedback, shell, texts};

pub(super) fn run(id: &str) -> CommandResult {
    let mut session = shell::open_session_to_read()?;
    shell::fetch_if_unknown(&mut session, id)?;
    let answer = next_of_change(&session, &shell::context(), id)?;
    let words = answer.view.feedback.clone();
    let mut to_reply = None;
    if answer.next.is_none() {
        to_reply = feedback::reply_step(&words).map(|hint| answer.view.for_caller(hint));
    }
    let result = with_hint(reply(answer, text, never), to_reply);
    let result = result.map(|reply| reply.showing_next(NextLine::Words));
    // What a person has read there, the agent has not.
    if shell::is_her_terminal() {
        return result;
    }
    feedback::delivering(result, words, &session.repo)
}

fn text(task: &ChangeTask) -> Text {
    let title = Untrusted(&task.progress.proposal.title).quoted();
    let place = quote::path(&task.worktree);
    let mut lines = vec![
        Text::from(format!("{} {title} in {place}", task.id.short())),
        Text::from(texts::progress::summary(&task.progress, None)),
    ];
    lines.extend(feedback::lines(&task.feedback));
    Text::lines(lines)
}
