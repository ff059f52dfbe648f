//! A command that runs at a terminal, on which a test reads and types.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};

use testutils::fixtures::dashboard::client::Dashboard;
use testutils::fixtures::team::soon;
use testutils::world::{Seat, script_args};

pub struct Terminal {
    script: Child,
    screen: PathBuf,
    /// How many bytes of the screen the test has read.
    read: usize,
}

impl Terminal {
    pub fn start(seat: &Seat, line: &str) -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let screen = seat.world.path(&format!("screen-{number}"));
        let mut script = seat.world.command("script", &seat.dir);
        script
            .env("PATH", seat.world.path_with_program())
            .env("GIT_QUORUM_STATE", &seat.state)
            .env("NO_COLOR", "1")
            .envs(seat.env.iter().cloned())
            .args(script_args(line))
            .stdin(Stdio::piped())
            .stdout(std::fs::File::create(&screen).unwrap());
        Self {
            script: script.spawn().unwrap(),
            screen,
            read: 0,
        }
    }

    /// Returns all that was printed since the last call of [`Self::until`].
    pub fn unread(&self) -> String {
        let bytes = std::fs::read(&self.screen).unwrap();
        String::from_utf8_lossy(&bytes[self.read..]).into_owned()
    }

    /// Waits for some words. Returns the output up to their end.
    pub fn until(&mut self, words: &str) -> String {
        let explain = || format!("no {words:?} in: {}", self.unread());
        soon(|| self.unread().contains(words), explain);
        let mut text = self.unread();
        text.truncate(text.find(words).unwrap() + words.len());
        self.read += text.len();
        text.replace("\r\n", "\n")
    }

    pub fn type_line(&mut self, line: &str) {
        writeln!(self.script.stdin.as_mut().unwrap(), "{line}").unwrap();
    }

    /// Reads the address that `review` prints.
    pub fn page(&mut self) -> Dashboard {
        self.until("http://");
        Dashboard::at(&format!("http://{}", self.until("\n").trim()))
    }

    /// Waits for the end of the command. Returns its exit status.
    pub fn status(&mut self) -> i32 {
        let screen = self.screen.clone();
        let explain = || std::fs::read_to_string(&screen).unwrap();
        soon(|| self.script.try_wait().unwrap().is_some(), explain);
        self.script.wait().unwrap().code().unwrap()
    }
}

impl Drop for Terminal {
    /// The command gets SIGHUP when its terminal goes.
    fn drop(&mut self) {
        let _ = self.script.kill();
        let _ = self.script.wait();
    }
}
