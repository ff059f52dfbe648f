# shellcheck shell=bash
# Sets up a Gitea for loopback in $top/gitea, the current directory being $top. Afterwards `as_gitea` is
# its command, `site` its address, and `add_user` makes accounts with the `password`.
mkdir -p "$top"/{bin,gitea}
chmod 755 "$top"
# Gitea may run as another user, who cannot reach the home of this one.
cp "$(command -v "${GITEA:-gitea}")" "$top/bin/gitea"

free_port() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
port=$(free_port) ssh_port=$(free_port)
site=http://127.0.0.1:$port
password=$(head -c 12 /dev/urandom | od -An -tx1 | tr -d ' ')

cat >gitea/app.ini <<END
WORK_PATH = $top/gitea
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = $port
ROOT_URL = $site/
OFFLINE_MODE = true
START_SSH_SERVER = true
BUILTIN_SSH_SERVER_USER = git
SSH_LISTEN_HOST = 127.0.0.1
SSH_PORT = $ssh_port
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[log]
MODE = file
logger.access.MODE = file
ACCESS_LOG_TEMPLATE = {{.Ctx.Req.Method}} {{.Ctx.Req.URL.RequestURI}} {{.ResponseWriter.Status}} {{.Ctx.Req.UserAgent}}
END

# Gitea refuses to run as root.
as_gitea=(env "HOME=$top/gitea")
if [ "$(id -u)" = 0 ]; then
    chown -R nobody gitea
    as_gitea=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups "${as_gitea[@]}" USER=nobody)
fi
as_gitea+=("$top/bin/gitea" --config "$top/gitea/app.ini")

"${as_gitea[@]}" migrate >>gitea.out

# add_user NAME
add_user() {
    "${as_gitea[@]}" admin user create --username "$1" --password "$password" \
        --email "$1@example.org" --must-change-password=false >>gitea.out
}
