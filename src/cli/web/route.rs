//! The addresses of the dashboard, both ways.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_panel::service::dashboard::change::{Comparison, Side};
use git_quorum_panel::service::dashboard::transcript::Kind;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

/// The first segment of the paths that take POST requests.
pub(crate) const DESK: &str = "desk";

/// What a path asks for. Its texts are untrusted, and are only ever compared.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Route<'a> {
    /// The list of ledgers, or the only one.
    Home,
    /// The news of all ledgers, or of the one with this key.
    Events(Option<&'a str>),
    Asset(&'a str),
    Page(&'a str, Page<'a>),
    /// The lines of a file in this version. The query has its path.
    File(&'a str, EntryId),
    /// A picture before or after this version. The query has its path.
    Picture(&'a str, EntryId, Side),
}

/// A page about one ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Page<'a> {
    Board,
    /// A page of the history, from 0.
    History(u16),
    /// A page of the design decisions, from 0.
    Design(u16),
    /// What waits for the reviewer.
    Waiting,
    Change(&'a str, Comparison),
    /// The log of a check that fails on the main branch.
    BranchLog(&'a str),
    Transcript {
        change: &'a str,
        name: &'a str,
        kind: Kind,
    },
}

impl<'a> Route<'a> {
    /// Parses a path below the base of the site. Returns `None` if nothing is there.
    pub(crate) fn parse(path: &'a str) -> Option<Self> {
        let segments = Vec::from_iter(path.split('/').filter(|it| !it.is_empty()));
        Some(match *segments.as_slice() {
            [] => Self::Home,
            ["events"] => Self::Events(None),
            ["assets", name] => Self::Asset(name),
            [key] => Self::Page(key, Page::Board),
            [key, "events"] => Self::Events(Some(key)),
            [key, "landed", number] => Self::Page(key, Page::History(number.parse().ok()?)),
            [key, "design", number] => Self::Page(key, Page::Design(number.parse().ok()?)),
            [key, "log", check] => Self::Page(key, Page::BranchLog(check)),
            [key, "change", id] => Self::Page(key, Page::Change(id, Comparison::Usual)),
            [key, "change", id, "whole"] => Self::Page(key, Page::Change(id, Comparison::Whole)),
            [key, "change", id, "since"] => {
                Self::Page(key, Page::Change(id, Comparison::SinceRead))
            }
            [key, "files", version] => Self::File(key, version.parse().ok()?),
            [key, "before", version] => Self::Picture(key, version.parse().ok()?, Side::Old),
            [key, "after", version] => Self::Picture(key, version.parse().ok()?, Side::New),
            [key, "change", change, name, file] => {
                let kind = Kind::ALL.into_iter().find(|it| it.as_str() == file)?;
                Self::Page(key, Page::Transcript { change, name, kind })
            }
            _ => return None,
        })
    }
}

/// Makes the addresses of one ledger's pages.
pub(crate) struct Links {
    base: String,
    key: String,
    board: String,
}

impl Links {
    pub(crate) fn new(base: &str, key: &str) -> Self {
        Self {
            base: base.to_owned(),
            key: key.to_owned(),
            board: format!("{base}/{key}"),
        }
    }

    /// Returns where a reviewer's page sends its drafts.
    pub(crate) fn desk(&self) -> String {
        format!("{}/{DESK}", self.base)
    }

    pub(crate) fn files(&self, version: EntryId) -> String {
        format!("{}/files/{version}", self.board)
    }

    pub(crate) fn picture(&self, version: EntryId, side: Side, path: &str) -> String {
        let when = match side {
            Side::Old => "before",
            Side::New => "after",
        };
        let encoded = utf8_percent_encode(path, NON_ALPHANUMERIC);
        format!("{}/{when}/{version}?path={encoded}", self.board)
    }

    /// Returns the part of an address that names the ledger. It stays the same between starts.
    pub(crate) fn key(&self) -> &str {
        &self.key
    }

    pub(crate) fn board(&self) -> &str {
        &self.board
    }

    pub(crate) fn events(&self) -> String {
        format!("{}/events", self.board)
    }

    pub(crate) fn history(&self, number: u16) -> String {
        format!("{}/landed/{number}", self.board)
    }

    pub(crate) fn design(&self, number: u16) -> String {
        format!("{}/design/{number}", self.board)
    }

    pub(crate) fn branch_log(&self, check: &MemberName) -> String {
        format!("{}/log/{check}", self.board)
    }

    pub(crate) fn change(&self, id: EntryId) -> String {
        format!("{}/change/{}", self.board, id.short())
    }

    pub(crate) fn transcript(&self, change: EntryId, name: &MemberName, kind: Kind) -> String {
        format!("{}/{name}/{}", self.change(change), kind.as_str())
    }
}
