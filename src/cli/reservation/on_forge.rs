//! Shows a reservation's plan, asks, and reports the result.

use std::path::Path;

use git_quorum_forge_ci::access::UserForge;
use git_quorum_forge_ci::outside_request::details_of;
use git_quorum_forge_ci::reservation::{Reservation, probe, way_back};
use git_quorum_forge_types::GitAddress;
use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::LANDING_KEY;
use git_quorum_team::changes::proposing::outside_request::RequestDetails;
use git_quorum_team::{Code, Context, Error, Result, Session};

use super::{Reserve, Reserved};
use crate::cli::environment::data_directory;
use crate::cli::run_options::host;

const RESERVE: &str = "git quorum team reserve";

fn remote_of(session: &Session) -> Result<String> {
    session.repo.ledger_remote()?.ok_or_else(|| {
        Error::new(
            Code::NoRemote,
            "This clone has no remote, so no forge can reserve a branch.",
        )
        .hint(Hint::after("add one", "git remote add origin URL"))
    })
}

fn forge_of(session: &Session, remote: &str, token_file: Option<&Path>) -> Result<UserForge> {
    UserForge::find(&session.repo, remote, token_file, &host(false)?)
}

fn open<'a>(
    session: &'a Session,
    remote: &'a str,
    token_file: Option<&Path>,
) -> Result<Reservation<'a>> {
    Reservation::open(
        session,
        remote,
        forge_of(session, remote, token_file)?,
        &data_directory()?,
    )
}

/// Returns how to end this clone's reservation by hand. `None` if it has none.
fn reservation_here(session: &Session) -> Result<Option<String>> {
    // Another clone of the same team and user must not end it.
    if session.repo.config(LANDING_KEY)?.is_none() {
        return Ok(None);
    }
    way_back(session, &data_directory()?)
}

/// Reserves the protected refs, or mends what is missing.
pub(crate) fn reserve(session: &Session, context: &Context, request: &Reserve) -> Result<Reserved> {
    let remote = remote_of(session)?;
    let reservation = open(session, &remote, request.token_file.as_deref())?;
    let plan = reservation.plan(session.charter()?.1, request.ssh_address.as_deref())?;
    if !request.is_dry_run {
        if !request.is_confirmed && !plan.changes.is_empty() {
            let mut lines = vec![format!(
                "To refuse each push that nobody has approved, this would on {}:",
                quote::line(&remote)
            )];
            lines.extend(plan.changes.iter().map(|change| format!("  {change}")));
            lines.extend_from_slice(&plan.warnings);
            lines.push(
                "Your token is used for that, and not kept. You then cannot push there either."
                    .to_owned(),
            );
            context.confirm(&lines, "Reserve it for the box?")?;
        }
        reservation.make(&plan)?;
    }
    Ok(Reserved {
        changes: plan.changes,
        warnings: plan.warnings,
    })
}

/// Asks a person whether to reserve, if the remote is on a forge for which she has a token. Returns
/// `None` if nothing was asked, or if she declines.
pub(crate) fn offer(
    session: &Session,
    context: &Context,
    request: &Reserve,
) -> Result<Option<Reserved>> {
    let Some(remote) = session.repo.ledger_remote()? else {
        return Ok(None);
    };
    let is_local = GitAddress::parse(&session.repo.fetch_address(&remote)?)
        .local_path()
        .is_some();
    // Many servers are no forge, or one whose API we lack.
    if is_local
        || !forge_of(session, &remote, request.token_file.as_deref())
            .is_ok_and(|forge| forge.token.is_some())
    {
        return Ok(None);
    }
    match reserve(session, context, request) {
        Err(error) if error.code == Code::NotConfirmed => Ok(None),
        reserved => reserved.map(Some),
    }
}

/// Puts the forge's settings back. Returns `false` if nothing was reserved.
pub(crate) fn end(session: &Session, token_file: Option<&Path>) -> Result<bool> {
    let Some(by_hand) = reservation_here(session)? else {
        return Ok(false);
    };
    let remote = remote_of(session)?;
    let ended = open(session, &remote, token_file).and_then(|reservation| reservation.end());
    ended.map_err(|mut error| {
        error.message = format!("{} {by_hand}", error.message);
        error
    })
}

/// The same for a clone that leaves its team in any case. Returns what has happened, or what is left.
pub(crate) fn release(session: &Session, token_file: Option<&Path>) -> Option<String> {
    match end(session, token_file) {
        Ok(false) => None,
        Ok(true) => Some("put the forge's rules back, and removed the deploy key".to_owned()),
        Err(error) => Some(format!(
            "LEFT THE FORGE'S RULES, which refuse your pushes. {}",
            error.message
        )),
    }
}

/// Repeats the proof of a reservation. The list is empty if this user has made none.
pub(crate) fn findings(session: &Session, token_file: Option<&Path>) -> Result<Vec<Finding>> {
    if reservation_here(session)?.is_none() {
        return Ok(Vec::new());
    }
    let remote = remote_of(session)?;
    let probes = probe(&session.repo, &remote)?;
    let mut findings = vec![
        finding(
            super::RESERVED,
            "the forge refuses this clone's own push under the rule",
            probes.refusal,
        ),
        finding(
            "landing-key",
            "the key of the box logs in, and may write",
            probes.login,
        ),
    ];
    let plan = open(session, &remote, token_file)
        .and_then(|reservation| reservation.plan(session.charter()?.1, None));
    let outcome = plan.and_then(|plan| match plan.changes.first() {
        Some(change) => Err(Error::new(
            Code::Refused,
            format!("The forge's settings have changed. The fix would {change}."),
        )),
        None => Ok(()),
    });
    let mut rules = finding(
        "forge-rules",
        "the forge has the rule of each protected ref",
        outcome,
    );
    // Reading the rules takes a token, which nobody need have at hand.
    if rules.status == Status::NotTestable {
        rules.weight = Weight::Advised;
        rules.mend = "git quorum doctor --token-file FILE".to_owned();
    }
    findings.push(rules);
    Ok(findings)
}

fn finding(check: &'static str, proven: &str, outcome: Result<()>) -> Finding {
    let mut finding = Finding {
        check,
        status: Status::Proven,
        weight: Weight::Needed,
        found: proven.to_owned(),
        mend: String::new(),
    };
    if let Err(error) = outcome {
        finding.status = match error.code {
            Code::Usage | Code::Unreachable | Code::RateLimited => Status::NotTestable,
            _ => Status::Missing,
        };
        finding.found = error.message;
        RESERVE.clone_into(&mut finding.mend);
    }
    finding
}

pub(crate) fn request_details(
    session: &Session,
    remote: &str,
    number: u64,
    token_file: Option<&Path>,
) -> Result<RequestDetails> {
    details_of(
        &session.repo,
        forge_of(session, remote, token_file)?,
        number,
    )
}
