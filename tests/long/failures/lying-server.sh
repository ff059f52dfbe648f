start lying-server
id=$(propose alice good)
approve $id bob carol
sync alice bob carol alice
cd alice
echo evil > evil && git add evil && git commit --quiet -m 'Nobody saw this'
git push --quiet origin HEAD:refs/heads/aside
git -C ../server.git update-ref refs/heads/main refs/heads/aside
cd ../dave
git quorum sync > /dev/null
git quorum verify || echo
git quorum land || echo
decided=$(git -C ../server.git rev-parse aside^)
# PAGE: answer

# PAGE: commands

id=$(git quorum status | awk '$2 == "open" { print $1 }')
cd ..
approve $id alice bob
sync alice dave bob alice
cd dave

# PAGE: commands
# PAGE: answer
