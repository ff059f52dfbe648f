//! Accepts connections, and refuses requests that are foreign, too large or too slow.

use std::convert::Infallible;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Handle};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use super::{Request, Response};

/// How long a client may take for the head of a request, and the size of the buffer for it.
const HEAD_TIME: Duration = Duration::from_secs(5);
const HEAD_BYTES: usize = 32 << 10;

/// How many connections are open at most. The process needs its other file descriptors.
const CONNECTIONS: usize = 256;

/// How many requests may wait for news. The other connections stay free for Git and the dashboard.
const HELD: usize = CONNECTIONS / 2;

/// How often the server looks whether it should stop.
const STOP_POLL: Duration = Duration::from_secs(1);

type Handler = Arc<dyn Fn(Request) -> Response + Send + Sync>;

/// A socket that listens on 127.0.0.1.
pub struct Server {
    listener: std::net::TcpListener,
    port: u16,
    held: Arc<Semaphore>,
}

struct Connection {
    task: JoinHandle<()>,
    /// Whether the handler has accepted a request on it, or is at work on one.
    is_wanted: Arc<AtomicBool>,
}

impl Server {
    /// Listens on a port. With 0, the system chooses a free one.
    pub fn bind(port: u16) -> io::Result<Self> {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        listener.set_nonblocking(true)?;
        let port = listener.local_addr()?.port();
        let held = Arc::new(Semaphore::new(HELD));
        Ok(Self {
            listener,
            port,
            held,
        })
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// Serves until `stop` returns true. Each call of `handler` has a thread of its own.
    pub fn run(
        self,
        handler: impl Fn(Request) -> Response + Send + Sync + 'static,
        stop: impl Fn() -> bool,
    ) -> io::Result<()> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let result = runtime.block_on(self.accept(Arc::new(handler), stop));
        // A stream may sleep between two writes.
        runtime.shutdown_background();
        result
    }

    async fn accept(self, handler: Handler, stop: impl Fn() -> bool) -> io::Result<()> {
        let listener = TcpListener::from_std(self.listener)?;
        let mut open: Vec<Connection> = Vec::new();
        while !stop() {
            let stream = match tokio::time::timeout(STOP_POLL, listener.accept()).await {
                Ok(Ok((stream, _))) => stream,
                Ok(Err(error)) => {
                    tracing::debug!(%error, "a connection was not accepted");
                    tokio::time::sleep(STOP_POLL).await;
                    continue;
                }
                Err(_) => continue,
            };
            open.retain(|connection| !connection.task.is_finished());
            if open.len() >= CONNECTIONS {
                // The oldest silent client gives way, so that many of them lock nobody out.
                let is_silent = |it: &Connection| !it.is_wanted.load(Ordering::Relaxed);
                let Some(oldest) = open.iter().position(is_silent) else {
                    continue;
                };
                open.remove(oldest).task.abort();
            }
            let is_wanted = Arc::new(AtomicBool::new(false));
            let task = tokio::spawn(converse(
                stream,
                handler.clone(),
                is_wanted.clone(),
                self.held.clone(),
            ));
            open.push(Connection { task, is_wanted });
        }
        for connection in open {
            connection.task.abort();
            // The task reports that it was aborted.
            let _ = connection.task.await;
        }
        Ok(())
    }
}

async fn converse(
    stream: TcpStream,
    handler: Handler,
    is_wanted: Arc<AtomicBool>,
    held: Arc<Semaphore>,
) {
    // Git's messages are small, and each waits for the one before.
    let _ = stream.set_nodelay(true);
    let service = service_fn(|inner| async {
        // A connection that closes drops this future.
        let client = Arc::new(());
        let request = Request {
            inner,
            runtime: Handle::current(),
            held: held.clone(),
            client: Arc::downgrade(&client),
        };
        is_wanted.store(true, Ordering::Relaxed);
        let response = respond(request, handler.clone()).await;
        is_wanted.store(!response.is_refusal(), Ordering::Relaxed);
        Ok::<_, Infallible>(response.into_hyper(Handle::current()))
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_TIME)
        .max_buf_size(HEAD_BYTES)
        .serve_connection(TokioIo::new(stream), service);
    if let Err(error) = connection.await {
        tracing::debug!(%error, "a connection ended early");
    }
}

async fn respond(request: Request, handler: Handler) -> Response {
    if !is_local(request.header("host"), request.header("origin")) {
        return Response::text(403, "This server answers only to 127.0.0.1 and localhost.");
    }
    let handled = tokio::task::spawn_blocking(move || handler(request)).await;
    handled.unwrap_or_else(|_| Response::text(500, "The request made git-quorum crash."))
}

/// Returns whether a request names this machine, and comes from no other site's page.
///
/// A name that an attacker points at 127.0.0.1 shows in `Host`. Any port is accepted there, so that
/// an SSH tunnel works.
fn is_local(host: Option<&str>, origin: Option<&str>) -> bool {
    let Some(host) = host else {
        return false;
    };
    let (name, port) = host.split_once(':').unwrap_or((host, "80"));
    matches!(name, "127.0.0.1" | "localhost")
        && port.parse::<u16>().is_ok()
        && origin.is_none_or(|origin| origin.strip_prefix("http://") == Some(host))
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn requests_beyond_the_limit_are_not_held_until_a_client_hangs_up() {
        let mut server = Server::bind(0).unwrap();
        server.held = Arc::new(Semaphore::new(2));
        let port = server.port();
        let (events, next_event) = channel();
        let handler = move |request: Request| {
            if let Some(permit) = request.permit_to_hold() {
                events.send("held").unwrap();
                while !request.is_abandoned() {
                    std::thread::sleep(Duration::from_millis(50));
                }
                drop(permit);
                // The test may have ended.
                let _ = events.send("released");
            }
            Response::text(200, "at once")
        };
        let test = Arc::new(());
        let running = Arc::downgrade(&test);
        std::thread::spawn(move || server.run(handler, || running.strong_count() == 0));
        let send = || {
            let mut stream = std::net::TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap();
            stream
                .write_all(b"GET / HTTP/1.0\r\nHost: localhost\r\n\r\n")
                .unwrap();
            stream
        };
        let expect =
            |event| assert_eq!(next_event.recv_timeout(Duration::from_secs(120)), Ok(event));
        let mut waiters = Vec::new();
        for _ in 0..2 {
            waiters.push(send());
            expect("held");
        }
        let mut response = String::new();
        send().read_to_string(&mut response).unwrap();
        assert!(response.ends_with("at once\n"), "{response}");
        waiters.pop();
        expect("released");
        waiters.push(send());
        expect("held");
    }

    #[test]
    fn only_loopback_names_and_the_own_origin_are_local() {
        let own = Some("127.0.0.1:7878");
        assert!(is_local(own, None));
        assert!(is_local(own, Some("http://127.0.0.1:7878")));
        assert!(is_local(Some("localhost:9000"), None));
        for origin in ["null", "http://127.0.0.1:80", "https://127.0.0.1:7878"] {
            assert!(!is_local(own, Some(origin)), "{origin}");
        }
        for host in ["a.example", "localhost.a.example", "localhost:1@a.example"] {
            assert!(!is_local(Some(host), None), "{host}");
        }
        assert!(!is_local(None, None));
    }
}
