//! Reads who merged a request, and who had reviewed it (`ledger-spec/records.md`, section 1).

use std::time::Duration;

use git_quorum_forge::{Forge, Post, Request, Result};
use git_quorum_repository::backoff::time_between;
use git_quorum_team::changes::messages::notice_format::ObservedReview;

use super::conversation::PersonsReview;
use super::failures::failed_call;
use super::reader::Poll;
use super::view::{ForgeView, SeenMerge};

/// For how long a failed read is tried again.
const RETRIES: Duration = Duration::from_secs(3600);

/// Reads the wanted requests that are merged. A failure is no outage, because receipts would wait.
pub(super) fn read_merges(
    view: &mut ForgeView,
    poll: &Poll<'_>,
    errors: &mut Vec<git_quorum_team::Error>,
) {
    view.merges
        .retain(|number, _| view.requests.contains_key(number));
    for (number, seen) in &view.requests {
        if seen.merge_commit().is_none() || !poll.wanted.requests.contains(number) {
            continue;
        }
        let merge = view.merges.entry(*number).or_default();
        let awaits_poll = merge.failing_since.is_some() && !poll.wanted.rereads_ci;
        if merge.is_final || awaits_poll {
            continue;
        }
        let Err(error) = read(poll.forge, &seen.request, merge) else {
            merge.is_final = true;
            continue;
        };
        let since = *merge.failing_since.get_or_insert(poll.now);
        merge.is_final = time_between(since, poll.now) >= RETRIES;
        errors.push(failed_call(
            &format!("read who merged and reviewed #{number}"),
            &error,
        ));
        if poll.probe_outage(&error).is_some() {
            return;
        }
    }
}

fn read(forge: &dyn Forge, request: &Request, merge: &mut SeenMerge) -> Result<()> {
    let event = forge.merge_event(request.number)?;
    merge.merged_by = event.by;
    let posts = forge.posts(request.number)?;
    merge.reviews = Some(last_verdicts(posts, &request.head, event.at.as_deref()));
    Ok(())
}

fn last_verdicts(mut posts: Vec<Post>, head: &str, merged_at: Option<&str>) -> Vec<ObservedReview> {
    posts.retain(|it| merged_at.is_none_or(|time| *it.at <= *time));
    let observed = PersonsReview::standing(&posts)
        .into_iter()
        .map(|review| ObservedReview {
            is_on_head: review.commit.is_some_and(|it| it.to_string() == head),
            by: review.author,
            approves: review.approves,
        });
    observed.collect()
}

#[cfg(test)]
mod tests {
    use git_quorum_forge::PostKind;
    use git_quorum_forge::ReviewState::{Approved, ChangesRequested, Commented, Dismissed};

    use super::*;

    #[test]
    fn the_last_verdict_before_the_merge_counts_unless_it_is_dismissed() {
        let reviews = [
            ("ann", ChangesRequested, "1"),
            ("ann", Approved, "2"),
            ("bea", ChangesRequested, "1"),
            ("bea", Commented, "2"),
            ("carl", Approved, "1"),
            ("carl", Dismissed, "2"),
            ("bea", Approved, "3"),
        ];
        let posts = reviews.map(|(id, state, commit)| {
            let mut post = Post::default();
            post.at = commit.to_owned();
            let commit = Some(commit.repeat(40));
            post.author.id = id.to_owned();
            post.kind = PostKind::Review { state, commit };
            post
        });
        let verdicts = last_verdicts(posts.into(), &"2".repeat(40), Some("2"));
        let found = verdicts
            .iter()
            .map(|it| (it.by.id.as_str(), it.approves, it.is_on_head));
        assert_eq!(
            Vec::from_iter(found),
            [("ann", true, true), ("bea", false, false)]
        );
    }
}
