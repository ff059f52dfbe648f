"""Turns results into a Markdown table and a summary."""

import statistics

from measure import Attempt, Result

# The processor time that git-quorum may use for itself in each change.
ALLOWANCE_SECONDS = 0.5
COLUMNS = ["project", "outside", "detected", "first try", "after one option", "runs", "fresh", "check", "ratio"]
HEADER = f"| {' | '.join(COLUMNS)} |\n|{' --- |' * len(COLUMNS)}"


def verdict(attempt: Attempt) -> str:
    if not attempt.started:
        return "start fails"
    if attempt.protects():
        return "protected"
    if attempt.bug:
        return "BUG LANDS" if attempt.bug.stage == "landed" else f"bug: {attempt.bug.stage}"
    return f"harmless change: {attempt.harmless.stage if attempt.harmless else 'not tried'}"


def ratio(result: Result) -> float | None:
    """Returns the cost of a check over the cost in a fresh clone, or None without a protected project."""
    if not (result.attempts and result.attempts[-1].protects() and result.fresh_seconds):
        return None
    change = result.attempts[-1].harmless
    return None if change is None else (change.service_seconds - ALLOWANCE_SECONDS) / result.fresh_seconds


def row(result: Result) -> str:
    cells = dict.fromkeys(COLUMNS, "")
    cells["project"] = result.name + (" (our own)" if result.own else "")
    cells["outside"] = "passes" if result.passes_outside else "fails"
    if result.fresh_seconds is not None:
        cells["fresh"] = f"{result.fresh_seconds:.1f} s"
    if result.attempts:
        first, last = result.attempts[0], result.attempts[-1]
        lines = [f"`{it}`".replace("|", "\\|") for it in (first.setup, first.check) if it]
        cells["detected"] = ", ".join(lines) or ("nothing" if first.started else "not reported")
        cells["first try"] = verdict(first)
        if last is not first:
            named = "" if result.cure_is_named else " (not named)"
            cells["after one option"] = f"`{last.options[0]}`{named}: {verdict(last)}"
        if last.harmless and last.bug and (times := ratio(result)) is not None:
            cells["runs"] = f"{last.harmless.runs}; {last.bug.runs}"
            cells["check"] = f"{last.harmless.service_seconds:.1f} s"
            cells["ratio"] = f"{times:.1f} x"
    if result.problem:
        cells["first try"] = f"not measured: {result.problem}".replace("|", "\\|")
    return f"| {' | '.join(cells.values())} |"


def summary(results: list[Result]) -> str:
    counted = [it for it in results if it.attempts and not it.problem]
    first = [it for it in counted if it.attempts[0].protects()]
    cured = [it for it in counted if it not in first and it.attempts[-1].protects()]
    missed = [it for it in counted if (bug := it.attempts[0].bug) and bug.stage == "landed"]
    lines = [
        f"The tests pass outside in {sum(it.passes_outside for it in results)} of {len(results)} projects.",
        f"Protected at the first try: {len(first)} of {len(counted)}. The planted bug lands in {len(missed)}.",
        f"Protected after one option: {len(cured)}. `start` named it for {sum(bool(it.cure_is_named) for it in cured)}.",
    ]
    if ratios := [times for it in counted if (times := ratio(it)) is not None]:
        lines.append(f"A check over a fresh clone: median {statistics.median(ratios):.1f} x, most {max(ratios):.1f} x.")
        last = [it.attempts[-1] for it in first + cured]
        landed = max(it.harmless.runs for it in last if it.harmless)
        refused = max(it.bug.runs for it in last if it.bug)
        lines.append(f"Most runs of the tests: {landed} for a change that lands, {refused} for one that is refused.")
    lines.append(f"The measurement took {sum(it.total_seconds for it in results):.0f} s of processor time.")
    return "\n".join(lines)
