//! The HTML report in a real browser: it opens, filters, prints and requests nothing, whatever
//! members wrote.
#![cfg(unix)]

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;

use testutils::past::Shape;
use testutils::test_dir::TestDir;
use testutils::world::{Seat, Team, id};

use crate::growth::team_after;

/// What the members of these reports write, wherever they may write.
const HOSTILE: &str =
    "\"><script>document.title = 'changed'</script><img src=http://evil.example/x>";

/// Parts of the addresses that Chromium asks for on its own.
const MAKER: [&str; 2] = ["google", "gvt1.com"];

/// Chromium without a window, with a directory for its settings and for pages.
struct Browser {
    folder: TestDir,
}

impl Browser {
    fn new() -> Self {
        let folder = TestDir::on_disk();
        Self { folder }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Opens a page, which may have a fragment in its address. Returns what the browser prints, and
    /// the seconds of processor time that it took.
    fn open(&self, address: &str, page: &str, args: &[&str]) -> (String, f64) {
        let (name, _) = address.split_once('#').unwrap_or((address, ""));
        std::fs::write(self.path(name), page).unwrap();
        let settings = self.path("settings");
        let output = Command::new("sh")
            .args(["-c", "chromium \"$@\" && times >&2", "sh"])
            .args(["--headless=new", "--no-sandbox", "--disable-gpu"])
            // The tests need no network, and must not depend on one.
            .arg("--host-resolver-rules=MAP * ~NOTFOUND")
            .args(["--no-first-run", "--no-pdf-header-footer"])
            .arg(format!("--user-data-dir={}", settings.display()))
            .args(args)
            .arg(format!("file://{}", self.path(address).display()))
            .env("HOME", self.folder.path())
            .current_dir(self.folder.path())
            .output()
            .unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{errors}");
        let times = errors.lines().last().unwrap();
        let seconds = times.split_whitespace().map(|time| {
            let (minutes, seconds) = time.split_once('m').unwrap();
            let seconds: f64 = seconds.trim_end_matches('s').parse().unwrap();
            60.0 * minutes.parse::<f64>().unwrap() + seconds
        });
        let printed = String::from_utf8(output.stdout).unwrap();
        (printed, seconds.sum())
    }

    /// Opens a page and returns it as it is after its scripts have run.
    fn dom(&self, address: &str, page: &str) -> String {
        self.open(address, page, &["--dump-dom"]).0
    }

    /// Opens a page and returns the addresses that the browser asked for. Leaves out those of its
    /// maker, which it asks for updates and dictionaries.
    fn requests(&self, page: &str) -> BTreeSet<String> {
        let log = self.path("log.json");
        let option = format!("--log-net-log={}", log.display());
        self.open("page.html", page, &["--dump-dom", &option]);
        let log = std::fs::read_to_string(log).unwrap();
        let addresses = log.split("\"url\":\"").skip(1);
        let addresses = addresses.map(|rest| rest.split('"').next().unwrap());
        let is_of_maker = |address: &&str| MAKER.iter().any(|name| address.contains(name));
        addresses
            .filter(|address| address.starts_with("http") && !is_of_maker(address))
            .map(str::to_owned)
            .collect()
    }

    /// Prints a page and returns the number of sheets.
    fn sheets(&self, page: &str) -> usize {
        let file = self.path("page.pdf");
        let option = format!("--print-to-pdf={}", file.display());
        self.open("page.html", page, &[&option]);
        let bytes = std::fs::read(file).unwrap();
        let text = String::from_utf8_lossy(&bytes);
        text.matches("/Type /Page\n").count()
    }
}

fn html_report(seat: &Seat) -> String {
    let run = seat.run(&["audit", "--format", "html", "--all"]);
    assert_eq!(run.code, 0, "{}", run.err);
    run.out
}

/// Returns the report on three changes with hostile texts.
fn hostile_report() -> String {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.git(&["config", "user.name", HOSTILE]);
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    for number in 1..=3 {
        alice.commit(&format!("{number}<img src=x>"), HOSTILE);
        let title = format!("Change {number} {HOSTILE}");
        let change = id(&alice.ok(&["propose", "-m", &title, "--description", HOSTILE]));
        bob.ok(&["comment", &change, "-m", HOSTILE]);
        bob.ok(&["approve", &change, "-m", HOSTILE, "--evidence", HOSTILE]);
        team.settle(&change);
        alice.ok(&["land", &change]);
    }
    html_report(alice)
}

fn long_report(decisions: usize) -> String {
    let [team] = team_after(Shape::Format3, [decisions]);
    html_report(&team.seats[0])
}

#[test]
fn the_report_filters_changes_and_shows_text_by_members_as_text() {
    let page = hostile_report();
    let dom = Browser::new().dom("page.html#q=CHANGE+3,approved+by+bob", &page);
    assert!(dom.contains(">1 of 3 changes</output>"));
    assert_eq!(dom.matches("<details hidden").count(), 2);
    assert!(dom.contains("<title>Audit report"));
    assert!(dom.contains("&lt;script&gt;document.title"));
    assert_eq!(dom.matches("<script").count(), 1);
    assert_eq!(dom.matches("<img").count(), 0);
}

#[test]
fn the_report_requests_nothing() {
    let browser = Browser::new();
    let image = "http://evil.example/x".to_owned();
    let careless = format!("<p>{HOSTILE}</p>");
    assert_eq!(browser.requests(&careless), BTreeSet::from([image]));
    // Even if some text became markup, the policy of the page would forbid the request.
    let page = hostile_report();
    let broken = page.replace("<main>", &format!("<main>{HOSTILE}"));
    for page in [page, broken] {
        assert_eq!(browser.requests(&page), BTreeSet::new());
    }
}

#[test]
fn a_printed_report_shows_collapsed_decisions_even_without_the_script() {
    let page = long_report(40);
    let (page, _script) = page.rsplit_once("<script>").unwrap();
    let browser = Browser::new();
    let sheets = browser.sheets(page);
    let collapsed = browser.sheets(&page.replace("@media print", "@media not all"));
    assert!(sheets > collapsed, "{sheets} and {collapsed}");
}

#[test]
#[cfg_attr(not(has_chromium), ignore = "needs chromium")]
fn two_thousand_decisions_have_less_than_five_megabytes_and_open_within_two_seconds() {
    let page = long_report(2000);
    assert!(page.len() < 5_000_000, "{}", page.len());
    let browser = Browser::new();
    // Counts processor time without that of the start, as other programs run at the same time.
    // These still slow the browser down, so one quick run of several is enough.
    let seconds = || {
        let (_, start) = browser.open("empty.html", "", &["--dump-dom"]);
        let (dom, whole) = browser.open("page.html", &page, &["--dump-dom"]);
        assert!(dom.matches("<details>").count() >= 2000);
        whole - start
    };
    assert!((0..5).any(|_| seconds() < 2.0));
}
