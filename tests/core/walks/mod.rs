//! Tests the walk of a forge branch, and the functions that tools use to make proposals and
//! receipts for it.

mod cached;
mod periods;
mod tools;
mod vectors;

use std::path::Path;

use git_quorum_audit::walk::{Walk, walk};
use git_quorum_core::id::ObjectFormat;
use git_quorum_repository::repo::{Objects, Repo};
use testutils::forge_lab::ForgeLab;
use testutils::forge_lab::files::create_repository;
use testutils::test_dir::TestDir;

/// A bare repository in a temporary directory.
struct Repository {
    dir: TestDir,
    repo: Repo,
}

impl Repository {
    fn new(format: ObjectFormat) -> Self {
        let dir = TestDir::new();
        let repo = create_repository(dir.path(), format);
        Self { dir, repo }
    }

    /// Creates a repository with the objects and entries of a forge.
    fn of(forge: &ForgeLab) -> Self {
        let repository = Self::new(forge.objects.format);
        forge.write_to(repository.path());
        repository
    }

    fn path(&self) -> &Path {
        self.dir.path()
    }

    fn objects(&self) -> Objects {
        self.repo.objects().unwrap()
    }

    /// Walks the branch of a forge without a cache.
    fn walk(&self, forge: &ForgeLab) -> Walk {
        walk(
            &forge.lab.tally,
            &self.objects(),
            &forge.period(),
            Some(forge.main),
        )
        .unwrap()
    }
}
