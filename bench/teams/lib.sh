# What the scripts that time commands share.

# begin DIR: goes to a new directory with an empty home, and takes git-quorum from DIR.
begin() {
    PATH=$(realpath "$1"):$PATH
    started_in=$PWD
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    export HOME=$work GIT_CONFIG_NOSYSTEM=1
    unset XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME XDG_STATE_HOME GIT_QUORUM_STATE SSH_AUTH_SOCK
    cd "$work"
    git config --global user.name author
    git config --global user.email author@example.org
}

# timed NAME COMMAND...: runs a command, which must succeed. Its output is in $work/output.
timed() {
    local start
    start=$(date +%s%N)
    if ! "${@:2}" >"$work/output" 2>"$work/errors" </dev/null; then
        cat "$work/output" "$work/errors" >&2
        return 1
    fi
    printf '%s\t%s\n' "$1" $((($(date +%s%N) - start) / 1000000)) >>"$work/times"
}

# median NAME: prints the median of the times with this name, in milliseconds.
median() {
    awk -F '\t' -v name="$1" '$1 == name { print $2 }' "$work/times" | sort -n |
        awk '{ times[NR] = $1 } END { print times[int(NR / 2) + 1] }'
}

# Prints all medians, and forgets the times.
report() {
    local name
    cut -f 1 "$work/times" | awk '!seen[$0]++' | while read -r name; do
        printf '%8d ms  %s\n' "$(median "$name")" "$name"
    done
    rm "$work/times"
}
