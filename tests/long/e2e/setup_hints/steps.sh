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

# gate [OPTION...]: makes a team, enters its server, and installs the gate.
gate() {
    team
    cd ../server.git
    export GIT_DIR=.
    git quorum install --server "$@"
}

# The same for a server that has the hook of a forge.
forge_gate() {
    mkdir -p ../server.git/hooks
    echo '#!/bin/sh' >../server.git/hooks/pre-receive
    chmod +x ../server.git/hooks/pre-receive
    gate --forge gitea
}

delete_ledger() {
    git for-each-ref --format='delete %(refname)' refs/quorum |
        git -c core.hooksPath=/dev/null update-ref --stdin
}

# Protects the clone with `start`. SERVICE is the process of its service.
panel() {
    ssh-keygen -t ed25519 -N '' -f ../owner
    git quorum start --port=0 --owner-key ../owner --unconfined --reviewer=a=../review.sh --check=true
    SERVICE=$(jq -e .process ~/.local/share/git-quorum/service.json)
    export SERVICE
}

# Enters the worktree of a team of one, lands a change, and pushes a commit that nobody has decided.
bypass() {
    git quorum team new alice
    cd ../app-alice
    git switch -c topic
    touch file
    git add file
    git commit -m Decided
    git quorum propose -m Decided
    git quorum land
    git commit --allow-empty -m Undecided
    git push --no-verify origin HEAD:main
    git quorum sync
}

# Runs the command with which the output of the next step keeps an undecided commit.
ratify() {
    command=$(follow 2>&1 | grep -o -m1 'git quorum propose.*--ratify.*')
    (
        unset GIT_DIR
        cd ../app-alice
        git commit --allow-empty -m Keep
        eval "$command"
        git quorum land
    )
}

# faulty_agent HEX: starts an ssh-agent that lists the key of bob, and answers each request for a
# signature with these bytes. It ends after an idle minute.
faulty_agent() {
    export SSH_AUTH_SOCK="$HOME/agent"
    SSH_AGENT_PID=$(python3 - "$1" <<'END'
import base64, os, socket, sys

def string(data):
    return len(data).to_bytes(4, "big") + data

key = base64.b64decode(open(os.environ["KEY"] + ".pub").read().split()[1])
keys = b"\x0c\0\0\0\1" + string(key) + string(b"")
signature = b"\x0e" + string(string(b"ssh-ed25519") + string(bytes.fromhex(sys.argv[1])))
server = socket.socket(socket.AF_UNIX)
server.bind(os.environ["SSH_AUTH_SOCK"])
server.listen()
server.settimeout(60)
if child := os.fork():
    print(child)
    sys.exit()
os.closerange(0, 3)
while True:
    with server.accept()[0] as client, client.makefile("rb") as stream:
        request = stream.read(int.from_bytes(stream.read(4), "big"))
        client.sendall(string(keys if request == b"\x0b" else signature))
END
    )
    export SSH_AGENT_PID
}

# Enters a clone in which bob signs through the ssh-agent, and has a vote to cast.
vote_through_agent() {
    other_machine
    git quorum join --as bob --agent
    inside alice git commit --allow-empty -m Change
    change=$(inside alice git quorum propose -m Change --json | jq -r .data.proposal.id)
    git quorum sync
    git quorum review "$change" --approve --local --key "$KEY"
}

# program NAME LINE: puts a shell script with this line first in the PATH.
program() {
    mkdir -p ~/bin
    printf '#!/bin/sh\n%s\n' "$2" >~/bin/"$1"
    chmod +x ~/bin/"$1"
    export PATH="$HOME/bin:$PATH"
}

# read_only DIRECTORY: forbids Git to write there, also as root.
read_only() {
    chmod -R a-w "$1"
    [ "$(id -u)" != 0 ] || program git "exec setpriv --bounding-set=-dac_override $(command -v git) \"\$@\""
}

# Lets git-quorum get no random bytes, after the two calls that the C and Rust libraries need to start.
no_randomness() {
    inject='strace -o /dev/null -e inject=getrandom:error=EIO:when=3+'
    program git-quorum "exec $inject $(command -v git-quorum) \"\$@\""
}
