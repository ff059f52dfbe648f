//! Lists and resolves the threads at lines, which only GraphQL knows.

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::GitHub;
use crate::{Error, Result, Thread};

const MAX_PAGES: usize = 100;

/// The ids of comments have outgrown `databaseId`, which has 32 bits.
const QUERY: &str = "query($owner: String!, $name: String!, $number: Int!, $after: String) {
  repository(owner: $owner, name: $name) {
    pullRequest(number: $number) {
      reviewThreads(first: 100, after: $after) {
        nodes { id isResolved comments(first: 1) { nodes { fullDatabaseId } } }
        pageInfo { hasNextPage endCursor }
      }
    }
  }
}";
const RESOLVE: &str =
    "mutation($id: ID!) { resolveReviewThread(input: {threadId: $id}) { thread { id } } }";
const REOPEN: &str =
    "mutation($id: ID!) { unresolveReviewThread(input: {threadId: $id}) { thread { id } } }";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Page {
    nodes: Vec<Option<Node>>,
    page_info: PageInfo,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PageInfo {
    has_next_page: bool,
    end_cursor: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Node {
    id: String,
    is_resolved: bool,
    comments: Value,
}

impl Node {
    /// Returns `None` if the thread has lost its comments.
    fn into_thread(self) -> Option<Thread> {
        let first = self.comments.pointer("/nodes/0/fullDatabaseId")?;
        Some(Thread {
            first_post: first.as_str()?.parse().ok()?,
            id: self.id,
            is_resolved: self.is_resolved,
        })
    }
}

pub(super) fn list(github: &GitHub, number: u64) -> Result<Option<Vec<Thread>>> {
    let mut threads = Vec::new();
    let mut cursor = None;
    for _ in 0..MAX_PAGES {
        let page = match read_page(github, number, cursor.as_deref()) {
            Err(Error::NotFound | Error::Forbidden { .. }) => return Ok(None),
            page => page?,
        };
        threads.extend(
            page.nodes
                .into_iter()
                .flatten()
                .filter_map(Node::into_thread),
        );
        if !page.page_info.has_next_page {
            return Ok(Some(threads));
        }
        cursor = page.page_info.end_cursor;
    }
    Err(Error::TooLarge)
}

fn read_page(github: &GitHub, number: u64, after: Option<&str>) -> Result<Page> {
    let variables = json!({
        "owner": github.address.owner,
        "name": github.address.repository,
        "number": number,
        "after": after,
    });
    let data: Value = github.query(QUERY, variables)?;
    match data
        .pointer("/repository/pullRequest/reviewThreads")
        .map(Page::deserialize)
    {
        Some(Ok(page)) => Ok(page),
        _ => Err(Error::malformed("it has no list of threads")),
    }
}

pub(super) fn resolve(github: &GitHub, id: &str, is_resolved: bool) -> Result<()> {
    let mutation = if is_resolved { RESOLVE } else { REOPEN };
    github.query::<IgnoredAny>(mutation, json!({ "id": id }))?;
    Ok(())
}
