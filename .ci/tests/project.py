"""A small repository in which the scripts of CI run."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
HOUR = 60 * 60


class Project(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.outside = Path(temporary.name)
        self.root = self.outside / "project"
        (self.root / ".ci").mkdir(parents=True)
        for script in ["full", "lib.sh", "stories"]:
            shutil.copy(ROOT / ".ci" / script, self.root / ".ci")
        self.time = 1_700_000_000
        self.succeed("git", "init")

    def call(self, *command, text=""):
        environment = {
            "PATH": f"{self.outside}:{os.environ['PATH']}",
            "HOME": str(self.outside),
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_COMMITTER_DATE": f"{self.time} +0000",
            "QUORUM_CI_CACHE": str(self.outside / "cache"),
        }
        return subprocess.run(
            command,
            cwd=self.root,
            env=environment,
            input=text,
            capture_output=True,
            text=True,
            check=False,
        )

    def succeed(self, *command, text=""):
        """Returns the words that a command prints."""
        done = self.call(*command, text=text)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout.split()

    def write(self, file, text):
        path = self.root / file
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        if text.startswith("#!"):
            path.chmod(0o755)

    def commit(self, hours_later=0):
        """Commits all files, and returns the commit."""
        self.time += hours_later * HOUR
        self.succeed("git", "add", "--all")
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
        self.succeed("git", *identity, "commit", "--allow-empty", "-m", "Change")
        return self.succeed("git", "rev-parse", "HEAD")[0]
