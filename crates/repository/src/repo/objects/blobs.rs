//! Reads blobs of any size, without loading a large one into memory as a whole.

use std::io::Read as _;

use git_quorum_core::id::{Digest, ObjectFormat, Oid};
use sha1_checked::Digest as _;
use sha2::{Digest as _, Sha256};

use super::database::{ObjectKind, Objects};
use crate::parallel;
use crate::repo::RepoError;

/// The size from which a blob is read in pieces, in bytes.
const LARGE_BLOB: u64 = if cfg!(test) { 1 << 12 } else { 1 << 24 };

/// How many blobs a thread hashes at a time.
const BLOBS_FOR_A_THREAD: usize = if cfg!(test) { 2 } else { 512 };

/// The size of a piece, in bytes.
const PIECE_BYTES: usize = 1 << 16;

/// A function that receives the bytes of a blob, piece by piece.
pub(crate) type PieceSink<'a> = &'a mut dyn FnMut(&[u8]) -> std::io::Result<()>;

impl Objects {
    /// Returns the SHA-256 of a blob. Hashes a large blob in pieces.
    pub(crate) fn blob_digest(&self, oid: Oid) -> Result<Digest, RepoError> {
        match &self.hashed_blobs {
            Some(hashed) => hashed.get_or_hash(oid, || self.recall_or_hash_blob(oid)),
            None => self.recall_or_hash_blob(oid),
        }
    }

    /// Returns each blob with its SHA-256. Many blobs are spread over the processors.
    pub(super) fn blob_digests(&self, blobs: &[Oid]) -> Result<Vec<(Oid, Digest)>, RepoError> {
        let shares = Vec::from_iter(blobs.chunks(BLOBS_FOR_A_THREAD));
        let hashed = parallel::map(&shares, |index, share| match index {
            0 => self.digests_in_turn(share),
            // libgit2 lets only one thread at a time read through a handle.
            _ => self.another_handle().digests_in_turn(share),
        });
        Ok(hashed.collect::<Result<Vec<_>, _>>()?.concat())
    }

    fn digests_in_turn(&self, blobs: &[Oid]) -> Result<Vec<(Oid, Digest)>, RepoError> {
        let digests = blobs.iter().map(|&oid| Ok((oid, self.blob_digest(oid)?)));
        digests.collect()
    }

    fn recall_or_hash_blob(&self, oid: Oid) -> Result<Digest, RepoError> {
        let (kind, size) = self.read_header(oid)?.ok_or(RepoError::Missing(oid))?;
        if kind == ObjectKind::Blob && size <= LARGE_BLOB {
            let blob = self.read(oid)?.ok_or(RepoError::Missing(oid))?;
            return Ok(Digest::of(&blob.data));
        }
        if !self.remembers_digests {
            return self.hash_in_pieces(oid);
        }
        if let Some(digest) = self.repo().known_digest(oid) {
            return Ok(digest);
        }
        let digest = self.hash_in_pieces(oid)?;
        self.repo().remember_digest(oid, digest);
        Ok(digest)
    }

    fn hash_in_pieces(&self, oid: Oid) -> Result<Digest, RepoError> {
        let mut hash = Sha256::new();
        self.copy_blob(oid, &mut |piece| {
            hash.update(piece);
            Ok(())
        })?;
        Ok(Digest::new(hash.finalize().into()))
    }

    /// Passes the bytes of a blob to `sink`. A large blob is passed in pieces.
    ///
    /// # Errors
    /// If the blob cannot be read, or `sink` fails.
    pub fn copy_blob(&self, oid: Oid, sink: PieceSink<'_>) -> Result<(), RepoError> {
        let (kind, size) = self.read_header(oid)?.ok_or(RepoError::Missing(oid))?;
        if kind == ObjectKind::Blob && size > LARGE_BLOB {
            return self.copy_in_pieces(oid, size, sink);
        }
        let bytes = self.expect(oid, ObjectKind::Blob)?;
        sink(&bytes).map_err(|error| cannot("copy", oid, error))
    }

    /// Copies a blob that `git cat-file` writes in pieces. libgit2 can do that for loose objects
    /// only.
    ///
    /// Unlike libgit2, `git cat-file` does not check the bytes against the id, so this function
    /// does.
    fn copy_in_pieces(&self, oid: Oid, size: u64, sink: PieceSink<'_>) -> Result<(), RepoError> {
        // Below this size, git loads a blob as a whole.
        let threshold = LARGE_BLOB.to_string();
        let mut child = self
            .repo()
            .git("cat-file")
            .config("core.bigFileThreshold", &threshold)
            .args(["blob", &oid.to_string()])
            .start()?;
        let mut buffer = vec![0; PIECE_BYTES];
        let mut total = 0;
        let mut id = BlobId::new(oid.format(), size);
        if let Some(mut stdout) = child.stdout.take() {
            loop {
                let count = stdout
                    .read(&mut buffer)
                    .map_err(|error| cannot("read", oid, error))?;
                if count == 0 {
                    break;
                }
                let piece = buffer.get(..count).unwrap_or_default();
                sink(piece).map_err(|error| cannot("copy", oid, error))?;
                id.update(piece);
                total += count as u64;
            }
        }
        let status = child.wait().map_err(|error| cannot("read", oid, error))?;
        if !status.success() || total != size {
            return Err(cannot("read", oid, format!("got {total} of {size} bytes")));
        }
        if id.finish() != Some(oid) {
            return Err(cannot("read", oid, "the stored bytes do not have this id"));
        }
        Ok(())
    }
}

fn cannot(action: &str, oid: Oid, why: impl ToString) -> RepoError {
    RepoError::Database {
        action: format!("{action} {oid}"),
        message: why.to_string(),
    }
}

/// Hashes a blob in pieces to its id.
enum BlobId {
    Sha1(Box<sha1_checked::Sha1>),
    Sha256(Sha256),
}

impl BlobId {
    fn new(format: ObjectFormat, size: u64) -> Self {
        let header = format!("blob {size}\0");
        match format {
            ObjectFormat::Sha1 => Self::Sha1(Box::new(sha1_checked::Sha1::new_with_prefix(header))),
            ObjectFormat::Sha256 => Self::Sha256(Sha256::new_with_prefix(header)),
        }
    }

    fn update(&mut self, piece: &[u8]) {
        match self {
            Self::Sha1(hash) => hash.update(piece),
            Self::Sha256(hash) => hash.update(piece),
        }
    }

    /// Returns the id. Returns `None` if the bytes are one side of a known collision of SHA-1.
    fn finish(self) -> Option<Oid> {
        match self {
            Self::Sha1(hash) => {
                let result = hash.try_finalize();
                if result.has_collision() {
                    return None;
                }
                let bytes: [u8; 20] = (*result.hash()).into();
                Some(bytes.into())
            }
            Self::Sha256(hash) => {
                let bytes: [u8; 32] = hash.finalize().into();
                Some(bytes.into())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    /// Swaps the files of two large objects. Git streams the wrong bytes without an error.
    #[test]
    fn a_large_blob_with_the_bytes_of_another_one_is_an_error() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let large = |byte: u8| vec![byte; LARGE_BLOB as usize + 1];
        let [one, other] = b"12".map(|byte| objects.write(ObjectKind::Blob, &large(byte)).unwrap());
        assert_eq!(objects.blob_digest(one).unwrap(), Digest::of(&large(b'1')));
        let place = |oid: Oid| {
            let hex = oid.to_string();
            repo.git_dir()
                .join("objects")
                .join(&hex[..2])
                .join(&hex[2..])
        };
        std::fs::remove_file(place(one)).unwrap();
        std::fs::copy(place(other), place(one)).unwrap();
        let config = format!("core.bigFileThreshold={LARGE_BLOB}");
        let streamed = sandbox.git_bytes(
            repo.git_dir(),
            &["-c", &config, "cat-file", "blob", &one.to_string()],
            b"",
        );
        assert_eq!(streamed, large(b'2'), "what would be taken for it");
        let error = objects.blob_digest(one).unwrap_err().to_string();
        assert!(error.contains("do not have this id"), "{error}");
    }

    #[test]
    fn all_files_of_a_commit_are_hashed_once_by_those_who_remember() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        repo.remember_state_root(commit, &[]).unwrap();
        let commit = Some(commit);
        let (plain, mut remembering) = (repo.objects().unwrap(), repo.objects().unwrap());
        remembering.remember_digests();
        let digest = remembering.state_root(commit).unwrap();
        // A wrong line shows who reads the file.
        let (file, wrong) = (repo.git_dir().join("quorum/digests"), Digest::of(b"wrong"));
        let line = std::fs::read_to_string(&file).unwrap();
        std::fs::write(&file, line.replace(&digest.to_string(), &wrong.to_string())).unwrap();
        assert_eq!(remembering.state_root(commit).unwrap(), wrong);
        assert_eq!(plain.state_root(commit).unwrap(), digest);
    }

    #[test]
    fn the_digest_of_a_large_blob_is_remembered_only_by_those_who_ask_for_it() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let (plain, mut remembering) = (repo.objects().unwrap(), repo.objects().unwrap());
        remembering.remember_digests();
        let large = vec![b'1'; LARGE_BLOB as usize + 1];
        let [small, large] =
            [&b"1"[..], &large].map(|bytes| plain.write(ObjectKind::Blob, bytes).unwrap());
        let file = repo.git_dir().join("quorum/digests");
        plain.blob_digest(large).unwrap();
        remembering.blob_digest(small).unwrap();
        assert!(!file.exists());
        let digest = remembering.blob_digest(large).unwrap();
        let line = format!("{large} {digest}\n");
        assert_eq!(std::fs::read_to_string(&file).unwrap(), line);

        // A wrong line shows who reads the file, and a damaged one is ignored.
        let wrong = Digest::of(b"wrong");
        std::fs::write(&file, format!("{large} {wrong}\n")).unwrap();
        assert_eq!(remembering.blob_digest(large).unwrap(), wrong);
        assert_eq!(plain.blob_digest(large).unwrap(), digest);
        std::fs::write(&file, &line[..line.len() - 9]).unwrap();
        assert_eq!(remembering.blob_digest(large).unwrap(), digest);
    }
}
