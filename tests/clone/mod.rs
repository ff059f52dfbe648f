//! Tests the hooks of a clone with the real program and real Git: what they refuse, what they
//! permit, and what they cost. Each test runs with the Git on the `PATH`, and with the newer one in
//! `GIT_QUORUM_NEWER_GIT`.
#![cfg(unix)]

/// Makes a test of each function for each Git. `long:` puts the tests into the group `long`.
macro_rules! with_each_git {
    ($($name:ident),* $(,)?) => { with_each_git!($($name),*; long:); };
    (long: $($name:ident),* $(,)?) => { with_each_git!(; long: $($name),*); };
    ($($name:ident),*; long: $($long:ident),* $(,)?) => {
        mod stock_git {
            $(#[test] fn $name() { super::$name(&crate::clone::desk::Git::stock()) })*
            $(#[test]
            #[ignore = "takes long"]
            fn $long() { super::$long(&crate::clone::desk::Git::stock()) })*
        }
        mod newer_git {
            with_each_git!(newer: $($name)* $($long)*);
        }
    };
    (newer: $($name:ident)*) => {
        $(#[test]
        #[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
        fn $name() { super::$name(&crate::clone::desk::Git::newer()) })*
    };
}

mod allowed;
mod chained;
mod closed;
mod desk;
mod doctor;
mod list;
mod pushes;
mod refused;
