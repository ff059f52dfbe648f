#!/usr/bin/env python3
"""Records a panel that the program in /usr/local/bin has exported, with its forge.

Usage: export.py DIRECTORY

Works in /srv/solo, which must not exist. So run it in a container. Needs Landlock.
"""

import solo


def record() -> None:
    solo.start_with_quick_polls("--check=test ! -e broken", "--publish-ledger")

    solo.branch("landed")
    solo.commit("landed", "work that has landed")
    solo.propose(0)
    solo.wait_for_mirror()

    # The panel holds the approval of `a` back, and is exported while `b` reads.
    earlier = solo.verdicts("a")
    (solo.panel_directory() / "homes/b/busy").touch()
    solo.branch("open")
    solo.commit("open", "work that is open")
    solo.propose(8, seconds=5)
    solo.wait_for(lambda: solo.verdicts("a") > earlier)
    solo.git("quorum", "stop", "--export=../app.panel", solo.OWNER_OPTION)


solo.create_project()
try:
    record()
finally:
    solo.git("quorum", "stop")
solo.archive("export.tgz", "app.panel", "app.git", "review.sh")
