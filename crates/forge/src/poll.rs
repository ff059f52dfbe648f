//! Finds the requests that have changed, in a list that is sorted by the time of change.

use std::time::Instant;

use serde::Deserialize;

use crate::http::{Client, Response};
use crate::{Changes, Cursor, Request, Result, wire};

/// How many seconds may pass between the time of a change and its appearance in the list.
const LAG: u64 = 2;

/// An item of the list, on either forge.
#[derive(Deserialize)]
struct Listed {
    updated_at: String,
}

/// Polls the list at `path`, which has requests in all states, with the newest change first.
///
/// Times have whole seconds, so another change can get the time of the newest one. The cursor
/// therefore passes a second only after the forge's own clock has left it behind.
pub(crate) fn changes(
    client: &Client,
    path: &str,
    cursor: &Cursor,
    parse: impl Fn(&Response) -> Result<Vec<Request>>,
) -> Result<Changes> {
    let mut requests: Vec<Request> = Vec::new();
    let mut began = None;
    let mut newest = None;
    let is_old = |time: &str| Some(time) < cursor.since.as_deref();
    let start = Instant::now();
    for page in client.pages(path) {
        let page = page?;
        // The forge reads the list first, and dates the response last.
        let elapsed = start.elapsed().as_secs();
        began = began.or(page.date().map(|date| date.saturating_sub(elapsed)));
        let mut is_complete = cursor.since.is_none();
        // The items that `parse` leaves out count too. After a migration, that can be all old ones.
        for item in page.json::<Vec<Option<Listed>>>()?.into_iter().flatten() {
            let updated = wire::utc(&item.updated_at)?;
            if is_old(&updated) {
                is_complete = true;
            } else {
                newest = newest.max(wire::seconds(&updated));
            }
        }
        for request in parse(&page)? {
            if !is_old(&request.updated) && !requests.iter().any(|it| it.number == request.number) {
                requests.push(request);
            }
        }
        if is_complete {
            break;
        }
    }
    let reported = match (newest, began) {
        (Some(newest), Some(began)) => (newest + 1).min(began.saturating_sub(LAG)),
        (Some(newest), None) => newest,
        (None, _) => 0,
    };
    let since = cursor.since.clone().max(Some(wire::time_text(reported)));
    Ok(Changes {
        requests,
        cursor: Cursor { since },
    })
}
