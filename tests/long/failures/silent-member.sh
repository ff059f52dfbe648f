start silent
id=$(propose alice hello)
approve $id bob carol
cd alice
git quorum sync
# PAGE: answer

cd ../bob

# PAGE: commands

cd ..
sync carol alice bob
cd alice
git quorum status $id
# PRINTS: …  landed     refs/heads/main  Add hello

# PAGE: commands
# PAGE: answer
