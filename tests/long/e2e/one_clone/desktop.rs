//! Her turns reach a real notification service, on a session bus of its own.

use std::fs;
use std::process::{Child, Stdio};

use testutils::fixtures::team::soon;
use testutils::world::Seat;

use super::{OneClone, offer};

/// Starts a display and dunst, and ends both when its input does. dunst prints each notification.
const SESSION: &str = r#"
Xvfb -displayfd 3 -nolisten tcp 3>display 2>/dev/null & screen=$!
until test -s display; do sleep 0.1; done
DISPLAY=:$(cat display) dunst -print >shown 2>/dev/null & service=$!
until dunstctl count >/dev/null 2>&1; do sleep 0.1; done
echo "$DBUS_SESSION_BUS_ADDRESS" >bus
read _; kill $service $screen
"#;

struct Desktop {
    session: Child,
    her: Seat,
}

impl Drop for Desktop {
    fn drop(&mut self) {
        self.her.sh("git quorum stop");
        // This closes its input first.
        self.session.wait().unwrap();
    }
}

impl Desktop {
    fn start(her: &Seat) -> Self {
        let mut command = her.world.command("dbus-run-session", &her.world.path(""));
        command.args(["sh", "-c", SESSION]).stdin(Stdio::piped());
        let session = command.stderr(Stdio::null()).spawn().unwrap();
        let mut address = String::new();
        soon(
            || {
                address = fs::read_to_string(her.world.path("bus")).unwrap_or_default();
                address.ends_with('\n')
            },
            || "dunst has not started".to_owned(),
        );
        let her = her.with("DBUS_SESSION_BUS_ADDRESS", address.trim());
        Self { session, her }
    }

    fn shown(&self) -> String {
        fs::read_to_string(self.her.world.path("shown")).unwrap()
    }

    fn until_it_shows(&self, words: &str) {
        soon(|| self.shown().contains(words), || self.shown());
    }
}

#[test]
#[cfg_attr(not(has_desktop), ignore = "needs dunst, Xvfb and D-Bus")]
fn each_turn_of_hers_is_shown_once_and_as_text() {
    let team = OneClone::new();
    let desktop = Desktop::start(&team.her);
    let agent = team.agent("one");
    agent.commit("one", "1");
    let title = r"<a href='x'>Click</a> & \074b\076";
    let first = testutils::world::id(&agent.ok(&["propose", "-m", title]));
    offer(&team.agent("two"), "two", "2");
    team.work();
    desktop.her.works("git quorum team watch --background");
    desktop.until_it_shows("2 turns of yours in app");
    desktop.until_it_shows(r"Your review: &lt;a href='x'&gt;Click&lt;/a&gt; &amp; \074b\076");

    desktop.her.works("git quorum team watch --background");
    team.ann(&["comment", &first, "-m", "Why?"]);
    agent.ok(&["comment", &first, "-m", "<b>Because</b>"]);
    desktop.until_it_shows("(agent: &lt;b&gt;Because&lt;/b&gt;)");
    let shown = desktop.shown();
    assert_eq!(shown.matches("summary: ").count(), 2, "{shown}");
    assert!(shown.contains("summary: 'Your turn in app'"), "{shown}");
}
