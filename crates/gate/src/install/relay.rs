//! Makes scripts that run the hook that was there before ours. They carry our mark, so that they
//! can be recognised as ours.

use std::path::Path;

use super::error::InstallError;
use super::hook_kind::HookKind;
use super::layout::{Home, InstallLayout};
use super::script::{MARK, quoted, quoted_as_is, quoted_text};

/// The hooks whose presence changes what Git does. They are passed on only where one exists.
pub(super) const SENSITIVE_EVENTS: [&str; 2] = ["proc-receive", "push-to-checkout"];

/// Returns a script that runs the hook that was moved from `hook` to `original`. The hook sees its
/// old name if possible.
pub(super) fn to_original(
    hook: &Path,
    original: &Path,
    found: &HookKind,
    home: Home,
) -> Result<String, InstallError> {
    let way_to_hooks = match home {
        Home::Hooks => "../..",
        Home::Caches => "../../hooks",
    };
    let (hook, original) = (quoted(hook)?, quoted(original)?);
    let run = match found {
        HookKind::Shell(words) => {
            let words: Vec<_> = words.iter().map(|word| quoted_text(word)).collect();
            format!(
                "exec {} -c '. \"$0.{}\"' \"$hook\" \"$@\"",
                words.join(" "),
                git_quorum_repository::repo::ORIGINAL_SUFFIX
            )
        }
        _ => "exec \"$original\" \"$@\"".to_owned(),
    };
    Ok(format!(
        r#"#!/bin/sh
{MARK}: runs the hook that was here before. Written by `git quorum install`.
# `git quorum uninstall` moves that hook back.
hook={hook}
original={original}
if ! test -e "$original"; then
	# The repository has moved.
	hook=${{0%/*}}/{way_to_hooks}/${{hook##*/}}
	original=${{hook%/*}}/${{original##*/}}
fi
test -x "$original" || exit 0
if ! grep -q '^{MARK}' "$hook" 2>/dev/null; then
	# A hook manager was installed after git-quorum, and runs this script as the hook before it. If
	# the original hook is the same manager, that has run already or is about to run.
	! cmp -s "$hook" "$original" || exit 0
	test -z "$GIT_QUORUM_CHAINED" || exit 0
	GIT_QUORUM_CHAINED=1
	export GIT_QUORUM_CHAINED
fi
{run}
"#
    ))
}

/// Returns a script that runs the hook of this name in the directory that Git would use without us.
///
/// A hook manager can change that directory at any time. So the script looks it up again when the
/// settings are younger than the stamp.
pub(super) fn to_earlier(
    layout: &InstallLayout,
    event: &str,
    earlier: &Path,
) -> Result<String, InstallError> {
    let earlier = quoted_as_is(earlier)?;
    Ok(format!(
        r#"#!/bin/sh
{MARK}: runs the hook of this name in the folder that core.hooksPath names without
# git-quorum. Written by `git quorum install`, removed by `git quorum uninstall`.
earlier={earlier}
ours={ours}
stamp={stamp}
for settings in {config} "$HOME/.gitconfig" "${{XDG_CONFIG_HOME:-$HOME/.config}}/git/config"; do
	if test "$settings" -nt "$stamp"; then
		# The new stamp is made before the settings are read, so later changes are noticed.
		: >"$stamp.$$"
		now=$(git config --path --get-all core.hooksPath | {{
			last=
			while IFS= read -r value; do test "$value" = "$ours" || last=$value; done
			printf '%s' "$last"
		}})
		test -n "$now" || now={own}
		if test "$now" = "$earlier"; then mv -f "$stamp.$$" "$stamp"; else rm -f "$stamp.$$"; fi
		earlier=$now
		break
	fi
done
hook=$earlier/{event}
test -f "$hook" && test -x "$hook" || exit 0
exec "$hook" "$@"
"#,
        ours = quoted(&layout.hooks())?,
        stamp = quoted(&layout.stamp())?,
        config = quoted(&layout.config())?,
        own = quoted(&layout.own_hooks())?,
    ))
}
