//! Whom the service's HTTP server answers.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use testutils::fixtures::solo::Solo;

fn connect(solo: &Solo) -> TcpStream {
    let port = u16::try_from(solo.address()["port"].as_u64().unwrap()).unwrap();
    let stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    stream
        .set_read_timeout(Some(Duration::from_secs(30)))
        .unwrap();
    stream
}

/// Sends the head of a request, and returns the status.
fn status(solo: &Solo, request: &str, headers: &[&str]) -> String {
    let mut stream = connect(solo);
    let head = format!("{request} HTTP/1.1\r\n{}\r\n\r\n", headers.join("\r\n"));
    stream.write_all(head.as_bytes()).unwrap();
    let mut start = [0; 12];
    stream.read_exact(&mut start).unwrap();
    String::from_utf8_lossy(&start[9..]).into_owned()
}

#[test]
fn each_token_opens_only_its_own_door_and_only_from_this_machine() {
    let solo = Solo::new();
    let read = std::fs::read(solo.panel().join("token.json")).unwrap();
    let author: String = serde_json::from_slice(&read).unwrap();
    let page = solo.address()["token"].as_str().unwrap().to_owned();
    let ledger = solo.app.git(&["config", "quorum.ledger"]);
    let [as_author, as_reader] = [&author, &page].map(|it| format!("Authorization: Bearer {it}"));
    let (host, dashboard) = ("Host: 127.0.0.1", format!("GET /{page}/"));
    let refs = format!("GET /git/{ledger}/info/refs?service=git-upload-pack");
    let push = format!("POST /git/{ledger}/git-receive-pack");
    let long = ["X-Many: x"; 200].join("\r\n");
    for (expected, request, headers) in [
        ("200", &dashboard, &[host][..]),
        // A browser at the other end of `ssh -L`.
        ("200", &dashboard, &["Host: localhost:9000"]),
        ("200", &refs, &[host, &as_author]),
        ("403", &"GET /".to_owned(), &[host, &as_author]),
        ("403", &format!("GET /{author}/"), &[host, &as_author]),
        ("403", &refs, &[host]),
        ("403", &refs, &[host, &as_reader]),
        ("403", &push, &[host, "Content-Length: 100"]),
        ("403", &dashboard, &["Host: rebound.example"]),
        (
            "403",
            &refs,
            &[host, &as_author, "Origin: http://site.example"],
        ),
        (
            "404",
            &format!("GET /git/{ledger}/../keys/a"),
            &[host, &as_author],
        ),
        (
            "404",
            &format!("GET /git/{ledger}/config"),
            &[host, &as_author],
        ),
        (
            "413",
            &push,
            &[host, &as_author, "Content-Length: 9999999999"],
        ),
        ("431", &dashboard, &[host, &long]),
    ] {
        assert_eq!(status(&solo, request, headers), expected, "{request}");
    }

    let lane = format!("HEAD:refs/quorum/{}/lane/a", &ledger[..16]);
    for (refspec, reason) in [
        (&*lane, "only the service"),
        ("HEAD:refs/heads/x", "only proposals"),
    ] {
        let mut push = solo.world.command("git", &solo.app.dir);
        let output = push
            .args(["push", "--no-verify", "-f", "quorum", refspec])
            .output()
            .unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(
            !output.status.success() && errors.contains(reason),
            "{errors}"
        );
    }
}

#[test]
fn slow_clients_are_dropped_and_stop_nobody_else() {
    let solo = Solo::new();
    let slow = Vec::from_iter((0..400).map(|_| {
        let mut stream = connect(&solo);
        stream.write_all(b"GET / HTTP/1.1\r\nHost: 127").unwrap();
        stream
    }));
    solo.app.git(&["ls-remote", "quorum"]);
    for mut stream in slow {
        let ended = stream.read_to_end(&mut Vec::new());
        assert!(!ended.is_err_and(|error| error.kind() == std::io::ErrorKind::WouldBlock));
    }
}

#[test]
#[cfg(target_os = "linux")]
fn it_listens_on_loopback_only_and_takes_a_large_push() {
    let solo = Solo::new();
    let port = format!(
        ":{:04X} 00000000:0000 0A",
        solo.address()["port"].as_u64().unwrap()
    );
    let sockets = std::fs::read_to_string("/proc/net/tcp").unwrap();
    let own = Vec::from_iter(sockets.lines().filter(|line| line.contains(&port)));
    assert!(
        own.len() == 1 && own[0].contains(&format!("0100007F{port}")),
        "{own:?}"
    );

    // Above a megabyte, Git sends a probe and then chunks.
    solo.write("code", "fine\n");
    let mut image = b"\x89PNG\r\n\x1a\n\0".to_vec();
    let noise = std::fs::File::open("/dev/urandom").unwrap();
    noise.take(3 << 20).read_to_end(&mut image).unwrap();
    std::fs::write(solo.app.dir.join("photo.png"), image).unwrap();
    solo.app.commit("code", "finer\n");
    solo.app.ok(&["propose", "--wait"]);
    assert!(solo.has("photo.png"));
}

#[test]
fn each_version_of_the_protocol_is_served_and_so_is_a_compressed_request() {
    let solo = Solo::new();
    for version in 0..=2 {
        let listed = solo.works(&format!(
            "git -c protocol.version={version} ls-remote quorum"
        ));
        assert!(listed.contains(&solo.main()), "{listed}");
    }
    // Git compresses a request of more than a kilobyte.
    let name = "long/".repeat(300);
    let trace = solo.works(&format!(
        "GIT_TRACE_CURL=1 git fetch quorum main:copy 'refs/{name}*:refs/none/*'"
    ));
    assert!(trace.contains("Content-Encoding: gzip"), "{trace}");
    assert_eq!(solo.app.git(&["rev-parse", "copy"]), solo.main());
}
