# What the lines of cases.toml can use. Each line goes on where the one before has ended.
set -e
[ ! -e "$HOME/shell" ] || . "$HOME/shell"
cd "$PWD"
trap 'export -p >"$HOME/shell"' EXIT

# follow [EDIT]: runs the printed next step, after sed has filled in its placeholders.
follow() {
    eval "$(printf '%s\n' "$NEXT" | sed "${1:-}")"
}

# Makes a team in worktrees. ID is its ledger, and KEY is the key file of bob.
team() {
    git quorum team new alice bob "$@"
    ID=$(git config quorum.ledger)
    KEY=$(git -C ../app-bob config quorum.key)
    export ID KEY TEAM_STATE="$GIT_QUORUM_STATE"
}

new_clone() {
    git clone "$@" "file://$PWD/../server.git" ../clone
    cd ../clone
}

other_machine() {
    new_clone
    export GIT_QUORUM_STATE="$HOME/other-state"
}

# inside MEMBER COMMAND...: runs a command in a member's worktree.
inside() {
    (cd "../app-$1" && shift && export GIT_QUORUM_STATE="$TEAM_STATE" && "$@")
}

# decide MEMBER: approves the open charter as this member, and lets the member and alice vote.
decide() {
    inside "$1" git quorum sync
    eval "inside $1 $(inside "$1" git quorum next --json | jq -r '.data.tasks.shown[0].charter.approval')"
    for member in alice "$1" alice "$1"; do
        inside "$member" git quorum sync
    done
}

# with_agent COMMAND...: runs a command whose ssh-agent holds the key of bob.
with_agent() {
    ssh-agent sh -c 'ssh-add "$KEY" && "$@"' sh "$@"
}
