//! Chooses the formats of the repositories that tests make.

use std::path::Path;

use git_quorum_core::id::ObjectFormat;

/// Names other formats than `sha1,files`, for example `sha256,reftable` or `git3`.
const VARIABLE: &str = "GIT_QUORUM_TEST_FORMATS";

/// How a repository stores its refs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefFormat {
    /// In files of their own and in `packed-refs`.
    Files,
    /// In tables. Git 2.45 was the first version that can do this.
    Reftable,
}

/// The formats of a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Formats {
    pub objects: ObjectFormat,
    pub refs: RefFormat,
    /// Whether Git opens a bare repository only by its name.
    needs_names: bool,
}

impl Formats {
    pub const SHA1_FILES: Formats = Formats::of(ObjectFormat::Sha1, RefFormat::Files);
    pub const SHA256_FILES: Formats = Formats::of(ObjectFormat::Sha256, RefFormat::Files);
    pub const SHA1_REFTABLE: Formats = Formats::of(ObjectFormat::Sha1, RefFormat::Reftable);
    pub const SHA256_REFTABLE: Formats = Formats::of(ObjectFormat::Sha256, RefFormat::Reftable);
    /// The three defaults of Git 3.0.
    pub const GIT_3: Formats = Formats {
        needs_names: true,
        ..Formats::SHA256_REFTABLE
    };

    const fn of(objects: ObjectFormat, refs: RefFormat) -> Formats {
        Formats {
            objects,
            refs,
            needs_names: false,
        }
    }

    /// Returns the formats that the environment names.
    ///
    /// # Panics
    /// If a name is unknown, so that a misspelled name does not test the usual formats.
    pub fn chosen() -> Formats {
        let text = std::env::var(VARIABLE).unwrap_or_default();
        let mut formats = Formats::SHA1_FILES;
        for name in text.split(',').filter(|name| !name.is_empty()) {
            match name {
                "git3" => formats = Formats::GIT_3,
                "sha1" => formats.objects = ObjectFormat::Sha1,
                "sha256" => formats.objects = ObjectFormat::Sha256,
                "files" => formats.refs = RefFormat::Files,
                "reftable" => formats.refs = RefFormat::Reftable,
                _ => panic!("{VARIABLE} is {text:?}: {name:?} is not a format"),
            }
        }
        formats
    }

    /// Returns these formats with refs in files, for a test that writes such files itself.
    pub fn with_files(self) -> Formats {
        Formats::of(self.objects, RefFormat::Files)
    }

    /// Returns the global settings. Unlike variables, they also reach the repositories of a panel.
    pub fn settings(self) -> &'static str {
        if self.needs_names {
            "[safe]\nbareRepository = explicit\n[init]\ndefaultObjectFormat = sha256\ndefaultRefFormat = reftable\n"
        } else {
            "[safe]\nbareRepository = all\n"
        }
    }

    /// Returns the variable without which Git would refuse to work in a directory, if there is one.
    pub fn naming(self, directory: &Path) -> Option<(&'static str, &Path)> {
        let is_bare = directory.join("HEAD").is_file() && !directory.ends_with(".git");
        (self.needs_names && is_bare).then_some(("GIT_DIR", directory))
    }

    /// Returns the variables with which Git makes new repositories in these formats.
    ///
    /// A clone has the object format of its source, whatever these variables say.
    pub fn git_defaults(self) -> [(String, String); 2] {
        let refs = match self.refs {
            RefFormat::Files => "files",
            RefFormat::Reftable => "reftable",
        };
        [
            ("GIT_DEFAULT_HASH", self.objects.name()),
            ("GIT_DEFAULT_REF_FORMAT", refs),
        ]
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
    }

    /// Returns the directories to look for programs in: those of `path`, and before them that of
    /// the newer Git if only that one knows the formats.
    ///
    /// # Panics
    /// If the newer Git is needed and `GIT_QUORUM_NEWER_GIT` does not name it. An older Git would
    /// ignore the wish and make a repository with files.
    pub fn path(self, path: String) -> String {
        if self.refs == RefFormat::Files {
            return path;
        }
        let directory = std::env::var("GIT_QUORUM_NEWER_GIT").unwrap_or_default();
        let git = Path::new(&directory).join("git");
        assert!(
            git.is_file(),
            "reftable needs a newer Git in GIT_QUORUM_NEWER_GIT, and it is {directory:?}"
        );
        if path.starts_with(&directory) {
            path
        } else {
            format!("{directory}:{path}")
        }
    }
}
