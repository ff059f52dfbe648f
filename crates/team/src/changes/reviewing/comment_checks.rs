//! What must hold before a comment is signed.

use git_quorum_core::ledger::Comment;

use crate::Code;
use crate::error::{Error, Result};
use crate::hints;
use crate::session::writer::Writer;

/// Fails if the format version of the ledger has no comments.
pub(super) fn check_has_comments(writer: &Writer) -> Result<()> {
    let version = writer.session().charter()?.1.version();
    if version.has_comments {
        return Ok(());
    }
    let message = format!(
        "This ledger has format version {}, which has no comments. Say it in a review, or propose \
         an upgrade.",
        version.number
    );
    Err(Error::new(Code::WouldNotCount, message).hint(hints::propose_upgrade()))
}

/// Returns whether the member has made this comment, and nobody else has commented since.
pub(super) fn is_repeated(writer: &Writer, comment: &Comment) -> bool {
    let earlier = writer.session().loaded.tally.comments(comment.proposal);
    let newest_first = earlier.iter().rev();
    newest_first
        .take_while(|(entry, _)| entry.member == *writer.member())
        .any(|(_, own)| own.text == comment.text)
}
