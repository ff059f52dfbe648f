//! What every page has: its head, its header, and the files that it loads.

use git_quorum_panel::http::Response;
use git_quorum_repository::quote;
use maud::{DOCTYPE, Html, html};

use super::desk::Desk;
use super::parts::{line, notice};
use super::route::Links;

macro_rules! assets {
    ($($content_type:literal: $($name:literal)*;)*) => {
        &[$($(($name, $content_type, include_str!(concat!("assets/", $name))),)*)*]
    };
}

/// The name, type and content of each file that pages load.
pub(crate) const ASSETS: &[(&str, &str, &str)] = assets! {
    "text/css": "style.css" "review.css";
    "image/svg+xml": "calm.svg" "needs.svg";
    "text/javascript": "live.js" "dom.js" "patch.js" "layout.js" "syntax.js";
    "text/javascript": "review.js" "bar.js" "desk.js" "drafts.js" "editors.js" "files.js";
    "text/javascript": "input.js" "lines.js" "outbox.js" "refusals.js" "threads.js";
};

/// The part of a page that is its own.
pub(crate) struct Document {
    pub title: String,
    /// How many things need the owner. The tab shows that.
    pub needs: usize,
    pub main: Html,
    /// A reviewer's controls, which no update of the page replaces. `None` for other readers.
    pub controls: Option<Html>,
}

/// The ledger that a page is about.
pub(crate) struct Place<'a> {
    pub name: &'a str,
    pub links: Links,
    /// Seconds since 1970.
    pub now: u64,
    /// `None` unless a reviewer reads the page.
    pub desk: Option<&'a Desk>,
    /// The key of the patch that an open page has already.
    pub known_patch: Option<&'a str>,
}

pub(crate) struct Frame<'a> {
    pub base: &'a str,
    /// Why fetching fails.
    pub outage: Option<&'a str>,
    /// As in [`Place`].
    pub known_patch: Option<&'a str>,
}

impl Document {
    pub(crate) fn new(title: impl Into<String>, main: Html) -> Self {
        Self {
            title: title.into(),
            needs: 0,
            main,
            controls: None,
        }
    }
}

impl Frame<'_> {
    pub(crate) fn respond(
        &self,
        status: u16,
        place: Option<&Place<'_>>,
        document: Document,
    ) -> Response {
        let base = self.base;
        let events = place.map_or(format!("{base}/events"), |it| it.links.events());
        let icon = if document.needs > 0 { "needs" } else { "calm" };
        let page = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title {
                        @if document.needs > 0 { "(" (document.needs) ") " }
                        (quote::line(&document.title)) " · git-quorum"
                    }
                    link rel="icon" href={ (base) "/assets/" (icon) ".svg" };
                    link rel="stylesheet" href={ (base) "/assets/style.css" };
                    script defer src={ (base) "/assets/live.js" } {}
                    script type="module" src={ (base) "/assets/patch.js" } {}
                    script type="module" src={ (base) "/assets/layout.js" } {}
                    script type="module" src={ (base) "/assets/syntax.js" } {}
                    @if document.controls.is_some() {
                        link rel="stylesheet" href={ (base) "/assets/review.css" };
                        script type="module" src={ (base) "/assets/review.js" } {}
                    }
                }
                body data-events=(events) {
                    (self.header(place))
                    main {
                        @if let Some(reason) = self.outage {
                            (notice(&format!("This page may be out of date. {reason}")))
                        }
                        (document.main)
                    }
                    @if let Some(controls) = &document.controls { (controls) }
                }
            }
        };
        Response::new(status, "text/html; charset=utf-8", page.into_string())
    }

    fn header(&self, place: Option<&Place<'_>>) -> Html {
        html! {
            header.top {
                nav aria-label="Breadcrumb" {
                    a.brand href={ (self.base) "/" } {
                        img src={ (self.base) "/assets/calm.svg" } alt="";
                        "git-quorum"
                    }
                    @if let Some(place) = place {
                        a href=(place.links.board()) { (line(place.name)) }
                    }
                }
                span #connection role="status" {}
            }
        }
    }
}
