# shellcheck shell=bash
# For scripts that take an old and a new program, and run them in an empty home.
if [ $# -ne 2 ] || [ ! -x "$1" ] || [ ! -x "$2" ]; then
    echo "usage: $0 OLD-PROGRAM NEW-PROGRAM" >&2
    exit 2
fi
programs=("$(realpath "$1")" "$(realpath "$2")")
# shellcheck source=tests/empty-home.sh
. "$(dirname "$0")/../empty-home.sh"
mkdir old new
ln -s "${programs[0]}" old/git-quorum
ln -s "${programs[1]}" new/git-quorum

# old DIRECTORY ARGUMENT..., and the same for the new program.
old() { PATH=$work/old:$PATH git-quorum -C "$@"; }
new() { PATH=$work/new:$PATH git-quorum -C "$@"; }
