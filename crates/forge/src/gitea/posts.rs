//! Collects the comments and reviews of a request on Gitea.

use std::collections::HashMap;

use super::{Gitea, json};
use crate::discussion::oldest_first;
use crate::wire::utc;
use crate::{Forge as _, Post, PostKind, Result};

impl Gitea {
    pub(super) fn list_posts(&self, number: u64) -> Result<Vec<Post>> {
        let mut posts = Vec::new();
        for comment in self.plain_comments(number)? {
            posts.push(comment.into_post(PostKind::Comment)?);
        }
        let reviews = self.submitted_reviews(number)?;
        let submissions = self.submission_times(number, &reviews)?;
        for review in reviews {
            let at = utc(submissions.get(&review.id).unwrap_or(&review.submitted_at))?;
            for comment in self.comments_at_lines(number, &review)? {
                posts.push(comment.into_post(PostKind::AtLine)?.not_before(&at));
            }
            posts.push(review.into_post(at));
        }
        Ok(oldest_first(posts))
    }

    pub(super) fn plain_comments(&self, number: u64) -> Result<Vec<json::Comment>> {
        // This list has no pages.
        self.get(&format!("/issues/{number}/comments"))
    }

    pub(super) fn submitted_reviews(&self, number: u64) -> Result<Vec<json::Review>> {
        let mut reviews = self.all_reviews(number)?;
        reviews.retain(json::Review::is_submitted);
        Ok(reviews)
    }

    /// Returns whether the token's account has begun a review. An administrator sees all drafts.
    pub(super) fn has_own_draft(&self, number: u64) -> Result<bool> {
        let reviews = self.all_reviews(number)?.into_iter();
        let authors = Vec::from_iter(reviews.filter_map(json::Review::author_of_draft));
        if authors.is_empty() {
            return Ok(false);
        }
        let own = self.account()?;
        Ok(authors.iter().any(|it| it.id == own.id))
    }

    fn all_reviews(&self, number: u64) -> Result<Vec<json::Review>> {
        let path = self.path(&format!("/pulls/{number}/reviews?limit=50"));
        self.client.get_all(&path)
    }

    pub(super) fn timeline(&self, number: u64) -> Result<Vec<json::Event>> {
        // Without `page`, Gitea returns all events. Its pages can be short or empty in the middle.
        let events: Option<_> = self.get(&format!("/issues/{number}/timeline"))?;
        Ok(events.unwrap_or_default())
    }

    /// A reply belongs to the review that began its thread, whoever wrote it.
    fn comments_at_lines(&self, number: u64, review: &json::Review) -> Result<Vec<json::Comment>> {
        if review.comments_count == 0 {
            return Ok(Vec::new());
        }
        self.get(&format!("/pulls/{number}/reviews/{}/comments", review.id))
    }

    /// Returns when each review was submitted, unless all of them already show that time.
    fn submission_times(
        &self,
        number: u64,
        reviews: &[json::Review],
    ) -> Result<HashMap<u64, String>> {
        let mut times = HashMap::new();
        if reviews.iter().any(|it| it.updated_at != it.submitted_at) {
            for event in self.timeline(number)? {
                if event.kind == "review" {
                    times.insert(event.review_id, event.created_at);
                }
            }
        }
        Ok(times)
    }
}
