//! Serves the repositories of panels by Git's smart HTTP. Git speaks the protocol.
//! This file decides who may ask, and which refs a clone may push.
//!
//! We run `git upload-pack` and `git receive-pack` directly, because `git http-backend` would add
//! two processes to each request.

use std::fs::File;
use std::io::{BufReader, Read as _, Seek as _};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use flate2::read::GzDecoder;
use git_quorum_core::id::{EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use git_quorum_gate::clone::POLL_HEADER;
use git_quorum_gate::pkt_line;
use git_quorum_repository::repo::{Environment, GitService, HttpCall};
use git_quorum_team::changes::refs::conflict_queue::QUEUE_HEADER;
use git_quorum_team::runtime::subscription::{FIRST_STAMP, STAMP_PREFIX, WAIT_HEADER};

use crate::http::{Request, Response};
use crate::service::panel::{Wake, Waker, Wakers};
use crate::service::state::StateFile;
use crate::service::state::directory::Recorded;
use crate::service::state::home::{Home, PanelHome};

/// The largest request of a fetch and of a push, in bytes. GitHub takes no larger push.
const FETCH_BYTES: u64 = 10 << 20;
const PUSH_BYTES: u64 = 2 << 30;

/// How many refs one push may name.
const PUSHED_REFS: usize = 10_000;

/// How long a request waits for news at most. Proxies often close a connection after a silent minute.
const LONGEST_HOLD: Duration = Duration::from_secs(55);

/// Answers a request for `/git/<path>`. A push wakes its panel.
pub(super) fn respond(
    (home, wakers): (&Home, &Wakers),
    git: &Environment,
    path: &str,
    mut request: Request,
) -> Result<Response, Response> {
    let (ledger, rest) = path.split_once('/').unwrap_or((path, ""));
    let ledger = ledger.parse().map_err(|_| denied())?;
    let panel = home.panel(ledger);
    let shown = request.header("authorization").unwrap_or_default();
    let shown = shown.strip_prefix("Bearer ").unwrap_or_default();
    // `start` repairs a token that cannot be read, or says why it cannot.
    if !panel.is_in_use() || !matches!(panel.token(), Ok(Some(token)) if token.matches(shown)) {
        return Err(denied());
    }
    let (service, has_body) = match (request.method(), rest) {
        ("GET", "info/refs") => (request.parameter("service").unwrap_or_default(), false),
        ("POST", service) => (service, true),
        _ => ("", false),
    };
    let Some(service) = GitService::named(service) else {
        return Err(Response::text(404, "Only Git's smart HTTP is served here."));
    };
    if request.header(POLL_HEADER).is_some() {
        wakers.send(&panel.settings(), Wake::ForgeMoved);
    }
    if let Some(header) = request.header(WAIT_HEADER) {
        let stamp = match wakers.get(&panel.settings()) {
            Some(waker) => await_news(&waker, header, &request)?,
            None => FIRST_STAMP.to_owned(),
        };
        return listing(&[(
            ObjectFormat::Sha1.empty_tree(),
            format!("{STAMP_PREFIX}{stamp}"),
        )]);
    }
    if let Some(header) = request.header(QUEUE_HEADER) {
        return announce_queue(&panel, wakers, header);
    }
    let mut call = HttpCall {
        service,
        protocol: request.header("git-protocol").map(str::to_owned),
        body: None,
    };
    if has_body {
        let mut body = tempfile::tempfile_in(&panel.0).map_err(failed)?;
        let limit = match service {
            GitService::Fetch => FETCH_BYTES,
            GitService::Push => PUSH_BYTES,
        };
        request.copy_body(limit, &mut body)?;
        if service == GitService::Push {
            check_push(&panel, &LedgerRefs::of(ledger), &mut body)?;
        }
        body.rewind().map_err(failed)?;
        call.body = Some(match (service, request.header("content-encoding")) {
            // Git compresses only fetches. The refs of a compressed push could not be checked.
            (GitService::Fetch, Some("gzip")) => Box::new(GzDecoder::new(body).take(limit)),
            _ => Box::new(body),
        });
    }
    let content_type = service.content_type(has_body);
    let running = call.start(git, &panel.repository()).map_err(failed)?;
    let (is_push, wakers) = (has_body && service == GitService::Push, wakers.clone());
    Ok(Response::stream(content_type, move |to| {
        running.copy_to(to);
        if is_push {
            wakers.send(&panel.settings(), Wake::Pushed);
        }
    }))
}

/// Holds a request until its client has a reason to fetch, and returns the new stamp. If the server
/// has no room, it returns the present stamp at once, so the client polls.
fn await_news(panel: &Waker, header: &str, request: &Request) -> Result<String, Response> {
    let mut words = header.split(' ');
    let seen = words.next().unwrap_or_default();
    let Ok(change) = words.next().map(str::parse).transpose() else {
        return Err(Response::text(
            400,
            "The wait names no change by its full id.",
        ));
    };
    if let Some(change) = change {
        panel.record_wait(change);
    }
    let permit = request.permit_to_hold();
    let started = Instant::now();
    Ok(panel.waiters.wait(change, seen, || {
        permit.is_some()
            && started.elapsed() < LONGEST_HOLD
            && !request.is_abandoned()
            && !panel.stop_flag().load(Ordering::Relaxed)
    }))
}

/// Answers with the panel's conflict queue, and records that the author of the named change is
/// present.
fn announce_queue(panel: &PanelHome, wakers: &Wakers, change: &str) -> Result<Response, Response> {
    let asker = change
        .parse::<EntryId>()
        .ok()
        .zip(wakers.get(&panel.settings()));
    // This comes first, so that a turn which the answer misses ends her next wait.
    if let Some((change, waker)) = &asker {
        waker.record_wait(*change);
    }
    let recorded: Option<Recorded> = StateFile::HEALTH.read(&panel.0).map_err(failed)?;
    let queue = recorded.unwrap_or_default().health.line;
    if let Some((change, waker)) = &asker {
        waker.record_answer(*change, &queue);
    }
    let names = queue.to_names();
    let unused = ObjectFormat::Sha1.empty_tree();
    listing(&Vec::from_iter(
        names.into_iter().map(|name| (unused, name)),
    ))
}

/// Answers `git ls-remote` with made-up refs, whose ids must have the length of SHA-1.
pub(super) fn listing(refs: &[(Oid, String)]) -> Result<Response, Response> {
    let mut body = Vec::new();
    pkt_line::write(&mut body, b"# service=git-upload-pack\n").map_err(failed)?;
    pkt_line::flush(&mut body).map_err(failed)?;
    let mut capabilities = "\0object-format=sha1";
    for (oid, name) in refs {
        let line = format!("{oid} {name}{}\n", std::mem::take(&mut capabilities));
        pkt_line::write(&mut body, line.as_bytes()).map_err(failed)?;
    }
    pkt_line::flush(&mut body).map_err(failed)?;
    Ok(Response::new(
        200,
        GitService::Fetch.content_type(false),
        body,
    ))
}

/// Not 401, after which Git would ask for a password.
fn denied() -> Response {
    let text = "This clone's token opens no repository here. To repair that, run: git quorum start";
    Response::text(403, text)
}

fn failed(error: impl std::error::Error) -> Response {
    Response::text(500, error.to_string())
}

/// Refuses the whole push if one of its refs is not a clone's to push.
fn check_push(panel: &PanelHome, refs: &LedgerRefs, body: &mut File) -> Result<(), Response> {
    let malformed = || Response::text(400, "The push is malformed, signed or too long.");
    body.rewind().map_err(failed)?;
    let lines = pkt_line::read_part(&mut BufReader::new(body), PUSHED_REFS);
    let (mut names, mut has_side_band) = (Vec::new(), false);
    for line in lines.map_err(|_| malformed())? {
        let line = String::from_utf8(line).map_err(|_| malformed())?;
        let (command, capabilities) = line.split_once('\0').unwrap_or((&line, ""));
        has_side_band |= capabilities.contains("side-band-64k");
        match command
            .trim_end_matches('\n')
            .split(' ')
            .collect::<Vec<_>>()[..]
        {
            ["shallow", _] => {}
            [_, _, name] => names.push(name.to_owned()),
            _ => return Err(malformed()),
        }
    }
    let Some(reason) = names.iter().find_map(|name| refusal(panel, refs, name)) else {
        return Ok(());
    };
    let report = report(&names, reason, has_side_band).map_err(|_| malformed())?;
    Err(Response::new(
        200,
        GitService::Push.content_type(true),
        report,
    ))
}

/// Returns why a clone may not push a ref. The gate judges those that it may push.
fn refusal(panel: &PanelHome, refs: &LedgerRefs, name: &str) -> Option<&'static str> {
    match refs.read(name) {
        Some(LaneRef::Lane(member) | LaneRef::Kept(member)) if panel.key(&member).exists() => {
            Some("only the service pushes the lanes of reviewers and testers")
        }
        Some(LaneRef::Lane(_) | LaneRef::Kept(_) | LaneRef::Proposal(_)) => None,
        _ if matches!(panel.label(), Ok(Some(label)) if label.branch == name) => None,
        _ => Some("this remote takes only proposals: git quorum propose --wait"),
    }
}

/// Returns the status report that refuses all refs of a push.
fn report(
    names: &[String],
    reason: &str,
    has_side_band: bool,
) -> Result<Vec<u8>, pkt_line::PacketError> {
    let mut report = Vec::new();
    pkt_line::write(&mut report, b"unpack ok\n")?;
    for name in names {
        pkt_line::write(&mut report, format!("ng {name} {reason}\n").as_bytes())?;
    }
    pkt_line::flush(&mut report)?;
    if !has_side_band {
        return Ok(report);
    }
    let mut banded = Vec::new();
    for piece in report.chunks(pkt_line::MAX_LINE - 1) {
        pkt_line::write(&mut banded, &[&[1], piece].concat())?;
    }
    pkt_line::flush(&mut banded)?;
    Ok(banded)
}
