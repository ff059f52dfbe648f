//! `git-quorum-mcp` runs the commands of a member for a client of the Model Context Protocol.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Stdio};

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

fn start(seat: &Seat) -> Child {
    seat.world
        .command(env!("CARGO_BIN_EXE_git-quorum-mcp"), &seat.dir)
        .env("GIT_QUORUM_STATE", &seat.state)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap()
}

fn send(server: &mut Child, method: &str, params: Value) {
    let request = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
    writeln!(server.stdin.as_mut().unwrap(), "{request}").unwrap();
}

/// Returns the result in the next response.
fn receive(server: &mut Child) -> Value {
    let mut line = String::new();
    BufReader::new(server.stdout.as_mut().unwrap())
        .read_line(&mut line)
        .unwrap();
    serde_json::from_str::<Value>(&line).expect(&line)["result"].take()
}

fn request(server: &mut Child, method: &str, params: Value) -> Value {
    send(server, method, params);
    receive(server)
}

/// The parameters of a call in protocol version 2026-07-28.
fn call_of(tool: &str, arguments: Value, capabilities: Value) -> Value {
    let meta = json!({
        "io.modelcontextprotocol/protocolVersion": "2026-07-28",
        "io.modelcontextprotocol/clientCapabilities": capabilities,
    });
    json!({"name": tool, "arguments": arguments, "_meta": meta})
}

/// Calls a tool. Returns its text, as `Err` if the tool failed.
fn call(server: &mut Child, tool: &str, arguments: Value) -> Result<String, String> {
    let result = request(server, "tools/call", call_of(tool, arguments, json!({})));
    let text = result["content"][0]["text"].as_str().unwrap();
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
    let mut server = start(bob);

    let due = call(&mut server, "next", json!({"wait": true})).unwrap();
    assert!(due.contains("review \"one\" by alice"), "{due}");

    let message = "--approve $(true)";
    let review = json!({"id": id, "verdict": "reject", "message": message});
    call(&mut server, "review", review).unwrap();
    alice.sync();
    let shown = alice.ok(&["show", &id]).to_string();
    assert!(shown.contains(message), "{shown}");

    call(&mut server, "verify", json!({"ref": "main", "all": true})).unwrap();

    for (tool, arguments, reason) in [
        ("why", json!({"target": id}), "is not decided"),
        ("verify", json!({"genesis": id}), "no argument"),
        ("decide", json!({"topic": "", "choice": "a"}), "is missing"),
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

#[test]
fn an_empty_optional_argument_counts_as_absent() {
    let team = Team::new(&["alice", "bob"]);
    let id = team.seats[0].propose("one");
    team.seats[1].sync();
    let mut server = start(&team.seats[1]);

    let patch = call(&mut server, "diff", json!({"id": id})).unwrap();
    for empty in [json!(""), json!(null), json!([]), json!([""])] {
        let filled = json!({"id": id, "path": empty, "since": empty, "stat": empty, "page": empty});
        assert_eq!(call(&mut server, "diff", filled).unwrap(), patch);
    }
    assert!(server.wait().unwrap().success());
}

#[test]
fn the_pages_of_a_long_patch_have_every_line_once_and_the_verdict_comes_last() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let lines: Vec<_> = (0..5000).map(|number| format!("line {number}")).collect();
    alice.commit("long", &lines.join("\n"));
    let id = id(&alice.ok(&["propose", "-m", "long"]));
    bob.sync();
    let mut server = start(bob);
    let mut read = Vec::new();
    for page in 1..=4 {
        let text = call(&mut server, "diff", json!({"id": id, "page": page})).unwrap();
        assert_eq!(text.contains("judge it"), page == 4);
        assert_eq!(text.contains(&format!("page={}", page + 1)), page < 4);
        let added = text
            .lines()
            .filter_map(|line| line.strip_prefix("    | +line"));
        read.extend(added.map(|rest| format!("line{rest}")));
    }
    assert_eq!(read, lines);
    for (page, reason) in [(5, "last page is 4"), (0, "from 1")] {
        let refusal = call(&mut server, "diff", json!({"id": id, "page": page})).unwrap_err();
        assert!(refusal.contains(reason), "{refusal}");
    }
    assert!(server.wait().unwrap().success());
}

#[test]
fn only_a_protocol_version_with_the_extension_gets_tasks() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let tasks = json!({"extensions": {"io.modelcontextprotocol/tasks": {}}});
    let wait = json!({"wait": true, "timeout": 0});

    let mut old = start(&team.seats[0]);
    let client = json!({"name": "test", "version": "1"});
    let hello =
        json!({"protocolVersion": "2025-11-25", "capabilities": tasks, "clientInfo": client});
    let greeting = request(&mut old, "initialize", hello);
    assert_eq!(greeting["capabilities"], json!({"tools": {}}));
    let result = request(
        &mut old,
        "tools/call",
        json!({"name": "next", "arguments": wait}),
    );
    assert_eq!(result["isError"], false, "{result}");
    assert!(old.wait().unwrap().success());

    let mut new = start(&team.seats[0]);
    let result = request(&mut new, "tools/call", call_of("next", wait, tasks));
    assert!(result["taskId"].is_string(), "{result}");
    assert!(new.wait().unwrap().success());
}

#[test]
fn only_the_tool_that_runs_proposed_code_is_destructive() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let mut server = start(&team.seats[0]);
    let meta = call_of("", json!({}), json!({}))["_meta"].take();
    let listed = request(&mut server, "tools/list", json!({"_meta": meta}));
    assert_eq!(listed["tools"].as_array().unwrap().len(), 15);
    for tool in listed["tools"].as_array().unwrap() {
        for hint in ["destructiveHint", "openWorldHint"] {
            assert_eq!(tool["annotations"][hint], tool["name"] == "check", "{tool}");
        }
    }
    assert!(server.wait().unwrap().success());
}

#[test]
fn a_call_that_does_not_wait_ignores_its_timeout_and_a_closed_input_ends_a_wait() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let mut server = start(&team.seats[0]);
    call(
        &mut server,
        "next",
        json!({"wait": false, "timeout": 5, "since": "0"}),
    )
    .unwrap();

    let wait = json!({"wait": true, "timeout": 3600});
    send(&mut server, "tools/call", call_of("next", wait, json!({})));
    drop(server.stdin.take());
    let result = receive(&mut server).to_string();
    assert!(result.contains("the input was closed"), "{result}");
    assert!(server.wait().unwrap().success());
}

#[test]
fn the_review_tool_answers_an_objection_and_cannot_override() {
    let team = Team::with_options(
        &["alice", "bob", "carol"],
        &["--objections", "--override", "alice"],
    );
    let id = team.seats[0].propose("one");
    team.seats[2].ok(&["reject", &id, "-m", "It leaks."]);
    let mut server = start(&team.seats[1]);
    let mut approve = |name: &str, value: Value| {
        let review =
            json!({"id": id, "verdict": "approve", "message": "It does not.", name: value});
        call(&mut server, "review", review)
    };
    assert!(
        approve("anyway", json!(false))
            .unwrap_err()
            .contains("It leaks.")
    );
    assert!(
        approve("override", json!(true))
            .unwrap_err()
            .contains("no argument")
    );
    assert!(
        approve("anyway", json!(true))
            .unwrap()
            .contains("carol objects")
    );
    assert!(
        !approve("overrule", json!(["carol"]))
            .unwrap()
            .contains("carol objects")
    );
    assert!(server.wait().unwrap().success());
}

#[test]
fn an_author_replies_to_a_remark_and_its_writer_marks_it_as_done() {
    let team = Team::with_options(&["alice", "bob"], &["--format=5"]);
    let alice = &team.seats[0];
    let bob = &team.seats[1];
    let id = alice.propose("one");
    bob.ok(&["comment", &id, "--remark=one:1: Why?"]);
    alice.sync();
    let thread = || alice.ok(&["show", &id])["threads"][0].take();
    let remark = thread()["id"].as_str().unwrap().to_owned();

    let mut author = start(alice);
    let without_id = json!({"id": id, "reply": ["It is needed."]});
    let refusal = call(&mut author, "comment", without_id).unwrap_err();
    assert!(refusal.contains("ID: text"), "{refusal}");
    let reply = json!({"id": id, "reply": [format!("{remark}:--local")]});
    call(&mut author, "comment", reply).unwrap();
    assert!(thread().to_string().contains("\"--local\""), "{}", thread());

    let mut reviewer = start(bob);
    let done = json!({"id": id, "done": [remark]});
    call(&mut reviewer, "comment", done).unwrap();
    alice.sync();
    assert_eq!(thread()["is_done"], true, "{}", thread());
    assert!(author.wait().unwrap().success() && reviewer.wait().unwrap().success());
}
