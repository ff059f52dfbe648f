//! Answers the adapter's GraphQL queries, which it recognises by one word each.

use serde_json::{Value, json};

use super::{Reply, State};

pub fn answer(state: &mut State, body: &Value) -> Reply {
    if let Some(reply) = state.replies.remove("graphql") {
        return reply;
    }
    let query = body["query"].as_str().unwrap();
    let variables = &body["variables"];
    let id = &variables["id"];
    let data = if query.contains("lastEditedAt") {
        json!({ "node": { "lastEditedAt": state.edited.contains(id).then(|| state.now()) } })
    } else if query.contains("reviewThreads") {
        json!({ "repository": { "pullRequest": { "reviewThreads": threads(state, variables) } } })
    } else if query.contains("unresolveReviewThread") {
        state.resolved.retain(|thread| thread != id);
        json!({ "unresolveReviewThread": { "thread": { "id": id } } })
    } else if query.contains("resolveReviewThread") {
        state.resolved.push(id.clone());
        json!({ "resolveReviewThread": { "thread": { "id": id } } })
    } else {
        assert_eq!(
            *variables,
            json!({ "owner": "acme", "name": "app", "branch": "main" })
        );
        let queue = state.has_classic_queue.then(|| json!({ "id": "MQ_1" }));
        json!({ "repository": { "mergeQueue": queue } })
    };
    Reply::new(200, json!({ "data": data }))
}

fn threads(state: &State, variables: &Value) -> Value {
    let start: usize = variables["after"]
        .as_str()
        .map_or(0, |it| it.parse().unwrap());
    let end = state.line_comments.len().min(start + 100);
    let nodes = state.line_comments[start..end].iter().map(|comment| {
        let id = json!(format!("PRRT_{}", comment["id"]));
        json!({
            "id": id,
            "isResolved": state.resolved.contains(&id),
            "comments": { "nodes": [{ "fullDatabaseId": comment["id"].to_string() }] },
        })
    });
    let has_more = end < state.line_comments.len();
    json!({
        "nodes": Vec::from_iter(nodes),
        "pageInfo": { "hasNextPage": has_more, "endCursor": end.to_string() },
    })
}
