//! Refuses a charter under which the forge's CI could not perform the checks that name it.

use std::collections::BTreeSet;

use git_quorum_core::charter::{CI_BRANCHES, Charter, ConditionName, RefPattern};

use crate::{Code, Error, Result};

pub(crate) fn refuse_unusable_ci(charter: &Charter) -> Result<()> {
    for (check, names) in charter.ci_checks() {
        if let Some(name) = names.iter().find(|it| !it.is_well_formed()) {
            let message = format!("{check} cannot wait for {:?}.", name.as_str());
            let hint = "name the file of a workflow, such as ci.yml, or a status without \", \"";
            return Err(Error::new(Code::BadCharter, message).hint(hint));
        }
        if steps_before_reviews(charter).contains(check) {
            let message = format!(
                "Reviews cannot wait for {check}. The forge's CI gets the repository's secrets, so \
                 it tests only approved changes."
            );
            let hint = format!("let no review come after {check}");
            return Err(Error::new(Code::BadCharter, message).hint(hint));
        }
        if let Some(pattern) = charter.protected().iter().find(|it| covers_ci_branches(it)) {
            let message = format!(
                "{check} needs the branches below {CI_BRANCHES}, but {} protects them.",
                pattern.as_str()
            );
            let hint = "protect a narrower pattern, such as 'refs/heads/release/*'";
            return Err(Error::new(Code::BadCharter, message).hint(hint));
        }
    }
    Ok(())
}

/// Returns the steps that an approval or a requirement waits for, directly or through others.
fn steps_before_reviews(charter: &Charter) -> BTreeSet<&ConditionName> {
    let workflow = charter.workflow();
    let requirements = charter.rules().requirements.iter().map(|it| &it.name);
    let mut open = Vec::from_iter(requirements.chain(&workflow.review_after));
    let mut found = BTreeSet::new();
    while let Some(name) = open.pop() {
        if found.insert(name)
            && let Some(step) = workflow.step(name)
        {
            open.extend(&step.after);
        }
    }
    found
}

fn covers_ci_branches(pattern: &RefPattern) -> bool {
    let directory = format!("refs/heads/{CI_BRANCHES}");
    pattern.matches(&format!("{directory}x")) || pattern.as_str().starts_with(&directory)
}
