//! Serves the pictures of a change, so that they can run nothing.

use git_quorum_core::id::EntryId;
use git_quorum_panel::http::{Request, Response};
use git_quorum_panel::service::dashboard::change::Side;

use super::source::Source;

/// Returns the media type of a picture. `None` if the path names no picture.
pub(super) fn picture_type(path: &str) -> Option<&'static str> {
    let (_, extension) = path.rsplit_once('.')?;
    Some(match extension.to_ascii_lowercase().as_str() {
        "avif" => "image/avif",
        "bmp" => "image/bmp",
        "gif" => "image/gif",
        "ico" => "image/x-icon",
        "jpeg" | "jpg" => "image/jpeg",
        "png" => "image/png",
        "svg" => "image/svg+xml",
        "webp" => "image/webp",
        _ => return None,
    })
}

/// Returns `None` if the version has no such picture.
pub(super) fn picture(
    source: &Source,
    version: EntryId,
    side: Side,
    request: &Request,
) -> Option<Response> {
    // In an `img` element an SVG file runs and loads nothing. In a tab of its own it is a document
    // of its author, at an address that has the token.
    if request.header("sec-fetch-dest") != Some("image") {
        return Some(Response::text(
            403,
            "A picture is shown only on the page of its change.",
        ));
    }
    let path = request.decoded_parameter("path")?;
    let content_type = picture_type(&path)?;
    Some(
        match source.read(|reader| reader.file(version, side, &path)) {
            Ok(bytes) => Response::new(200, content_type, bytes?),
            Err(error) => Response::text(500, error.message),
        },
    )
}
