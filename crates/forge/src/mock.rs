//! A small HTTP server on loopback that answers as a test tells it to.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

/// A request that the mock has received.
#[derive(Clone, Debug, Default)]
pub(crate) struct Call {
    pub method: String,
    /// The path with its query.
    pub path: String,
    pub headers: Vec<(String, String)>,
    pub body: String,
}

impl Call {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(own, _)| own == name);
        found.map(|(_, value)| value.as_str())
    }

    fn read(stream: &TcpStream) -> Option<Self> {
        let mut reader = BufReader::new(stream);
        // A TLS handshake has no line to wait for.
        if !reader.fill_buf().ok()?.first()?.is_ascii_uppercase() {
            return None;
        }
        let mut lines = reader.by_ref().lines().map_while(Result::ok);
        let first = lines.next()?;
        let mut words = first.split(' ');
        let mut call = Self {
            method: words.next()?.to_owned(),
            path: words.next()?.to_owned(),
            ..Self::default()
        };
        for line in lines.take_while(|line| !line.is_empty()) {
            let (name, value) = line.split_once(": ")?;
            call.headers.push((name.to_lowercase(), value.to_owned()));
        }
        let length = call.header("content-length").unwrap_or("0").parse().ok()?;
        reader.take(length).read_to_string(&mut call.body).ok()?;
        Some(call)
    }
}

/// Returns a complete response. Each of `headers` has the form `name: value`.
pub(crate) fn reply(status: u16, headers: &[&str], body: impl ToString) -> String {
    let body = body.to_string();
    let headers: String = headers.iter().map(|line| format!("{line}\r\n")).collect();
    let length = body.len();
    format!(
        "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {length}\r\n{headers}\r\n{body}"
    )
}

/// Serves one connection at a time until it is dropped.
pub(crate) struct Mock {
    address: SocketAddr,
    calls: Arc<Mutex<Vec<Call>>>,
    is_stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Mock {
    /// Starts a server that writes what `answer` returns, and then closes the connection.
    pub(crate) fn start(mut answer: impl FnMut(&Call) -> String + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut mock = Self {
            address: listener.local_addr().unwrap(),
            calls: Arc::default(),
            is_stopped: Arc::default(),
            thread: None,
        };
        let calls = Arc::clone(&mock.calls);
        let is_stopped = Arc::clone(&mock.is_stopped);
        mock.thread = Some(std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                if is_stopped.load(Ordering::SeqCst) {
                    break;
                }
                if let Some(call) = Call::read(&stream) {
                    calls.lock().unwrap().push(call.clone());
                    // A client that refuses a large response hangs up early.
                    let _ = stream.write_all(answer(&call).as_bytes());
                }
            }
        }));
        mock
    }

    /// Starts a server that gives every call the same response.
    pub(crate) fn always(response: String) -> Self {
        Self::start(move |_| response.clone())
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    pub(crate) fn calls(&self) -> Vec<Call> {
        self.calls.lock().unwrap().clone()
    }
}

impl Drop for Mock {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        // Both fail only after a panic in the server, which the test sees as a missing response.
        if let Some(thread) = self.thread.take().filter(|thread| !thread.is_finished()) {
            let _ = TcpStream::connect(self.address);
            let _ = thread.join();
        }
    }
}
