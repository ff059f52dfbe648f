//! Puts a review into one text, for when a forge cannot take its comments at lines.

use crate::{NewReview, text};

/// GitHub accepts 65,536 characters in a body. This leaves room for the note about omissions.
const MAX_BODY_BYTES: usize = 65_000;
const MAX_PATH_BYTES: usize = 500;

/// Appends the comments that fit. None is cut, because that could leave a code block open.
pub(crate) fn body_with_comments(review: &NewReview) -> String {
    let mut body = review.body.clone();
    let mut omitted = 0;
    for comment in &review.comments {
        let path = text::inline(&comment.path, MAX_PATH_BYTES);
        let section = format!("\n\n{path}, line {}:\n\n{}", comment.line, comment.body);
        if body.len() + section.len() <= MAX_BODY_BYTES {
            body.push_str(&section);
        } else {
            omitted += 1;
        }
    }
    if omitted > 0 {
        body.push_str(&format!("\n\nComments that did not fit here: {omitted}."));
    }
    body.trim_start_matches('\n').to_owned()
}
