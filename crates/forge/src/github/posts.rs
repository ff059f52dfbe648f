//! Reads and edits the comments and reviews of a request.

use std::collections::HashMap;

use serde_json::{Value, json};

use super::{GitHub, api};
use crate::discussion::{oldest_first, review_is_not_editable};
use crate::http::Method;
use crate::{Error, Post, PostKind, Result};

/// All three kinds of post implement `Comment`.
const LAST_EDIT_QUERY: &str =
    "query($id: ID!) { node(id: $id) { ... on Comment { lastEditedAt } } }";

pub(super) fn list(github: &GitHub, number: u64) -> Result<Vec<Post>> {
    let mut posts = Vec::new();
    for comment in github.get_all::<api::Comment>(&format!("/issues/{number}/comments"))? {
        posts.push(comment.into_post(PostKind::Comment)?);
    }
    let mut submissions = HashMap::new();
    for review in github.get_all::<api::Review>(&format!("/pulls/{number}/reviews"))? {
        if review.is_submitted() {
            let post = review.into_post()?;
            submissions.insert(post.id, post.at.clone());
            posts.push(post);
        }
    }
    // Each comment at a line belongs to a review, even a single reply.
    if !submissions.is_empty() {
        for comment in github.get_all::<api::Comment>(&format!("/pulls/{number}/comments"))? {
            if let Some(review) = comment.pull_request_review_id
                && let Some(at) = submissions.get(&review)
            {
                posts.push(comment.into_post(PostKind::AtLine)?.not_before(at));
            }
        }
    }
    Ok(oldest_first(posts))
}

/// The times of the REST API also change without an edit, and miss one within the first second.
pub(super) fn is_edited(github: &GitHub, post: &Post) -> Result<bool> {
    match github.query::<Value>(LAST_EDIT_QUERY, json!({ "id": post.node_id })) {
        Ok(data) => Ok(data.pointer("/node/lastEditedAt") != Some(&Value::Null)),
        Err(Error::NotFound | Error::Forbidden { .. }) => Ok(post.may_be_edited),
        Err(error) => Err(error),
    }
}

pub(super) fn edit(github: &GitHub, post: &Post, body: &str) -> Result<()> {
    let path = match post.kind {
        PostKind::Comment => format!("/issues/comments/{}", post.id),
        PostKind::AtLine => format!("/pulls/comments/{}", post.id),
        PostKind::Review { .. } => return Err(review_is_not_editable()),
    };
    github.send(Method::PATCH, &path, json!({ "body": body }))?;
    Ok(())
}
