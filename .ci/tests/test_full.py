"""Tests what .ci/full remembers, with checks that only note their names."""

from project import Project

CHECKS = """
in_turn=(one two share_1)
when_idle=()
note() { echo "$1" >>../ran; test ! -e "../broken-$1"; }
check_one() { note one; }
check_two() { note two; }
check_share() { note "share_$1"; }
"""


class Memory(Project):
    def setUp(self):
        super().setUp()
        self.write(".ci/checks.sh", CHECKS)
        self.write(".ci/tools", "#!/bin/sh\n")
        self.write("tests/long/slow.tsv", "")
        self.first = self.commit()

    def full(self, *arguments, status=0):
        """Returns the checks that ran."""
        self.write("../ran", "")
        done = self.call(".ci/full", *arguments)
        self.assertEqual(done.returncode, status, done)
        return (self.outside / "ran").read_text().split()

    def left(self, *commit):
        return self.succeed(".ci/full", "--left", *commit)

    def test_an_edit_does_not_forget_what_has_passed_since_a_commit(self):
        self.full("one")
        self.write("README.md", "One more word.")
        self.assertEqual(self.left(), ["two", "share_1"])
        self.commit()
        self.full("two")
        self.assertEqual(self.left(self.first), ["share_1"])
        self.assertEqual(self.left(), ["one", "share_1"])

    def test_the_stalest_check_runs_first_and_none_twice_for_a_commit(self):
        self.full("two")
        self.commit()
        self.full("one")
        self.commit()
        self.assertEqual(self.full(), ["share_1", "two", "one"])
        self.assertEqual(self.full(), [])

    def test_a_failure_stops_no_other_check_and_undoes_the_last_pass(self):
        self.full()
        self.commit()
        self.write("../broken-one", "")
        self.assertEqual(self.full(status=1), ["one", "two", "share_1"])
        self.assertEqual(self.left(self.first), ["one"])

    def test_no_check_starts_after_the_given_minutes(self):
        self.assertEqual(self.full("--minutes", "0"), [])
        self.assertEqual(self.full("--minutes", "1000"), ["one", "two", "share_1"])

    def test_a_share_has_not_passed_if_the_list_has_changed_since(self):
        self.full()
        self.write("tests/long/slow.tsv", "a::one\t5\n")
        self.commit()
        self.assertEqual(self.left(self.first), ["share_1"])

    def test_wrong_arguments_run_nothing(self):
        for arguments in [["three"], ["--left", "nothing"], ["--minutes"], ["--minutes", "soon"]]:
            self.assertEqual(self.full(*arguments, status=2), [])
