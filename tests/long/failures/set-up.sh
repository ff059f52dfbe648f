# Four members and their server, in the folder `pristine`, and commands for all sections.

mkdir pristine && cd pristine
export GIT_QUORUM_STATE="$PWD/state"
git init --quiet --bare --initial-branch main server.git
for name in alice bob carol dave; do
    git clone --quiet server.git $name 2> /dev/null
    git -C $name remote set-url origin ../server.git
    git quorum keygen $name --dir keys > /dev/null
done
cd alice
echo 'fn main() {}' > main.rs && git add main.rs && git commit --quiet -m 'Begin'
git push --quiet origin HEAD:main
git quorum init --as alice --key ../keys/alice --protect main \
    --member alice=../keys/alice.pub --member bob=../keys/bob.pub \
    --member carol=../keys/carol.pub --member dave=../keys/dave.pub > /dev/null
ledger=$(git config quorum.ledger)
(cd ../server.git && git quorum install --server --auto-land > /dev/null)
for name in bob carol dave; do
    (cd ../$name && git quorum join --as $name --key ../keys/$name --genesis $ledger > /dev/null)
done
for name in alice bob carol dave; do
    git -C ../$name config quorum.key ../keys/$name
done
cd ../..
top=$PWD

# Goes to a new folder with the four members and their server.
start() {
    cp -r "$top/pristine" "$top/$1"
    cd "$top/$1"
    export GIT_QUORUM_STATE="$PWD/state"
}

# Proposes a new file from a member's clone. Prints the id of the proposal.
propose() (
    cd $1 && git fetch --quiet && git switch --quiet --detach origin/main
    echo $2 > $2 && git add $2 && git commit --quiet -m "Add $2"
    git quorum propose -m "Add $2" | awk 'NR == 2 { print $1 }'
)

# Approves a proposal for each of these members.
approve() (
    id=$1 && shift
    for name in $*; do (
        cd $name
        git quorum approve $id -m 'Fine.' > /dev/null 2>&1 && exit
        # A change of the charter is approved by its digest.
        seen=$(git quorum charter show $id | awk '$1 == "digest" { print substr($2, 1, 12) }')
        git quorum approve $id --seen $seen -m 'Fine.' > /dev/null
    ); done
)

# Lets each of these members sync.
sync() {
    for name in $*; do (cd $name && git quorum sync > /dev/null); done
}

# Sets how long all members wait for the votes of others.
patience() {
    for name in alice bob carol dave; do git -C $name config quorum.patience $1; done
}
