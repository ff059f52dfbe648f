start no-quorum
id=$(propose alice hello)
approve $id bob
cd alice
git quorum wait $id --timeout 0 || echo
# PAGE: answer

cd ../carol

# PAGE: commands
# PAGE: answer
