"""Runs, times and ends the descendants of this process. Needs Linux."""

import contextlib
import ctypes
import errno
import os
import platform
import resource
import signal
import struct
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from catalog import SetupError

PR_SET_SECCOMP, PR_SET_CHILD_SUBREAPER, PR_SET_NO_NEW_PRIVS = 22, 36, 38
SECCOMP_MODE_FILTER = 2
CLONE_NEWUSER = 0x10000000
CLONE3 = 435
# The audit architecture, and the numbers of `unshare` and `clone`.
SYSTEM_CALLS = {"x86_64": (0xC000003E, 272, 56), "aarch64": (0xC00000B7, 97, 220)}


def prctl(option: int, first: int, second: int = 0) -> None:
    arguments = [ctypes.c_ulong(it) for it in (first, second, 0, 0)]
    if ctypes.CDLL(None, use_errno=True).prctl(option, *arguments) != 0:
        raise SetupError(f"prctl({option}) failed: {os.strerror(ctypes.get_errno())}")


def adopt_orphans() -> None:
    """Keeps the service and the daemons of build tools below this process, so that their time counts."""
    prctl(PR_SET_CHILD_SUBREAPER, 1)


def deny_user_namespaces() -> None:
    """Installs a seccomp filter, which holds only for this process and its descendants."""
    if platform.machine() not in SYSTEM_CALLS:
        raise SetupError(f"There is no seccomp filter for {platform.machine()}.")
    architecture, unshare, clone = SYSTEM_CALLS[platform.machine()]
    load, if_equal, if_set, finish = 0x20, 0x15, 0x45, 0x06
    allow, fail = 0x7FFF0000, 0x00050000
    # Each row is: operation, rows to skip if true, rows to skip if false, operand.
    rows = [
        (load, 0, 0, 4),
        (if_equal, 0, 8, architecture),
        (load, 0, 0, 0),
        (if_equal, 0, 1, CLONE3),
        (finish, 0, 0, fail | errno.ENOSYS),  # A filter cannot read its flags. The C library then uses `clone`.
        (if_equal, 1, 0, unshare),
        (if_equal, 0, 3, clone),
        (load, 0, 0, 16),
        (if_set, 0, 1, CLONE_NEWUSER),
        (finish, 0, 0, fail | errno.EPERM),
        (finish, 0, 0, allow),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *row) for row in rows))
    program = ctypes.create_string_buffer(struct.pack("HP", len(rows), ctypes.addressof(code)))
    prctl(PR_SET_NO_NEW_PRIVS, 1)
    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.addressof(program))


def has_user_namespaces() -> bool:
    return subprocess.run(["unshare", "--map-root-user", "true"], capture_output=True, check=False).returncode == 0


def read(pid: int, name: str) -> str:
    """Returns a file of a process, or nothing if the process has ended."""
    try:
        return Path(f"/proc/{pid}/{name}").read_text(errors="replace")
    except (FileNotFoundError, ProcessLookupError):
        return ""


def children(pid: int) -> list[int]:
    try:
        threads = os.listdir(f"/proc/{pid}/task")
    except (FileNotFoundError, ProcessLookupError):
        return []
    return [int(child) for thread in threads for child in read(pid, f"task/{thread}/children").split()]


def descendants(pid: int) -> Iterator[int]:
    for child in children(pid):
        yield child
        yield from descendants(child)


def reaped_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def processor_seconds() -> float:
    """Returns the processor time of all descendants so far, running or ended."""
    ticks = 0
    for pid in descendants(os.getpid()):
        after_name = read(pid, "stat").rpartition(")")[2].split()
        ticks += sum(map(int, after_name[11:15]))  # utime, stime, cutime, cstime
    return reaped_seconds() + ticks / os.sysconf("SC_CLK_TCK")


def end_descendants(spare: subprocess.Popen[bytes] | None = None) -> None:
    """Kills and reaps all descendants, apart from the child `spare` and its own."""
    # The children of a killed process become children of this one.
    while doomed := [pid for pid in children(os.getpid()) if not spare or pid != spare.pid]:
        for pid in doomed:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)


@dataclass(frozen=True)
class Outcome:
    status: int | None  # None if the time was over
    stdout: str
    stderr: str
    processor_seconds: float


@dataclass
class Shell:
    """The owner's shell in one directory. It appends each command and its output to a log."""

    directory: Path
    env: dict[str, str]
    log: Path
    timeout: int

    def run(self, *words: str | Path) -> Outcome:
        before = reaped_seconds()
        status: int | None
        # A daemon would keep a pipe open.
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
            child = subprocess.Popen(
                words,
                cwd=self.directory,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=err,
                start_new_session=True,
            )
            try:
                status = child.wait(self.timeout)
            except subprocess.TimeoutExpired:
                os.killpg(child.pid, signal.SIGKILL)
                child.wait()
                status = None
            out.seek(0)
            err.seek(0)
            stdout, stderr = out.read().decode(errors="replace"), err.read().decode(errors="replace")
        with self.log.open("a") as log:
            log.write(f"$ {' '.join(map(str, words))}\n{stdout}{stderr}[status {status}]\n\n")
        return Outcome(status, stdout, stderr, reaped_seconds() - before)

    def must(self, *words: str | Path) -> str:
        outcome = self.run(*words)
        if outcome.status != 0:
            raise SetupError(f"`{' '.join(map(str, words))}` failed")
        return outcome.stdout.strip()


def topmost(pid: int, is_wanted: Callable[[str], bool]) -> Iterator[int]:
    """Finds descendants by their arguments, and does not look below those that it has found."""
    for child in children(pid):
        if is_wanted(read(child, "cmdline")):
            yield child
        else:
            yield from topmost(child, is_wanted)


class RunCounter:
    """Counts the service's runs of a check by watching /proc. It needs no help from the measured program."""

    def __init__(self, check: str) -> None:
        services = list(topmost(os.getpid(), lambda line: "git-quorum\0serve\0" in line))
        if len(services) != 1:
            raise SetupError(f"found {len(services)} processes of the service")
        self.service = services[0]
        self.check = check
        self.seen: set[int] = set()
        self.done = threading.Event()

    def running(self) -> set[int]:
        return set(topmost(self.service, lambda line: bool(self.check) and self.check in line))

    def watch(self) -> None:
        while not self.done.wait(0.03):
            self.seen |= self.running()

    @contextlib.contextmanager
    def counting(self) -> Iterator[None]:
        self.seen = set()
        self.done.clear()
        thread = threading.Thread(target=self.watch)
        thread.start()
        try:
            yield
        finally:
            self.done.set()
            thread.join()

    def wait_until_idle(self, timeout: int) -> None:
        """Waits for two quiet seconds, because runs on `main` may follow `start` or a verdict."""
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            before = processor_seconds()
            time.sleep(2)
            if not self.running() and processor_seconds() - before < 0.05:
                return
