//! The process of the service: `serve` without files.

use std::fs::File;
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use git_quorum_team::background::lock::acquire;
use git_quorum_team::file::create_private_directory;
use git_quorum_team::hints;
use git_quorum_team::{Code, Context, Error, Result};
use rustix::process::{Resource, getrlimit, setrlimit};

use super::git_server;
use super::supervisor::{Supervised, supervise};
use crate::http::{Request, Response, Server, Token};
use crate::service::health::is_service_healthy;
use crate::service::panel::{PanelNews, Serve, Wakers};
use crate::service::state::StateFile;
use crate::service::state::home::{Address, Home};

/// The ports that are tried if no earlier one is known, or if that is taken.
const PORTS: std::ops::Range<u16> = 7878..7978;

/// The usual limit on open files on Linux. It stays, because `select` cannot handle more.
const USUAL_OPEN_FILES: u64 = 1024;

/// What replaces a lower limit. macOS refuses more than 10,240 on some machines.
const RAISED_OPEN_FILES: u64 = 4096;

/// Serves until `report` breaks, or the process is asked to end.
///
/// `pages` returns the handler of the dashboard. That gets the requests which have shown the token,
/// with the rest of their path.
pub fn run_service<P: Fn(&str, &Request) -> Response + Send + Sync + 'static>(
    context: &Context,
    (home, request): (&Home, &Serve),
    pages: impl FnOnce(&Address) -> P,
    report: impl FnMut(PanelNews) -> ControlFlow<()>,
) -> Result<()> {
    let _lock = lock(home)?;
    raise_file_limit();
    if let Err(error) = StateFile::STARTED.write(&home.0, &"`git quorum stop` removes this file.") {
        tracing::warn!(%error, "a crash will look like a stop");
    }
    let (server, address) = listen(home)?;
    let (pages, own, git) = (pages(&address), home.clone(), request.git.clone());
    let wakers = Wakers::default();
    let (on_push, token) = (wakers.clone(), address.token.clone());
    let handler = move |request: Request| {
        let (first, rest) = request.split_path();
        if first == "git" {
            let rest = rest.to_owned();
            git_server::respond((&own, &on_push), &git, &rest, request)
                .unwrap_or_else(|refusal| refusal)
        } else if first == "healthz" {
            health_check(&own)
        } else if token.matches(first) {
            pages(rest, &request)
        } else {
            Response::text(
                403,
                "For the address with its token, run: git quorum dashboard",
            )
        }
    };
    let stop = Arc::new(AtomicBool::new(false));
    let has_ended = stop.clone();
    let http =
        std::thread::spawn(move || server.run(handler, || has_ended.load(Ordering::Relaxed)));
    let supervised = supervise(
        context,
        (request, &wakers),
        || wanted(home, &address),
        report,
    );
    stop.store(true, Ordering::Relaxed);
    match http.join() {
        Ok(result) => result.map_err(cannot_listen).and(supervised),
        Err(_) => Err(Error::internal("The thread of the server crashed.")),
    }
}

/// Any user of this machine can ask, so the response names no panel and no cause.
fn health_check(home: &Home) -> Response {
    if is_service_healthy(home) {
        Response::text(200, "ok")
    } else {
        Response::text(503, "failing")
    }
}

/// Returns the panels to run. `None` if the home was deleted, because nothing could stop the service then.
fn wanted(home: &Home, address: &Address) -> Option<Vec<Supervised>> {
    home.lock_file().metadata().ok()?;
    home.keep_address(address);
    let mut wanted = Vec::new();
    let panels = home.panels();
    let logged = panels.inspect_err(|error| tracing::warn!(%error, "no panel can run"));
    for panel in logged.into_iter().flatten() {
        if let Ok(label) = panel.label {
            let (name, file) = (label.name, panel.home.settings());
            wanted.push(Supervised { name, file });
        }
    }
    Some(wanted)
}

/// On macOS, launchd and shells allow 256 open files. All panels share those, and jobs inherit the
/// limit.
fn raise_file_limit() {
    let mut limit = getrlimit(Resource::Nofile);
    if limit.current.is_none_or(|it| it >= USUAL_OPEN_FILES) {
        return;
    }
    limit.current = Some(RAISED_OPEN_FILES.min(limit.maximum.unwrap_or(u64::MAX)));
    if let Err(error) = setrlimit(Resource::Nofile, limit) {
        tracing::warn!(%error, "the limit on open files stays low");
    }
}

/// Locks the home.
fn lock(home: &Home) -> Result<File> {
    create_private_directory(&home.0)?;
    if let Some(file) = acquire(&home.lock_file())? {
        return Ok(file);
    }
    Err(Error::new(Code::Locked, "The service runs already.").hint(hints::stop_service()))
}

/// Listens on the port of the last run if that is free, and records the address.
fn listen(home: &Home) -> Result<(Server, Address)> {
    let last = home.address()?;
    for port in last.iter().map(|address| address.port).chain(PORTS) {
        let server = match Server::bind(port) {
            Ok(server) => server,
            Err(error) if error.kind() == ErrorKind::AddrInUse => continue,
            Err(error) => return Err(cannot_listen(error)),
        };
        let token = match last {
            Some(last) if [0, server.port()].contains(&last.port) => last.token,
            Some(_) => {
                // Whoever has taken the last port gets the tokens that clones and browsers send.
                home.replace_tokens()?;
                Token::random()?
            }
            None => Token::random()?,
        };
        let address = Address {
            port: server.port(),
            token,
            process: Some(std::process::id()),
        };
        home.set_address(&address)?;
        return Ok((server, address));
    }
    Err(cannot_listen(ErrorKind::AddrInUse.into()))
}

fn cannot_listen(error: std::io::Error) -> Error {
    let message = format!("The service cannot listen on 127.0.0.1: {error}.");
    let next = "outside of any sandbox, name a free port: git quorum start --port 8787";
    Error::new(Code::Io, message).hint(next)
}
