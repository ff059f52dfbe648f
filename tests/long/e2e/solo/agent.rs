//! The long stories that go with `tests/e2e/solo/agent.rs`.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;

use crate::fixtures::solo::Solo;

const WAIT: [&str; 2] = ["propose", "--wait"];

#[test]
fn an_author_sees_the_log_of_a_red_main() {
    let solo = Solo::new();
    solo.app
        .run(&solo.start_args(&["--check=echo no database; false"]));
    solo.write("code", "fine\n");
    solo.wait(|| {
        let envelope = solo.app.no(9, "NEEDS_PERSON", &WAIT);
        envelope["notes"].to_string().contains("no database")
    });
}

/// Answers each request as a proxy does that does not allow its address.
fn refusing_proxy() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            lines.take_while(|line| !line.is_empty()).for_each(drop);
            let _ = stream.write_all(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n");
        }
    });
    url
}

#[test]
fn a_sandbox_that_hides_the_service_is_named() {
    let solo = Solo::new();
    let behind_proxy = solo.app.with("http_proxy", &refusing_proxy());
    behind_proxy.ok(&["sync"]);
    let in_claude = behind_proxy
        .with("SANDBOX_RUNTIME", "1")
        .with("no_proxy", "127.0.0.1");
    let refused = in_claude.no(1, "ACCESS_DENIED", &["sync"]);
    let address = format!("\"127.0.0.1:{}\"", solo.address()["port"]);
    let hint = refused["hint"].as_str().unwrap();
    assert!(hint.contains(&address), "{hint}");

    solo.app.ok(&["stop"]);
    let in_codex = solo.app.with("CODEX_SANDBOX_NETWORK_DISABLED", "1");
    let down = in_codex.no(1, "SERVICE_DOWN", &["sync"]);
    assert!(down["hint"].to_string().contains("network_access = true"));
}
