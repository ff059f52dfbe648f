//! What pages share: untrusted text, times, commands, and the marks for states.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::wording::duration;
use git_quorum_team::changes::forge::request::RequestView;
use git_quorum_team::{parse_date, rfc3339};
use maud::{Html, html};

use crate::cli::clean;
use crate::cli::style::Role;

/// How a state feels. A colour and a shape show it, and words always stand beside them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tone {
    Good,
    Bad,
    Attention,
    Busy,
    /// Done, and not final yet.
    Ready,
    Waiting,
    Quiet,
}

impl From<Role> for Tone {
    fn from(role: Role) -> Self {
        match role {
            Role::Good => Self::Good,
            Role::Bad | Role::Error => Self::Bad,
            Role::Pending => Self::Attention,
            _ => Self::Quiet,
        }
    }
}

impl Tone {
    pub(crate) fn class(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Bad => "bad",
            Self::Attention => "attention",
            Self::Busy => "busy",
            Self::Ready => "ready",
            Self::Waiting => "waiting",
            Self::Quiet => "quiet",
        }
    }

    pub(crate) fn icon(self) -> Html {
        let path = match self {
            Self::Good => "M3.5 8.5l3 3 6-7",
            Self::Bad => "M4 4l8 8M12 4l-8 8",
            Self::Attention => "M8 3v6M8 12.5v.5",
            Self::Busy => "M8 3a5 5 0 1 1-5 5",
            Self::Ready => "M8 6.5a1.5 1.5 0 1 0 .01 0M8 3a5 5 0 1 0 .01 0",
            Self::Waiting => "M8 3.5a4.5 4.5 0 1 0 .01 0",
            Self::Quiet => "M5 8h6",
        };
        html! {
            svg.icon.(self.class()) viewBox="0 0 16 16" aria-hidden="true" { path d=(path) {} }
        }
    }
}

/// Shows untrusted text in a line. It can neither hide anything nor turn its neighbours around.
pub(crate) fn line(text: &str) -> Html {
    html! { bdi { (quote::line(text)) } }
}

/// The same as [`line`], and sets what stands between two backticks as code.
pub(crate) fn sentence(text: &str) -> Html {
    html! { bdi { (with_code(&quote::line(text))) } }
}

fn with_code(text: &str) -> Html {
    let parts = Vec::from_iter(text.split('`'));
    if parts.len() % 2 == 0 || text.contains("``") {
        return html! { (text) };
    }
    html! {
        @for (index, part) in parts.iter().enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}

/// Shows the name of a ref, and that of a branch in short.
pub(crate) fn branch(name: &str) -> Html {
    line(RefName::shorten(name))
}

/// Shows the number of a pull request, as a link if it has an address.
pub(crate) fn request(request: Option<&RequestView>) -> Html {
    html! {
        @if let Some(request) = request {
            @match &request.url {
                // The address of this page has its token, which the forge must not learn.
                Some(url) => a href=(url) rel="noreferrer" { "#" (request.number) },
                None => span { "#" (request.number) },
            }
        }
    }
}

/// Shows who wrote a change. Only the branch tells the agents of a clone apart, but any member can
/// name any branch, so the signer stays beside it.
pub(crate) fn author(
    proposer: &MemberName,
    request: Option<&RequestView>,
    branch: Option<&str>,
) -> Html {
    let name = request.map_or_else(|| proposer.to_string(), |it| it.real_author(proposer));
    match branch {
        Some(branch) => line(&format!("branch {branch} ({name})")),
        None => line(&name),
    }
}

/// Shows untrusted text with its line breaks.
pub(crate) fn prose(text: &str) -> Html {
    html! { @if !text.trim().is_empty() { p.prose { (clean(text.trim())) } } }
}

/// Shows what a program printed.
pub(crate) fn output(text: &str) -> Html {
    html! { pre.output { (clean(&text.replace("\r\n", "\n"))) } }
}

/// Shows a warning above a page.
pub(crate) fn notice(text: &str) -> Html {
    html! { div.notice { (Tone::Attention.icon()) (prose(text)) } }
}

/// Shows a command with a button that copies it.
pub(crate) fn command(text: &str) -> Html {
    html! {
        div.command {
            code { (quote::line(text)) }
            button.copy type="button" { "Copy" }
        }
    }
}

/// Shows a hint: its words, then its command. Words that warn of a loss stand out.
pub(crate) fn hint(hint: &Hint) -> Html {
    let line = hint.command.as_deref();
    // A command in the middle of a sentence stays there.
    let words = hint.text.strip_suffix(line.unwrap_or_default());
    let words = words.unwrap_or(&hint.text);
    html! {
        div.hint.destructive[hint.warning.is_some()] {
            (prose(words))
            @if let Some(line) = line { (command(line)) }
        }
    }
}

/// Shows how long ago a time was. Both are in seconds since 1970.
pub(crate) fn ago(time: u64, now: u64) -> Html {
    let exact = rfc3339(time);
    html! {
        time datetime=(exact) title=(exact) {
            @match now.saturating_sub(time) {
                0..60 => "just now",
                seconds => { (duration(seconds)) " ago" },
            }
        }
    }
}

/// Returns a time of a view in seconds since 1970. `rfc3339` has written it, so it parses.
pub(crate) fn seconds(time: &str) -> u64 {
    parse_date(time).map_or(0, |(first, _)| first)
}
