//! Ends the processes of a command when this process ends, even by SIGKILL.
//!
//! A shell waits for the end of a pipe that only this process holds. The system closes the pipe
//! however this process ends.
//!
//! The shell ends the command's process group. On Linux it also finds processes that left the group,
//! by a random number that they inherit twice: as a variable, and as a limit that has no effect.
//! Servers overwrite their variables, and the limit is set only just after the start.

use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

/// The variable that has the number.
const MARK: &str = "QUORUM_JOB";

/// The smallest number. No other variable or limit has 19 random digits by chance.
const MIN_MARK: u64 = 1_000_000_000_000_000_000;

/// SIGTERM comes first, because a runner must pass it on to its container. SIGKILL is repeated,
/// because a process can start another one meanwhile.
///
/// Zombies accept signals, and stay for ever where no init reaps them, so the shell does not wait
/// for them. They get SIGKILL, because a process also looks like one when its first thread has ended.
const SCRIPT: &str = r#"
group=$0 mark=$1 PATH=$PATH:$2
trap '' TERM
marked() {
    grep -lsF "$mark" /proc/[0-9]*/environ /proc/[0-9]*/limits | cut -d/ -f3 | sort -u
}
has_only_zombies() {
    kill -s 0 -- "-$group" && [ -e /proc/self/stat ] &&
        ! grep -qs ") [^Z] [0-9]* $group " /proc/[0-9]*/stat
}
send() {
    signal=$1 found=
    if has_only_zombies; then
        kill -s KILL -- "-$group"
    else
        kill -s "$signal" -- "-$group" && found=yes
    fi
    for id in $(marked); do
        stat=$(cat "/proc/$id/stat") || continue
        set -- ${stat##*) }
        [ "$1" != Z ] && [ "$3" != "$group" ] && kill -s "$signal" "$id" && found=yes
    done
    [ "$found" ]
}
read _
send TERM && { sleep 1; send KILL && send KILL && send KILL; }
"#;

/// Ends the processes of a command when it is dropped.
pub(super) struct Tether(Child);

impl Tether {
    /// Starts a command, and ties it and all that it starts to this process.
    pub(crate) fn spawn(command: &mut Command) -> io::Result<(Child, Self)> {
        let mark = MIN_MARK + RandomState::new().hash_one(()) % MIN_MARK;
        command.env(MARK, mark.to_string());
        let mut leader = command.process_group(0).spawn()?;
        #[cfg(target_os = "linux")]
        set_unused_limit(&leader, mark);
        offer_to_oom_killer(&leader);
        let mut shell = Command::new("/bin/sh");
        shell
            .args(["-c", SCRIPT, &leader.id().to_string(), &mark.to_string()])
            .arg(std::env::var_os("PATH").unwrap_or_else(|| "/bin".into()))
            .env_clear()
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        // Ctrl-C goes to the group of this process, and the shell must outlive it.
        shell.process_group(0);
        let shell = shell.spawn().inspect_err(|_| drop(leader.kill()))?;
        Ok((leader, Self(shell)))
    }

    /// Ends the processes, and waits for that. `Child::wait` first closes the shell's pipe.
    pub(crate) fn cut(&mut self) -> io::Result<()> {
        self.0.wait().map(drop)
    }
}

/// Makes Linux end this process and its children before any other if memory runs out.
fn offer_to_oom_killer(process: &Child) {
    // Without this file, the system chooses as usual, and mostly takes the largest process.
    let _ = std::fs::write(format!("/proc/{}/oom_score_adj", process.id()), "1000");
}

/// Sets the limit on file locks, which Linux has ignored since version 2.4.25.
#[cfg(target_os = "linux")]
fn set_unused_limit(process: &Child, value: u64) {
    use rustix::process::{Pid, Resource, Rlimit, prlimit};
    let limit = Rlimit {
        current: Some(value),
        maximum: None,
    };
    // The variable is left if the system refuses.
    let _ = prlimit(Some(Pid::from_child(process)), Resource::Locks, limit);
}

#[cfg(test)]
mod tests {
    #[test]
    #[cfg(target_os = "linux")]
    fn the_shell_waits_for_a_running_process_but_not_for_a_zombie() {
        use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};

        use super::*;

        let mut child = Command::new("sleep")
            .arg("600")
            .process_group(0)
            .spawn()
            .unwrap();
        let script = format!("sleep() {{ echo waits; }}; {SCRIPT}");
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", &script, &child.id().to_string()]);
        shell.arg(format!("unused-mark-{}", child.id())).arg("/bin");
        assert_eq!(shell.output().unwrap().stdout, b"waits\n");

        let unreaped = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        waitid(WaitId::Pid(Pid::from_child(&child)), unreaped).unwrap();
        assert_eq!(shell.output().unwrap().stdout, b"");
        child.wait().unwrap();
    }
}
