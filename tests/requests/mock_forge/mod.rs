//! A forge inside the test process: Git over HTTP, and the part of Gitea's API that stories use.
//!
//! It has one repository, `ann/app`, to which every user may write. It knows no forks, labels,
//! drafts of reviews or scopes of tokens, and answers a call that it does not know with status 501.
//! A request's timeline has only its pushes.

mod api;
mod http;
mod repository;
mod tests;

use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::{self, JoinHandle};

use git_quorum_forge::Kind;
use git_quorum_forge::testing::{Project, User};
use serde_json::json;

use self::api::Api;
pub use self::api::github::APP;
use self::http::{Request, Response};
use self::repository::Repository;
use crate::test_dir::TestDir;

/// Serves on loopback until it is dropped.
pub struct MockForge {
    site: Arc<Site>,
    address: SocketAddr,
    server: Option<JoinHandle<()>>,
}

struct Site {
    /// What `start` takes the forge for.
    kind: Kind,
    api: Mutex<Api>,
    is_stopped: AtomicBool,
    directory: TestDir,
}

impl MockForge {
    /// Starts a forge whose branch `main` has one commit, with a `README.md`.
    pub fn start() -> Self {
        Self::of_kind(Kind::Gitea)
    }

    /// Starts a forge that a panel takes for GitHub. The people of a story still use Gitea's API.
    pub fn like_github() -> Self {
        Self::of_kind(Kind::GitHub)
    }

    fn of_kind(kind: Kind) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let directory = TestDir::new();
        let repository = Repository::create(&directory.path().join("ann/app.git"));
        let site = Arc::new(Site {
            kind,
            api: Mutex::new(Api::new(format!("http://{address}"), repository)),
            is_stopped: AtomicBool::new(false),
            directory,
        });
        Self {
            site: site.clone(),
            address,
            server: Some(thread::spawn(move || site.serve(&listener))),
        }
    }

    /// Returns a user with a new token. Creates the account if necessary.
    pub fn user(&self, name: &str) -> User {
        self.site.api().log_in(name)
    }

    /// Lets the App's token expire just before its next POST to a path that ends like this.
    pub fn expire_token_before(&self, ending: &'static str) {
        self.site.api().expiries.push(ending);
    }

    pub fn has_pending_expiries(&self) -> bool {
        !self.site.api().expiries.is_empty()
    }

    pub fn project(&self) -> Project {
        Project {
            owner: self.user("ann"),
            name: "app".to_owned(),
        }
    }

    /// Returns the path for a hook of the bare repository. Hooks see pushes, but not what the API
    /// commits or merges. The protection of a branch overwrites `pre-receive`.
    pub fn hook(&self, name: &str) -> PathBuf {
        self.site.api().repository.hook(name)
    }
}

impl Drop for MockForge {
    fn drop(&mut self) {
        self.site.is_stopped.store(true, Ordering::SeqCst);
        // This wakes the server. It fails if another connection has already done that.
        let _ = TcpStream::connect(self.address);
        let ending = self.server.take().unwrap().join();
        assert!(ending.is_ok() || thread::panicking(), "the mock has failed");
    }
}

impl Site {
    fn api(&self) -> MutexGuard<'_, Api> {
        self.api.lock().unwrap()
    }

    fn serve(&self, listener: &TcpListener) {
        thread::scope(|scope| {
            for stream in listener.incoming().flatten() {
                if self.is_stopped.load(Ordering::SeqCst) {
                    break;
                }
                scope.spawn(move || {
                    if let Some(request) = Request::read(&stream) {
                        // The client may have been stopped meanwhile.
                        let _ = self.respond(&request).write(&stream);
                    }
                });
            }
        });
    }

    fn respond(&self, request: &Request) -> Response {
        let path = request.url.path();
        self.api().expire_token_if_due(request);
        if path == "/api/v1/version" && self.kind == Kind::Gitea {
            return Response::json(&json!({"version": "1.25.5"}));
        }
        if let Some(path) = path.strip_prefix("/api/v3") {
            return self.api().respond_as_github(path, request);
        }
        let Some(user) = request.token().and_then(|it| self.api().holder_of(&it)) else {
            return Response::error(401, "token is required")
                .with("www-authenticate", "Basic realm=\"mock\"");
        };
        let response = match path.strip_prefix("/api/v1") {
            Some(path) => self.api().respond(&user, path, request),
            None => repository::serve_git(self.directory.path(), &user.name, request),
        };
        if request.method != "GET" {
            self.api().follow_branches();
        }
        response
    }
}
