# Gives a check what projects expect of CI, and then becomes its command. It runs inside the
# confinement. The arguments are pairs of a path in the home and its text, `--`, and the command.
# The lines that come before this file export each variable that is set, and name the common caches.

: "${BUN_INSTALL_CACHE_DIR:=$XDG_CACHE_HOME/bun}"
: "${COMPOSER_CACHE_DIR:=$XDG_CACHE_HOME/composer}"
: "${COREPACK_HOME:=$XDG_CACHE_HOME/corepack}"
: "${DENO_DIR:=$XDG_CACHE_HOME/deno}"
: "${NUGET_PACKAGES:=$XDG_CACHE_HOME/nuget}"
: "${PNPM_HOME:=$XDG_CACHE_HOME/pnpm}"
: "${POETRY_CACHE_DIR:=$XDG_CACHE_HOME/poetry}"
: "${YARN_GLOBAL_FOLDER:=$XDG_CACHE_HOME/yarn-global}"

# In the cache, an environment would keep the packages of an earlier lock file.
: "${POETRY_VIRTUALENVS_IN_PROJECT:=true}"
# Otherwise Go makes the directories of modules read-only, and the cache is hard to remove.
: "${GOFLAGS:=-modcacherw}"
# mise would ask whether to trust the project, and fail on unreadable settings above it.
: "${MISE_TRUSTED_CONFIG_PATHS:=$PWD}" "${MISE_CEILING_PATHS:=${PWD%/*}}"
# Java ignores HOME and TMPDIR. Every JVM reads this variable, also one that Maven or Gradle forks.
JAVA_TOOL_OPTIONS="-Duser.home=\"$HOME\" -Djava.io.tmpdir=\"$TMPDIR\" ${JAVA_TOOL_OPTIONS-}"
# The user's installed tools run without these, and a job installs its own in its home.
unset PIPX_HOME UV_TOOL_DIR

# uv finds the user's Pythons in the cache, beside those that it downloads. It skips an entry that
# is a link, so the links are one level below.
(
    own=$XDG_CACHE_HOME/uv-python
    for python in "${UV_PYTHON_INSTALL_DIR:-/nonexistent}"/*/bin; do
        python=${python%/bin}
        if [ -d "$python" ] && [ ! -L "$python" ] && [ ! -e "$own/${python##*/}" ]; then
            mkdir -p "$own/${python##*/}"
            ln -s "$python"/* "$own/${python##*/}"
        fi
    done
)
UV_PYTHON_INSTALL_DIR=$XDG_CACHE_HOME/uv-python

# Some tools download to `~/.cache` while they are installed, which `warm = true` may skip.
mkdir -p "$HOME"
[ -e "$HOME/.cache" ] || ln -s "$XDG_CACHE_HOME" "$HOME/.cache"
# On macOS they use this directory instead. The same list decides what stays of it.
if [ "$(uname)" = Darwin ] && [ ! -e "$HOME/Library/Caches" ]; then
    mkdir -p "$HOME/Library"
    ln -s "$XDG_CACHE_HOME" "$HOME/Library/Caches"
fi
# After `pip install`, pyenv would write new shims into the user's directory, and fail.
if [ -d "${PYENV_ROOT-}" ]; then
    PYENV_HOOK_PATH=$HOME/.pyenv.d
    mkdir -p "$PYENV_HOOK_PATH/exec"
    echo 'pyenv-rehash() { :; }; export -f pyenv-rehash' >"$PYENV_HOOK_PATH/exec/no-rehash.bash"
fi
# Tests that commit need a name.
printf '[user]\n\tname = git-quorum\n\temail = tests@git-quorum.invalid\n' >"$HOME/.gitconfig"

# Maven has no variable for its downloads. Cargo and Gradle keep settings beside theirs.
mkdir -p "$HOME/.m2" "$XDG_CACHE_HOME/maven/repository" "$XDG_CACHE_HOME/maven/wrapper" \
    "$XDG_CACHE_HOME/cargo" "$XDG_CACHE_HOME/gradle"
ln -sf "$XDG_CACHE_HOME/maven/repository" "$XDG_CACHE_HOME/maven/wrapper" "$HOME/.m2"
# With `warm = true`, what `mvn install` has put among them would stand in for a removed module.
# `sort` lets the search end before the removal begins.
find "$XDG_CACHE_HOME/maven/repository" -name maven-metadata-local.xml | sort |
    while read -r list; do rm -rf "${list%/*}"; done
ln -sfn "$XDG_CACHE_HOME/cargo" "$HOME/.cargo"
ln -sfn "$XDG_CACHE_HOME/gradle" "$HOME/.gradle"
rm -f "$HOME/.cargo/config.toml" "$HOME/.gradle/gradle.properties"

while [ "$1" != -- ]; do
    case $1 in */*) mkdir -p "$HOME/${1%/*}" ;; esac
    printf %s "$2" >"$HOME/$1"
    # tox passes this variable on to pip, but not HOME.
    case $1 in */pip.conf) : "${PIP_CONFIG_FILE:=$HOME/$1}" ;; esac
    # The variable that was set above would hide the flags of `go env -w`, such as her build tags.
    case $1:$GOFLAGS in
        */go/env:-modcacherw) GOFLAGS="$GOFLAGS $(sed -n 's/^GOFLAGS=//p' "$HOME/$1")" ;;
    esac
    shift 2
done
shift
exec "$@"
