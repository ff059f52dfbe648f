//! The timeline: a drawing with a mark for each decision.
//!
//! Places on the axis are percentages and heights are pixels, so text keeps its size on any screen.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use git_quorum_core::consensus::Subject;
use git_quorum_repository::quote;
use git_quorum_team::evidence::wording::phrases::day;
use git_quorum_team::{parse_date, rfc3339};
use maud::{Html, html};

use crate::cli::report::document::{Decision, Decisions, Emphasis};

const DAY: u64 = 86_400;
const YEAR: u64 = 365 * DAY;

/// How many marks fit side by side. So the place of a column is a percentage.
const COLUMNS: u64 = 100;
/// How many subjects have a track of their own. All others share one.
const TRACKS: usize = 10;
/// The largest height of a stack of marks.
const TRACK_HEIGHT: f64 = 60.0;
/// The largest height of a mark.
const MARK_HEIGHT: f64 = 14.0;
/// The smallest height of a mark that people can click. Thinner marks of the same emphasis become
/// one bar, which also keeps the page small.
const LEAST_HEIGHT: f64 = 4.0;
/// The height of a track's name.
const NAME_HEIGHT: f64 = 20.0;

/// The time that the drawing shows, in seconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Axis {
    from: u64,
    to: u64,
}

impl Axis {
    /// Chooses an axis that shows these times.
    ///
    /// Members claim times, and one false time must not squeeze all others together. So the axis
    /// ends a year beyond the middle half of the times, or twice as far as that half is long.
    fn around(mut times: Vec<u64>) -> Option<Self> {
        times.sort_unstable();
        let last = times.len().saturating_sub(1);
        let (low, high) = (*times.get(last / 4)?, *times.get(last * 3 / 4)?);
        let reach = YEAR.max(2 * (high - low));
        let shown = low.saturating_sub(reach)..=high + reach;
        times.retain(|time| shown.contains(time));
        Some(Self {
            from: *times.first()?,
            to: *times.last()?,
        })
    }

    /// The place of a time, in whole percent of the width. A time that the axis does not show is at
    /// one of its ends.
    fn column(self, time: u64) -> u64 {
        let length = (self.to - self.from).max(1);
        (time.clamp(self.from, self.to) - self.from) * (COLUMNS - 1) / length
    }

    /// The place of a time of the report.
    fn place(self, time: &str) -> u64 {
        self.column(seconds(time).unwrap_or(self.from))
    }

    /// The days that the axis names, at most eight: first days of months or years if it is long.
    fn ticks(self) -> Vec<String> {
        let days = (self.to - self.from) / DAY;
        let ending = match days {
            0..60 => "",
            60..1200 => "-01",
            _ => "-01-01",
        };
        // No ledger is older than a century. A longer axis only shows false times.
        let days = (self.from.div_ceil(DAY)..=self.to / DAY).take(36_525);
        let midnights = days.map(|number| rfc3339(number * DAY));
        let mut named: Vec<_> = midnights.map(|time| day(&time).to_owned()).collect();
        named.retain(|day| day.ends_with(ending));
        let steps = [1, 2, 3, 6, 12];
        let step = steps.into_iter().find(|step| named.len() / step <= 7);
        named.into_iter().step_by(step.unwrap_or(24)).collect()
    }
}

/// Reads a time of the report.
fn seconds(time: &str) -> Option<u64> {
    parse_date(time).map(|(first, _)| first)
}

/// Decisions that are drawn in one row.
struct Track<'a> {
    name: String,
    rows: Vec<&'a Decision>,
}

impl<'a> Track<'a> {
    /// The decisions by their place on the axis.
    fn columns(&self, axis: Axis) -> BTreeMap<u64, Vec<&'a Decision>> {
        let mut columns: BTreeMap<u64, Vec<&Decision>> = BTreeMap::new();
        for row in &self.rows {
            let time = seconds(&row.time).unwrap_or(axis.from);
            columns.entry(axis.column(time)).or_default().push(row);
        }
        columns
    }
}

/// Sorts the decisions by subject. All questions share a track, and the refs with the fewest
/// decisions share the last one.
fn tracks(rows: &[Decision]) -> Vec<Track<'_>> {
    let mut by_name: BTreeMap<String, Vec<&Decision>> = BTreeMap::new();
    for row in rows {
        let name = match &row.subject {
            Subject::Question(_) => "questions".to_owned(),
            subject => subject.to_string(),
        };
        by_name.entry(name).or_default().push(row);
    }
    let mut named: Vec<_> = by_name.into_iter().collect();
    named.sort_by_key(|(_, rows)| Reverse(rows.len()));
    let others = named.split_off(named.len().min(TRACKS));
    named.sort_by(|(one, _), (other, _)| one.cmp(other));
    let named = named.into_iter();
    let mut tracks: Vec<_> = named.map(|(name, rows)| Track { name, rows }).collect();
    if !others.is_empty() {
        tracks.push(Track {
            name: format!("{} other refs", others.len()),
            rows: others.into_iter().flat_map(|(_, rows)| rows).collect(),
        });
    }
    tracks
}

/// The section with the drawing. Empty if nothing was decided.
pub(crate) fn timeline(decisions: &Decisions) -> Html {
    let times = decisions.list.iter().filter_map(|it| seconds(&it.time));
    let Some(axis) = Axis::around(times.collect()) else {
        return html! {};
    };
    let changes: Vec<_> = decisions
        .charter_changes
        .iter()
        .filter_map(|time| seconds(time))
        .filter(|time| (axis.from..=axis.to).contains(time))
        .map(|time| axis.column(time))
        .collect();
    let has = |emphasis| decisions.list.iter().any(|it| it.emphasis() == emphasis);
    let content = html! {
        figure {
            // The list of decisions says the same to readers who do not see the drawing.
            div aria-hidden="true" {
                @for track in tracks(&decisions.list) {
                    (track_drawing(&track, axis, &changes))
                }
                svg height="20" {
                    @for day in axis.ticks() {
                        @let place = format!("{}%", axis.place(&day));
                        line x1=(place) x2=(place) y2="6" {}
                        text x=(place) y="18" { (day) }
                    }
                }
            }
            figcaption {
                "Each mark leads to a decision. "
                @if has(Emphasis::Unusual) { span class="key" { "Unusual decision, such as an override" } " " }
                @if has(Emphasis::Alarm) { span class="key alarm" { "First decision after a bypass" } " " }
                @if !changes.is_empty() { span class="key line" { "New charter" } }
            }
        }
    };
    html! { section { h2 id="timeline" { "Timeline" } (content) } }
}

/// Draws a track. Marks in the same column are stacked.
fn track_drawing(track: &Track<'_>, axis: Axis, changes: &[u64]) -> Html {
    let columns = track.columns(axis);
    let tallest = columns.values().map(Vec::len).max().unwrap_or(1) as f64;
    let step = (TRACK_HEIGHT / tallest).min(MARK_HEIGHT);
    let bottom = NAME_HEIGHT + step * tallest;
    html! {
        svg height=(format!("{:.0}", bottom + 8.0)) {
            @for column in changes {
                @let middle = format!("{column}.4%");
                line class="charter" x1=(middle) x2=(middle) y2="100%" {}
            }
            line x2="100%" y1=(bottom) y2=(bottom) {}
            text y="13" { (quote::line(&track.name)) }
            @for (column, rows) in columns {
                @let stacked = rows.into_iter().map(|row| (row.emphasis(), row)).collect();
                @for mark in pile(stacked, bottom, step) { (drawn(&mark, column, step)) }
            }
        }
    }
}

/// A mark: one decision, or several of the same emphasis and time.
#[derive(Debug, PartialEq)]
struct Mark<T> {
    emphasis: Emphasis,
    first: T,
    count: usize,
    /// In pixels from the top of the track.
    top: f64,
}

/// Stacks the decisions of one column, from the bottom up. Each takes `step` pixels.
fn pile<T: Copy>(mut decisions: Vec<(Emphasis, T)>, bottom: f64, step: f64) -> Vec<Mark<T>> {
    decisions.sort_by_key(|(emphasis, _)| *emphasis);
    let mut top = bottom;
    // Marks that are too thin to see are joined, but each alarm keeps its own.
    let is_crowded = step < LEAST_HEIGHT;
    let runs = decisions
        .chunk_by(|(one, _), (other, _)| is_crowded && one == other && *one != Emphasis::Alarm);
    let mut marks = Vec::new();
    for joined in runs {
        let Some(&(emphasis, first)) = joined.first() else {
            continue;
        };
        let count = joined.len();
        top -= step * count as f64;
        marks.push(Mark {
            emphasis,
            first,
            count,
            top,
        });
    }
    marks
}

/// Draws a mark, which leads to its first decision.
fn drawn(mark: &Mark<&Decision>, column: u64, step: f64) -> Html {
    let height = step * mark.count as f64;
    html! {
        a href={ "#d" (mark.first.number) } tabindex="-1" {
            title {
                (mark.first.number) ". " (quote::line(&mark.first.title))
                @if mark.count > 1 { ", and " (mark.count - 1) " more" }
            }
            @if mark.emphasis == Emphasis::Alarm {
                @let middle = format!("{:.1}", mark.top + height / 2.0);
                circle class="alarm" cx={ (column) ".4%" } cy=(middle) r="6" {}
            } @else {
                rect class=[(mark.emphasis == Emphasis::Unusual).then_some("look")]
                    x={ (column) "%" } width=".8%" y=(format!("{:.1}", mark.top))
                    height=(format!("{:.1}", height - step * 0.15)) {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The axis for decisions on these days since 1970.
    fn axis(days: &[u64]) -> Axis {
        Axis::around(days.iter().map(|day| day * DAY).collect()).unwrap()
    }

    /// The days that an axis names which begins in 1970.
    fn ticks(days: u64) -> Vec<String> {
        let to = days * DAY;
        Axis { from: 0, to }.ticks()
    }

    #[test]
    fn one_wrong_time_does_not_stretch_the_axis() {
        let honest = axis(&[20_000, 20_010, 20_020, 20_030]);
        assert_eq!(axis(&[20_000, 20_010, 20_020, 20_030, 2_900_000]), honest);
        assert_eq!(axis(&[0, 20_000, 20_010, 20_020, 20_030]), honest);
        assert_eq!(honest.column(2_900_000 * DAY), COLUMNS - 1);
        assert_eq!(honest.column(0), 0);
        assert_eq!(Axis::around(Vec::new()), None);
    }

    #[test]
    fn low_marks_are_joined_except_for_alarms() {
        use Emphasis::{Alarm, Plain, Unusual};
        let decisions = vec![(Alarm, 1), (Plain, 2), (Unusual, 3), (Plain, 4), (Alarm, 5)];
        let drawn = |step| {
            let marks = pile(decisions.clone(), 100.0, step);
            let marks = marks.iter().map(|mark| (mark.first, mark.count, mark.top));
            marks.collect::<Vec<_>>()
        };
        let low = [(2, 2, 98.0), (3, 1, 97.0), (1, 1, 96.0), (5, 1, 95.0)];
        assert_eq!(drawn(1.0), low);
        let high = [
            (2, 1, 90.0),
            (4, 1, 80.0),
            (3, 1, 70.0),
            (1, 1, 60.0),
            (5, 1, 50.0),
        ];
        assert_eq!(drawn(10.0), high);
    }

    #[test]
    fn an_axis_names_at_most_eight_days_months_or_years() {
        assert_eq!(ticks(2), ["1970-01-01", "1970-01-02", "1970-01-03"]);
        assert_eq!(ticks(90).last().unwrap(), "1970-04-01");
        assert_eq!(ticks(3650)[1], "1972-01-01");
        for days in [0, 9, 59, 60, 400, 1199, 1200, 9000, 36_000, 3_000_000] {
            let count = ticks(days).len();
            assert!((1..=8).contains(&count), "{days} days: {count}");
        }
    }
}
