//! An HTTP server that behaves like a GitHub Enterprise Server with the repository `acme/app`.

mod actions;
pub mod app;
mod graphql;
mod operations;
mod state;

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;

use git_quorum_forge::{Address, App, Forge, Kind, Network, Token, connect, connect_as_app};
use serde_json::{Value, json};

pub use self::actions::Push;
pub use self::state::{State, commit, user};
use testutils::openapi::Call;

pub const TOKEN: &str = "token-of-the-mock";

/// A response before it is completed and checked. A null body is no body.
pub struct Reply {
    status: u16,
    headers: Vec<(&'static str, String)>,
    body: Value,
}

impl Reply {
    pub fn new(status: u16, body: Value) -> Self {
        Self {
            status,
            headers: Vec::new(),
            body,
        }
    }

    pub fn failure(status: u16, message: &str) -> Self {
        Self::new(status, json!({ "message": message }))
    }

    pub fn header(mut self, name: &'static str, value: impl ToString) -> Self {
        self.headers.push((name, value.to_string()));
        self
    }
}

/// The server and an adapter for it. Dropping it fails the test if a call broke the description.
pub struct Mock {
    pub forge: Box<dyn Forge>,
    state: Arc<Mutex<State>>,
    socket: SocketAddr,
    thread: Option<JoinHandle<()>>,
}

impl Mock {
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let socket = listener.local_addr().unwrap();
        let state = Arc::new(Mutex::new(State::new(format!("http://{socket}"))));
        let shared = state.clone();
        let thread = std::thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let Some(request) = Request::read(&stream) else {
                    break;
                };
                let response = respond(&mut shared.lock().unwrap(), &request);
                stream.write_all(response.as_bytes()).unwrap();
            }
        });
        let address = Address::parse(&format!("http://{socket}/acme/app.git"), Kind::GitHub);
        Self {
            forge: connect(&address.unwrap(), Token::new(TOKEN).unwrap()).unwrap(),
            state,
            socket,
            thread: Some(thread),
        }
    }

    /// Starts a server on which the App [`app::ID`] is installed. The adapter claims to be `id`.
    pub fn with_app(id: u64) -> Self {
        let mut mock = Self::start();
        app::install(&mut mock.state());
        let app = App::new(id, &app::private_key()).unwrap();
        mock.forge = connect_as_app(mock.forge.address(), app, &Network::default()).unwrap();
        mock
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the operation and the status of each call since this was last asked.
    pub fn take_calls(&self) -> Vec<(&'static str, u16)> {
        std::mem::take(&mut self.state().calls)
    }

    /// Gives the next call of an operation this response, and does not carry it out.
    pub fn reply_once(&self, operation: &'static str, reply: Reply) {
        self.state().replies.insert(operation, reply);
    }

    /// Changes the state just after the next call of an operation.
    pub fn after(&self, operation: &'static str, change: fn(&mut State)) {
        self.state().interruptions.insert(operation, change);
    }
}

impl Drop for Mock {
    fn drop(&mut self) {
        // A connection without a request stops the server. It fails if the server has panicked.
        drop(TcpStream::connect(self.socket));
        let server = self.thread.take().unwrap().join();
        let violations = self.state().violations.join("\n");
        if std::thread::panicking() {
            eprintln!("{violations}");
        } else {
            assert!(server.is_ok() && violations.is_empty(), "{violations}");
        }
    }
}

struct Request {
    method: String,
    target: String,
    headers: BTreeMap<String, String>,
    body: Value,
}

impl Request {
    fn read(stream: &TcpStream) -> Option<Self> {
        let mut reader = BufReader::new(stream);
        let mut lines = reader.by_ref().lines().map(Result::unwrap);
        let first = lines.next()?;
        let words: Vec<&str> = first.split(' ').collect();
        let mut headers = BTreeMap::new();
        for line in lines.take_while(|line| !line.is_empty()) {
            let (name, value) = line.split_once(": ").unwrap();
            headers.insert(name.to_lowercase(), value.to_owned());
        }
        let length = headers.get("content-length");
        let mut bytes = vec![0; length.map_or(0, |text| text.parse().unwrap())];
        reader.read_exact(&mut bytes).unwrap();
        let body = match bytes.as_slice() {
            [] => Value::Null,
            bytes => serde_json::from_slice(bytes).unwrap(),
        };
        Some(Self {
            method: words[0].to_owned(),
            target: words[1].to_owned(),
            headers,
            body,
        })
    }

    fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }
}

fn respond(state: &mut State, request: &Request) -> String {
    let reply = dispatch(state, request).unwrap_or_else(|violation| {
        let text = format!("{} {}: {violation}", request.method, request.target);
        state.violations.push(text);
        Reply::failure(500, &violation)
    });
    let body = match reply.body {
        Value::Null => String::new(),
        Value::String(text) => text,
        json => json.to_string(),
    };
    let mut head = format!("HTTP/1.1 {} Mock\r\nconnection: close\r\n", reply.status);
    for (name, value) in reply.headers {
        head += &format!("{name}: {value}\r\n");
    }
    let date = state.date();
    let length = body.len();
    format!("{head}date: {date}\r\ncontent-length: {length}\r\n\r\n{body}")
}

/// The description covers neither the storage for logs nor GraphQL.
fn dispatch(state: &mut State, request: &Request) -> Result<Reply, String> {
    if let Some(job) = request.target.strip_prefix("/storage/") {
        return Ok(Reply::new(200, json!(state.logs[job])));
    }
    // A client finds out without its token which forge this is.
    match (request.target.as_str(), request.header("authorization")) {
        ("/api/v1/version", "") => return Ok(Reply::failure(404, "Not Found")),
        ("/api/v3/meta", "") => return Ok(Reply::failure(401, "Must authenticate")),
        _ => {}
    }
    match request.header("authorization").strip_prefix("Bearer ") {
        Some(TOKEN) => {}
        Some(token) if app::accepts(state, &request.target, token) => {}
        Some(_) => return Ok(Reply::failure(401, "Bad credentials")),
        None => return Err("the token is missing".to_owned()),
    }
    if request.target == "/api/graphql" && request.method == "POST" {
        return Ok(graphql::answer(state, &request.body));
    }
    match request.target.strip_prefix("/api/v3") {
        Some(target) => call_rest_api(state, request, target),
        None => Err("the path is outside the API".to_owned()),
    }
}

fn call_rest_api(state: &mut State, request: &Request, target: &str) -> Result<Reply, String> {
    if request.header("x-github-api-version") != "2022-11-28" {
        return Err("the version of the API is not fixed".to_owned());
    }
    let call = Call::parse(&request.method, target, request.body.clone())?;
    if target.starts_with("/repos/") && !target.starts_with("/repos/acme/app") {
        return Err("this is another repository".to_owned());
    }
    let mut reply = match state.replies.remove(call.operation) {
        Some(reply) => reply,
        None => operations::carry_out(state, &call),
    };
    if request.method == "GET" && reply.status == 200 {
        reply = paginate(reply, &call, &(state.site.clone() + &request.target));
    }
    call.complete_response(reply.status, &mut reply.body)?;
    if request.method == "GET" && reply.status == 200 {
        reply = make_conditional(reply, request.header("if-none-match"));
    }
    state.calls.push((call.operation, reply.status));
    if let Some(change) = state.interruptions.remove(call.operation) {
        change(state);
    }
    Ok(reply)
}

/// Keeps one page of a list, which is the body itself or the array beside `total_count`.
fn paginate(mut reply: Reply, call: &Call, url: &str) -> Reply {
    let list = match &mut reply.body {
        Value::Object(fields) if fields.contains_key("total_count") => {
            fields.values_mut().find_map(Value::as_array_mut)
        }
        body => body.as_array_mut(),
    };
    let Some(list) = list else {
        return reply;
    };
    let number = |name, usual| call.parameter(name).map_or(usual, |n| n.parse().unwrap());
    let size: usize = number("per_page", 30).min(100);
    let page = number("page", 1);
    let has_more = list.len() > page * size;
    *list = list.drain(..).skip((page - 1) * size).take(size).collect();
    if !has_more {
        return reply;
    }
    let first = url.split("&page=").next().unwrap();
    reply.header("link", format!("<{first}&page={}>; rel=\"next\"", page + 1))
}

fn make_conditional(mut reply: Reply, known_etag: &str) -> Reply {
    let mut hasher = DefaultHasher::new();
    reply.body.to_string().hash(&mut hasher);
    let etag = format!("W/\"{:x}\"", hasher.finish());
    if etag == known_etag {
        reply.status = 304;
        reply.body = Value::Null;
        // The ETag covers only the body, and GitHub sends no links with a 304.
        reply.headers.retain(|(name, _)| *name != "link");
    }
    reply.header("etag", etag)
}
