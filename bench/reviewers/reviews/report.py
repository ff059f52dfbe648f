"""Counts the verdicts, and lists the findings for labelling."""

import textwrap
from pathlib import Path

from changes import Change, clone_of, message
from preview import Result, Verdict


def counts(results: dict[Change, Result]) -> str:
    bugs = [result.verdict for change, result in results.items() if change.fix]
    controls = [result.verdict for change, result in results.items() if not change.fix]
    return (
        f"bugs stopped: {bugs.count(Verdict.STOPPED)} of {len(bugs)}\n"
        f"controls stopped: {controls.count(Verdict.STOPPED)} of {len(controls)}\n"
        f"no result: {bugs.count(Verdict.NO_RESULT)} of the bugs, {controls.count(Verdict.NO_RESULT)} of the controls"
    )


def heading(change: Change, result: Result) -> str:
    return f"{'bug' if change.fix else 'control'} {change.project} {change.commit[:10]}: {result.verdict}"


def findings(results: dict[Change, Result], clones: Path) -> str:
    """Returns each review as Markdown. The bugs come first, each with the message of its fix."""
    parts = []
    for change in sorted(results, key=lambda it: (not it.fix, it.project, it.commit)):
        result = results[change]
        parts += [f"## {heading(change, result)}", "The review:", textwrap.indent(result.text, "    ")]
        if change.fix:
            text = message(clone_of(clones, change.project), change.fix)
            parts += [f"The fix, {change.fix[:10]}:", textwrap.indent(text, "    ")]
    return "\n\n".join(parts) + "\n"
