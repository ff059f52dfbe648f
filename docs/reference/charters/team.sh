# Shell functions for the stories in this directory. Read them from the top of the repository:
#
#     . docs/reference/charters/team.sh

charters=$PWD/docs/reference/charters

# found CHARTER MEMBER...: goes to a new temporary directory, and makes a gated server there, a key and
# a clone for each member, and a ledger with this charter.
found() {
    charter=$1
    shift
    cd "$(mktemp -d)" || return
    export GIT_QUORUM_STATE="$PWD/state"
    cp "$charters/$charter" .
    git init --quiet --bare --initial-branch main server.git
    for name in "$@"; do
        git quorum keygen "$name" --dir keys
        git clone --quiet server.git "$name"
    done > set-up.log 2>&1
    {
        echo 'echo begin' > "$1/main.sh"
        git -C "$1" add . && git -C "$1" commit --quiet -m Begin
        git -C "$1" push --quiet origin HEAD:main HEAD:refs/heads/release
        git quorum -C "$1" init --as "$1" --key "../keys/$1" --charter "../$charter"
        git --git-dir=server.git quorum install --server --auto-land
        ledger=$(git -C "$1" config quorum.ledger)
        for name in "$@"; do
            git quorum -C "$name" join --as "$name" --key "../keys/$name" --genesis "$ledger"
        done
    } >> set-up.log 2>&1
}

# as MEMBER COMMAND...: runs a command of git-quorum in the member's clone, after a sync.
as() {
    git quorum -C "$1" sync > /dev/null && git quorum -C "$@"
}

# propose MEMBER BRANCH FILE TEXT [OPTION...]: proposes to write the file, and prints the id.
propose() (
    cd "$1" && git fetch --quiet && git switch --quiet --detach "origin/$2" || exit
    mkdir -p "$(dirname "$3")" && echo "$4" > "$3"
    git add . && git commit --quiet -m "Write $3"
    branch=$2 title="Write $3"
    shift 4
    answer=$(git quorum propose --onto "$branch" -m "$title" "$@") || exit
    echo "$answer" | awk '$2 == "open" { print $1 }'
)

# vote MEMBER...: lets the tools of these members cast the votes that are due, as `watch` does.
vote() {
    for _ in 1 2 3; do
        for name in "$@"; do git quorum -C "$name" sync > /dev/null; done
    done
}
