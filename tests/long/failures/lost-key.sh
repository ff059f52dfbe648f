start lost-key
mv keys/dave keys/found
cd dave
git quorum sync || echo
# PAGE: answer

git quorum keygen dave-2 --dir ../keys
cd ../alice
git quorum charter rotate dave ../keys/dave-2.pub
id=$(git quorum status | awk '$2 == "open" { print $1 }')
cd ..
approve $id bob carol
sync alice bob carol alice
cd dave
git quorum sync --key ../keys/found || echo
# PAGE: answer
