//! Posts a review, even if GitHub refuses its comments at lines.

use serde_json::{Value, json};

use super::{GitHub, commit_argument};
use crate::http::Method;
use crate::review_body::body_with_comments;
use crate::{Error, Forge as _, LineComment, NewReview, Result};

/// Posts the review. If GitHub refuses it, posts it again with the comments in the body.
///
/// One line outside the diff fails the whole review, and the response does not name that line.
pub(super) fn post(github: &GitHub, number: u64, review: &NewReview) -> Result<()> {
    let commit = commit_argument(&review.commit)?;
    let path = format!("/pulls/{number}/reviews");
    let send = |body: &str, comments: &[LineComment]| {
        let comments: Vec<Value> = comments.iter().map(line_comment).collect();
        // Without an event, the review would stay a private draft.
        let review =
            json!({ "commit_id": commit, "event": "COMMENT", "body": body, "comments": comments });
        github.send(Method::POST, &path, review).map(drop)
    };
    match send(&review.body, &review.comments) {
        // A person who shares the account has begun a review. Her draft is not ours to delete.
        Err(Error::Refused { message, .. }) if message.contains("one pending review") => {
            github.post_comment(number, &body_with_comments(review))
        }
        Err(Error::Refused { status: 422, .. }) if !review.comments.is_empty() => {
            send(&body_with_comments(review), &[])
        }
        result => result,
    }
}

fn line_comment(comment: &LineComment) -> Value {
    json!({ "path": comment.path, "line": comment.line, "side": "RIGHT", "body": comment.body })
}
