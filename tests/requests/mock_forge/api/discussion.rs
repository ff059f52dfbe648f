//! The comments and reviews of all requests.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{Api, Call, Response, account, now};

/// Comments and reviews by id. Each has the address of its request in `pull_request_url`.
#[derive(Default)]
pub struct Discussion {
    comments: BTreeMap<u64, Value>,
    reviews: BTreeMap<u64, Value>,
    last_comment: u64,
}

impl Api {
    /// Returns the plain comments of a request, or those at lines that belong to one review.
    pub(super) fn comments(&self, number: &str, review: Option<u64>) -> Option<Value> {
        let mut comments = self.of_request(&self.discussion.comments, number)?;
        comments.retain(|it| it["pull_request_review_id"].as_u64() == review);
        Some(comments.into())
    }

    pub(super) fn comment(&self, id: &str) -> Option<Value> {
        self.discussion.comments.get(&id.parse().ok()?).cloned()
    }

    pub(super) fn reviews(&self, number: &str) -> Option<Vec<Value>> {
        let mut reviews = self.of_request(&self.discussion.reviews, number)?;
        for review in &mut reviews {
            let comments = self.comments(number, review["id"].as_u64())?;
            review["comments_count"] = comments.as_array()?.len().into();
        }
        Some(reviews)
    }

    pub(super) fn add_comment(&mut self, number: &str, call: &Call) -> Option<Response> {
        self.touch(number)?;
        let comment = self.store_comment(number, call, call.body.clone());
        self.feed.add_comment(number, &comment);
        Some(Response::json(&comment))
    }

    /// Like a deletion, this does not count as an update of the request.
    pub(super) fn edit_comment(&mut self, id: &str, call: &Call) -> Option<Response> {
        let comment = self.discussion.comments.get_mut(&id.parse().ok()?)?;
        comment["body"] = call.text("body").into();
        comment["updated_at"] = now().into();
        Some(Response::json(comment))
    }

    pub(super) fn delete_comment(&mut self, id: &str) -> Option<()> {
        self.discussion.comments.remove(&id.parse().ok()?).map(drop)
    }

    pub(super) fn add_review(&mut self, number: &str, call: &Call) -> Option<Response> {
        let state = call.text("event");
        let body = call.body["body"].as_str().unwrap_or_default();
        let at_lines = call.body["comments"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        match state {
            "COMMENT" if body.is_empty() && at_lines.is_empty() => {
                return Some(Response::error(
                    422,
                    "a review requires a body or a comment",
                ));
            }
            "COMMENT" => {}
            "APPROVED" | "REQUEST_CHANGES" if self.pull(number)?.author.id == call.user.id => {
                return Some(Response::error(422, "this is your own pull request"));
            }
            "APPROVED" | "REQUEST_CHANGES" => self.dismiss_earlier_verdicts(number, call),
            _ => return Some(call.unknown()),
        }
        let head = self.touch(number)?.head.to_string();
        let id = self.discussion.reviews.len() as u64 + 1;
        for mut comment in at_lines {
            comment["position"] = comment["new_position"].take();
            comment["pull_request_review_id"] = id.into();
            self.store_comment(number, call, comment);
        }
        let fields = json!({
            "state": state,
            "body": body,
            "commit_id": call.body["commit_id"].as_str().unwrap_or(&head),
            "dismissed": false,
        });
        let mut review = self.new_post(number, call, fields);
        review["id"] = id.into();
        review["submitted_at"] = review["created_at"].take();
        self.discussion.reviews.insert(id, review.clone());
        Some(Response::json(&review))
    }

    pub(super) fn dismiss_review(&mut self, number: &str, id: &str) -> Option<()> {
        self.touch(number)?;
        self.discussion
            .reviews
            .get_mut(&id.parse().ok()?)
            .map(dismiss)
    }

    fn dismiss_earlier_verdicts(&mut self, number: &str, call: &Call) {
        let page = self.page_of(number);
        for review in self.discussion.reviews.values_mut() {
            if review["pull_request_url"] == page
                && review["user"] == account(call.user)
                && review["state"] != "COMMENT"
            {
                dismiss(review);
            }
        }
    }

    fn store_comment(&mut self, number: &str, call: &Call, fields: Value) -> Value {
        let comment = self.new_post(number, call, fields);
        let id = self.discussion.last_comment;
        self.discussion.comments.insert(id, comment.clone());
        comment
    }

    /// Adds the fields that all posts have. A review's link also names a comment.
    fn new_post(&mut self, number: &str, call: &Call, mut post: Value) -> Value {
        self.discussion.last_comment += 1;
        let id = self.discussion.last_comment;
        let page = self.page_of(number);
        post["id"] = id.into();
        post["html_url"] = format!("{page}#issuecomment-{id}").into();
        post["pull_request_url"] = page.into();
        post["user"] = account(call.user);
        post["created_at"] = now().into();
        post["updated_at"] = post["created_at"].clone();
        post
    }

    fn of_request(&self, posts: &BTreeMap<u64, Value>, number: &str) -> Option<Vec<Value>> {
        let page = self.page_of(self.pull(number)?.number);
        let own = posts.values().filter(|it| it["pull_request_url"] == page);
        Some(own.cloned().collect())
    }
}

fn dismiss(review: &mut Value) {
    review["dismissed"] = true.into();
    review["updated_at"] = now().into();
}
