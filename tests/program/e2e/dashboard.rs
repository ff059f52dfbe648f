//! `git quorum dashboard` in the clone of a team.
//!
//! `tests/long/e2e/panel/dashboard.rs` has the tests with a panel.

use testutils::fixtures::dashboard::dashboard;
use testutils::world::Team;

#[test]
fn only_requests_with_the_token_from_this_machine_get_a_page_and_no_path_reaches_a_file() {
    let team = Team::new(&["ann"]);
    let site = dashboard(&team.seats[0], &[]);
    let (home, ledger, host) = (&site.home, site.ledger(), format!("Host: {}", site.host));
    let head = site.get(home).head;
    assert!(head.contains("content-security-policy: default-src 'none'; script-src 'self';"));

    let without_token = ledger.replace(home, "/");
    let wrong_token = format!("/{}/", "0".repeat(32));
    for path in [
        "/",
        "/events",
        "/assets/live.js",
        &without_token,
        &wrong_token,
    ] {
        assert_eq!(site.get(path).status, 403, "{path}");
    }
    let origin = format!("{host}\r\nOrigin: http://other.example");
    for headers in ["Host: other.example", &origin] {
        assert_eq!(site.request("GET", home, headers).status, 403, "{headers}");
    }
    assert_eq!(site.request("POST", home, &host).status, 405);

    let key = team.world.key("ann").display().to_string();
    for rest in ["../../config", "..%2f..%2fconfig", "..", &key] {
        for start in [
            format!("{home}assets"),
            format!("{ledger}/log"),
            format!("{ledger}/change"),
        ] {
            assert_eq!(
                site.get(&format!("{start}/{rest}")).status,
                404,
                "{start}/{rest}"
            );
        }
    }
}
