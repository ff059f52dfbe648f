# Four copies of examples/agent.py ($agent) beside `team watch`. Dave approves everything.
set -x
git init -q --bare -b main server.git
git clone -q server.git app
git -C app commit -q --allow-empty -m Begin
git -C app push -q origin HEAD:main
git -C app quorum team new alice bob carol dave --check 'test -f hello'

# A local clone inherits the mark of a partial clone. The hint removes it.
touch server.git/objects/pack/pack-1.promisor
if git --git-dir=server.git quorum install --server 2>install.log; then exit 1; fi
grep -F '[INCOMPLETE]' install.log
(cd server.git && eval "$(sed -n 's/.*remove the mark: //p' ../install.log)")
git --git-dir=server.git quorum install --server

git-quorum -C app team watch >watch.log 2>&1 &
watch=$! agents=
trap 'kill $watch $agents; wait' EXIT

start_agent() { # MEMBER [OPTION]
    (cd "app-$1" && shift && exec python3 "$agent" review "$@") >"$1.log" 2>&1 &
    agents="$agents $!"
}

propose() ( # MEMBER FILE TEXT
    cd "app-$1"
    git switch -qc "$2" origin/main
    echo "$3" >"$2"
    git add "$2"
    git commit -qm "Add $2"
    python3 "$agent" propose "Add $2"
)

await() { # PATTERN FILE
    until grep -q "$1" "$2"; do sleep 1; done
}

# The honest agents start late, so that the bad change is sure to get Dave's approval.
start_agent dave --approve-all
propose bob settings 'password = hunter2' >bad.log 2>&1 &
bad=$!
await '^approve ' dave.log

# A wait without reviewers explains itself, also without a terminal.
git-quorum -C app-bob propose --wait >waiting.log 2>&1 &
waiting=$!
await 'is pending' waiting.log
for member in alice bob carol; do start_agent $member; done
if wait $bad || wait $waiting; then exit 1; fi
test "$(grep -c 'Still waiting' waiting.log)" = 1
grep 'alice objects to .*: It adds a password' bad.log
grep 'carol objects to .*: It adds a password' bad.log
if git -C app-bob push --no-verify origin HEAD:main; then exit 1; fi

propose alice hello 'Hello'
test "$(git --git-dir=server.git ls-tree --name-only main)" = hello

# The watch has run the tests, prints a landing once, and ends well on a signal.
await '^[^ ]*Z landed: ' watch.log
await '^[^ ]*Z [a-z]*: checked .*tests passed' watch.log
kill $watch
wait $watch
watch=
test "$(grep -c 'landed: ' watch.log)" = 1
