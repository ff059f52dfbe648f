//! Answers the requests for the dashboard.

use std::sync::Arc;

use git_quorum_panel::http::{Request, Response};
use git_quorum_panel::service::dashboard::Reader;
use git_quorum_team::client::{Code, Result};

use super::frame::{ASSETS, Document, Frame, Place};
use super::live::Live;
use super::pages;
use super::route::{Links, Page, Route};
use super::source::Source;
use crate::cli::shell;

/// The dashboard of some ledgers, below one path.
pub(crate) struct Site {
    base: String,
    pub live: Arc<Live>,
}

impl Site {
    /// Creates a site without ledgers. `base` begins the path of every page, such as `/TOKEN`.
    pub fn new(base: &str) -> Self {
        Self {
            base: base.trim_end_matches('/').to_owned(),
            live: Arc::default(),
        }
    }

    /// Answers a request whose token the caller has checked. `path` is what follows the base.
    pub fn respond(&self, path: &str, request: &Request) -> Response {
        if !matches!(request.method(), "GET" | "HEAD") {
            return Response::text(405, "The dashboard only shows. It changes nothing.");
        }
        let shown = self.live.visit();
        let frame = Frame {
            base: &self.base,
            outage: shown.outage.as_deref(),
        };
        let response = Route::parse(path).and_then(|it| self.answer(it, &frame, &shown.sources));
        response.unwrap_or_else(|| frame.respond(404, None, pages::not_found()))
    }

    /// Returns `None` if there is no such ledger or asset.
    fn answer(&self, route: Route<'_>, frame: &Frame<'_>, sources: &[Source]) -> Option<Response> {
        Some(match (route, sources) {
            (Route::Home, [only]) => self.page(frame, only, Page::Board),
            (Route::Home, _) => frame.respond(200, None, pages::index(&self.base, sources)),
            (Route::Page(key, page), _) => {
                self.page(frame, sources.iter().find(|it| it.key() == key)?, page)
            }
            (Route::Events(key), _) => self.events(key.map(str::to_owned)),
            (Route::Asset(name), _) => {
                let (_, content_type, text) = ASSETS.into_iter().find(|it| it.0 == name)?;
                Response::new(200, content_type, text)
            }
        })
    }

    fn page(&self, frame: &Frame<'_>, source: &Source, page: Page<'_>) -> Response {
        let place = Place {
            name: &source.name,
            links: Links::new(&self.base, &source.key()),
            now: shell::context().clock.entry_time(),
        };
        let (status, document) = match source.read(|reader| render(&reader, &place, page)) {
            Ok(document) => (200, document),
            Err(error) => match error.code {
                Code::NotFound | Code::BadId | Code::Ambiguous => (404, pages::failure(&error)),
                _ => (500, pages::failure(&error)),
            },
        };
        frame.respond(status, Some(&place), document)
    }

    fn events(&self, key: Option<String>) -> Response {
        let live = self.live.clone();
        Response::stream("text/event-stream", move |to| {
            // A stream ends only with a failed write, when its page has gone.
            let _ = live.stream(key.as_deref(), to);
        })
    }
}

fn render(reader: &Reader, place: &Place<'_>, page: Page<'_>) -> Result<Document> {
    match page {
        Page::Board => pages::board(reader, place),
        Page::History(number) => pages::history(reader, place, number),
        Page::Design(number) => Ok(pages::design(reader, place, number)),
        Page::BranchLog(check) => pages::branch_log(reader, check),
        Page::Change(id) => pages::change(reader, place, id),
        Page::Transcript { change, name, kind } => {
            pages::transcript(reader, place, change, name, kind)
        }
    }
}
