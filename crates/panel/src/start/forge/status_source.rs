//! Who may post the required status. Unless a rule ties it to an App, any writer can.

use super::access::Access;
use super::advice::Advice;
use crate::service::forge::requests::STATUS;

/// From whom the rules of a branch accept our status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StatusSource {
    OwnApp,
    /// Anybody, although the panel has an App.
    AnyWriter,
    /// The App with this id, so the panel's status does not count.
    OtherApp(u64),
}

impl StatusSource {
    /// The name of the finding in `doctor`.
    pub const CHECK: &str = "forge-status-source";

    /// Returns `None` if the status is not required, or no App is involved.
    pub fn of(access: &Access) -> Option<Self> {
        let apps = &access.required_apps;
        if let Some(other) = apps.iter().find(|id| Some(**id) != access.app_id) {
            Some(Self::OtherApp(*other))
        } else if !apps.is_empty() {
            Some(Self::OwnApp)
        } else if access.app_id.is_some() && access.requires_status() == Some(true) {
            Some(Self::AnyWriter)
        } else {
            None
        }
    }

    /// Returns `None` if the rules need no change.
    pub fn advice(access: &Access) -> Option<Advice> {
        let url = &access.rules_url;
        let source = Self::of(access)?;
        let cure = match source {
            Self::OwnApp => return None,
            Self::AnyWriter => format!("choose the App as the source of the status: {url}"),
            Self::OtherApp(_) => format!("log in as that App, or change the source: {url}"),
        };
        Some(Advice {
            check: Self::CHECK,
            problem: source.describe(),
            cure,
        })
    }

    pub fn describe(self) -> String {
        let source = match self {
            Self::OwnApp => "only from the panel's App".to_owned(),
            Self::AnyWriter => "from any writer, and not only from the panel's App".to_owned(),
            Self::OtherApp(id) => format!("only from App {id}, so the panel's does not count"),
        };
        format!("the forge accepts the status \"{STATUS}\" {source}")
    }
}
