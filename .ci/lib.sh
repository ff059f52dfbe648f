# What the scripts of CI share. A script that sets its own trap on EXIT calls `clean_up` in it.

# Holds the programs that CI installs, and the builds that use other toolchains.
cache=${QUORUM_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/git-quorum-ci}
mkdir -p "$cache"
# The stories whose last run failed.
failed_stories=$cache/failed-stories

export CARGO_TERM_COLOR=never CARGO_INCREMENTAL=0
export GIT_QUORUM_NEWER_GIT=$cache/git/bin
export GIT_QUORUM_ECOSYSTEMS=$cache/ecosystems
export GIT_QUORUM_GITEA=$cache/gitea/bin/gitea
export GIT_QUORUM_MANAGERS=$cache/managers
export GIT_QUORUM_PYTHON=$cache/python/bin/python

# With the same options in every step, cargo compiles each crate once.
features=(--features "ci,mcp")
everything=(--locked --workspace "${features[@]}")
# The program for servers and auditors.
small=(--locked -p git-quorum --no-default-features)

# The stories that need other projects' build tools, or take minutes. They are in no share, and have
# checks of their own in .ci/full.
own_checks=(ecosystems::real_tools:: requests::{endurance,team,machines}::)

# install_packages PACKAGE...: installs those of Debian's packages that are missing.
install_packages() {
    local package status absent=()
    for package; do
        status=$(dpkg-query --show --showformat '${db:Status-Status}' "$package" 2>/dev/null) || true
        [ "$status" = installed ] || absent+=("$package")
    done
    if [ "${#absent[@]}" -gt 0 ]; then
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${absent[@]}"
    fi
}

# Prints the tests that this kernel cannot run, because its Landlock does not block socket files.
# No script can install a kernel, so CI names these tests and skips them.
tests_for_newer_kernel() {
    local version='import ctypes; print(ctypes.CDLL(None).syscall(444, None, ctypes.c_size_t(0), 1))'
    if [ "$(python3 -c "$version")" -lt 9 ]; then
        grep -rhA2 'ignore = .*Linux 7\.1' tests --include='*.rs' | sed -n 's/^fn \(.*\)() {$/\1/p'
    fi
}

# run_tests TARGET... -- FILTER...: runs `cargo test` with the ignored tests, except those that are on
# demand or need a newer kernel.
run_tests() {
    local skipped=(on_demand::)
    mapfile -t -O 1 skipped < <(tests_for_newer_kernel)
    cargo test "${everything[@]}" --no-fail-fast "$@" --include-ignored "${skipped[@]/#/--skip=}"
}

# Prints the names in the output of `cargo test -- --list`.
test_names() {
    sed -n 's/: test$//p'
}

# run_stories ARGUMENT...: runs the long stories that .ci/stories chooses with these arguments, and
# keeps the names of the failed ones in $failed_stories. Callers may have turned `set -e` off.
run_stories() {
    local status=0 stories
    touch "$failed_stories"
    cargo test "${everything[@]}" --test long -- --list | test_names >"$logs/stories" || return
    .ci/stories "$@" <"$logs/stories" >"$logs/chosen" || return
    run_tests --test long -- --list "${own_checks[@]/#/--skip=}" | test_names >"$logs/possible" || return
    mapfile -t stories < <(grep -Fxf "$logs/chosen" "$logs/possible")
    # Without a name, every story would run.
    [ "${#stories[@]}" -gt 0 ] || return 0

    run_tests --test long -- --exact "${stories[@]}" | tee "$logs/results" || status=$?
    sed -n 's/^test \(.*\) \.\.\. FAILED$/\1/p' "$logs/results" | sort -u - "$failed_stories" >"$logs/failed"
    sed -n 's/^test \(.*\) \.\.\. ok$/\1/p' "$logs/results" | sort | comm -23 "$logs/failed" - >"$failed_stories"
    return "$status"
}

# with_git_3 COMMAND...: runs a command whose git has the defaults of Git 3.0.
with_git_3() {
    PATH=$cache/git/git3:$PATH "$@"
}

# step TITLE: prints how long the last step took, and begins the next one.
step() {
    if [ -n "${step_title:-}" ]; then
        printf '== %d s for: %s\n' $((SECONDS - step_began)) "$step_title"
    fi
    step_title=$1
    step_began=$SECONDS
    printf '\n== %s (after %d s)\n' "$1" "$SECONDS"
}

# conclude NAME...: ends the last step, and fails if it gets the names of failed checks.
conclude() {
    step "done"
    if [ $# -gt 0 ]; then
        echo "$0: these checks failed: $*" >&2
        return 1
    fi
}

logs=$(mktemp -d)
declare -A running=()

# begin NAME COMMAND...: starts a command beside the next steps, in a process group of its own.
begin() {
    setsid "${@:2}" >"$logs/$1" 2>&1 </dev/null &
    running[$1]=$!
}

# begin_when_idle NAME COMMAND...: like begin, with the lowest priority. The command stays in this
# session, because Linux may give each session an equal share whatever its priority.
begin_when_idle() {
    set -m
    nice -n 19 "${@:2}" >"$logs/$1" 2>&1 </dev/null &
    running[$1]=$!
    set +m
}

# finish NAME TITLE: waits for a command that has begun, prints its output, and fails if it failed.
finish() {
    local status=0
    step "$2"
    wait "${running[$1]}" || status=$?
    unset "running[$1]"
    cat "$logs/$1"
    return "$status"
}

clean_up() {
    for group in "${running[@]}"; do
        kill -- "-$group" 2>/dev/null || true
    done
    rm -rf "$logs"
}
trap clean_up EXIT
