//! A running `git quorum dashboard`, and plain HTTP requests to it. A benchmark uses this file too.
#![allow(dead_code, reason = "the benchmark uses a part of it")]

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How long a test waits for something that must come.
pub const PATIENCE: Duration = Duration::from_secs(60);

pub struct Dashboard {
    /// `None` if another process serves it.
    process: Option<Child>,
    /// The address and the port.
    pub host: String,
    /// The path of the first page, which ends with a slash.
    pub home: String,
}

pub struct Reply {
    pub status: u16,
    pub head: String,
    pub body: String,
}

/// A stream of server-sent events.
pub struct Events(BufReader<TcpStream>);

impl Dashboard {
    /// Runs a command that prints the address of a dashboard and serves it.
    pub fn start(command: &mut Command) -> Self {
        let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut url = String::new();
        let mut output = BufReader::new(process.stdout.take().unwrap());
        output.read_line(&mut url).unwrap();
        let mut dashboard = Self::at(url.trim());
        dashboard.process = Some(process);
        dashboard
    }

    pub fn at(url: &str) -> Self {
        let rest = url.strip_prefix("http://").unwrap();
        let (host, home) = rest.split_at(rest.find('/').unwrap());
        assert!(host.starts_with("127.0.0.1:"), "{url}");
        Self {
            process: None,
            host: host.to_owned(),
            home: home.to_owned(),
        }
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.host)
    }

    /// Sends a request as it is written. HTTP/1.0 has no chunks.
    fn send(&self, method: &str, path: &str, headers: &str) -> TcpStream {
        let mut stream = TcpStream::connect(&self.host).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let request = format!("{method} {path} HTTP/1.0\r\n{headers}\r\n\r\n");
        stream.write_all(request.as_bytes()).unwrap();
        stream
    }

    pub fn request(&self, method: &str, path: &str, headers: &str) -> Reply {
        let mut text = String::new();
        let mut stream = self.send(method, path, headers);
        stream.read_to_string(&mut text).unwrap();
        let (head, body) = text.split_once("\r\n\r\n").unwrap();
        Reply {
            status: head.split(' ').nth(1).unwrap().parse().unwrap(),
            head: head.to_owned(),
            body: body.to_owned(),
        }
    }

    pub fn get(&self, path: &str) -> Reply {
        self.request("GET", path, &format!("Host: {}", self.host))
    }

    /// Returns a page that must exist.
    pub fn page(&self, path: &str) -> String {
        let reply = self.get(path);
        assert_eq!(reply.status, 200, "{path}: {}", reply.body);
        reply.body
    }

    /// Loads a page until its text has these words. Returns the page.
    pub fn until(&self, path: &str, words: &str) -> String {
        let start = Instant::now();
        loop {
            let page = self.get(path).body;
            if text(&page).contains(words) {
                return page;
            }
            assert!(start.elapsed() < PATIENCE, "no {words}: {}", text(&page));
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Returns the path with which the pages of the only ledger begin.
    pub fn ledger(&self) -> String {
        let page = self.page(&self.home);
        let (_, rest) = page.split_once("data-events=\"").unwrap();
        rest.split_once("/events").unwrap().0.to_owned()
    }

    /// Opens the stream of the only ledger, and reads its first event.
    pub fn events(&self) -> Events {
        let (path, host) = (self.ledger() + "/events", format!("Host: {}", self.host));
        let mut events = Events(BufReader::new(self.send("GET", &path, &host)));
        events.wait();
        events
    }
}

impl Drop for Dashboard {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

impl Events {
    /// Waits for the next event.
    pub fn wait(&mut self) {
        let start = Instant::now();
        for line in (&mut self.0).lines() {
            if line.unwrap().starts_with("data:") {
                return;
            }
            assert!(start.elapsed() < PATIENCE, "no event");
        }
        panic!("the stream has ended");
    }
}

/// Returns a page without its tags, and with single spaces.
pub fn text(page: &str) -> String {
    let pieces = page.split('<').filter_map(|piece| piece.split_once('>'));
    let words = pieces.flat_map(|(_, text)| text.split_whitespace());
    Vec::from_iter(words).join(" ")
}
