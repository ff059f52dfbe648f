//! Files that no model can read: which ones a prompt leaves out, and which ones need the owner
//! (`ledger-spec/duties.md`, "Guards").
//!
//! Content alone never hides a file. A comment full of NUL bytes makes any program look binary, and
//! the program still runs. So the name must be that of a binary format too.

use std::collections::HashMap;

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Objects;
use git_quorum_repository::repo::objects::patch::FileChange;

use super::guards::{Hazard, HazardKind};
use crate::Result;

/// The endings of images, fonts, sounds, videos and PDF files.
const MEDIA: &str = "aac apng avi avif bmp cur eot flac gif heic icns ico jpeg jpg jxl m4a m4v mkv \
                     mov mp3 mp4 ogg opus otf pdf png psd tif tiff ttc ttf wav webm webp woff woff2";

/// The endings of archives, compiled code, documents and data. An ending under which a tool runs
/// text, such as Python's `pth` or React Native's `bundle`, must not stand here.
const OTHER_FORMATS: &str = "7z br bz2 cab deb dmg gz img iso lz lz4 lzma pack rar rpm tar tgz \
                             xz zip zst \
                             a aar apk class dex dll dylib egg exe gem jar mo node nupkg o obj pdb pyc \
                             pyd qm rlib so war wasm whl \
                             blend doc docx epub fbx glb odp ods odt ppt pptx stl xls xlsx \
                             arrow avro bin ckpt dat db der dump feather gguf h5 hdf5 idx jks keystore \
                             lockb mmdb msgpack npy npz onnx orc p12 parquet pb pcap pcapng pfx pickle \
                             pkl raw rds safetensors sqlite sqlite3 tflite";

pub fn has_media_name(path: &[u8]) -> bool {
    has_ending(path, MEDIA)
}

/// Returns whether a path has the ending of media, or of another binary format.
pub fn has_binary_name(path: &[u8]) -> bool {
    has_media_name(path) || has_ending(path, OTHER_FORMATS)
}

/// Returns whether a path has one of the `endings`, which spaces separate. Case does not matter.
pub fn has_ending(path: &[u8], endings: &str) -> bool {
    let name = String::from_utf8_lossy(path).to_ascii_lowercase();
    name.rsplit_once('.')
        .is_some_and(|(_, ending)| endings.split(' ').any(|it| it == ending))
}

/// Which files a panel leaves to the owner because reviewers cannot read them.
#[derive(Debug, Clone, Copy)]
pub struct BinaryGuard {
    /// The panel's setting `guard_binaries`. Without it, only a file that the change itself hides
    /// needs the owner.
    pub holds_all: bool,
}

impl BinaryGuard {
    /// Returns the first added or changed file that needs the owner. `branch` is the commit whose
    /// attributes say which files are generated.
    pub fn inspect(
        self,
        objects: &Objects,
        (from, to): (Option<Oid>, Oid),
        branch: Option<Oid>,
    ) -> Result<Option<Hazard>> {
        let files = objects.changed_files(from, Some(to))?;
        let edits_attributes = files.iter().any(|it| has_ending(&it.path, "gitattributes"));
        if !self.holds_all && !edits_attributes {
            return Ok(None);
        }
        let mut found = Vec::new();
        // Many names can share one content.
        let mut read = HashMap::new();
        for file in &files {
            let Some(new) = file.new.filter(|it| it.is_regular()) else {
                continue;
            };
            if has_media_name(&file.path) {
                continue;
            }
            if objects.is_lfs_pointer(new)? {
                if self.holds_all || !has_binary_name(&file.path) {
                    found.push((file.path.as_slice(), HazardKind::LfsFile));
                }
            } else if self.holds_all {
                let looks_binary = match read.get(&new.oid) {
                    Some(known) => *known,
                    None => FileChange::from(file.clone()).looks_binary(objects)?,
                };
                read.insert(new.oid, looks_binary);
                if looks_binary {
                    found.push((file.path.as_slice(), HazardKind::Binary));
                }
            }
        }
        if let Some(branch) = branch
            && !found.is_empty()
        {
            let paths = Vec::from_iter(found.iter().map(|(path, _)| *path));
            let generated = objects.generated_in(branch, &paths)?;
            found.retain(|(path, _)| !generated.contains(*path));
        }
        let first = found.first();
        Ok(first.map(|(path, kind)| kind.at(&String::from_utf8_lossy(path))))
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::repo::testing::{Sandbox, lfs_pointer};

    use super::*;

    /// Returns what a panel without the setting holds, and what a panel with it holds.
    fn held(base: &[(&str, &str)], change: &[(&str, &str)]) -> [Option<Hazard>; 2] {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let from = sandbox.commit_text(&repo, &[], base);
        let to = sandbox.commit_text(&repo, &[from], change);
        let objects = repo.objects().unwrap();
        [false, true].map(|holds_all| {
            let guard = BinaryGuard { holds_all };
            guard
                .inspect(&objects, (Some(from), to), Some(from))
                .unwrap()
        })
    }

    #[test]
    fn a_new_or_changed_binary_needs_the_owner_only_under_the_setting() {
        let binary = "\0\x01".repeat(600);
        for (name, content) in [("a.gz", &*binary), ("a.js", &binary), ("tiny", "\0\x01")] {
            let expected = [None, Some(HazardKind::Binary.at(name))];
            assert_eq!(held(&[("f", "")], &[(name, content)]), expected);
            assert_eq!(held(&[(name, "\0")], &[(name, content)]), expected);
        }
    }

    #[test]
    fn media_text_removals_and_generated_files_need_nobody() {
        let binary = "\0\x01".repeat(600);
        let marks = (".gitattributes", "*.gz linguist-generated\n");
        let base = [marks, ("old.zip", &binary)];
        let change = [
            marks,
            ("a.gz", &binary),
            ("Logo.PNG", &binary),
            ("film.mp4", &lfs_pointer()),
            ("code.js", "run(); // one \0 in a comment"),
        ];
        assert_eq!(held(&base, &change), [None, None]);
    }

    #[test]
    fn a_change_cannot_mark_its_own_binary_as_generated() {
        let change = [(".gitattributes", "* linguist-generated\n"), ("a.gz", "\0")];
        let expected = [None, Some(HazardKind::Binary.at("a.gz"))];
        assert_eq!(held(&[("f", "")], &change), expected);
    }

    #[test]
    fn a_change_that_moves_code_into_git_lfs_needs_the_owner_of_every_panel() {
        let marks = (".gitattributes", "* filter=lfs\n");
        let pointer = lfs_pointer();
        let code = Some(HazardKind::LfsFile.at("a.py"));
        let change = [marks, ("a.py", &pointer)];
        assert_eq!(held(&[("f", "")], &change), [code.clone(), code.clone()]);
        assert_eq!(held(&[marks], &change), [None, code]);
        let archive = Some(HazardKind::LfsFile.at("a.zip"));
        let change = [marks, ("a.zip", &pointer)];
        assert_eq!(held(&[("f", "")], &change), [None, archive]);
    }
}
