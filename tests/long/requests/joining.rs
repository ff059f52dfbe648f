//! Machines join a panel, and the owner admits, replaces and removes them.

use std::fs;

use git_quorum_forge::CheckState;
use serde_json::{Value, json};
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::solo::Solo;
use testutils::fixtures::solo::moves::Server;
use testutils::fixtures::solo::terminal::converse;
use testutils::world::Seat;

/// A further machine, with an account of the same name.
struct Joiner {
    server: Server,
    ticket: String,
}

impl Joiner {
    fn new(hosted: &Hosted, name: &str) -> Self {
        let user = hosted.host.user(name);
        hosted.project.add_collaborator(&user, "write");
        fs::write(
            hosted.solo.world.path(&format!("{name}.token")),
            &user.token,
        )
        .unwrap();
        let server = Server::new(&hosted.solo, name);
        let line = join_line(&ledger_of(hosted), name, name);
        let first = run(&server.clone, &line)["machine"].take();
        assert_eq!(first["state"], "waiting");
        let ticket = first["ticket"].as_str().unwrap().to_owned();
        let joiner = Self { server, ticket };
        joiner.add_settings("[mirror]", "poll_interval = 1\npush_interval = 1");
        joiner.add_settings("[pull_requests]", "poll_interval = 1");
        assert_eq!(run(&joiner.server.clone, &line)["machine"], first);
        joiner
    }

    fn add_settings(&self, header: &str, lines: &str) {
        let file = self.server.panel.join("panel.toml");
        let text = fs::read_to_string(&file).unwrap();
        fs::write(file, text.replace(header, &format!("{header}\n{lines}"))).unwrap();
    }

    fn wait_for_event(&self, hosted: &Hosted, text: &str) {
        let file = self.server.panel.join("events.jsonl");
        hosted
            .solo
            .wait(|| fs::read_to_string(&file).is_ok_and(|it| it.contains(text)));
    }
}

fn ledger_of(hosted: &Hosted) -> String {
    hosted.solo.app.git(&["config", "quorum.ledger"])
}

fn join_line(ledger: &str, name: &str, account: &str) -> String {
    let confinement = if testutils::needs::has_landlock() {
        ""
    } else {
        "--unconfined"
    };
    format!(
        "start --port=0 {confinement} --join={ledger} --reviewer=r=../review.sh --machine={name} \
         --token-file=../{account}.token"
    )
}

#[track_caller]
fn run(clone: &Seat, line: &str) -> Value {
    clone.ok(&Vec::from_iter(line.split_whitespace()))
}

#[track_caller]
fn refuses(clone: &Seat, line: &str, why: &str) {
    let output = clone.run(&Vec::from_iter(line.split_whitespace()));
    assert!(
        output.code != 0 && output.err.contains(why),
        "{line}: {output:?}"
    );
}

#[test]
fn a_panel_grows_to_four_machines_outlives_the_first_and_goes_back_to_one() {
    let hosted = Hosted::new(&["--expect=build", "--check=true"]);
    let solo = &hosted.solo;
    let ledger = ledger_of(&hosted);
    let (number, _) = hosted.cleared("before", "before");
    hosted.project.merge(&hosted.ann, number, "squash");
    let [m2, m3, m4] = ["m2", "m3", "m4"].map(|name| Joiner::new(&hosted, name));
    let (number, _) = hosted.cleared("meanwhile", "meanwhile");
    hosted.project.merge(&hosted.ann, number, "squash");

    let admit = format!(
        "machines admit {} {} {} --drop-tests",
        m2.ticket, m3.ticket, m4.ticket
    );
    solo.app.git(&["switch", "-q", "-c", "early"]);
    solo.app.commit("early", "bug\n");
    let early = run(&solo.app, "propose --title=Early")["id"].take();
    refuses(&solo.app, &admit, "other machines cannot read it");
    solo.app.ok(&["withdraw", early.as_str().unwrap()]);
    solo.app.git(&["switch", "-q", "main"]);
    refuses(&solo.app, &admit, "keeps one reviewer");
    refuses(
        &solo.app,
        &format!("{admit} --reviewer=a"),
        "Only the owner",
    );
    let admit = format!("{admit} --reviewer=a --owner-key={}", solo.owner_key);
    let team = run(&solo.app, &admit);
    assert_eq!(team["machines"], json!(["a", "m2", "m3", "m4"]));
    assert_eq!(run(&solo.app, &admit)["changes"], json!([]));
    for joiner in [&m2, &m3, &m4] {
        joiner.wait_for_event(&hosted, "\"started\"");
    }

    // No `start` changes what the team has, and none needs the owner's key.
    let charter = hosted.charter();
    assert_eq!(solo.start(&[])["reviewers"], json!(["a"]));
    fs::rename(&solo.owner_key, solo.world.path("moved-key")).unwrap();
    run(&solo.app, "stop");
    assert_eq!(run(&solo.app, "start")["machine"]["state"], "admitted");
    assert_eq!(hosted.charter(), charter);
    let second = &m2.server.clone;
    assert_eq!(
        run(second, "start")["pull_requests"]["expected"],
        json!(["build"])
    );
    refuses(second, "start --auto-merge=*", "the whole team");
    refuses(second, "start --reviewer=m2=true", "Only a person");
    refuses(
        second,
        "start --token-file=../m3.token",
        "not of the account",
    );
    m2.add_settings("[pull_requests]", "ignore = ['build']");
    let as_operator = format!(
        "start --owner-key={}/operator/key",
        m2.server.panel.display()
    );
    refuses(second, &as_operator, "Undo this edit");
    let id = run(&solo.app, "charter show")["id"].take();
    solo.app.ok(&[
        "comment",
        id.as_str().unwrap(),
        "-m",
        "team settings: 9\nx = 1",
    ]);
    assert_eq!(run(&solo.app, "machines settings")["settings_version"], 1);
    refuses(second, "propose --title=Local", "only runs a panel");
    solo.app.git(&["switch", "-q", "-c", "local"]);
    solo.app.commit("local", "bug\n");
    let (_, notes) = solo.app.noted(&["propose", "--title=Local"]);
    assert!(notes.contains("published on the forge"), "{notes}");

    solo.kill();
    let laptop = Server::new(solo, "laptop").clone;
    refuses(
        &laptop,
        &join_line(&"1".repeat(64), "m5", "m2"),
        "has ledger 1111",
    );
    refuses(&laptop, &join_line(&ledger, "b", "m2"), "name b is taken");
    refuses(&laptop, &join_line(&ledger, "m5", "m2"), "forge-m2 uses it");
    run(
        &laptop,
        &format!("join --genesis={ledger} --as=owner --key=../moved-key"),
    );
    refuses(&laptop, "start", "run on other machines");
    let as_owner = |line: &str| {
        run(
            &laptop,
            &format!("machines {line} --owner-key=../moved-key"),
        )
    };
    refuses(&laptop, "machines remove a", "would make 3 machines");
    let m5 = Joiner::new(&hosted, "m5");
    let team = as_owner(&format!("admit {} --replace=a", m5.ticket));
    assert_eq!(team["machines"], json!(["m2", "m3", "m4", "m5"]));
    hosted
        .project
        .commit(&hosted.ann, "develop", "next", "fine\n");
    as_owner("settings --maintainer=bob --protect=develop --token-file=../token");
    let head = hosted
        .project
        .commit(&hosted.bob, "early", "early", "fine\n");
    hosted
        .project
        .open(&hosted.bob, "early", "develop", "Early");
    hosted.wait_for_words(&head, "update this branch from develop");
    let line = "machines settings --maintainer=m3 --token-file=../token";
    refuses(&laptop, line, "m3 cannot be both");

    let (number, head) = hosted.request("blocked", "blocked", "bug\n");
    hosted.wait_for_words(&head, "objections of m2, m3, m4 and m5");
    let team = as_owner("remove m2 m3 m4");
    assert_eq!(team["machines"], json!(["m5"]));
    let warning = format!("ENDS the objection of m3 to #{number},");
    assert!(team["changes"].to_string().contains(&warning), "{team}");
    m3.wait_for_event(&hosted, "has removed this machine");
    assert_eq!(run(&m3.server.clone, "stop --remove")["edited"], json!([]));
    let before = hosted.project.tip("main");
    hosted.cleared("after", "after");
    // No panel runs with an invalid value, and the correction must still arrive.
    let id = run(&laptop, "charter show")["id"].take();
    let valid = team["settings"].as_str().unwrap();
    let lenient = valid.replace("require_run = true", "");
    let invalid = format!("team settings: 20\nreviews_per_day = 'many'\n{lenient}");
    laptop.ok(&["comment", id.as_str().unwrap(), "-m", &invalid]);
    m5.wait_for_event(&hosted, "cannot run with the team's settings");
    let team = as_owner("settings --auto-merge=* --reviews-per-day=300 --require-run");
    assert!(
        team["settings"].to_string().contains("require_run = true"),
        "{team}"
    );
    solo.wait(|| hosted.project.tip("main") != before);
    let auditor = Server::new(solo, "auditor").clone;
    solo.wait(|| auditor.run(&["verify", "--genesis", &ledger]).code == 0);

    let ordinary = run(&m5.server.clone, "start --again --owner-key=../moved-key");
    assert_eq!(ordinary["further_branches"], json!(["develop"]));
    assert_eq!(ordinary["machine"], Value::Null);
    assert_eq!(ordinary["pull_requests"]["maintainers"], json!(["bob"]));
}

/// Only a person at a terminal may replace a lost key. The new one takes the place of the old file,
/// without its passphrase.
fn start_again_with_new_key(solo: &Solo) {
    fs::remove_file(&solo.owner_key).unwrap();
    let answers = [
        ("name, app: ", "app"),
        ("New passphrase: ", "sesame"),
        ("The same again: ", "sesame"),
    ];
    let line = format!(
        "env GIT_QUORUM_STATE={} git quorum start --again",
        solo.app.state.display()
    );
    let shown = converse(solo, &line, &answers);
    fs::copy(solo.panel().join("owner/key"), &solo.owner_key).expect(&shown);
    let decrypted = solo.sh(&format!(
        "ssh-keygen -p -P sesame -N '' -f {}",
        solo.owner_key
    ));
    assert_eq!(decrypted.code, 0, "{decrypted:?}");
}

#[test]
#[cfg_attr(not(all(has_script, has_openssh)), ignore = "needs script and OpenSSH")]
fn a_team_that_loses_two_machines_and_the_owners_key_grows_to_four_again_with_its_rejections() {
    let hosted = Hosted::new(&[]);
    let solo = &hosted.solo;
    let admit = |tickets: [&str; 3]| {
        let line = format!(
            "machines admit {} --reviewer=a --owner-key={}",
            tickets.join(" "),
            solo.owner_key
        );
        run(&solo.app, &line)["machines"].take()
    };
    let (number, head) = hosted.cleared("vetoed", "file");
    solo.app.sync();
    hosted.as_owner(&["reject", &format!("#{number}"), "-m", "Never."]);
    let [m2, m3, m4] = ["m2", "m3", "m4"].map(|name| Joiner::new(&hosted, name));
    admit([&m2.ticket, &m3.ticket, &m4.ticket]);
    for lost in [m3, m4] {
        run(&lost.server.clone, "stop");
    }
    m2.wait_for_event(&hosted, "\"started\"");
    run(&m2.server.clone, "stop");
    start_again_with_new_key(solo);
    hosted.wait_for_words(&head, "rejected it in the earlier ledger");

    let url = solo.app.git(&["remote", "get-url", "origin"]);
    let survivor = m2.server.clone.at(solo.world.seat("m2-again", &url).dir);
    let join = join_line(&ledger_of(&hosted), "m2", "m2");
    refuses(&survivor, &join, "stop --remove");
    let operator = m2.server.panel.join("operator/key");
    run(
        &m2.server.clone,
        &format!("stop --remove --owner-key={}", operator.display()),
    );
    let ticket = run(&survivor, &join)["machine"]["ticket"].take();
    let [m5, m6] = ["m5", "m6"].map(|name| Joiner::new(&hosted, name));
    let machines = admit([ticket.as_str().unwrap(), &m5.ticket, &m6.ticket]);
    assert_eq!(machines, json!(["a", "m2", "m5", "m6"]));
    let pushed = hosted
        .project
        .commit(&hosted.bob, "vetoed", "file", "other\n");
    // The first machine has this account, so its pass must not count as CI.
    hosted
        .project
        .post_status(&hosted.ann, &pushed, "by-machine", "success");
    hosted.ci(&pushed, "success");
    hosted.wait_for_words(&pushed, "rejected it in the earlier ledger");
    solo.app.sync();
    hosted.as_owner(&["approve", &format!("#{number}"), "-m", "Now."]);
    hosted.wait_for_status(&pushed, CheckState::Success);
    solo.app.sync();
    let shown = solo.app.run(&["show", &format!("#{number}")]).out;
    assert!(shown.contains("CI passed: build"), "{shown}");
    assert!(!shown.contains("by-machine"), "{shown}");
}
