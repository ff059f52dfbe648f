//! A host that responds with HTTP 429 gets its own code, and no further requests.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;
use std::sync::{Arc, Mutex};

use testutils::world::{Seat, Team, World};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Which requests a host refuses.
#[derive(Default)]
struct Rule {
    /// A text in the first line or in the body of the request. `None` refuses no request.
    pattern: Option<&'static str>,
    status: u16,
    refusals: usize,
}

/// Serves the server of a team over HTTP on the loopback interface.
pub struct Host(Arc<Mutex<Rule>>);

impl Host {
    /// Starts a host, and makes it the remote of a seat.
    pub fn start(seat: &Seat) -> Host {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/server.git", listener.local_addr().unwrap());
        seat.git(&["remote", "set-url", "origin", &url]);
        let rule = Arc::new(Mutex::default());
        // The thread outlives the test, and must not keep its directory.
        let (world, shared) = (Arc::downgrade(&seat.world), Arc::clone(&rule));
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let Some(world) = world.upgrade() else { return };
                respond(&world, &shared, &stream.unwrap());
            }
        });
        Host(rule)
    }

    /// Refuses the requests that contain a text, and counts the refusals from zero.
    pub fn refuse(&self, pattern: Option<&'static str>, status: u16) {
        *self.0.lock().unwrap() = Rule {
            pattern,
            status,
            refusals: 0,
        };
    }
}

/// Responds to one request through `git http-backend`.
fn respond(world: &World, rule: &Mutex<Rule>, mut stream: &TcpStream) {
    let mut reader = BufReader::new(stream);
    let lines = reader.by_ref().lines().map(Result::unwrap);
    let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
    let header = |name: &str| head.iter().find_map(|line| line.strip_prefix(name));
    let mut body = vec![0; header("Content-Length: ").map_or(0, |n| n.parse().unwrap())];
    reader.read_exact(&mut body).unwrap();
    let request = format!("{}\n{}", head[0], String::from_utf8_lossy(&body));
    let mut rule = rule.lock().unwrap();
    if rule.pattern.is_some_and(|text| request.contains(text)) {
        rule.refusals += 1;
        let end = "Connection: close\r\nContent-Length: 0\r\n\r\n";
        return write!(stream, "HTTP/1.1 {} No\r\n{end}", rule.status).unwrap();
    }
    let words: Vec<_> = head[0].split([' ', '?']).collect();
    let mut backend = world.command("git", &world.path(""));
    backend.arg("http-backend").envs([
        ("GIT_PROJECT_ROOT", world.path("").to_str().unwrap()),
        ("GIT_HTTP_EXPORT_ALL", "1"),
        ("REMOTE_USER", "member"),
        ("REQUEST_METHOD", words[0]),
        ("PATH_INFO", words[1]),
        ("QUERY_STRING", words[2]),
        ("CONTENT_TYPE", header("Content-Type: ").unwrap_or("")),
        ("GIT_PROTOCOL", header("Git-Protocol: ").unwrap_or("")),
        (
            "HTTP_CONTENT_ENCODING",
            header("Content-Encoding: ").unwrap_or(""),
        ),
    ]);
    let piped = backend.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = piped.spawn().unwrap();
    child.stdin.take().unwrap().write_all(&body).unwrap();
    let response = child.wait_with_output().unwrap().stdout;
    write!(stream, "HTTP/1.1 200 OK\r\nConnection: close\r\n").unwrap();
    stream.write_all(&response).unwrap();
}

#[test]
fn a_rate_limit_on_a_listing_a_fetch_or_a_push_ends_the_command_at_once() {
    let team = Team::with_seats(&FOUR, 2);
    let bob = &team.seats[1];
    let proposal = team.seats[0].propose("greeting");
    let host = Host::start(bob);
    for request in [
        "service=git-upload-pack",
        "command=ls-refs",
        "command=fetch",
        "service=git-receive-pack",
        "POST /server.git/git-receive-pack",
    ] {
        host.refuse(Some(request), 429);
        let failure = bob.no(4, "RATE_LIMITED", &["approve", &proposal, "-m", "Fine."]);
        assert_eq!(failure["retry"], "later", "{request}: {failure}");
        assert_eq!(host.0.lock().unwrap().refusals, 1, "{request}");
    }
    host.refuse(None, 429);
    bob.sync();
    team.seats[0].sync();
    let status = team.seats[0].ok(&["status", &proposal]);
    assert_eq!(status["proposal"]["approvals"][1], "bob");
}

#[test]
fn a_forbidden_push_has_its_own_hint_and_no_error_shows_the_password() {
    let team = Team::with_seats(&FOUR, 2);
    let bob = &team.seats[1];
    let proposal = team.seats[0].propose("greeting");
    let host = Host::start(bob);
    let approve = ["approve", &proposal, "-m", "Fine."];
    for request in [
        "service=git-receive-pack",
        "POST /server.git/git-receive-pack",
    ] {
        host.refuse(Some(request), 403);
        let failure = bob.no(1, "ACCESS_DENIED", &approve);
        let hint = failure["hint"].as_str().unwrap();
        assert!(hint.contains("cloud agent"), "{request}: {failure}");
        assert_eq!(failure["next"], "git quorum sync");
    }
    host.refuse(Some("service=git-upload-pack"), 403);
    let url = bob.git(&["config", "remote.origin.url"]);
    let with_password = url.replace("http://", "http://bob:hunter2@");
    let failure = bob.no(1, "ACCESS_DENIED", &["sync", "--remote", &with_password]);
    assert_eq!(failure["next"], "git fetch");
    let printed = failure.to_string();
    assert!(
        printed.contains(&url) && !printed.contains("hunter2"),
        "{printed}"
    );
}
