# shellcheck shell=bash
# For scripts that play a story: enters the temporary directory $work, with an empty home. At the end,
# it stops the watcher of the clone `app`, with the git-quorum in $work/new or on PATH.
# Output goes to a log, whose end is printed after a failure. Descriptor 3 is the caller's output.
work=$(mktemp -d)
mkdir -m 700 "$work"/{home,run}
cd "$work"

unset "${!GIT_@}" "${!XDG_@}" SSH_AUTH_SOCK DBUS_SESSION_BUS_ADDRESS
export HOME=$work/home XDG_RUNTIME_DIR=$work/run GIT_CONFIG_NOSYSTEM=1
git config --global init.defaultBranch main
git config --global user.name Tester
git config --global user.email tester@example.org

exec 3>&1 </dev/null >log 2>&1
trap 'tail -n 20 log >&3; echo "$0: FAILED at line $LINENO" >&3' ERR
trap 'if [ -d app ]; then PATH=$work/new:$PATH git-quorum -C app stop || true; fi; rm -rf "$work"' EXIT

# commit CLONE FILE
commit() {
    echo "$2" >"$1/$2"
    git -C "$1" add "$2"
    git -C "$1" commit -m "Add $2"
}

# project SERVER CLONE
project() {
    git init --bare "$1"
    git clone "$1" "$2"
    commit "$2" first
    git -C "$2" push origin main
}
