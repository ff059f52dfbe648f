//! Real Git against a server on loopback that accepts only the token that it has issued last.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::sync::Mutex;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use git_quorum_repository::repo::testing::Sandbox;
use serde_json::json;

use super::*;
use crate::service::forge::{ForgeRemote, MirrorCondition, MirrorSettings};

#[derive(Default)]
struct Forge {
    issued: usize,
    /// The login that Git must send. `None` once it has expired.
    valid: Option<String>,
    is_uninstalled: bool,
}

impl Forge {
    fn answer(&mut self, head: &str) -> (u16, String) {
        if head.contains("/access_tokens ") {
            self.issued += 1;
            let token = format!("issued-{}", self.issued);
            self.valid = Some(BASE64_STANDARD.encode(format!("x-access-token:{token}")));
            let body = json!({ "token": token, "expires_at": "2999-01-01T00:00:00Z" });
            (201, body.to_string())
        } else if head.contains("/installation ") {
            let status = if self.is_uninstalled { 404 } else { 200 };
            (status, json!({ "id": 1, "app_slug": "panel" }).to_string())
        } else if self.valid.as_ref().is_some_and(|it| head.contains(it)) {
            // In Git's dumb protocol, this is a repository without refs.
            (200, String::new())
        } else {
            (401, String::new())
        }
    }
}

/// Serves until a client connects without a request.
fn serve(listener: &TcpListener, forge: &Mutex<Forge>) {
    for mut stream in listener.incoming().flatten() {
        let lines = BufReader::new(&stream).lines().map_while(|it| it.ok());
        let head = String::from_iter(lines.take_while(|it| !it.is_empty()));
        if head.is_empty() {
            return;
        }
        let (status, body) = forge.lock().unwrap().answer(&head);
        let response = format!(
            "HTTP/1.1 {status} X\r\nconnection: close\r\nwww-authenticate: Basic realm=\"x\"\r\n\
             content-length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(response.as_bytes()).unwrap();
        // An unread body would reset the connection. The client may have hung up already.
        let _ = std::io::copy(&mut stream, &mut std::io::sink());
    }
}

#[test]
#[ignore = "takes long"]
fn git_gets_a_new_token_when_the_old_one_has_expired_or_the_file_has_changed() {
    let sandbox = Sandbox::new();
    let file = sandbox.path().join("token");
    let options = ["-q", "-trsa", "-b2048", "-mPKCS8", "-N", "", "-f"];
    Command::new("ssh-keygen")
        .args(options)
        .arg(&file)
        .status()
        .unwrap();
    let key = Identity::read_secret(&file).unwrap();
    let write = |text: &str| std::fs::write(&file, text).unwrap();
    write("revoked");

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let socket = listener.local_addr().unwrap();
    let forge = Arc::new(Mutex::default());
    let shared = forge.clone();
    let server = std::thread::spawn(move || serve(&listener, &shared));
    let url = format!("http://{socket}/ann/app.git");
    let table = json!({ "member": "a", "key": "key", "url": url, "token_file": file });
    let settings: MirrorSettings = serde_json::from_value(table).unwrap();
    let clone = sandbox.bare("clone");
    clone.set_config("http.proxy", "").unwrap();
    let remote = ForgeRemote::new(&clone, &settings).unwrap();
    let list = || remote.list_matching(&["refs/heads/main"]);

    assert!(list().is_err());
    write(&Identity::text_of_app(7, &key));
    for expected in [1, 2] {
        list().unwrap();
        list().unwrap();
        assert_eq!(forge.lock().unwrap().issued, expected);
        forge.lock().unwrap().valid = None;
    }
    forge.lock().unwrap().is_uninstalled = true;
    for (text, words) in [
        (Identity::text_of_app(7, &key), "App 7 is not installed"),
        (Identity::text_of_app(8, &key), "App 8 is not installed"),
        (Identity::text_of_app(8, ""), "not a private RSA key"),
    ] {
        write(&text);
        let refusal = list().unwrap_err();
        assert!(matches!(refusal, MirrorCondition::Denied { .. }));
        assert!(refusal.words().unwrap().contains(words), "{refusal:?}");
    }
    TcpStream::connect(socket).unwrap();
    server.join().unwrap();
}
