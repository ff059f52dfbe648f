start wrong-clock
id=$(propose alice hello)
cd carol
GIT_QUORUM_TIME=86400 git quorum approve $id -m 'Fine.'
cd ../alice
git quorum sync
git quorum log
# PAGE: answer

# PAGE: commands

cd ..
approve $id bob
sync alice carol bob alice
cd alice
git quorum status $id
# PRINTS: …  landed     refs/heads/main  Add hello
