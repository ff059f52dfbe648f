start broken-slot
cp -r server.git second.git
for name in carol dave; do cp -r $name $name-copy; done
for name in bob carol-copy dave-copy; do git -C $name remote set-url origin ../second.git; done
id=$(propose alice one)
approve $id carol dave
sync alice carol dave alice
export GIT_QUORUM_STATE="$PWD/second-state"
id=$(propose bob two)
approve $id carol-copy dave-copy
sync bob carol-copy dave-copy bob
export GIT_QUORUM_STATE="$PWD/state"
cd alice
git remote add second ../second.git
git quorum sync --remote second || echo
git quorum sync
git quorum propose -m 'Go on' || echo
# PAGE: answer

set +e

# PAGE: commands
# PAGE: answer

set -e
cd ..
mkdir anew
cd anew
url=../server.git

# PAGE: commands
# PAGE: answer

git quorum keygen carol-2 --dir ../../keys
git quorum charter rotate carol ../../keys/carol-2.pub
id=$(git quorum status | awk '$2 == "open" { print $1 }')
cd ../..
approve $id carol dave
sync anew/project carol dave anew/project
cd anew/project
git quorum status $id
# PRINTS: …  decided    charter  Replace carol by carol-2
