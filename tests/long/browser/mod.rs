//! The HTML report in a real browser: it opens, filters, prints and requests nothing, whatever
//! members wrote.
#![cfg(unix)]

mod large_report;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;

use git_quorum::cli::html_page;
use testutils::test_dir::TestDir;

use self::large_report::{id, report};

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

#[test]
fn the_report_filters_decisions_and_shows_text_by_members_as_text() {
    let page = html_page(&report(30, HOSTILE));
    let address = format!("page.html#q=CHANGE+{}", id(17));
    let dom = Browser::new().dom(&address, &page);
    assert!(dom.contains(">1 of 30 decisions</output>"));
    assert_eq!(dom.matches("<details hidden").count(), 29);
    assert!(dom.contains("<title>Audit report"));
    assert_eq!(dom.matches("<script").count(), 1);
    assert_eq!(dom.matches("<img").count(), 0);
}

#[test]
fn the_page_of_a_released_report_names_a_bypass_and_never_says_only_verified() {
    let mut report = report(5, "");
    assert!(html_page(&report).contains("MOVED WITHOUT A DECISION"));
    report.population.unexplained.clear();
    assert!(html_page(&report).contains("<strong>No violation:"));
}

#[test]
fn the_report_requests_nothing() {
    let browser = Browser::new();
    let image = "http://evil.example/x".to_owned();
    let careless = format!("<p>{HOSTILE}</p>");
    assert_eq!(browser.requests(&careless), BTreeSet::from([image]));
    // Even if some text became markup, the policy of the page would forbid the request.
    let page = html_page(&report(30, HOSTILE));
    let broken = page.replace("<main>", &format!("<main>{HOSTILE}"));
    for page in [page, broken] {
        assert_eq!(browser.requests(&page), BTreeSet::new());
    }
}

#[test]
fn a_printed_report_shows_collapsed_decisions_even_without_the_script() {
    let page = html_page(&report(40, ""));
    let (page, _script) = page.rsplit_once("<script>").unwrap();
    // Closed, they fill two sheets.
    let sheets = Browser::new().sheets(page);
    assert!(sheets >= 8, "{sheets}");
}

#[test]
#[cfg_attr(not(has_chromium), ignore = "needs chromium")]
fn two_thousand_decisions_have_less_than_five_megabytes_and_open_within_two_seconds() {
    let page = html_page(&report(2000, HOSTILE));
    assert!(page.len() < 5_000_000, "{}", page.len());
    let browser = Browser::new();
    // Counts processor time without that of the start, as other programs run at the same time.
    // These still slow the browser down, so one quick run of several is enough.
    let seconds = || {
        let (_, start) = browser.open("empty.html", "", &["--dump-dom"]);
        let (dom, whole) = browser.open("page.html", &page, &["--dump-dom"]);
        assert_eq!(dom.matches("<details>").count(), 2000);
        whole - start
    };
    assert!((0..5).any(|_| seconds() < 2.0));
}
