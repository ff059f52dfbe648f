start shallow-clone
git clone --quiet --depth 1 "file://$PWD/server.git" shallow
cd shallow
git quorum join --genesis $ledger
git quorum verify || echo
# PAGE: answer

# PAGE: commands
# PAGE: answer
