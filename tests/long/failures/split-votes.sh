start split-votes
patience 600
one=$(propose alice one)
two=$(propose bob two)
low=$(printf '%s\n' $one $two | sort | head -n 1)
high=$(printf '%s\n' $one $two | sort | tail -n 1)
approve $high alice bob carol
sync alice
approve $low alice carol bob
sync bob
cd dave
id=$low
git quorum sync
git quorum status $id
# PAGE: answer

cd ..
patience 20ms
cd dave

# PAGE: commands

cd ..
until (cd alice && git quorum log --decisions | grep proposes); do sync bob carol alice; done
# PRINTS: … proposes refs/heads/main: Add …
