start refused-commit
cat > server.git/hooks/pre-receive <<'HOOK'
#!/bin/sh
while read old new ref; do
    git cat-file -e "$new:secret" 2> /dev/null && echo 'no secrets, please' && exit 1
done
exit 0
HOOK
(cd server.git && git quorum install --server --auto-land > /dev/null)
cd alice
git switch --quiet --detach origin/main
echo hello > hello && echo token > secret && git add hello secret && git commit --quiet -m 'Add hello'
git quorum propose -m 'Add hello' 2>&1 | tee ../refusal || true
# PAGE: answer
id=$(sed -n 's/.*--replaces //p' ../refusal | head -n 1)
# PAGE: commands

# PAGE: answer
