//! Opens a page in the user's browser.

use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};

use crate::cli::web::Ticket;

/// Starts the browser that `BROWSER` or the desktop names. Returns `false` if there is none.
///
/// The browser gets no terminal, because that is where she confirms. So a machine without a desktop
/// starts none, although `xdg-open` would find one for the terminal.
pub(crate) fn open(ticket: &Ticket, port: u16) -> bool {
    let variable = |name| std::env::var(name).ok().filter(|it| !it.is_empty());
    let program = match variable("BROWSER") {
        Some(list) => list.split(':').next().unwrap_or_default().replace("%s", ""),
        None if cfg!(target_os = "macos") && variable("SSH_CONNECTION").is_none() => "open".into(),
        None if variable("DISPLAY")
            .or(variable("WAYLAND_DISPLAY"))
            .is_some() =>
        {
            "xdg-open".into()
        }
        None => return false,
    };
    // The variable can hold options, so the shell reads it. Ctrl-C must not reach the browser.
    let started = Command::new("sh")
        .args(["-c", &format!("{program} \"$1\""), "sh", &ticket.url(port)])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn();
    started.is_ok_and(|mut child| {
        std::thread::spawn(move || child.wait());
        true
    })
}
