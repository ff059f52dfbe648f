# Mounts a small disk, so a test of its own runs this section.

start full-disk
id=$(propose alice hello)
mv bob copy
mkdir bob
mount -t tmpfs -o size=4m tmpfs bob
trap 'cd "$top" && umount -l full-disk/bob' EXIT
cp -r copy/. bob
cd bob
dd if=/dev/zero of=large bs=4k 2> /dev/null || true
git quorum approve $id || echo
rm large
git quorum sync
dd if=/dev/zero of=large bs=4k 2> /dev/null || true
git quorum approve $id || echo
# PAGE: answer

# PAGE: commands

rm large

# PAGE: commands
# PAGE: answer
