start stolen-key
one=$(propose alice one)
two=$(propose bob two)
approve $one carol
approve $two carol
git init --quiet --bare hidden.git
sync dave
cp -r dave thief
cd thief
git remote add hidden ../hidden.git
git config quorum.remote hidden
GIT_QUORUM_STATE="$PWD/../thief-state" git quorum approve $two -m 'Fine.'
cd ..
approve $one dave
cd thief
git config --unset quorum.remote
GIT_QUORUM_STATE="$PWD/../thief-state" git quorum sync
cd ../dave
git quorum sync
git quorum faults || echo
# PAGE: answer

# PAGE: commands
# PAGE: answer
