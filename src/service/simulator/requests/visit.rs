//! A visit to the forge in memory. It takes the steps of the real visit, without Git.

use std::collections::BTreeSet;

use git_quorum_forge::Error;

use super::api::Api;
use super::site::BRANCH;
use super::world::World;
use crate::id::Oid;
use crate::service::forge::requests::actions::Writes;
use crate::service::forge::requests::reader::{Poll, Reader};
use crate::service::forge::requests::reconciler::Action;
use crate::service::forge::requests::view::{Intent, OWN_BRANCH};

/// How often a visit reads the requests again because the branch has moved meanwhile.
const REREADS: usize = 3;

pub struct Visit {
    pub actions: Vec<Action>,
    pub intents: BTreeSet<Intent>,
    pub requests: BTreeSet<u64>,
    pub commits: BTreeSet<Oid>,
    /// When it began.
    pub now: i64,
}

#[derive(Default)]
pub struct VisitReport {
    /// The actions that were tried, each with its failure.
    pub attempts: Vec<(Action, Option<String>)>,
    pub outage: Option<Error>,
}

impl Visit {
    /// Writes, reads the requests, and then fetches.
    pub fn run(self, reader: &mut Reader, world: &mut World) -> VisitReport {
        let api = Api::new(&mut world.site);
        let mut report = VisitReport::default();
        reader.forget_closed(&self.requests);
        let poll = Poll {
            forge: &api,
            settings: &world.settings,
            branch: BRANCH,
            requests: &self.requests,
            commits: &self.commits,
            now: self.now,
        };
        self.write(&api, Writes::new(&poll, reader), &mut report);
        for _ in 0..REREADS {
            if report.outage.is_none() {
                report.outage = reader.poll(&poll, &mut Vec::new()).err();
            }
            let mut site = api.site();
            site.pass_call();
            if reader.view.value.replace(site.main) == Some(site.main) {
                break;
            }
        }
        let view = &mut reader.view;
        let branches = world.site.branches.keys();
        let ids = branches.filter_map(|it| it.strip_prefix(OWN_BRANCH)?.parse().ok());
        view.own_branches = ids.collect();
        for (number, seen) in &view.requests {
            let is_wanted =
                !seen.request.is_fork || seen.has_label() || self.requests.contains(number);
            if seen.is_open() && is_wanted {
                world.fetched.insert(world.site.head(*number));
            }
        }
        view.is_current = report.outage.is_none();
        view.prepared = self.intents;
        report
    }

    fn write(&self, api: &Api<'_>, mut writes: Writes<'_>, report: &mut VisitReport) {
        for action in &self.actions {
            if writes.must_wait(action) {
                continue;
            }
            if let Action::Open(commit, request) = action {
                api.site().branches.insert(request.branch.clone(), *commit);
            }
            let error = writes.perform(action).err();
            let failure = error.as_ref().map(Error::to_string);
            report.attempts.push((action.clone(), failure));
            if error.as_ref().is_some_and(|it| it.stops_all_calls()) {
                report.outage = error;
                return;
            }
        }
    }
}
