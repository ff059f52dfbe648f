//! Asks GraphQL what the REST API cannot answer.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::GitHub;
use crate::http::Method;
use crate::{Error, Result};

#[derive(Deserialize)]
struct Success<T> {
    data: T,
}

#[derive(Deserialize)]
struct Failures {
    #[serde(default)]
    errors: Vec<Failure>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Failure {
    #[serde(rename = "type")]
    kind: String,
    message: String,
}

impl GitHub {
    /// Runs a query or a mutation. [`Error::NotFound`] means that the server has no GraphQL.
    pub(super) fn query<T: DeserializeOwned>(&self, query: &str, variables: Value) -> Result<T> {
        let body = json!({ "query": query, "variables": variables });
        let response = match self.graphql.send(Method::POST, "/graphql", Some(&body)) {
            // This client pauses by itself, and the one for REST goes on.
            Err(Error::RateLimited { .. }) => return Err(Error::BudgetSpent),
            response => response?,
        };
        // GraphQL reports failures with status 200, and puts null in place of what failed.
        let Failures { errors } = response.json()?;
        let Some(failure) = errors.first() else {
            return Ok(response.json::<Success<T>>()?.data);
        };
        let message = self.graphql.quote(&failure.message);
        Err(match failure.kind.as_str() {
            "RATE_LIMIT" | "RATE_LIMITED" => Error::BudgetSpent,
            "FORBIDDEN" | "INSUFFICIENT_SCOPES" => Error::Forbidden {
                permission: message,
            },
            _ => Error::Refused {
                status: 200,
                message,
            },
        })
    }
}
