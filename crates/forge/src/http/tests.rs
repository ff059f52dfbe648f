//! The client against mocks on loopback.

use std::net::TcpListener;

use serde_json::json;

use super::*;
use crate::mock::{Mock, reply};

const SECRET: &str = "s3cret-t0ken";
const DATE: &str = "date: Sun, 09 Sep 2001 01:46:40 GMT";

fn client_of(api: &str) -> Client {
    Client::new(
        api,
        Some(Arc::new(Token::new(SECRET).unwrap())),
        &[],
        &Network::default(),
    )
    .unwrap()
}

fn error_for(response: String) -> Error {
    let mock = Mock::always(response);
    let result = client_of(&mock.url()).get("/");
    result.and_then(|page| page.json::<Vec<u8>>()).unwrap_err()
}

fn redirect(status: u16, location: &str) -> String {
    reply(status, &[&format!("location: {location}")], "")
}

fn page(items: &str, next: &str) -> String {
    let link = format!("link: </0>; rel=\"prev\", <{next}>; rel=\"next\"");
    reply(200, &[&link], items)
}

#[test]
fn the_token_follows_a_redirect_only_within_the_forge() {
    let storage = Mock::always(reply(200, &[], "the log"));
    let location = format!("{}/blob", storage.url());
    let forge = Mock::start(move |call| match call.path.as_str() {
        "/old" => redirect(301, "/new"),
        _ => redirect(302, &location),
    });
    let client = client_of(&forge.url());
    assert_eq!(client.tail("/old", 100).unwrap(), "the log");
    assert_eq!(client.calls(), 3);
    let bearer = format!("Bearer {SECRET}");
    assert_eq!(forge.calls()[1].header("authorization"), Some(&*bearer));
    assert_eq!(storage.calls()[0].header("authorization"), None);
}

#[test]
fn a_write_follows_only_a_redirect_that_keeps_the_method_and_the_server() {
    let other = Mock::always(reply(200, &[], ""));
    let elsewhere = other.url();
    let forge = Mock::start(move |call| match call.path.as_str() {
        "/away" => redirect(307, &elsewhere),
        "/found" => redirect(302, "/new"),
        "/renamed" => redirect(307, "/new"),
        _ => reply(200, &[], ""),
    });
    let client = client_of(&forge.url());
    let post = |path| client.send(Method::POST, path, Some(&json!([1])));
    assert!(post("/away").is_err() && post("/found").is_err());
    assert_eq!((forge.calls().len(), other.calls().len()), (2, 0));
    post("/renamed").unwrap();
    let last = forge.calls().pop().unwrap();
    assert_eq!([last.method, last.path, last.body], ["POST", "/new", "[1]"]);
}

#[test]
fn a_remote_forge_cannot_redirect_to_plain_http_or_to_loopback() {
    // This only judges the URLs, and calls none of them.
    let client = client_of("https://forge.invalid/api");
    let is_permitted = |url| client.permitted_origin(&Method::GET, url).is_ok();
    assert!(is_permitted("https://storage.invalid/log"));
    assert!(!is_permitted("http://forge.invalid/api"));
    assert!(!is_permitted("https://127.0.0.1/"));
    assert!(!is_permitted("https://forge.invalid@storage.invalid/"));
}

#[test]
fn endless_redirects_and_endless_lists_end() {
    assert!(matches!(
        error_for(redirect(302, "/")),
        Error::Malformed { .. }
    ));
    let forge = Mock::always(page("[1]", "/"));
    assert_eq!(
        client_of(&forge.url()).get_all::<u8>("/"),
        Err(Error::TooLarge)
    );
}

#[test]
fn links_to_pages_are_followed_only_within_the_forge() {
    let other = Mock::always(reply(200, &[], "[9]"));
    let elsewhere = other.url();
    let forge = Mock::start(move |call| match call.path.as_str() {
        "/1" => page("[1]", "/2?a=b,c"),
        "/2?a=b,c" => reply(200, &[], "[2]"),
        _ => page("[1]", &elsewhere),
    });
    let client = client_of(&forge.url());
    assert_eq!(client.get_all("/1"), Ok(vec![1, 2]));
    assert!(matches!(
        client.get_all::<u8>("/away"),
        Err(Error::Malformed { .. })
    ));
    assert!(other.calls().is_empty());
}

#[test]
fn https_never_falls_back_to_plain_text() {
    let forge = Mock::always(reply(200, &[], ""));
    let result = client_of(&forge.url().replace("http", "https")).get("/");
    assert!(matches!(result, Err(Error::Unreachable { .. })));
    assert!(forge.calls().is_empty());
}

#[test]
fn a_failed_write_is_sent_once() {
    for response in [reply(500, &[], ""), reply(502, &[], ""), String::new()] {
        let forge = Mock::always(response);
        let result = client_of(&forge.url()).send(Method::POST, "/", None);
        assert!(matches!(
            result,
            Err(Error::Server { .. } | Error::Unreachable { .. })
        ));
        assert_eq!(forge.calls().len(), 1);
    }
}

#[test]
fn a_silent_server_times_out() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut client = client_of(&format!("http://{}", listener.local_addr().unwrap()));
    client.timeout = Duration::from_millis(50);
    assert!(client.get("/").unwrap_err().to_string().contains("timeout"));
}

#[test]
fn a_large_response_is_refused_whether_or_not_it_states_its_length() {
    let announced = format!("HTTP/1.1 200 X\r\ncontent-length: {}\r\n\r\n", MAX_BODY + 1);
    assert_eq!(error_for(announced), Error::TooLarge);
    let body = " ".repeat(MAX_BODY as usize + 1);
    assert_eq!(
        error_for(format!("HTTP/1.0 200 X\r\n\r\n{body}")),
        Error::TooLarge
    );
}

#[test]
fn a_response_that_breaks_off_is_not_a_result() {
    let response = "HTTP/1.1 200 X\r\ncontent-length: 9\r\n\r\n[1]".to_owned();
    assert!(matches!(error_for(response), Error::Unreachable { .. }));
}

#[test]
fn no_error_repeats_the_token_or_control_characters() {
    let echo = json!({"message": format!("bad\u{1b}[2J\n{SECRET} {}", "x".repeat(9000))});
    for status in [200, 400, 401, 403, 422, 500] {
        for body in [echo.to_string(), format!("[\"{SECRET}\"]")] {
            let text = error_for(reply(status, &[], body)).to_string();
            assert!(
                !text.contains(SECRET) && !text.contains(char::is_control),
                "{text}"
            );
            assert!(text.len() < 500);
        }
    }
}

#[test]
fn a_refusal_names_the_permission_or_the_details() {
    let header = "x-accepted-github-permissions: workflows=write";
    let error = error_for(reply(403, &[header], json!({"message": "Not accessible"})));
    let permission = "Not accessible (needs workflows=write)".to_owned();
    assert_eq!(error, Error::Forbidden { permission });

    let body = json!({"message": "Invalid", "errors": ["one", {"message": "two"}]});
    let message = "Invalid: one: two".to_owned();
    assert_eq!(
        error_for(reply(422, &[], body)),
        Error::Refused {
            status: 422,
            message
        }
    );
}

#[test]
fn a_rate_limit_stops_calls_for_as_long_as_the_forge_asks() {
    let used_up = [
        DATE,
        "x-ratelimit-remaining: 0",
        "x-ratelimit-reset: 1000000700",
    ];
    let until_date = [DATE, "retry-after: Sun, 09 Sep 2001 01:51:40 GMT"];
    for (response, expected) in [
        (reply(429, &["retry-after: 200"], ""), 200),
        (reply(503, &until_date, ""), 300),
        (reply(403, &used_up, ""), 700),
        (reply(200, &used_up, ""), 700),
        (reply(429, &[], ""), 60),
        (
            reply(403, &[], json!({"message": "A secondary rate limit"})),
            60,
        ),
        (reply(429, &["retry-after: 18446744073709551615"], ""), 3600),
    ] {
        let forge = Mock::always(response);
        let client = client_of(&forge.url());
        assert!(matches!(
            client.get("/"),
            Ok(_) | Err(Error::RateLimited { .. })
        ));
        let Err(Error::RateLimited { seconds }) = client.send(Method::POST, "/", None) else {
            panic!("no pause of {expected} s");
        };
        assert!((expected - 30..=expected).contains(&seconds), "{seconds} s");
        assert_eq!(forge.calls().len(), 1);
        let later = Instant::now() + Duration::from_secs(expected);
        assert_eq!(lock(&client.pause).seconds_left(later), None);
    }
}

#[test]
fn a_pause_of_unknown_length_doubles_while_the_limit_lasts() {
    let mut pause = Pause::default();
    let mut now = Instant::now();
    for expected in [60, 120, 240, 480, 960, 1920, 3600, 3600] {
        pause.begin_unless_paused(now);
        assert_eq!(pause.seconds_left(now), Some(expected));
        now += Duration::from_secs(expected + 30);
    }
    now += Duration::from_secs(600);
    pause.begin_unless_paused(now);
    assert_eq!(pause.seconds_left(now), Some(60));
}

#[test]
fn an_unchanged_resource_comes_from_the_cache_with_a_new_date() {
    let forge = Mock::start(|call| match call.header("if-none-match") {
        Some("\"a\"") => reply(304, &[DATE], ""),
        _ => reply(
            200,
            &["etag: \"a\"", "date: Sat, 08 Sep 2001 00:00:00 GMT"],
            "[1]",
        ),
    });
    let client = client_of(&forge.url());
    client.get("/").unwrap();
    let again = client.get("/").unwrap();
    assert_eq!((again.json(), again.date()), (Ok([1]), Some(1_000_000_000)));
}

#[test]
fn the_cache_drops_the_least_recently_used_response() {
    let mut headers = ureq::http::HeaderMap::new();
    headers.insert("etag", "a".parse().unwrap());
    let large = Response::new(headers, vec![0; 6 << 20]);
    let mut cache = Cache::default();
    cache.put("polled", &large);
    cache.put("old", &large);
    cache.get("polled").unwrap();
    cache.put("new", &large);
    let kept = ["polled", "old", "new"].map(|url| cache.get(url).is_some());
    assert_eq!(kept, [true, false, true]);
}

#[test]
fn the_tail_of_a_log_is_bounded_and_has_no_part_of_the_token() {
    let log = format!("{}{SECRET}\u{e4}end", "x".repeat(300_000));
    let forge = Mock::always(reply(200, &[], log));
    let client = client_of(&forge.url());
    assert_eq!(client.tail("/", 4).unwrap(), "end");
    assert_eq!(client.tail("/", 13).unwrap(), "x[token]\u{e4}end");
    assert_eq!(client.tail("/", 0).unwrap(), "");
}
