//! As much of HTTP/1.1 as Git and the adapter need. Each connection carries one request.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Write as _};
use std::net::TcpStream;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use url::Url;

/// The names are in lower case.
type Headers = BTreeMap<String, String>;

pub struct Request {
    pub method: String,
    pub url: Url,
    pub headers: Headers,
    pub body: Vec<u8>,
}

impl Request {
    /// Returns `None` if the client hangs up, stays silent, or speaks another protocol.
    pub fn read(stream: &TcpStream) -> Option<Self> {
        let timeout = Duration::from_secs(60);
        stream.set_read_timeout(Some(timeout)).ok()?;
        let mut reader = BufReader::new(stream);
        let first = read_line(&mut reader)?;
        let mut words = first.split(' ');
        let headers = read_headers(&mut reader)?;
        let body = match headers.get("content-length") {
            Some(length) => read_bytes(&mut reader, length.parse().ok()?)?,
            None if headers.contains_key("transfer-encoding") => read_chunks(&mut reader)?,
            None => Vec::new(),
        };
        Some(Self {
            method: words.next()?.to_owned(),
            url: Url::parse(&format!("http://localhost{}", words.next()?)).ok()?,
            headers,
            body,
        })
    }

    pub fn parameter(&self, name: &str) -> Option<String> {
        let (_, value) = self.url.query_pairs().find(|(own, _)| own == name)?;
        Some(value.into_owned())
    }

    /// Returns the token, which Git sends as a password.
    pub fn token(&self) -> Option<String> {
        let (scheme, value) = self.headers.get("authorization")?.split_once(' ')?;
        if !scheme.eq_ignore_ascii_case("basic") {
            return Some(value.to_owned());
        }
        let login = String::from_utf8(BASE64_STANDARD.decode(value).ok()?).ok()?;
        Some(login.split_once(':')?.1.to_owned())
    }
}

pub struct Response {
    status: u16,
    headers: Headers,
    body: Vec<u8>,
}

impl Response {
    pub fn new(status: u16, value: &Value) -> Self {
        Self {
            status,
            headers: [("content-type".to_owned(), "application/json".to_owned())].into(),
            body: value.to_string().into(),
        }
    }

    pub fn json(value: &Value) -> Self {
        Self::new(200, value)
    }

    pub fn error(status: u16, message: &str) -> Self {
        Self::new(status, &json!({"message": message}))
    }

    /// Parses the output of a CGI program.
    pub fn from_cgi(mut output: &[u8]) -> Self {
        let mut headers = read_headers(&mut output).unwrap();
        let status = headers.remove("status");
        Self {
            status: status.map_or(200, |it| it[..3].parse().unwrap()),
            headers,
            body: output.to_vec(),
        }
    }

    pub fn with(mut self, header: &str, value: impl ToString) -> Self {
        self.headers.insert(header.to_owned(), value.to_string());
        self
    }

    pub fn write(self, mut stream: &TcpStream) -> io::Result<()> {
        let length = self.body.len();
        let whole = self
            .with("connection", "close")
            .with("content-length", length)
            .with("date", date(SystemTime::now()));
        let mut head = format!("HTTP/1.1 {} Mock\r\n", whole.status);
        for (name, value) in &whole.headers {
            head += &format!("{name}: {value}\r\n");
        }
        stream.write_all(&[head.as_bytes(), b"\r\n", &whole.body].concat())
    }
}

fn read_line(reader: &mut impl BufRead) -> Option<String> {
    reader.lines().next()?.ok()
}

fn read_bytes(reader: &mut impl BufRead, length: usize) -> Option<Vec<u8>> {
    let mut bytes = vec![0; length];
    reader.read_exact(&mut bytes).ok()?;
    Some(bytes)
}

fn read_headers(reader: &mut impl BufRead) -> Option<Headers> {
    let mut headers = Headers::new();
    while let Some((name, value)) = read_line(reader)?.split_once(':') {
        headers.insert(name.to_lowercase(), value.trim().to_owned());
    }
    Some(headers)
}

fn read_chunks(reader: &mut impl BufRead) -> Option<Vec<u8>> {
    let mut body = Vec::new();
    loop {
        let length = usize::from_str_radix(&read_line(reader)?, 16).ok()?;
        body.extend(read_bytes(reader, length)?);
        read_line(reader)?;
        if length == 0 {
            return Some(body);
        }
    }
}

/// Formats the header `Date`, without which the cursor of a poll never passes the newest change.
fn date(time: SystemTime) -> String {
    const WEEKDAYS: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];
    const MONTHS: [&str; 12] = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ];
    let days = time.duration_since(UNIX_EPOCH).unwrap().as_secs() / 86_400;
    let text = humantime::format_rfc3339_seconds(time).to_string();
    format!(
        "{weekday}, {day} {month} {year} {clock} GMT",
        weekday = WEEKDAYS[days as usize % 7],
        day = &text[8..10],
        month = MONTHS[text[5..7].parse::<usize>().unwrap() - 1],
        year = &text[..4],
        clock = &text[11..19],
    )
}
