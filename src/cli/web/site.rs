//! Answers the requests for the dashboard.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_panel::http::{Request, Response, Server, Token};
use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::change::Side;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::interrupt;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::repo::objects::patch::visible;
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::runtime::follow::follow;
use git_quorum_team::{Code, Context, Error, Result};

use super::desk::Desk;
use super::frame::{ASSETS, Document, Frame, Place};
use super::live::Live;
use super::pages;
use super::pictures::picture;
use super::route::{DESK, Links, Page, Route};
use super::source::Source;
use super::ticket::Ticket;
use crate::cli::shell;

/// The dashboard of some ledgers, below one path.
pub(crate) struct Site {
    base: String,
    pub live: Arc<Live>,
    /// `None` if the site only shows.
    desk: Option<Arc<Desk>>,
    /// `None` if no browser is started for the site.
    ticket: Option<Arc<Ticket>>,
}

/// Listens on a port of 127.0.0.1. `command` is the one that lets the system choose a port.
pub(crate) fn bind(port: u16, command: &str) -> Result<Server> {
    Server::bind(port).map_err(|error| {
        let message = format!("Cannot listen on port {port} of 127.0.0.1: {error}.");
        let next = Hint::after("let the system choose a port", command);
        Error::new(Code::BadInput, message).hint(next)
    })
}

impl Site {
    /// Creates a site without ledgers. `base` begins the path of every page, such as `/TOKEN`.
    pub(crate) fn new(base: &str) -> Self {
        Self {
            base: base.trim_end_matches('/').to_owned(),
            live: Arc::default(),
            desk: None,
            ticket: None,
        }
    }

    /// The same with controls for a review.
    pub(crate) fn with_desk(base: &str, desk: Arc<Desk>, ticket: Arc<Ticket>) -> Self {
        Self {
            desk: Some(desk),
            ticket: Some(ticket),
            ..Self::new(base)
        }
    }

    /// Answers the requests that have the token, until the process is asked to end.
    pub(crate) fn serve(self: Arc<Self>, server: Server, token: Token) -> Result<()> {
        let handler = move |mut request: Request| {
            let (shown, rest) = request.split_path();
            if let Some(response) = self.ticket.as_ref().and_then(|it| it.redeem(shown)) {
                return response;
            }
            if !token.matches(shown) {
                return Response::text(403, "Open the address that git-quorum has printed.");
            }
            let path = rest.to_owned();
            match (&self.desk, path.split_once('/')) {
                (Some(desk), Some((DESK, action))) if request.method() == "POST" => {
                    desk.respond(action, &mut request)
                }
                _ => self.respond(&path, &request),
            }
        };
        let served = server.run(handler, || interrupt::check().is_err());
        served.map_err(|error| Error::internal(format!("The server has failed: {error}.")))
    }

    /// Starts a thread that fetches whenever a page is open.
    pub(crate) fn fetch_while_open(&self, repo: Repo, interval: Duration) {
        let live = self.live.clone();
        std::thread::spawn(move || keep_fresh(&live, &repo, interval));
    }

    /// Answers a request whose token the caller has checked. `path` is what follows the base.
    pub(crate) fn respond(&self, path: &str, request: &Request) -> Response {
        if !matches!(request.method(), "GET" | "HEAD") {
            return Response::text(405, "The dashboard only shows. It changes nothing.");
        }
        let shown = self.live.visit();
        let frame = Frame {
            base: &self.base,
            outage: shown.outage.as_deref(),
            known_patch: request.parameter("patch"),
        };
        let response =
            Route::parse(path).and_then(|it| self.answer(it, request, &frame, &shown.sources));
        response.unwrap_or_else(|| frame.respond(404, None, pages::not_found()))
    }

    /// Returns `None` if there is no such ledger or asset.
    fn answer(
        &self,
        route: Route<'_>,
        request: &Request,
        frame: &Frame<'_>,
        sources: &[Source],
    ) -> Option<Response> {
        Some(match (route, sources) {
            (Route::Home, [only]) if self.desk.is_some() => self.page(frame, only, Page::Waiting),
            (Route::Home, [only]) => self.page(frame, only, Page::Board),
            (Route::Home, _) => frame.respond(200, None, pages::index(&self.base, sources)),
            (Route::Page(key, page), _) => {
                self.page(frame, sources.iter().find(|it| it.key() == key)?, page)
            }
            (Route::File(key, version), _) => {
                file(sources.iter().find(|it| it.key() == key)?, version, request)?
            }
            (Route::Picture(key, version, side), _) => picture(
                sources.iter().find(|it| it.key() == key)?,
                version,
                side,
                request,
            )?,
            (Route::Events(key), _) => self.events(key.map(str::to_owned)),
            (Route::Asset(name), _) => {
                let &(_, content_type, text) = ASSETS.iter().find(|it| it.0 == name)?;
                Response::new(200, content_type, text)
            }
        })
    }

    fn page(&self, frame: &Frame<'_>, source: &Source, page: Page<'_>) -> Response {
        let place = Place {
            name: &source.name,
            links: Links::new(&self.base, &source.key()),
            now: shell::context().clock.entry_time(),
            desk: self.desk.as_deref(),
            known_patch: frame.known_patch,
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
    let lacks_count = !matches!(page, Page::Waiting | Page::Change(..));
    let mut document = match page {
        Page::Board => pages::board(reader, place),
        Page::History(number) => pages::history(reader, place, number),
        Page::Design(number) => Ok(pages::design(reader, place, number)),
        Page::BranchLog(check) => pages::branch_log(reader, check),
        Page::Waiting => match place.desk {
            Some(desk) => pages::waiting(reader, place, desk),
            None => pages::board(reader, place),
        },
        Page::Change(id, comparison) => pages::change(reader, place, id, comparison),
        Page::Transcript { change, name, kind } => {
            pages::transcript(reader, place, change, name, kind)
        }
    }?;
    // Each tab of a reviewer shows how much waits for her.
    if lacks_count && let Some(desk) = place.desk {
        document.needs = reader.waiting(&desk.member)?.count();
    }
    Ok(document)
}

/// Returns the lines of a file as JSON. `None` if the version has no such file.
fn file(source: &Source, version: EntryId, request: &Request) -> Option<Response> {
    let path = request.decoded_parameter("path")?;
    Some(
        match source.read(|reader| reader.file(version, Side::New, &path)) {
            Ok(bytes) => {
                let text = String::from_utf8(bytes?).ok()?;
                let lines = Vec::from_iter(text.split_terminator('\n').map(visible));
                Response::new(
                    200,
                    "application/json",
                    serde_json::json!(lines).to_string(),
                )
            }
            Err(error) => Response::text(500, error.message),
        },
    )
}

fn keep_fresh(live: &Live, repo: &Repo, interval: Duration) {
    let context = Context {
        progress: Default::default(),
        ..shell::context()
    };
    let report = |outage| {
        live.set_outage(outage);
        if live.has_open_page() {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    };
    loop {
        live.wait_for_page();
        let followed = lazily_despite_damage(|| follow(repo, &context, interval, report));
        if let Err(error) = followed {
            live.set_outage(Some(error.message));
            std::thread::sleep(interval);
        }
    }
}
