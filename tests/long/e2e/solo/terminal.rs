//! The long stories that go with `tests/program/e2e/solo/terminal.rs`.

use std::fs;

use testutils::fixtures::solo::terminal::{converse, install_codex};
use testutils::fixtures::solo::{REVIEWER, Solo};

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn without_options_it_finds_programs_asks_once_and_keeps_the_key_encrypted() {
    let solo = Solo::unstarted();
    solo.app.commit("Makefile", ".PHONY: test\ntest:\n\ttrue\n");
    install_codex(&solo, REVIEWER);

    let declined = converse(&solo, "git quorum start --port 0", &[("[y/N] ", "")]);
    assert!(declined.contains("The tests are: make test"), "{declined}");
    assert!(!solo.home().join("panels").exists(), "{declined}");

    let new = |text| [("New passphrase: ", text), ("The same again: ", text)];
    let answers = [&[("[y/N] ", "y")], &new("sesame")[..]].concat();
    let shown = converse(&solo, "git quorum start --port 0", &answers);
    assert!(
        shown.contains("the tests pass and codex approves"),
        "{shown}"
    );
    assert!(shown.contains("only copy of the ledger"), "{shown}");
    assert!(solo.panel().join("homes/codex/login").exists());
    let key = solo.panel().join("owner/key").display().to_string();
    solo.app
        .no(1, "PASSPHRASE", &["stop", "--remove", "--owner-key", &key]);

    let add = "git quorum start --reviewer a=../review.sh";
    let yes = ("[y/N] ", "y");
    let guess = ("owner's key: ", "guess");
    let wrong = converse(&solo, add, &[yes, guess, guess, guess]);
    assert!(
        !wrong.contains("A change lands") && !wrong.contains("GIT_QUORUM"),
        "{wrong}"
    );
    let right = converse(&solo, add, &[yes, guess, ("owner's key: ", "sesame")]);
    assert!(right.contains("+ reviewers.a.key"), "{right}");
    assert!(right.contains("a and codex approve"), "{right}");

    // The mirror fails, and her shell has other variables. She need not sign them.
    let away = solo.forge.with_extension("away");
    fs::rename(&solo.forge, &away).unwrap();
    solo.lands("before");
    solo.wait(|| solo.app.ok(&["start"])["tried"]["mirror"]["push"] != "possible");
    let kept = converse(
        &solo,
        "env JAVA_HOME=/jdk git quorum start",
        &[("[y/N] ", "n")],
    );
    assert!(kept.contains("a and codex approve"), "{kept}");
    fs::rename(&away, &solo.forge).unwrap();

    // She has forgotten the passphrase.
    let answers = [&[("name, app: ", "app")], &new("other")[..]].concat();
    let again = converse(&solo, "git quorum start --again", &answers);
    assert!(again.contains("a and codex approve"), "{again}");
    solo.lands("one");

    converse(&solo, "git quorum stop --remove", &[("name, app: ", "y")]);
    assert_eq!(solo.app.git(&["remote"]), "origin\nquorum");
    converse(&solo, "git quorum stop --remove", &[("name, app: ", "app")]);
    assert_eq!(solo.app.git(&["remote"]), "origin");
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn an_api_key_that_is_set_replaces_the_login_and_is_neither_shown_nor_signed() {
    let solo = Solo::unstarted();
    install_codex(&solo, REVIEWER);
    let codex = solo.world.path("bin/codex");
    let with_key = "[ -e \"$HOME/login\" ] || [ \"$CODEX_API_KEY\" = made-up-key ]";
    let text = fs::read_to_string(&codex).unwrap();
    fs::write(&codex, text.replace("[ -e \"$HOME/login\" ]", with_key)).unwrap();

    // The tests must not find the key.
    let check = format!("! grep -rqs made-up-[k]ey {}", solo.home().display());
    let start = "env OPENAI_API_KEY=made-up-key git quorum start --port 0 --reviewer codex";
    let answers = [
        ("in place of a login? [y/N] ", "y"),
        ("New passphrase: ", "sesame"),
        ("The same again: ", "sesame"),
    ];
    let shown = converse(&solo, &format!("{start} --check '{check}'"), &answers);
    assert!(
        shown.contains("codex approves") && !shown.contains("made-up-key"),
        "{shown}"
    );
    solo.lands("one");
    assert_eq!(
        solo.sh(&format!("grep -r made-up-key {}", solo.panel().display()))
            .out,
        ""
    );
    let login = solo.panel().join("homes/codex/login");
    assert!(!login.exists());

    // Without the variable, the same command goes back to a login.
    let answers = [("[y/N] ", "y"), ("owner's key: ", "sesame")];
    let shown = converse(&solo, "git quorum start --login codex", &answers);
    assert!(login.exists(), "{shown}");
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn another_preset_gets_its_own_api_key_and_not_that_of_the_last_one() {
    let solo = Solo::unstarted();
    install_codex(&solo, REVIEWER);
    let llm = format!("[ \"$OPENAI_API_KEY$CODEX_API_KEY\" = second ] || exit 77\n{REVIEWER}");
    solo.world.script("bin/llm", &llm);
    let codex = solo.world.path("bin/codex");
    let text = fs::read_to_string(&codex).unwrap();
    fs::write(&codex, text.replace("[ -e \"$HOME/login\" ]", "true")).unwrap();
    let start = "env CODEX_API_KEY=first OPENAI_API_KEY='second ' OPENAI_BASE_URL=x \
                 AZURE_OPENAI_API_KEY=x git quorum start --reviewer";
    let key = ("in place of a login? [y/N] ", "y");
    let answers = [
        key,
        ("New passphrase: ", "sesame"),
        ("The same again: ", "sesame"),
    ];
    let shown = converse(
        &solo,
        &format!("{start} r=codex:m --port 0 --check true"),
        &answers,
    );
    assert!(!shown.contains("\\n"), "{shown}");
    assert!(shown.contains("not get your AZURE_OPENAI_"), "{shown}");
    let answers = [key, ("[y/N] ", "y"), ("owner's key: ", "sesame")];
    let shown = converse(&solo, &format!("{start} r=llm:m"), &answers);
    assert!(
        shown.contains("r does not get your OPENAI_BASE_URL"),
        "{shown}"
    );
    solo.lands("one");
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn an_endpoint_needs_no_login_and_loses_the_api_key_of_the_last_model() {
    let solo = Solo::unstarted();
    let llm = format!(
        "case \"$OPENAI_API_KEY $*\" in\n\
         'made-up-key prompt '* | ' openai endpoint '*' --model m http://127.0.0.1/v1') ;;\n\
         *) exit 77\n\
         esac\n{REVIEWER}"
    );
    fs::create_dir(solo.world.path("bin")).unwrap();
    solo.world.script("bin/llm", &llm);
    let start = "env OPENAI_API_KEY=made-up-key git quorum start --reviewer";
    let answers = [
        ("in place of a login? [y/N] ", "y"),
        ("New passphrase: ", "sesame"),
        ("The same again: ", "sesame"),
    ];
    let first = format!("{start} r=llm:m --port 0 --check true");
    converse(&solo, &first, &answers);

    let answers = [("[y/N] ", "y"), ("owner's key: ", "sesame")];
    let second = format!("{start} r=llm:m@http://127.0.0.1/v1");
    let shown = converse(&solo, &second, &answers);
    assert!(shown.contains("r approves"), "{shown}");
    assert!(!shown.to_lowercase().contains("login"), "{shown}");
    solo.lands("one");
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn her_hooks_can_ask_her_a_question() {
    let solo = super::habits::started_after("true");
    solo.write("one", "fine\n");
    solo.app.commit("two", "fine\n");
    for hook in ["pre-push", "post-checkout"] {
        let asks = format!("printf '{hook}? '; read answer </dev/tty; test $answer = y");
        solo.world.script(format!("app/.git/hooks/{hook}"), &asks);
    }
    let answers = [("pre-push? ", "y"), ("post-checkout? ", "y")];
    let shown = converse(&solo, "git quorum propose --wait", &answers);
    assert!(shown.contains("landed as"), "{shown}");
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn the_token_of_a_subscription_is_offered_before_a_key_and_keeps_its_name() {
    let solo = Solo::unstarted();
    install_codex(&solo, REVIEWER);
    let lengths = "echo got ${#CLAUDE_CODE_OAUTH_TOKEN} and ${#ANTHROPIC_API_KEY} >&2; exit 1";
    solo.world.script("bin/claude", lengths);
    let start = "env CLAUDE_CODE_OAUTH_TOKEN=made-up ANTHROPIC_API_KEY=other \
                 git quorum start --port 0 --check true --reviewer claude || true";
    let answers = [
        ("OAUTH_TOKEN, in place of a login? [y/N] ", "y"),
        ("New passphrase: ", "sesame"),
        ("The same again: ", "sesame"),
    ];
    let shown = converse(&solo, start, &answers);
    assert!(shown.contains("got 7 and 0"), "{shown}");
}
