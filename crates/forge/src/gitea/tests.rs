//! Tests against a real Gitea, and against mocks for what it does not do on demand.

mod mocked;
#[cfg(unix)]
mod real;

/// Pages have two items, and links name another host, as behind a proxy that is set up badly.
#[cfg(unix)]
pub(crate) const SETTINGS: &str = "[api]\nMAX_RESPONSE_ITEMS = 2\nDEFAULT_PAGING_NUM = 2\n\
                                   [server]\nROOT_URL = http://localhost:%(HTTP_PORT)s/";
