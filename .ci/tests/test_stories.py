"""Tests which long stories run."""

from project import ROOT, Project

# Each takes a whole share.
SLOW = ["a::one", "b::inline::two", "c::three", "d::four", "e::five", "gate::rules::six"]
QUICK = ["a::quick", "new::story"]

# Stands in for the test program. The stories in the file `broken` fail.
CARGO = f"""#!/bin/sh
case "$*" in *--list*) printf '%s: test\\n' {" ".join(SLOW + QUICK)}; exit ;; esac
status=0
for word; do
    case $word in -*) ;; *::*)
        if grep -qsx "$word" ../broken; then result=FAILED status=101; else result=ok; fi
        echo "test $word ... $result"
    esac
done
exit $status
"""


class Shares(Project):
    def test_the_shares_together_have_every_slow_story_exactly_once(self):
        rows = (ROOT / "tests/long/slow.tsv").read_text()
        self.write("tests/long/slow.tsv", rows)
        slow = [row.split("\t")[0] for row in rows.splitlines()[1:]]
        [count] = self.succeed(".ci/stories", "count")
        self.assertGreater(int(count), 1)

        dealt = []
        for share in range(1, int(count) + 1):
            dealt += self.succeed(".ci/stories", "share", str(share), text="\n".join(slow))
        self.assertCountEqual(dealt, slow)


class Turns(Project):
    def setUp(self):
        super().setUp()
        self.write("tests/long/slow.tsv", "".join(f"{name}\t360\n" for name in SLOW))
        for file in ["a.rs", "b.rs", "c/mod.rs", "d.rs", "e.rs", "gate/rules.rs"]:
            self.write(f"tests/long/{file}", "")
        # The sixth commit has the first share, which is `a::one`.
        for _ in range(5):
            self.commit()

    def turn(self):
        return self.succeed(".ci/stories", "turn", "/dev/null", text="\n".join(SLOW + QUICK))

    def test_a_commit_runs_the_unlisted_stories_those_of_the_gate_and_one_share(self):
        self.commit(hours_later=25)
        self.assertCountEqual(self.turn(), [*QUICK, "a::one", "gate::rules::six"])

    def test_successive_commits_run_every_slow_story(self):
        seen = set()
        for _ in SLOW:
            self.commit(hours_later=25)
            seen.update(self.turn())
        self.assertCountEqual(seen, SLOW + QUICK)

    def test_a_story_runs_for_a_day_after_its_file_has_changed(self):
        self.write("tests/long/b.rs", "// edited")
        self.commit(hours_later=25)
        self.assertIn("b::inline::two", self.turn())
        for _ in range(2):
            self.commit(hours_later=12)
        self.assertIn("b::inline::two", self.turn())
        self.commit(hours_later=1)
        self.assertNotIn("b::inline::two", self.turn())

    def test_if_too_many_files_have_changed_the_latest_ones_run(self):
        self.write("tests/long/d.rs", "// edited")
        self.commit(hours_later=25)
        self.write("tests/long/e.rs", "// edited")
        self.commit(hours_later=1)
        turn = self.turn()
        self.assertIn("e::five", turn)
        self.assertNotIn("d::four", turn)

    def test_a_listed_name_that_no_story_has_is_an_error(self):
        for arguments in [["turn", "/dev/null"], ["share", "1"]]:
            done = self.call(".ci/stories", *arguments, text="\n".join(SLOW[:-1]))
            self.assertEqual(done.returncode, 1)
            self.assertIn(SLOW[-1], done.stderr)

    def test_a_story_that_failed_runs_in_every_turn_until_it_passes(self):
        self.commit(hours_later=25)
        self.write("../cargo", CARGO)
        self.write("../broken", "c::three\n")
        shell = ["bash", "-euo", "pipefail", "-c"]
        share = [*shell, "source .ci/lib.sh; run_stories share 3"]
        turn = [*shell, 'source .ci/lib.sh; run_stories turn "$failed_stories" || exit']
        self.assertNotIn("c::three", self.succeed(*turn))

        self.assertEqual(self.call(*share).returncode, 101)
        self.assertEqual(self.call(*turn).returncode, 101)
        self.write("../broken", "")
        self.assertIn("c::three", self.succeed(*turn))
        self.assertNotIn("c::three", self.succeed(*turn))
