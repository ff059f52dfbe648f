#!/bin/sh
# Runs in the virtual machine of `run`, once in each of its two boots.
# shellcheck disable=SC2016

data=/home/quorum/.local/share/git-quorum
unit=/home/quorum/.config/systemd/user/git-quorum.service

# Usage: check DESCRIPTION COMMAND...
check() {
    description=$1
    shift
    if "$@"; then
        echo "ok: $description"
    else
        echo "FAILED: $description"
        cat /run/output
    fi
}

# Runs a line of the shell in the clone of the service account.
with_sudo() { echo "cd app && $1" | sudo -iu quorum sh >/run/output 2>&1; }
with_su() { su - quorum -c "cd app && $1" >/run/output 2>&1; }
printed() { grep -qF -- "$1" /run/output; }
not() { ! "$@"; }

eventually() {
    for _ in $(seq 30); do
        "$@" && return
        sleep 2
    done
    return 1
}

# Prints a number of service.json.
address() { sed "s/.*\"$1\":\([0-9]*\).*/\1/" $data/service.json; }

is_supervised() { grep -qs 'git-quorum.service$' "/proc/$(address process)/cgroup"; }
is_in_journal() { journalctl -q -t git-quorum | grep -q .; }

create_project() {
    useradd --create-home quorum
    useradd --create-home other
    install -o quorum -m 600 /etc/owner-key /home/quorum/key
    cat >/usr/local/bin/approve <<'REVIEWER'
#!/bin/sh
words=$(sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
echo "{\"words\":[$words],\"summary\":\"Read it.\",\"findings\":[]}"
REVIEWER
    chmod +x /usr/local/bin/approve
    # Under emulation on a busy host, listing refs can take longer than the usual ten seconds.
    git config --system quorum.syncTimeout 300
    su - quorum -c 'git config --global user.name Ann && git config --global user.email ann@example.org
        git init -q -b main app && cd app && echo one >file && git add file && git commit -qm One'
}

# Makes another user take the port of the service at the next boot, and record all requests.
take_port() {
    cat >/usr/local/bin/record <<'LISTENER'
#!/usr/bin/perl
use IO::Socket::INET;
$| = 1;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 5) or die;
exit if fork;
while (my $client = $server->accept) {
    while (<$client>) { print; last if /^\r$/ }
    print $client "HTTP/1.0 404 Not Found\r\n\r\n";
}
LISTENER
    chmod +x /usr/local/bin/record
    cat >/etc/systemd/system/other.service <<UNIT
[Unit]
Before=systemd-logind.service
[Service]
Type=forking
User=other
ExecStart=/usr/local/bin/record $(address port)
StandardOutput=file:/run/requests
UNIT
    ln -s ../other.service /etc/systemd/system/multi-user.target.wants/
}

first_boot() {
    create_project
    check "sudo -iu sets no XDG_RUNTIME_DIR" with_sudo 'test -z "$XDG_RUNTIME_DIR"'
    check "start works without a user manager" \
        with_sudo 'git quorum start --reviewer a=approve --owner-key ~/key'
    check "start names the command for root" printed '`loginctl enable-linger quorum` as root'

    loginctl enable-linger quorum
    eventually systemctl -q is-active "user@$(id -u quorum).service"
    with_sudo 'git quorum start --json'
    check "start reports systemd under sudo -iu" printed '"service":"systemd"'
    check "systemd has taken the place of the detached process" is_supervised

    echo >>/usr/local/bin/git-quorum
    check "an update works under su -" with_su 'git quorum start'
    check "the update replaces the program" cmp /usr/local/bin/git-quorum $data/bin/git-quorum
    check "the update keeps the unit" test -s $unit
    check "the updated service is supervised" is_supervised

    check "a change lands" with_sudo 'git switch -qc two && echo two >file && git commit -qam Two &&
        git quorum propose --wait'
    check "journal lines are tagged git-quorum" is_in_journal
    take_port
    address port >/var/old-port
    systemctl reboot
}

has_another_port() { [ "$(address port)" != "$(cat /var/old-port)" ]; }

second_boot() {
    check "the service starts at boot, on another port" eventually has_another_port
    check "the service is supervised" is_supervised
    check "sync fails" not with_sudo 'git quorum sync'
    check "sync sends nothing to the other user" test ! -s /run/requests
    with_sudo 'git fetch quorum'
    check "git fetch sends a token" grep -q Bearer /run/requests
    check "that token is void" not grep -qF "$(tr -d '"' <"$(echo $data/panels/*/token.json)")" /run/requests
    check "start repairs the clone" with_sudo 'git quorum start && git quorum sync'
    echo finished
    systemctl poweroff
}

echo
if [ -f /var/old-port ]; then
    second_boot
else
    first_boot
fi
