//! The report as one HTML file. It needs no network, and a policy in its head forbids all requests.
//! Everything can be read without the script, which only filters. `maud` escapes every text by its
//! type.

mod body;
mod decisions;
mod inline;
mod timeline;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use git_quorum_core::id::Digest;
use git_quorum_repository::quote;
use maud::{DOCTYPE, Html, html};

use super::document::{Block, Decisions, Document};
use inline::Anchors;

const STYLE: &str = include_str!("report.css");
const SCRIPT: &str = include_str!("report.js");

/// Returns the page. The protocol's details follow the report, and are folded unless `is_unfolded`.
pub(crate) fn page(document: &Document, is_unfolded: bool) -> String {
    let decisions = decisions_in(document);
    let listed = decisions.iter().flat_map(|it| &it.list);
    let anchors = Anchors::from_iter(listed.map(|it| (it.id, it.number)));
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta http-equiv="Content-Security-Policy" content=(policy());
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="referrer" content="no-referrer";
                title { (quote::line(&document.title)) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                main {
                    (body::document(document, &anchors))
                    footer { "The full id of the ledger is " code { (document.ledger) } "." }
                    details id="details" open[is_unfolded] {
                        summary { "Details: the timeline, and every review and vote" }
                        @if let Some(decisions) = decisions { (timeline::timeline(decisions)) }
                        @for part in &document.details { (body::section(part, &anchors)) }
                    }
                }
                script { (Html::from_already_escaped_const(SCRIPT)) }
            }
        }
    };
    page.into_string() + "\n"
}

fn decisions_in(document: &Document) -> Option<&Decisions> {
    let mut blocks = document.details.iter().flat_map(|it| &it.blocks);
    blocks.find_map(|block| match block {
        Block::Decisions(decisions) => Some(decisions),
        _ => None,
    })
}

/// Forbids everything but the style and the script in this file, which it names by their hashes.
fn policy() -> String {
    format!(
        "default-src 'none'; style-src 'sha256-{}'; script-src 'sha256-{}'; base-uri 'none'; \
         form-action 'none'",
        base64_digest(STYLE),
        base64_digest(SCRIPT)
    )
}

fn base64_digest(text: &str) -> String {
    STANDARD.encode(Digest::of(text.as_bytes()).bytes())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Red, green and blue, from 0 to 1.
    type Colour = [f64; 3];

    /// The named colours of the light scheme, or of the dark one, which comes second.
    fn colours(scheme: usize) -> BTreeMap<&'static str, Colour> {
        let block = STYLE.split(":root {").nth(scheme + 1).unwrap();
        let (block, _) = block.split_once('}').unwrap();
        let named = block.split("--").filter_map(|line| line.split_once(": #"));
        let read = |digits: &str| {
            let channel = |at: usize| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
            [0, 2, 4].map(|at| f64::from(channel(at)) / 255.0)
        };
        named.map(|(name, digits)| (name, read(digits))).collect()
    }

    /// The contrast of two colours, as WCAG 2 defines it.
    fn contrast(a: Colour, b: Colour) -> f64 {
        let linear = |part: f64| {
            if part <= 0.04045 {
                part / 12.92
            } else {
                ((part + 0.055) / 1.055).powf(2.4)
            }
        };
        let brightness = |colour: Colour| {
            let [red, green, blue] = colour.map(linear);
            0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05
        };
        let a = brightness(a);
        let b = brightness(b);
        a.max(b) / a.min(b)
    }

    #[test]
    fn text_and_marks_have_enough_contrast_in_both_schemes() {
        for scheme in [0, 1] {
            let colours = colours(scheme);
            for paper in ["paper", "tint"] {
                for text in ["ink", "soft", "link", "good", "bad", "look"] {
                    let found = contrast(colours[text], colours[paper]);
                    assert!(
                        found >= 4.5,
                        "{text} on {paper}, scheme {scheme}: {found:.2}"
                    );
                }
            }
            assert!(contrast(colours["mark"], colours["paper"]) >= 3.0);
        }
    }
}
