//! Lists the known values of protected refs: those of this repository, those that remotes showed,
//! and those that Git fetched. Reads refs; judges nothing.

use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::RepoError;
use git_quorum_repository::store::{KeptRemotes, LaneProblem, Loaded};

use super::backing::Location;

/// A value of a protected ref, and where it was found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProtectedValue {
    /// The ref.
    pub name: RefName,
    /// Where the value was found.
    pub place: Location,
    /// The value. `None` if the ref is absent there.
    pub value: Option<Oid>,
}

impl ProtectedValue {
    pub fn new(name: RefName, place: Location, value: Option<Oid>) -> Self {
        Self { name, place, value }
    }
}

/// Returns every known value of the protected refs. The values come from this repository, from the
/// last sync with each remote, and from later fetches by Git. Values of removed remotes are
/// left out. `remote` is the remote that this clone syncs with.
///
/// The result also lists refs that have decisions and are absent, because deleting them needs a
/// decision.
pub fn known_values(
    loaded: &Loaded,
    kept: &KeptRemotes,
    remote: Option<&str>,
) -> Result<Vec<ProtectedValue>, RepoError> {
    let mut found = current_values(loaded, kept)?;
    let fetched = fetched_since(loaded, &found)?;
    found.extend(fetched);
    let place = match remote {
        Some(remote) if kept.holds(remote) => Location::Remote(remote.to_owned()),
        _ => Location::Here,
    };
    let absent = absent_values(loaded, &place, &found);
    found.extend(absent);
    Ok(found)
}

/// Returns the known values of one ref. If there is none, returns that the ref is absent here.
pub fn values_of(known: &[ProtectedValue], name: &RefName) -> Vec<ProtectedValue> {
    let values: Vec<_> = known.iter().filter(|v| v.name == *name).cloned().collect();
    if !values.is_empty() {
        return values;
    }
    vec![ProtectedValue::new(name.clone(), Location::Here, None)]
}

/// Returns the first lane whose entry is missing from the object database.
///
/// Git stores a ref only together with all objects that it leads to, so a missing entry was lost
/// here. Without the entry, a decision could look as if it had never been made.
pub fn missing_entry(loaded: &Loaded) -> Result<Option<&LaneProblem>, RepoError> {
    for problem in &loaded.problems {
        if !loaded.objects().contains(problem.culprit)? {
            return Ok(Some(problem));
        }
    }
    Ok(None)
}

/// Returns the values of refs here and those fetched from remotes together with the lanes.
fn current_values(loaded: &Loaded, kept: &KeptRemotes) -> Result<Vec<ProtectedValue>, RepoError> {
    let Some(in_force) = loaded.charter() else {
        return Ok(Vec::new());
    };
    // A repository can have very many ordinary branches.
    let protected = in_force.protected().iter();
    let mut places: Vec<_> = protected.map(name_or_directory).collect();
    places.push(loaded.refs.prefix());
    let mut found = Vec::new();
    for (full_name, oid) in loaded.objects().repo().list(&places)? {
        let (place, name) = match loaded.refs.read_incoming(&full_name) {
            Some(fetched) => match kept.present(&fetched.remote) {
                Some(remote) => (Location::Remote(remote.to_owned()), fetched.name),
                None => continue,
            },
            None => (Location::Here, full_name),
        };
        let Ok(name) = name.parse::<RefName>() else {
            continue;
        };
        if in_force.protects(&name) {
            found.push(ProtectedValue::new(name, place, Some(oid)));
        }
    }
    Ok(found)
}

/// Returns refs of remotes that Git fetched after the lanes. These values come from the remote, and
/// not from local work. An ancestor of the value that the remote showed was fetched earlier, and is
/// left out.
fn fetched_since(
    loaded: &Loaded,
    known: &[ProtectedValue],
) -> Result<Vec<ProtectedValue>, RepoError> {
    let objects = loaded.objects();
    let mut found = Vec::new();
    for shown in known {
        let Location::Remote(remote) = &shown.place else {
            continue;
        };
        for tracking in objects.repo().tracking_refs(remote, shown.name.as_str())? {
            let Some(value) = objects.repo().read(&tracking.name)? else {
                continue;
            };
            let is_old = match shown.value {
                // A value that cannot be compared is audited.
                Some(on_remote) => objects.is_ancestor(value, on_remote).unwrap_or(false),
                None => false,
            };
            if !is_old {
                let place = Location::Tracking(tracking.name);
                found.push(ProtectedValue::new(shown.name.clone(), place, Some(value)));
            }
        }
    }
    Ok(found)
}

/// Returns refs that have decisions and are absent from the remote at `place`. For [`Location::Here`],
/// returns those that are absent everywhere.
fn absent_values(
    loaded: &Loaded,
    place: &Location,
    known: &[ProtectedValue],
) -> Vec<ProtectedValue> {
    let mut absent = Vec::new();
    for name in loaded.tally.proposed_refs() {
        let mut of_ref = known.iter().filter(|value| value.name == *name);
        if of_ref.any(|value| *place == Location::Here || value.place == *place) {
            continue;
        }
        let subject = Subject::Ref(name.clone());
        let has_decisions = loaded.tally.decided_about(&subject).next().is_some();
        if has_decisions {
            absent.push(ProtectedValue::new(name.clone(), place.clone(), None));
        }
    }
    absent
}

/// Returns the one ref that a pattern covers, or else the directory that has all its refs.
fn name_or_directory(pattern: &RefPattern) -> &str {
    match pattern.as_str().strip_suffix('*') {
        Some(start) => start.trim_end_matches(|letter| letter != '/'),
        None => pattern.as_str(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_directory_of_a_pattern_is_listed() {
        for (pattern, listed) in [
            ("refs/heads/main", "refs/heads/main"),
            ("refs/heads/release/*", "refs/heads/release/"),
            ("refs/tags/v*", "refs/tags/"),
        ] {
            assert_eq!(name_or_directory(&pattern.parse().unwrap()), listed);
        }
    }
}
