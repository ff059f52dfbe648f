//! Keeps one summary current while the speaker changes (`ledger-spec/machines.md`, section 5).
//! No machine edits the posts of another one.

use git_quorum_forge::Post;

use super::context::Page;
use super::markdown;
use crate::service::forge::requests::marker::Purpose;
use crate::service::forge::requests::reconciler::machines::speaker;
use crate::service::forge::requests::reconciler::plan::PageWrite;
use crate::service::forge::requests::verb::Verb;

/// How a summary begins that only links to another one.
const REPLACED: &str = "Another machine has taken over.";

/// Returns `None` if the forge shows the summary as it should be.
pub(super) fn summary_write(page: &Page<'_>, mut text: String) -> Option<PageWrite> {
    let Some(own) = &page.conversation.summary else {
        let is_current = page
            .conversation
            .any_summary()
            .is_some_and(|it| markdown::is_shown(&it.body, &text));
        return (!is_current).then_some(PageWrite::Comment(text));
    };
    if let Some(present) = successor(page, own) {
        text = format!(
            "{REPLACED} {} is the current one.\n\n{}",
            markdown::link("Its summary", &present.url),
            Purpose::Summary.marker(page.commit())
        );
    } else if own.body.starts_with(REPLACED) && !speaker::speaks(page.input) {
        return None;
    }
    (!markdown::is_shown(&own.body, &text)).then(|| PageWrite::Edit(own.clone(), text))
}

/// Returns the summary that takes the place of a former speaker's own. The present speaker may have
/// had no reason to post one.
fn successor<'a>(page: &Page<'a>, own: &Post) -> Option<&'a Post> {
    if speaker::speaks(page.input) {
        return None;
    }
    let was_replaced = own.body.starts_with(REPLACED);
    let others = page
        .conversation
        .peer_summaries
        .iter()
        .rev()
        .filter(|it| was_replaced || it.id > own.id);
    of_speaker(page)
        .into_iter()
        .chain(others)
        .find(|it| !it.body.starts_with(REPLACED))
}

/// Returns whether the page lacks a summary with the codes in `text`. Other words can differ
/// between honest machines, for example if they run different releases.
pub(super) fn lacks_summary(page: &Page<'_>, text: &str) -> bool {
    let conversation = page.conversation;
    let codes = [Verb::Accept, Verb::Waive].map(|verb| page.maintainers()?.code_for(verb));
    let has_codes = |post: &Post| {
        codes
            .iter()
            .flatten()
            .all(|code| post.body.contains(code) || !text.contains(code))
    };
    let is_complete = match of_speaker(page) {
        Some(post) => has_codes(post),
        None => conversation
            .summary
            .iter()
            .chain(&conversation.peer_summaries)
            .any(has_codes),
    };
    page.has_result() && !is_complete
}

/// Returns the summary of the speaker, if that is another machine.
fn of_speaker<'a>(page: &Page<'a>) -> Option<&'a Post> {
    let account = page.input.attendance.speaker()?.account?;
    page.conversation
        .peer_summaries
        .iter()
        .find(|it| it.author.id == account)
}
