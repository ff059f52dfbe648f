//! What reviewers get of the owner's shell, and what the owner sees of their errors.

use std::fs;
use std::os::unix::fs::symlink;

use testutils::fixtures::solo::{PANEL, REVIEWER, Solo};

/// Plays mise. Its defaults are in its user's settings. As a shim, it obeys a project, and has no
/// version in another home.
const MISE: &str = r#"
[ "$1" != bin-paths ] || exec cat "${MISE_CONFIG_DIR:-$HOME/.config/mise}/paths"
echo "mise: no version is set for ${0##*/}" >&2
exit 1
"#;

/// Plays asdf, which prefers a variable to the files of a project and of the home.
const ASDF_SHIM: &str = r#"exec "$ASDF_DATA_DIR/installs/$ASDF_NODEJS_VERSION/node" "$@""#;

/// Plays Node for scripts that are written for the shell. No file of the project may configure it.
const NODE: &str = r#"[ ! -e mise.toml ] && [ ! -e .tool-versions ] && exec sh "$@""#;

/// Writes a program whose first line looks for `node` on `PATH`, as one from npm does.
fn write_node_program(solo: &Solo, path: &str, text: &str) {
    solo.world.script(path, "");
    let program = format!("#!/usr/bin/env node\n{text}");
    fs::write(solo.world.path(path), program).unwrap();
}

#[test]
fn a_reviewer_behind_mise_logs_in_and_reviews_a_project_with_other_versions() {
    let mut solo = Solo::unstarted();
    let data = "home/.local/share/mise";
    let tools = format!("{data}/installs/node/bin");
    let shims = format!("{data}/shims");
    solo.install(&tools, "node", NODE);
    solo.install(data, "mise", MISE);
    let login = r#"[ "$1" != auth ] || exec touch "$HOME/login"; test -e "$HOME/login" || exit 1"#;
    write_node_program(
        &solo,
        &format!("{tools}/judge"),
        &[login, REVIEWER].concat(),
    );
    fs::create_dir(solo.world.path(&shims)).unwrap();
    for name in ["node", "judge"] {
        symlink("../mise", solo.world.path(&shims).join(name)).unwrap();
    }
    solo.search_first(&shims);
    let settings = solo.world.path("mise-settings");
    fs::create_dir(&settings).unwrap();
    let paths = solo.world.path(&tools).display().to_string();
    fs::write(settings.join("paths"), paths).unwrap();
    let shell = solo.app.with("MISE_CONFIG_DIR", settings.to_str().unwrap());
    solo.app.commit("mise.toml", "[tools]\nnode = '4'\n");

    let failed = shell.run(&solo.start_args(&["--reviewer=a=judge"]));
    assert_ne!(failed.code, 0, "{failed:?}");
    let file = solo.panel().join("panel.toml");
    let with_login = "[reviewers.a]\nlogin_args = ['auth']\n";
    let text = fs::read_to_string(&file).unwrap();
    fs::write(file, text.replace("[reviewers.a]\n", with_login)).unwrap();
    shell.ok(&solo.start_args(&["--login=a"]));

    // A service that another shell has started still knows her settings.
    solo.app.ok(&["stop"]);
    solo.app.with("MISE_CONFIG_DIR", "/nowhere").ok(&["start"]);
    solo.lands("one");
}

#[test]
fn a_reviewer_behind_asdf_gets_her_default_version_also_without_confinement() {
    let mut solo = Solo::unstarted();
    solo.install("home/.asdf/installs/22", "node", NODE);
    solo.install("home/.asdf/shims", "node", ASDF_SHIM);
    fs::write(solo.world.path("home/.tool-versions"), "nodejs 22\n").unwrap();
    write_node_program(&solo, "judge", REVIEWER);
    solo.app.commit(".tool-versions", "nodejs 4\n");
    solo.start(&["--reviewer=a=../judge", "--unconfined"]);
    solo.lands("one");
}

#[test]
fn only_reviewers_get_the_password_of_a_proxy_and_only_one_private_file_keeps_it() {
    let solo = Solo::unstarted();
    let online = r#"
        [ "$HTTPS_PROXY" = "http://ann:open-$(echo sesame)-42@proxy.invalid" ] || exit 1
        [ "$(cat "$CURL_CA_BUNDLE")" = certificate ] || exit 1
        echo "through $HTTPS_PROXY, or ${HTTPS_PROXY#*ann}" >&2"#;
    let telling = REVIEWER.replace("Read it.", r#"'"${HTTPS_PROXY#*ann}"'"#);
    solo.world.script("online", &[online, &telling].concat());
    let bundle = solo.world.path("openssl@3.pem");
    fs::write(&bundle, "certificate").unwrap();
    let office = solo
        .app
        .with("HTTPS_PROXY", "http://ann:open-sesame-42@proxy.invalid")
        .with("CURL_CA_BUNDLE", bundle.to_str().unwrap());
    let check = "--check=test $HTTPS_PROXY = http://proxy.invalid";
    let started = office.ok(&solo.start_args(&["--reviewer=a=../online", check]));
    solo.app.ok(&["stop"]);
    solo.app.ok(&["start"]);
    solo.lands("one");

    let ledger = solo.works("git log --all --patch; git quorum log --json");
    assert!(ledger.contains(":***@proxy.invalid"), "{ledger}");
    assert!(!format!("{started}{ledger}").contains("sesame-42"));
    let files = solo.works(&format!("grep -rl sesame-42 {}", solo.home().display()));
    assert_eq!(
        Some(files.trim()),
        solo.panel().join("proxy-logins").to_str()
    );
}

#[test]
fn an_unknown_error_is_shown_in_the_words_of_the_program_and_stays_out_of_the_ledger() {
    let solo = Solo::unstarted();
    solo.start(&PANEL[..1]);
    let failure = r#"
        echo 'Loaded cached credentials.' >&2
        printf '{"fault":"Tier \033[31mretired for sk-Abcdefghij0123456789"}'; exit 1"#;
    fs::write(solo.panel().join("homes/a/before"), failure).unwrap();
    solo.write("one", "fine\n");
    let message = r#"Loaded cached credentials. {"fault":"Tier retired for ***"}"#;
    solo.wait(|| {
        let waited = solo.app.run(&["propose", "--wait", "--timeout=1"]);
        (waited.out + &waited.err).contains(message)
    });
    solo.wait(|| solo.app.run(&["status"]).out.contains(message));
    assert!(!solo.works("git quorum log --json").contains("retired"));
}

#[test]
fn the_trial_shows_an_unknown_error_and_names_the_key_that_replaces_a_login() {
    let mut solo = Solo::unstarted();
    solo.install("programs", "gemini", "echo 'Tier retired' >&2; exit 1");
    solo.install("programs", "polite", "echo 'Please sign in'");
    let reviewers = ["--reviewer=gemini", "--reviewer=b=polite"];
    let run = solo.app.run(&solo.start_args(&reviewers));
    let shown = run.out + &run.err;
    for part in ["Tier retired", "set GEMINI_API_KEY", "Please sign in"] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
}
