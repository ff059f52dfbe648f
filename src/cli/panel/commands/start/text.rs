//! What `start` prints.

use git_quorum_forge::GitAddress;
use git_quorum_panel::service::forge::{DryPush, ForgeBranch};
use git_quorum_panel::service::panel::Trial;
use git_quorum_panel::service::state::MachineState;
use git_quorum_panel::start::{OwnMachine, PLAN_ADVICE, RequestMode, Started, rule_text};
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::with_and;
use git_quorum_team::background::Manager;

use crate::cli::style::Text;

/// Nothing is called protected before all trials have passed.
pub(super) fn summary(view: &Started, shows_changes: bool) -> Text {
    let mut lines = Vec::new();
    if shows_changes {
        lines.extend(view.changes.iter().map(|line| quote::line(line)));
    }
    if view.failure.is_some() || !view.tried.holds() {
        return Text::from(lines.join("\n"));
    }
    if let Some(machine) = &view.machine {
        lines.push(machine_state(machine, view));
    }
    match &view.pull_requests {
        Some(mode) => lines.extend(pull_requests(view, mode)),
        None if view.machine.is_some() => {}
        None => lines.extend([rule(view), format!("Dashboard: {}", view.dashboard)]),
    }
    lines.push(tried(view));
    lines.extend(view.tried.findings.values().cloned());
    for (reviewer, reason) in &view.tried.patch_only {
        lines.push(format!("{}.", reason.describe(reviewer)));
    }
    if !view.output.is_empty() {
        let end = Untrusted(&view.output.join("\n")).barred();
        let command = quote::line(view.check.as_deref().unwrap_or_default());
        lines.push(format!(
            "Make sure that these are the right tests. `{command}` ends with:{end}"
        ));
    }
    if !view.instructed.is_empty() {
        let (branch, files) = (&view.branch, with_and(&view.instructed));
        lines.push(format!(
            "A commit on {branch} has added the agents' command to {files}."
        ));
    }
    lines.extend(mirror(view));
    if let Some(key) = &view.deploy_key
        && !matches!(view.tried.mirror, Some(DryPush::Possible { .. }))
    {
        lines.push(
            "Give the forge this deploy key with write access, and run `git quorum start`:"
                .to_owned(),
        );
        lines.push(key.clone());
    }
    for author in &view.authors {
        let (name, key) = (&author.name, quote::shell_path(&author.key));
        lines.push(format!(
            "In the worktree of {name}, run: git quorum join --as {name} --key {key}"
        ));
    }
    for name in &view.owners {
        lines.push(format!(
            "In her clone of the forge, {name} runs: git quorum join --as {name} --key FILE --genesis {}",
            view.ledger
        ));
    }
    if view.created {
        lines.extend(worth(view));
    }
    lines.extend(supervision(view));
    Text::from(lines.join("\n"))
}

fn machine_state(machine: &OwnMachine, view: &Started) -> String {
    let name = &machine.name;
    match (machine.state, &machine.ticket) {
        (MachineState::Waiting, Some(ticket)) => format!(
            "The machine {name} begins once an owner has admitted it. For a single panel, she \
             needs three tickets at once:\n  git quorum machines admit {ticket}"
        ),
        (MachineState::Waiting, None) => format!(
            "The machine {name} waits for an owner. For its ticket: git quorum start --join {}",
            view.ledger
        ),
        (MachineState::Admitted, _) => {
            format!("This is the machine {name}. To see the whole team: git quorum status")
        }
        (MachineState::Removed, _) => "An owner has removed this machine, so it signs nothing. \
                                       To clean up: git quorum stop --remove"
            .to_owned(),
    }
}

/// Says when the service will not be running, and what changes that.
fn supervision(view: &Started) -> Option<String> {
    Some(match (view.service, &view.linger_command) {
        (Manager::Detached, Some(command)) => format!(
            "Nothing starts the service by itself, because systemd runs nothing for this user. \
             Run `{command}` as root, and then `git quorum start` again."
        ),
        (Manager::Detached, None) => {
            "Nothing starts the service by itself. After a reboot, run `git quorum start`."
                .to_owned()
        }
        (_, Some(command)) => format!(
            "The service ends when you log out. To keep it, run this, as root if it is refused: \
             {command}"
        ),
        (_, None) => return None,
    })
}

fn rule(view: &Started) -> String {
    match (view.team, view.proposal) {
        (true, Some(id)) => format!(
            "The reviewers begin when the team has approved {}.",
            id.short()
        ),
        (true, None) => "The reviewers are members of the team.".to_owned(),
        (false, _) => rule_text(&view.reviewers, view.check.is_some()),
    }
}

fn pull_requests(view: &Started, mode: &RequestMode) -> Vec<String> {
    let branches = with_and([&view.branch].into_iter().chain(&view.further_branches));
    let mut lines = vec![mode.rule(&branches, "are now", &view.reviewers)];
    if let Some(command) = &view.check {
        lines.push(format!("The panel also runs the tests: {command}"));
    }
    let status = mode.status;
    lines.push(match (mode.status_required, &mode.rules_url) {
        (Some(true), _) => {
            format!("Findings are posted on the forge, which requires the status \"{status}\".")
        }
        _ if mode.plan_lacks_rules => format!(
            "Findings are posted on the forge, but the repository's plan cannot require a status. \
             To enforce them, {PLAN_ADVICE}."
        ),
        (_, Some(url)) => format!(
            "Findings are posted on the forge. To enforce them, require the status \"{status}\": {url}"
        ),
        (_, None) => "Findings are posted on the forge.".to_owned(),
    });
    lines.extend(mode.effects());
    if let Some(request) = &mode.own_request {
        let purpose = match request.files.as_slice() {
            [] => "names the project's ledger".to_owned(),
            files => format!("adds the agents' command to {}", with_and(files)),
        };
        lines.push(format!(
            "Pull request #{} {purpose}: {}",
            request.number, request.url
        ));
        lines.push(
            "Once the panel has reviewed it, approve it and then merge it: git quorum next"
                .to_owned(),
        );
    }
    lines.push(format!("Dashboard: {}", view.dashboard));
    lines.iter().map(|line| quote::line(line)).collect()
}

/// Names only what this run has tried.
fn tried(view: &Started) -> String {
    let now = &view.tried_now;
    let tests = if now.checks.is_empty() {
        String::new()
    } else {
        format!("the tests pass on {}, ", view.branch)
    };
    let (answer, none) = match (now.reviewers.len(), view.reviewers.len()) {
        (0, _) if tests.is_empty() => {
            return "The service runs. No test and no reviewer ran again.".to_owned();
        }
        (0, _) => return format!("Tried: {tests}and no reviewer ran again."),
        (1, 1) => ("the reviewer answers", "it cannot"),
        (2, 2) => ("both reviewers answer", "neither can"),
        (tried, all) if tried == all => ("all reviewers answer", "none can"),
        _ => ("each reviewer that had failed answers", "none can"),
    };
    if view.tried.reads_keys {
        return format!("Tried: {tests}{answer}. Nothing keeps jobs from reading the keys.");
    }
    match &view.tried.still_reachable {
        Some(gaps) => format!("Tried: {tests}{answer}, and {none} open a key file.\n{gaps}"),
        None => format!("Tried: {tests}{answer}, and {none} read a key."),
    }
}

fn worth(view: &Started) -> [String; 2] {
    let liars = match view.f {
        0 => "With fewer than four reviewers, each must be honest.".to_owned(),
        1 => "One lying reviewer cannot get a change in, but can hold each one until you act."
            .to_owned(),
        f => format!(
            "{f} lying reviewers cannot get a change in, but one can hold each until you act."
        ),
    };
    [
        format!("This keeps your agents from skipping reviews. {liars}"),
        "A hostile program that runs as your user can still read the keys and forge approvals."
            .to_owned(),
    ]
}

fn mirror(view: &Started) -> Vec<String> {
    let (Some(forge), Some(push)) = (&view.mirror, &view.tried.mirror) else {
        return Vec::new();
    };
    let (forge, branch) = (quote::line(forge), &view.branch);
    let has_requests = view.pull_requests.is_some() || view.machine.is_some();
    match push {
        DryPush::Possible { .. } if !view.tried_now.mirror || has_requests => Vec::new(),
        DryPush::Possible { branch: there } => {
            let mut lines = vec![
                format!(
                    "Each landing now pushes {branch} to {forge}, which may start a deployment."
                ),
                "That remote still accepts other pushes, unless you protect the branch there."
                    .to_owned(),
            ];
            if *there == ForgeBranch::Foreign {
                lines.push(
                    "The forge has other commits. The panel proposes their merge.".to_owned(),
                );
            }
            lines
        }
        DryPush::Denied { words } => {
            let words = Untrusted(words.trim_end()).barred();
            let mut lines = vec![format!(
                "Nothing reaches the forge, because the service may not push to {forge}:{words}"
            )];
            if GitAddress::parse(&forge).is_http() {
                lines.push("To give it a token: git quorum start --token-file FILE".to_owned());
            } else if view.deploy_key.is_none() {
                lines.push("To give it a key of its own: git quorum start --deploy-key".to_owned());
            }
            lines
        }
        DryPush::Failed { words } => {
            let words = Untrusted(words.trim_end()).barred();
            let later = if has_requests {
                "The service reviews its requests".to_owned()
            } else {
                format!("The service pushes {branch} there")
            };
            vec![format!(
                "{forge} did not respond. {later} when it does.{words}"
            )]
        }
    }
}

/// Says why nothing can land yet.
pub(super) fn failures(view: &Started) -> String {
    let mut lines = Vec::new();
    for (name, trial) in &view.tried.checks {
        if let Trial::Failed { words } = trial {
            let words = Untrusted(words.trim_end()).barred();
            lines.push(format!("The check {name} fails on {}:{words}", view.branch));
            if let Some(command) = &view.check
                && view.tried.checks.len() == 1
            {
                if let Some(setup) = &view.setup {
                    lines.push(format!("Its setup is: {}", quote::line(setup)));
                }
                lines.push(format!("Its command is: {}", quote::line(command)));
            }
            if let Some(log) = view.tried.logs.get(name) {
                lines.push(format!("Its whole output is in {}", quote::path(log)));
            }
        }
    }
    match (&view.cause, &view.first_error) {
        (Some(cause), _) => lines.push(cause.why.clone()),
        (None, Some(error)) => {
            lines.push(format!("Its first error is:{}", Untrusted(error).barred()))
        }
        (None, None) => {}
    }
    for (name, trial) in &view.tried.reviewers {
        if let Trial::Failed { words } | Trial::NeedsLogin { words } = trial {
            lines.push(format!(
                "{name} gave no result:{}",
                Untrusted(words.trim_end()).barred()
            ));
        }
    }
    if let Some(why) = &view.failure {
        lines.push(format!(
            "The service cannot run the panel:{}",
            Untrusted(why).barred()
        ));
    }
    if view.untried {
        lines.push("Nothing is protected yet, and nothing was committed or pushed.".to_owned());
    }
    lines.join("\n")
}

/// Says what to do about the first failure.
pub(super) fn hint(view: &Started) -> String {
    let settings = quote::shell_path(&view.settings);
    let mut reviewers = view.tried.reviewers.iter();
    if let Some((name, _)) = reviewers.find(|(_, it)| matches!(it, Trial::NeedsLogin { .. })) {
        format!(
            "log it in, or let it use an API key that is set (on a terminal, without --owner-key): git quorum start --login {name}"
        )
    } else if let Some(cause) = &view.cause {
        cause.cure.clone()
    } else if view.tried.checks.values().any(|it| *it != Trial::Passed) {
        "tests run confined, on the committed files only. Correct them with `git quorum start` and \
         --check, --setup, --check-file, --read or --env, or fix the code"
            .to_owned()
    } else if view.tried.reviewers.values().any(|it| *it != Trial::Passed) {
        format!(
            "remove the cause, or edit {settings}. If you edit a script of this clone, name it again \
             with --reviewer; then run: git quorum start"
        )
    } else {
        format!("remove the cause, or edit {settings}; then run: git quorum start")
    }
}
