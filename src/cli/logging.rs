//! Prints the log of this program on standard error, if `-v` or `GIT_QUORUM_LOG` asks for it.
//!
//! Events hold names, ids, counts and durations. They never hold arguments, settings, variables or
//! the output of other programs, because these can contain secrets.

use std::fmt::Debug;
use std::io::Write as _;
use std::time::Instant;

use git_quorum_repository::quote;
use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::{Event, Metadata, Subscriber, span};

use super::{output, progress};

const VARIABLE: &str = "GIT_QUORUM_LOG";

/// Starts the log, if it is asked for. `verbosity` is the number of `-v`, and overrides the variable.
pub(crate) fn start(verbosity: u8) {
    let directives = match verbosity {
        0 => std::env::var(VARIABLE).unwrap_or_default(),
        1 => "info".to_owned(),
        2 => "debug".to_owned(),
        _ => "trace".to_owned(),
    };
    if directives.is_empty() {
        return;
    }
    // A log that cannot be set up must not stop the command.
    let Some(filter) = Filter::parse(&directives) else {
        output::note_if_possible(format!(
            "{VARIABLE} is {directives:?}, which names no level, so nothing is logged. Use info, \
             debug, or a list such as info,repo=debug."
        ));
        return;
    };
    let start = Instant::now();
    let _ = tracing::subscriber::set_global_default(Logger { filter, start });
}

/// The level of each module. The empty name stands for all modules.
struct Filter(Vec<(String, LevelFilter)>);

impl Filter {
    /// Parses a list such as `info,repo=debug`. Returns `None` if a level is unknown.
    fn parse(directives: &str) -> Option<Self> {
        let mut levels = Vec::new();
        for directive in directives.split(',') {
            let (target, level) = directive.split_once('=').unwrap_or(("", directive));
            let module = target.trim().trim_start_matches("git_quorum");
            let level = level.trim().parse().ok()?;
            levels.push((module.trim_start_matches("::").to_owned(), level));
        }
        Some(Self(levels))
    }

    /// Returns the level of the longest name that the target begins with.
    fn level(&self, target: &str) -> LevelFilter {
        let Some(module) = module_of(target) else {
            return LevelFilter::OFF;
        };
        let matching = self.0.iter().filter(|(name, _)| module.starts_with(name));
        let longest = matching.max_by_key(|(name, _)| name.len());
        longest.map_or(LevelFilter::OFF, |(_, level)| *level)
    }
}

/// Returns a target without the name of its crate, or `None` if that crate is a dependency. Those make
/// no promise about secrets, so their events are never printed.
fn module_of(target: &str) -> Option<&str> {
    let (crate_name, module) = target.split_once("::")?;
    match crate_name {
        // The name of a module such as `push` says little without these two.
        "git_quorum_audit" | "git_quorum_gate" => target.strip_prefix("git_quorum_"),
        _ => crate_name.starts_with("git_quorum").then_some(module),
    }
}

/// Prints each event as one line, and ignores spans.
struct Logger {
    filter: Filter,
    start: Instant,
}

impl Subscriber for Logger {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event() && *metadata.level() <= self.filter.level(metadata.target())
    }

    fn event(&self, event: &Event<'_>) {
        let metadata = event.metadata();
        let mut fields = String::new();
        event.record(&mut |it: &Field, value: &dyn Debug| fields += &field_text(it.name(), value));
        let line = format!(
            "log: {:.3}s {} {}:{fields}\n",
            self.start.elapsed().as_secs_f64(),
            metadata.level(),
            module_of(metadata.target()).unwrap_or_default(),
        );
        progress::clear();
        // A closed standard error must not stop the command.
        let _ = std::io::stderr().write_all(line.as_bytes());
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}

    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}

    fn enter(&self, _: &span::Id) {}

    fn exit(&self, _: &span::Id) {}
}

/// Returns the message of an event, or another field as `name=value`.
fn field_text(name: &str, value: &dyn Debug) -> String {
    let quoted = quote::line(&format!("{value:?}"));
    match name {
        "message" => format!(" {quoted}"),
        _ => format!(" {name}={quoted}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn untrusted_text_stays_in_its_line() {
        let text = field_text("title", &format_args!("a\nerror: \u{1b}[2J"));
        assert_eq!(text, r" title=a\nerror: \u{1b}[2J");
    }

    #[test]
    fn the_longest_name_decides_and_dependencies_are_never_logged() {
        let filter =
            Filter::parse("repo=debug, info, git_quorum::repo::refs=off, gate=trace").unwrap();
        for (target, level) in [
            ("git_quorum::cli::output", LevelFilter::INFO),
            ("git_quorum_panel::service::daemon", LevelFilter::INFO),
            (
                "git_quorum_repository::repo::process::git",
                LevelFilter::DEBUG,
            ),
            ("git_quorum_repository::repo::refs::hold", LevelFilter::OFF),
            ("git_quorum_gate::push", LevelFilter::TRACE),
            ("hyper_util::server", LevelFilter::OFF),
        ] {
            assert_eq!(filter.level(target), level, "{target}");
        }
        assert!(Filter::parse("repo=loud").is_none());
    }
}
