//! `git-quorum-mcp` runs the commands of a member for a client of the Model Context Protocol.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Stdio};

use serde_json::{Value, json};

use crate::world::Team;

/// Calls a tool. Returns its text, as `Err` if the tool failed.
fn call(server: &mut Child, tool: &str, arguments: Value) -> Result<String, String> {
    let meta = json!({
        "io.modelcontextprotocol/protocolVersion": "2026-07-28",
        "io.modelcontextprotocol/clientCapabilities": {},
    });
    let params = json!({"name": tool, "arguments": arguments, "_meta": meta});
    let request = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
    writeln!(server.stdin.as_mut().unwrap(), "{request}").unwrap();
    let mut line = String::new();
    BufReader::new(server.stdout.as_mut().unwrap())
        .read_line(&mut line)
        .unwrap();
    let response: Value = serde_json::from_str(&line).unwrap();
    let result = &response["result"];
    let text = result["content"][0]["text"].as_str().expect(&line);
    if result["isError"] == true {
        Err(text.into())
    } else {
        Ok(text.into())
    }
}

#[test]
fn a_member_reviews_through_tools_and_no_value_becomes_an_option() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let id = alice.propose("one");
    let mut server = team
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum-mcp"), &bob.dir)
        .env("GIT_QUORUM_STATE", &bob.state)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();

    let due = call(&mut server, "next", json!({"wait": true})).unwrap();
    assert!(due.contains("review \"one\" by alice"), "{due}");

    let message = "--approve $(true)";
    let review = json!({"id": id, "verdict": "reject", "message": message});
    call(&mut server, "review", review).unwrap();
    alice.sync();
    let shown = alice.ok(&["show", &id]).to_string();
    assert!(shown.contains(message), "{shown}");

    for (tool, arguments, reason) in [
        ("show", json!({"id": "--help"}), "hyphen"),
        ("show", json!({"id": "0123456789"}), "exit status: 3"),
        ("review", json!({"id": id, "verdict": "help"}), "one of"),
        ("review", json!({"id": id, "run": "true"}), "no argument"),
    ] {
        let refusal = call(&mut server, tool, arguments).unwrap_err();
        assert!(refusal.contains(reason), "{refusal}");
    }
    // Waiting closes the input, which ends the server.
    assert!(server.wait().unwrap().success());
}
