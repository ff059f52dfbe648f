"""Prepares what the owner has before `start`: a forge, a clone with her packages, and a database."""

import os
import shutil
import socket
import subprocess
import time
from dataclasses import replace
from pathlib import Path

from catalog import Project, SetupError
from processes import Shell

PORTS = {"redis": 6379, "postgresql": 54329}


def local_copy(shell: Shell, clones: Path, address: str) -> Path:
    """Returns the clone of an address, and makes it if it is missing."""
    path = clones / address.rstrip("/").rpartition("/")[2].removesuffix(".git")
    if not path.exists():
        replace(shell, directory=shell.directory.parent).must("git", "clone", "--quiet", address, path)
    return path


def make_clone(shell: Shell, project: Project, clones: Path, forge: Path) -> None:
    """Makes the clone and its forge. Both have the branch `main`, with its history and its tags."""
    shell.directory.mkdir()
    shell.must("git", "init", "--quiet", "--bare", "--initial-branch=main", forge)
    shell.must("git", "init", "--quiet", "--initial-branch=main")
    shell.must("git", "config", "user.name", "Owner")
    shell.must("git", "config", "user.email", "owner@example.org")
    shell.must("git", "remote", "add", "origin", forge.as_uri())
    if project.address and project.commit:
        source = local_copy(shell, clones, project.address)
        shell.must("git", "fetch", "--quiet", "--tags", source, project.commit)
        shell.must("git", "reset", "--quiet", "--hard", project.commit)
        shell.must("git", "tag", "--delete", *shell.must("git", "tag", "--no-merged").split())
    else:
        for name, text in project.files.items():
            (shell.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (shell.directory / name).write_text(text)
        if "filter=lfs" in project.files.get(".gitattributes", ""):
            shell.must("git", "lfs", "install", "--local")
        shell.must("git", "add", "--all")
        shell.must("git", "commit", "--quiet", "--message", "Begin")
    for name, address in project.submodules.items():
        shell.must("git", "config", f"submodule.{name}.url", local_copy(shell, clones, address))
        shell.must("git", "-c", "protocol.file.allow=always", "submodule", "--quiet", "update", "--init", name)
    shell.must("git", "push", "--quiet", "--set-upstream", "--tags", "origin", "main")


def make_fresh(shell: Shell) -> None:
    """Leaves what a new clone has in CI: new sources, and Cargo's compiled dependencies."""
    shell.must("git", "clean", "-ffdx", "--quiet", "--exclude=target/debug")
    remove(shell.directory / "target/debug/incremental")
    for name in filter(None, shell.must("git", "ls-files", "-z").split("\0")):
        os.utime(shell.directory / name, follow_symlinks=False)


def edit(shell: Shell, project: Project, original: str, new: str) -> None:
    """Writes the project's source file as it was at first, with one replacement."""
    if project.old not in original:
        raise SetupError(f"{project.file} lacks the text to replace")
    # Python and some build tools compare times in whole seconds.
    time.sleep(1)
    (shell.directory / project.file).write_bytes(original.replace(project.old, new, 1).encode())


def start_server(shell: Shell, kind: str, directory: Path) -> subprocess.Popen[bytes]:
    """Starts an empty database on loopback. Tests must never reach a database that somebody uses."""
    if kind not in PORTS:
        raise SetupError(f"the server {kind} is unknown")
    port = PORTS[kind]
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError as error:
            raise SetupError(f"port {port} is in use") from error
    directory.mkdir()
    if kind == "redis":
        words = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
        ready = "Ready to accept connections"
    else:
        shell.must("initdb", "--auth=trust", "--username=test", "--no-sync", directory / "data")
        words = ["postgres", "-D", "data", "-h", "127.0.0.1", "-p", str(port), "-k", "", "-F"]
        ready = "ready to accept connections"
    log = directory / "log"
    with log.open("w") as output:
        server = subprocess.Popen(words, cwd=directory, env=shell.env, stdout=output, stderr=output)
    for _ in range(300):
        if ready in log.read_text():
            return server
        time.sleep(0.1)
    raise SetupError(f"{kind} did not start")


def remove(path: Path) -> None:
    """Removes a directory, also if it has Go's read-only directories."""
    if path.exists():
        subprocess.run(["chmod", "-R", "u+rwX", path], check=True)
        shutil.rmtree(path)
