//! A tab of Chromium without a window, driven through the DevTools protocol on a pipe.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use testutils::fixtures::dashboard::client::PATIENCE;
use testutils::test_dir::TestDir;

pub struct Tab {
    browser: Child,
    replies: BufReader<ChildStdout>,
    calls: u64,
    session: Option<Value>,
    /// The sessions of all its tabs.
    pages: Vec<Value>,
    /// What the browser has reported beside replies.
    events: Vec<Value>,
    _home: TestDir,
}

impl Tab {
    pub fn new() -> Self {
        let home = TestDir::on_disk();
        let mut browser = Command::new("sh")
            .args([
                "-c",
                "exec chromium \"$@\" 3<&0 4>&1 </dev/null >/dev/null 2>&1",
                "sh",
            ])
            .args(["--headless=new", "--no-sandbox", "--disable-gpu"])
            // The tests need no network, and must not depend on one.
            .arg("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
            .args([
                "--no-first-run",
                "--no-proxy-server",
                "--remote-debugging-pipe",
            ])
            .arg(format!("--user-data-dir={}", home.path().display()))
            .env("HOME", home.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut tab = Self {
            replies: BufReader::new(browser.stdout.take().unwrap()),
            browser,
            calls: 0,
            session: None,
            pages: Vec::new(),
            events: Vec::new(),
            _home: home,
        };
        tab.add_page();
        tab
    }

    /// Opens another tab of the same browser, and turns to it.
    pub fn add_page(&mut self) {
        self.session = None;
        let target = self.call("Target.createTarget", json!({"url": "about:blank"}));
        let attach = json!({"targetId": target["targetId"], "flatten": true});
        let session = self.call("Target.attachToTarget", attach)["sessionId"].take();
        self.pages.push(session.clone());
        self.session = Some(session);
        for domain in ["Log", "Network", "Runtime"] {
            self.call(&format!("{domain}.enable"), json!({}));
        }
        self.call(
            "Emulation.setFocusEmulationEnabled",
            json!({"enabled": true}),
        );
    }

    pub fn turn_to(&mut self, page: usize) {
        self.session = Some(self.pages[page].clone());
        self.call("Page.bringToFront", json!({}));
    }

    pub fn call(&mut self, method: &str, parameters: Value) -> Value {
        self.calls += 1;
        let mut call = json!({"id": self.calls, "method": method, "params": parameters});
        if let Some(session) = &self.session {
            call["sessionId"] = session.clone();
        }
        write!(self.browser.stdin.as_mut().unwrap(), "{call}\0").unwrap();
        loop {
            let mut bytes = Vec::new();
            self.replies.read_until(0, &mut bytes).unwrap();
            assert_eq!(bytes.pop(), Some(0), "Chromium has ended");
            let mut message: Value = serde_json::from_slice(&bytes).unwrap();
            if message["id"] == self.calls {
                return message["result"].take();
            }
            self.events.push(message);
        }
    }

    /// Returns the value of an expression in the page. `Null` if it has none.
    pub fn eval(&mut self, expression: &str) -> Value {
        let call = json!({"expression": expression, "returnByValue": true, "awaitPromise": true});
        self.call("Runtime.evaluate", call)["result"]["value"].take()
    }

    pub fn until(&mut self, condition: &str) {
        let start = Instant::now();
        while self.eval(condition) != true {
            assert!(start.elapsed() < PATIENCE, "{condition}: {}", self.text());
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    pub fn open(&mut self, url: &str) {
        self.call("Page.navigate", json!({"url": url}));
        self.until(&format!(
            "location.href == {url:?} && document.readyState == 'complete'"
        ));
    }

    pub fn text(&mut self) -> String {
        let text = self.eval("document.body.textContent");
        text.as_str().unwrap_or_default().to_owned()
    }

    pub fn tab_key(&mut self) {
        self.press(json!({"key": "Tab", "windowsVirtualKeyCode": 9}));
    }

    pub fn enter_key(&mut self) {
        self.press(json!({"key": "Enter", "windowsVirtualKeyCode": 13, "text": "\r"}));
    }

    pub fn escape_key(&mut self) {
        self.press(json!({"key": "Escape", "windowsVirtualKeyCode": 27}));
    }

    /// Presses a key for each character.
    pub fn keys(&mut self, characters: &str) {
        for key in characters.chars() {
            self.press(json!({"key": key, "text": key}));
        }
    }

    pub fn type_text(&mut self, text: &str) {
        self.call("Input.insertText", json!({"text": text}));
    }

    /// Presses the mouse on one element, and releases it on another or on the same.
    pub fn drag(&mut self, from: &str, to: &str) {
        self.eval(&format!(
            "document.querySelector({from:?}).scrollIntoView({{block: 'center'}});
             new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))"
        ));
        for (kind, selector) in [
            ("mousePressed", from),
            ("mouseMoved", to),
            ("mouseReleased", to),
        ] {
            let mut event = self.eval(&format!(
                "(({{x, y}}) => ({{x: x + 8, y: y + 8}}))
                 (document.querySelector({selector:?}).getBoundingClientRect())"
            ));
            event["type"] = kind.into();
            event["button"] = "left".into();
            event["clickCount"] = 1.into();
            self.call("Input.dispatchMouseEvent", event);
        }
    }

    fn press(&mut self, mut key: Value) {
        for kind in ["keyDown", "keyUp"] {
            key["type"] = kind.into();
            self.call("Input.dispatchKeyEvent", key.clone());
        }
    }

    fn reported(&self, method: &str) -> impl Iterator<Item = &Value> {
        let events = self.events.iter().filter(move |it| it["method"] == method);
        events.map(|event| &event["params"])
    }

    /// Returns the addresses that pages have asked for.
    pub fn requests(&self) -> Vec<&str> {
        let requests = self.reported("Network.requestWillBeSent");
        Vec::from_iter(requests.map(|it| it["request"]["url"].as_str().unwrap()))
    }

    /// Returns the exceptions of scripts, and what the policy of a page has blocked.
    pub fn complaints(&self) -> Vec<&Value> {
        let log = self.reported("Log.entryAdded");
        let blocked = log.filter(|it| it["entry"]["source"] == "security");
        Vec::from_iter(blocked.chain(self.reported("Runtime.exceptionThrown")))
    }
}

impl Drop for Tab {
    /// Chromium ends with all its processes when the pipe closes.
    fn drop(&mut self) {
        drop(self.browser.stdin.take());
        let _ = std::io::copy(&mut self.replies, &mut std::io::sink());
        let _ = self.browser.wait();
    }
}
