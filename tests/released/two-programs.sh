# shellcheck shell=bash
# For scripts that take an old and a new program: enters a temporary directory with an empty home.
# Output goes to a log, whose end is printed after a failure. Descriptor 3 is the caller's output.
if [ $# -ne 2 ] || [ ! -x "$1" ] || [ ! -x "$2" ]; then
    echo "usage: $0 OLD-PROGRAM NEW-PROGRAM" >&2
    exit 2
fi
work=$(mktemp -d)
mkdir -m 700 "$work"/{old,new,home,run}
ln -s "$(realpath "$1")" "$work/old/git-quorum"
ln -s "$(realpath "$2")" "$work/new/git-quorum"
cd "$work"

unset "${!GIT_@}" "${!XDG_@}" SSH_AUTH_SOCK DBUS_SESSION_BUS_ADDRESS
export HOME=$work/home XDG_RUNTIME_DIR=$work/run GIT_CONFIG_NOSYSTEM=1
git config --global init.defaultBranch main
git config --global user.name Tester
git config --global user.email tester@example.org

# old DIRECTORY ARGUMENT..., and the same for the new program.
old() { PATH=$work/old:$PATH git-quorum -C "$@"; }
new() { PATH=$work/new:$PATH git-quorum -C "$@"; }

exec 3>&1 </dev/null >log 2>&1
trap 'tail -n 20 log >&3; echo "FAILED at line $LINENO" >&3' ERR
trap 'if [ -d app ]; then new app stop || true; fi; rm -rf "$work"' EXIT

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
