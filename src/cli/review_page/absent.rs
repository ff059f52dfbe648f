//! The stand-in for a program without the feature `panel`, which has no HTTP server.

use git_quorum_repository::quote;
use git_quorum_team::{Code, Error};

use super::request::PageReview;
use crate::cli::CommandResult;

pub(crate) fn review_in_page(request: PageReview) -> CommandResult {
    let id = request
        .proposal
        .as_deref()
        .map_or("ID".to_owned(), quote::shell_word);
    let message = "This build of git-quorum has no pages for a browser.";
    let hint = format!(
        "review in the terminal:\n  git quorum next\n  git quorum show {id}\n  \
         git quorum approve {id} -m WHY\n  git quorum reject {id} -m WHY --remarks FILE"
    );
    Err(Error::new(Code::Usage, message).hint(hint).into())
}
