//! Reads check runs, with which Apps report outside CI, and Actions its jobs.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{GitHub, api};
use crate::wire::commit_argument;
use crate::{Error, Result, Status};

/// Its check runs are the jobs of workflows, which count through their runs.
const ACTIONS: &str = "github-actions";

#[derive(Deserialize)]
struct Page {
    check_runs: Vec<CheckRun>,
}

#[derive(Deserialize)]
struct CheckRun {
    #[serde(default)]
    id: u64,
    name: String,
    status: String,
    conclusion: Option<String>,
    html_url: Option<String>,
    app: Option<App>,
}

#[derive(Deserialize)]
struct App {
    slug: Option<String>,
}

/// Whose check runs a list has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Apps {
    All,
    Outside,
}

/// Returns `None` if the token may not read check runs.
pub(super) fn list(github: &GitHub, commit: &str, apps: Apps) -> Result<Option<Vec<Status>>> {
    let commit = commit_argument(commit)?;
    let path = format!("/commits/{commit}/check-runs?filter=latest&per_page=100");
    let pages: Vec<Page> = match github.get_pages(&path) {
        Err(Error::Forbidden { .. }) => return Ok(None),
        pages => pages?,
    };
    // The filter works within one suite, and an App can have several suites for a commit.
    let mut runs = Vec::from_iter(pages.into_iter().flat_map(|page| page.check_runs));
    runs.sort_by_key(|run| run.id);
    let mut newest = BTreeMap::new();
    for run in runs {
        let app = run.app.and_then(|app| app.slug);
        if apps == Apps::All || app.as_deref() != Some(ACTIONS) {
            newest.insert(
                (app, run.name.clone()),
                Status {
                    context: run.name,
                    state: api::run_state(Some(&run.status), run.conclusion.as_deref()),
                    description: String::new(),
                    url: run.html_url.filter(|url| !url.is_empty()),
                },
            );
        }
    }
    Ok(Some(newest.into_values().collect()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::mock::{Mock, reply};
    use crate::{Address, CheckState, Kind, Result, Status, Token, connect};

    fn check_runs(response: String) -> Result<Option<Vec<Status>>> {
        let mock = Mock::always(response);
        let address = Address::parse(&format!("{}/ann/app.git", mock.url()), Kind::GitHub)?;
        connect(&address, Token::new("made-up")?)?.check_runs(&"1".repeat(40))
    }

    #[test]
    fn only_the_newest_check_runs_of_outside_apps_are_listed() {
        let runs = [
            (3, "github-actions", "failure"),
            (2, "outside", "failure"),
            (1, "outside", "success"),
        ];
        let runs = runs.map(|(id, app, end)| {
            json!({
                "id": id,
                "name": app,
                "status": "completed",
                "conclusion": end,
                "app": {"slug": app},
            })
        });
        let expected = Status {
            context: "outside".to_owned(),
            state: CheckState::Failure,
            ..Status::default()
        };
        assert_eq!(
            check_runs(reply(200, &[], json!({"check_runs": runs}))),
            Ok(Some(vec![expected]))
        );
    }

    #[test]
    fn only_a_missing_permission_hides_check_runs() {
        assert_eq!(
            check_runs(reply(403, &[], "Resource not accessible")),
            Ok(None)
        );
        assert!(check_runs(reply(403, &["retry-after: 60"], "Slow down")).is_err());
    }
}
