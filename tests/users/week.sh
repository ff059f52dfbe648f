# The README's set-up with separate keys, and a week of that team. `run` makes the users.

url=git@127.0.0.1:/home/git/project

# readme WORDS: prints the README's command that has these words.
readme() {
    sed -nE '/^## Give each member/,/^## Ask/ s/^[a-z]+\$ +([^#]*).*/\1/p' README.md | grep -F -- "$1"
}

# eventually USER LINE: waits until the line succeeds, for two minutes at most.
eventually() {
    local end=$((SECONDS + 120))
    until as "$@" >eventually.log 2>&1; do
        [ $SECONDS -lt $end ]
        sleep 1
    done
}

# refused USER LINE TEXT: the line fails, and prints the text.
refused() {
    if as "$1" "$2" >refusal.log 2>&1; then return 1; fi
    grep -F -- "$3" refusal.log
}

goes_away() {
    as "$1" 'git quorum stop'
}

# proposes USER LINE: sets `id` to the proposal that the line makes.
proposes() {
    id=$(as "$@" | awk 'NR == 2 { print $1 }')
}

# writes USER FILE: proposes a new file.
writes() {
    proposes "$1" "git quorum sync >&2; git switch -qc $2 origin/main
        touch $2; git add $2; git commit -qm $2; git quorum propose -m $2"
}

approve() {
    for user; do as "$user" "git quorum approve $id"; done
}

# Each user approves the charter `id`, with the command that `next` prints.
agree() {
    for user; do
        eventually "$user" "git quorum next --all | grep -o 'git quorum approve $id.*'"
        as "$user" "$(tail -1 eventually.log)"
    done
}

decided() {
    as alice "git quorum wait $id --timeout 120"
}

echo '== Set-up'
eventually alice "git clone -q $url"
as alice 'printf "test:\n\ttest ! -e broken\n" >Makefile
    git switch -qC main; git add .; git commit -qm Begin; git push -q origin main'
new=$(readme 'team new')
for user in bob carol dave; do
    as $user "git clone -q $url"
    line=$(as $user "$(readme --request | sed "s/bob/$user/")")
    new=${new/$user=…/$line}
done
ledger=$(as alice "$new" | awk '$1 == "ledger" { print $2 }')
as git "$(readme 'install --server')"
as git 'git quorum doctor >~/doctor; ! grep "other users" ~/doctor'
join=$(readme 'team watch' | sed "s/ID/$ledger/")
for user in alice bob carol dave; do as $user "$join"; done
for owner in alice bob carol dave; do
    key=$(as $owner 'git config quorum.key')
    for user in git alice bob carol dave; do
        [ $user = $owner ] || refused $user "cat $key" 'Permission denied'
    done
done

echo '== Monday: Dave approves everything, and only the good change lands'
writes bob password
approve dave
for user in alice carol; do as $user "git quorum reject $id -m No"; done
refused bob 'git push --no-verify origin HEAD:main' 'was rejected by'
as bob "git quorum withdraw $id"
writes alice feature
approve dave bob
eventually git 'git cat-file -e main:feature'

echo '== Tuesday: a tag'
proposes alice "git quorum charter protect 'refs/tags/*'"
agree dave carol
decided
refused dave 'git push --no-verify origin HEAD:refs/tags/v1' NO_PROPOSAL
refused alice 'git tag -a v1 -m One' 'next: '
proposes alice "$(sed -n 's/^next: //p' refusal.log)"
approve dave carol
eventually git 'git cat-file tag v1'

echo '== Wednesday: Dave votes for two rivals, once with a second copy of his clone'
goes_away dave
proposes bob 'git quorum charter protect two/\*'
agree carol
as dave 'git quorum sync; cp -a . ../copy; git init -q --bare ../hidden'
copy='cd ../copy; export GIT_QUORUM_STATE=~/second-state'
as dave "$copy; git config quorum.remote ../hidden
    git quorum next | grep -o 'git quorum approve.*' | sh"
proposes alice 'git quorum charter protect one/\*'
as dave 'git quorum sync'
agree carol
agree dave
decided
as dave "$copy; git config --unset quorum.remote; git quorum sync"
eventually alice 'git quorum faults 2>&1 | grep "their own votes: dave"'

echo '== Thursday: Erin replaces Dave'
proposes alice 'git quorum charter remove-member dave'
agree bob carol
decided
refused dave 'git quorum team watch --once' MEMBER_REMOVED
as erin "git clone -q $url"
proposes alice "$(as erin 'git quorum join --as erin --request' | tail -1)"
as erin "$join" >erin.log 2>&1 &
eventually git "grep 'Waiting for that' $PWD/erin.log"
agree bob
eventually git "grep 'Watching for erin' $PWD/erin.log"

echo '== Friday: Bob gets a new key, and his watcher follows it'
proposes alice "$(as bob 'git quorum join --as bob --request --new-key' | tail -1)"
agree carol erin
eventually bob 'grep "Watching for bob-2" ~/.local/share/git-quorum/watchers/*/watch.log'

echo '== Saturday: a hotfix while Carol is away'
goes_away carol
writes alice hotfix
approve bob erin
eventually git 'git cat-file -e main:hotfix'
as git "git quorum verify --genesis $ledger"
