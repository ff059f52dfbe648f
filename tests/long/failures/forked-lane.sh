start forked-lane
id=$(propose alice hello)
cp -r server.git backup.git
sync dave
cp -r dave laptop
cd laptop
git remote add backup ../backup.git
export GIT_QUORUM_STATE="$PWD/../laptop-state"
git quorum approve $id --local -m 'Written on the train.'
git quorum sync --remote backup
cd ..
export GIT_QUORUM_STATE="$PWD/state"
approve $id dave
cd alice
git remote add backup ../backup.git
git quorum sync
git quorum sync --remote backup
git quorum status
# PAGE: answer

cd ../laptop
export GIT_QUORUM_STATE="$PWD/../laptop-state"

# PAGE: commands

cd ../alice
export GIT_QUORUM_STATE="$PWD/../state"
git quorum sync
git quorum faults
# PRINTS: no member is convicted of anything
