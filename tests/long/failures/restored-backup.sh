start restored-backup
cp -r server.git backup.git
id=$(propose alice hello)
approve $id bob carol
sync alice bob carol alice
rm -r server.git carol
cp -r backup.git server.git
git clone --quiet server.git carol
cd carol
git quorum join --as carol --key ../keys/carol --genesis $ledger
git quorum sync || echo
cd ../alice
git quorum sync
# PAGE: answer

# PAGE: commands
# PAGE: answer

cd ../carol
git quorum sync
cd ..
sync bob
cd alice
git quorum faults --remote origin
# PRINTS: the ledger has … entries
# PRINTS: no member is convicted of anything
