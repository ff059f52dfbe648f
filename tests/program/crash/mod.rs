//! Crashes, races and full disks. The tests kill, delay and starve the real program and real Git at
//! every write. Afterwards nothing is lost, half done, or signed twice.
#![cfg(unix)]

mod client;
