//! Counts the requests and bytes between a clone and a server that it reaches by path.
#![allow(dead_code, reason = "each benchmark uses a part of it")]

use std::fs;
use std::path::PathBuf;
use std::time::SystemTime;

use super::crew::Crew;

const KEY: &str = "remote.origin.uploadpack";

/// The record of one clone's fetches and listings. Pushes do not count.
pub struct Traffic {
    /// Grows by one byte at the end of each request.
    requests: PathBuf,
    /// A copy of the bytes in both directions.
    bytes: PathBuf,
}

impl Traffic {
    /// Counts requests from now on. Git starts a shell for each one anyway, so this costs nothing.
    pub fn count_requests(crew: &Crew, member: &str) -> Traffic {
        Traffic::record(crew, member, "git-upload-pack \"$1\"")
    }

    /// Counts requests and bytes from now on. Each request starts two more processes.
    pub fn count_bytes(crew: &Crew, member: &str) -> Traffic {
        let copy = format!("tee -a '{}'", Traffic::of(crew, member).bytes.display());
        let serve = format!("{copy} | git-upload-pack \"$1\" | {copy}");
        Traffic::record(crew, member, &serve)
    }

    fn of(crew: &Crew, member: &str) -> Traffic {
        Traffic {
            requests: crew.path(&format!("{member}.requests")),
            bytes: crew.path(&format!("{member}.bytes")),
        }
    }

    fn record(crew: &Crew, member: &str, serve: &str) -> Traffic {
        let traffic = Traffic::of(crew, member);
        fs::write(&traffic.requests, "").unwrap();
        fs::write(&traffic.bytes, "").unwrap();
        let requests = traffic.requests.display();
        let command = format!("serve() {{ {serve}; echo >> '{requests}'; }}; serve");
        crew.git(&crew.path(member), &["config", KEY, &command]);
        traffic
    }

    /// Ends the record of a member.
    pub fn stop(crew: &Crew, member: &str) {
        crew.git(&crew.path(member), &["config", "--unset", KEY]);
    }

    pub fn requests(&self) -> u64 {
        fs::metadata(&self.requests).unwrap().len()
    }

    pub fn bytes(&self) -> u64 {
        fs::metadata(&self.bytes).unwrap().len()
    }

    /// Returns when the last request ended.
    pub fn last_request(&self) -> SystemTime {
        fs::metadata(&self.requests).unwrap().modified().unwrap()
    }
}
