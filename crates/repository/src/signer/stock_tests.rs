//! Stock OpenSSH as the oracle: its keys load here, ours load there, and it verifies what we
//! sign, from a file and through its agent.

use std::fs;
use std::io::{Read as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use ed25519_dalek::{Signer as _, SigningKey};
use ssh_key::{Algorithm, HashAlg, LineEnding, Signature, SshSig};

use super::testing::Stock;
use super::*;

const MESSAGE: &[u8] = b"tree 4b825dc642cb6eb9a060e54bf8d69288fbee4904\n\npropose\n";

/// Has `ssh-keygen -Y verify -n git` judge the entry signature that `signer` makes.
fn stock_verifies(stock: &Stock, signer: &Signer) {
    let raw = signer.sign_entry(MESSAGE).unwrap();
    let key = ssh_public(signer.public());
    let signature = Signature::new(Algorithm::Ed25519, raw.to_vec()).unwrap();
    let sig = SshSig::new(key.key_data().clone(), "git", HashAlg::Sha512, signature).unwrap();
    fs::write(stock.path("sig"), sig.to_pem(LineEnding::LF).unwrap()).unwrap();
    fs::write(
        stock.path("allowed"),
        format!("alice {}\n", key.to_openssh().unwrap()),
    )
    .unwrap();
    let mut command = stock.command("ssh-keygen");
    command.args([
        "-Y", "verify", "-n", "git", "-I", "alice", "-f", "allowed", "-s", "sig",
    ]);
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(MESSAGE).unwrap();
    assert!(child.wait().unwrap().success());
}

/// Creates a key pair without OpenSSH, and returns the path of the private key.
fn own_key(stock: &Stock, name: &str) -> PathBuf {
    let pair = keygen(&stock.path("made"), "key", None).unwrap();
    fs::rename(pair.public, stock.path(&format!("{name}.pub"))).unwrap();
    fs::rename(pair.private, stock.path(name)).unwrap();
    stock.path(name)
}

/// What `ssh-keygen -y` says the public key is.
fn stock_public(stock: &Stock, path: &Path, passphrase: &str) -> [u8; 32] {
    let line = stock.keygen(&["-y", "-P", passphrase, "-f", path.to_str().unwrap()]);
    let key = PublicKey::from_openssh(line.trim()).unwrap();
    key.key_data().ed25519().unwrap().0
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn stock_keys_load_and_stock_openssh_verifies_their_signatures() {
    let stock = Stock::new();
    for (name, passphrase) in [("plain", ""), ("locked", "a \"long\" passphrase")] {
        let path = stock.new_key(name, "ed25519", passphrase);
        let signer = Signer::from_file(&path, &PassphraseSource::text(passphrase)).unwrap();
        assert_eq!(signer.public(), stock_public(&stock, &path, passphrase));
        assert_eq!(signer.public(), read_public(&path).unwrap());
        assert_eq!(
            signer.public(),
            read_public(&stock.path(&format!("{name}.pub"))).unwrap()
        );
        stock_verifies(&stock, &signer);
    }
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn a_key_loads_however_its_file_was_saved_since() {
    let stock = Stock::new();
    let path = stock.new_key("alice", "ed25519", "");
    let expected = stock_public(&stock, &path, "");
    let private = fs::read_to_string(&path).unwrap();
    let public = fs::read_to_string(stock.path("alice.pub")).unwrap();
    let saved = stock.path("saved");
    for lines in ["\n", "\r\n", "\r"] {
        for (before, after) in [("", ""), ("\u{feff}", ""), ("\n \n", "\n\n"), ("", "\0")] {
            for key in [&private, &public] {
                let text = format!("{before}{key}{after}").replace('\n', lines);
                let marked = format!("\u{feff}{text}");
                let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
                for bytes in [text.as_bytes(), &utf16] {
                    fs::write(&saved, bytes).unwrap();
                    fs::set_permissions(&saved, fs::Permissions::from_mode(0o600)).unwrap();
                    assert_eq!(read_public(&saved).unwrap(), expected, "{text:?}");
                    if *key == private {
                        let signer = Signer::from_file(&saved, &PassphraseSource::none());
                        assert_eq!(signer.unwrap().public(), expected, "{text:?}");
                    }
                }
            }
        }
    }
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn a_key_loads_whatever_bytes_its_comment_has() {
    use std::os::unix::ffi::OsStrExt as _;
    let stock = Stock::new();
    for (name, cipher, passphrase) in [
        ("plain", "aes256-ctr", ""),
        ("locked", "aes256-ctr", "pass"),
        ("tagged", "chacha20-poly1305@openssh.com", "pass"),
    ] {
        let mut keygen = stock.command("ssh-keygen");
        keygen.args(["-q", "-t", "ed25519", "-a", "1", "-Z", cipher]);
        keygen.args(["-N", passphrase, "-f", name, "-C"]);
        let made = keygen.arg(std::ffi::OsStr::from_bytes(b"Ren\xe9")).status();
        assert!(made.unwrap().success());
        let source = PassphraseSource::text(passphrase);
        let signer = Signer::from_file(&stock.path(name), &source).unwrap();
        stock_verifies(&stock, &signer);
        for file in [name.to_owned(), format!("{name}.pub")] {
            assert_eq!(read_public(&stock.path(&file)).unwrap(), signer.public());
        }
    }
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn a_key_encrypted_with_any_stock_cipher_loads() {
    let stock = Stock::new();
    for cipher in [
        "aes256-ctr",
        "aes256-cbc",
        "aes256-gcm@openssh.com",
        "chacha20-poly1305@openssh.com",
    ] {
        let name = cipher.split('@').next().unwrap();
        stock.keygen(&[
            "-q", "-t", "ed25519", "-Z", cipher, "-a", "1", "-N", "pass", "-f", name,
        ]);
        let signer = Signer::from_file(&stock.path(name), &PassphraseSource::text("pass"));
        stock_verifies(&stock, &signer.unwrap());
        let wrong = Signer::from_file(&stock.path(name), &PassphraseSource::text("Pass"));
        assert!(
            matches!(wrong, Err(SignerError::WrongPassphrase { .. })),
            "{cipher}: {wrong:?}"
        );
    }
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn stock_openssh_reads_and_signs_with_our_keys() {
    let stock = Stock::new();
    for (name, passphrase) in [("ours", None), ("ours-locked", Some("pass word"))] {
        let pair = keygen(&stock.path("keys"), name, passphrase).unwrap();
        let public = stock_public(&stock, &pair.private, passphrase.unwrap_or(""));
        assert_eq!(public, read_public(&pair.public).unwrap());
        let listed = stock.keygen(&["-l", "-f", pair.public.to_str().unwrap()]);
        assert!(
            listed.contains(name) && listed.contains("ED25519"),
            "{listed}"
        );
    }
    fs::write(stock.path("message"), MESSAGE).unwrap();
    stock.keygen(&["-Y", "sign", "-n", "git", "-f", "keys/ours", "message"]);
    let sig = SshSig::from_pem(fs::read(stock.path("message.sig")).unwrap()).unwrap();
    let signer = Signer::from_file(&stock.path("keys/ours"), &PassphraseSource::none()).unwrap();
    // ed25519 signatures are deterministic: the very same 64 bytes must come out.
    assert_eq!(sig.signature_bytes(), signer.sign_entry(MESSAGE).unwrap());
}

#[test]
#[ignore = "takes long, and needs OpenSSH"]
fn a_key_of_another_type_is_refused_and_the_error_names_the_type() {
    let stock = Stock::new();
    for (kind, named) in [("rsa", "ssh-rsa"), ("ecdsa", "ecdsa-sha2-nistp256")] {
        for passphrase in ["", "pass"] {
            let name = format!("{kind}{passphrase}");
            let path = stock.new_key(&name, kind, passphrase);
            let public = stock.path(&format!("{name}.pub"));
            let from_file = Signer::from_file(&path, &PassphraseSource::none()).unwrap_err();
            for error in [
                from_file,
                read_public(&path).unwrap_err(),
                read_public(&public).unwrap_err(),
            ] {
                let text = error.to_string();
                assert!(text.contains(named), "{text}");
                let remedy = error.hint().map(|it| it.text).unwrap();
                assert!(remedy.contains("ssh-keygen -t ed25519"), "{remedy}");
            }
        }
    }
}

#[test]
fn a_public_key_is_refused_and_the_remedy_names_the_private_one() {
    let stock = Stock::new();
    let path = own_key(&stock, "alice");
    let refused = |path: &Path| Signer::from_file(path, &PassphraseSource::none()).unwrap_err();
    let remedy = refused(&stock.path("alice.pub"))
        .hint()
        .map(|it| it.text)
        .unwrap();
    let expected = format!("name the private key: {}", path.display());
    assert_eq!(remedy, expected);
    fs::copy(stock.path("alice.pub"), stock.path("copy")).unwrap();
    let text = refused(&stock.path("copy")).to_string();
    assert!(text.contains("is a public key and cannot sign"), "{text}");
}

#[test]
fn a_key_that_others_can_read_is_refused_until_its_mode_is_corrected() {
    let stock = Stock::new();
    let path = own_key(&stock, "my key");
    for mode in [0o640, 0o604, 0o620, 0o777] {
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        let error = Signer::from_file(&path, &PassphraseSource::none()).unwrap_err();
        let expected = format!("run: chmod 600 '{}'", path.display());
        assert_eq!(error.hint().map(|it| it.text), Some(expected), "{error}");
        assert!(read_public(&path).is_ok());
    }
    fs::set_permissions(&path, fs::Permissions::from_mode(0o400)).unwrap();
    assert!(Signer::from_file(&path, &PassphraseSource::none()).is_ok());
}

#[test]
#[cfg_attr(not(has_root), ignore = "only root can give a file away")]
fn a_key_of_another_owner_is_used_whatever_its_mode_as_openssh_does() {
    let stock = Stock::new();
    let path = own_key(&stock, "mounted");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o440)).unwrap();
    std::os::unix::fs::chown(&path, Some(12345), None).unwrap();
    let signer = Signer::from_file(&path, &PassphraseSource::none()).unwrap();
    assert_eq!(
        signer.public(),
        read_public(&stock.path("mounted.pub")).unwrap()
    );
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn a_certificate_is_refused_and_the_remedy_names_the_key() {
    let stock = Stock::new();
    let ca = stock.new_key("ca", "ed25519", "");
    let key = stock.new_key("bob", "ed25519", "");
    let public = stock.path("bob.pub");
    stock.keygen(&[
        "-q",
        "-s",
        ca.to_str().unwrap(),
        "-I",
        "x",
        public.to_str().unwrap(),
    ]);
    let certificate = stock.path("bob-cert.pub");
    let error = read_public(&certificate).unwrap_err();
    assert!(error.to_string().contains("is a certificate"), "{error}");
    let expected = format!("name the public key file: {}", public.display());
    assert_eq!(error.hint().map(|it| it.text), Some(expected));
    let error = Signer::from_file(&certificate, &PassphraseSource::none()).unwrap_err();
    let expected = format!("name the private key: {}", key.display());
    assert_eq!(error.hint().map(|it| it.text), Some(expected));
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn a_public_key_in_the_ssh2_format_can_be_converted_as_the_remedy_says() {
    let stock = Stock::new();
    stock.new_key("alice", "ed25519", "");
    let exported = stock.keygen(&["-e", "-f", "alice.pub"]);
    fs::write(stock.path("exported"), exported).unwrap();
    let remedy = read_public(&stock.path("exported"))
        .unwrap_err()
        .hint()
        .map(|it| it.text)
        .unwrap();
    let (_, command) = remedy.split_once(": ").unwrap();
    let run = std::process::Command::new("sh")
        .args(["-c", command])
        .current_dir(stock.path(""))
        .status()
        .unwrap();
    assert!(run.success(), "{command}");
    let converted = read_public(&stock.path("key.pub")).unwrap();
    assert_eq!(converted, read_public(&stock.path("alice.pub")).unwrap());
}

#[test]
fn a_file_that_is_not_a_key_file_is_refused() {
    let stock = Stock::new();
    let path = stock.path("x");
    let refused = |content: &[u8]| {
        fs::write(&path, content).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        (
            Signer::from_file(&path, &PassphraseSource::none()).unwrap_err(),
            read_public(&path).unwrap_err(),
        )
    };
    for (other, holds, advice) in [
        (&b""[..], "nothing", "name the file"),
        (b"hello\n", "no key", "name the file"),
        (
            b"-----BEGIN PRIVATE KEY-----\nMC4=\n",
            "a key in another format",
            "ssh-keygen -t ed25519",
        ),
        (
            b"ssh-ed25519 A\nssh-ed25519 B\n",
            "a list of keys",
            "a file of its own",
        ),
        (
            b"alice ssh-ed25519 A\n",
            "a list of keys",
            "a file of its own",
        ),
    ] {
        let errors = refused(other);
        for error in [errors.0, errors.1] {
            let text = error.to_string();
            assert!(text.ends_with(&format!("it holds {holds}")), "{text}");
            let remedy = error.hint().map(|it| it.text).unwrap();
            assert!(remedy.contains(advice), "{remedy}");
        }
    }
    let cut =
        b"-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1r\n-----END OPENSSH PRIVATE KEY-----\n";
    assert!(matches!(
        refused(cut),
        (SignerError::Damaged { .. }, SignerError::Damaged { .. })
    ));
    assert!(matches!(
        refused(&[b'x'; 65537]).1,
        SignerError::TooLarge { .. }
    ));
    let dir = stock.path("");
    assert!(matches!(read_public(&dir), Err(SignerError::NotAFile(_))));
    let missing = read_public(&stock.path("nowhere")).unwrap_err().to_string();
    assert!(
        missing.contains("cannot read the key file") && missing.contains("nowhere"),
        "{missing}"
    );
}

#[test]
#[ignore = "takes long"]
fn a_stock_agent_signs_beside_keys_of_other_types() {
    let stock = Stock::new();
    let keys = [
        stock.new_key("rsa", "rsa", ""),
        stock.new_key("ecdsa", "ecdsa", ""),
        stock.new_key("alice", "ed25519", ""),
    ];
    let bob = read_public(&stock.new_key("bob", "ed25519", "")).unwrap();
    let alice = read_public(&keys[2]).unwrap();
    let mut agent = stock.agent(&keys.each_ref().map(|key| key.as_path()));
    let signer = AgentKey::at(&agent.socket, alice)
        .map(Signer::Agent)
        .unwrap();
    stock_verifies(&stock, &signer);
    let from_file = Signer::from_file(&keys[2], &PassphraseSource::none()).unwrap();
    let pae = b"DSSEv1 28 application/vnd.in-toto+json 2 {}";
    assert_eq!(
        signer.sign_agreement(pae).unwrap(),
        from_file.sign_agreement(pae).unwrap()
    );
    let error = AgentKey::at(&agent.socket, bob).unwrap_err();
    assert!(matches!(error, SignerError::NotHeld { .. }), "{error}");
    assert!(
        error
            .hint()
            .map(|it| it.text)
            .unwrap()
            .contains("ssh-add FILE")
    );
    stock.add(&agent, &["-D"]);
    assert!(matches!(
        signer.sign_entry(MESSAGE),
        Err(SignerError::AgentRefused { .. })
    ));
    agent.stop();
    assert!(matches!(
        signer.sign_entry(MESSAGE),
        Err(SignerError::AgentUnreachable { .. })
    ));
    assert!(matches!(
        AgentKey::at(&stock.path("no"), alice),
        Err(SignerError::AgentUnreachable { .. })
    ));
}

/// An agent that answers `replies` in turn, one connection each, whatever it is asked. The channel
/// gets a message after the last reply.
fn false_agent(socket: &Path, replies: Vec<Vec<u8>>) -> Receiver<()> {
    let listener = UnixListener::bind(socket).unwrap();
    let (done, is_done) = mpsc::channel();
    std::thread::spawn(move || {
        for reply in replies {
            let mut stream = listener.accept().unwrap().0;
            let mut length = [0; 4];
            stream.read_exact(&mut length).unwrap();
            let mut request = vec![0; u32::from_be_bytes(length) as usize];
            stream.read_exact(&mut request).unwrap();
            stream.write_all(&string(&reply)).unwrap();
        }
        done.send(())
    });
    is_done
}

fn string(bytes: &[u8]) -> Vec<u8> {
    [&u32::try_from(bytes.len()).unwrap().to_be_bytes(), bytes].concat()
}

/// The reply with a signature of this type.
fn signature_reply(kind: &str, signature: &[u8]) -> Vec<u8> {
    let inner = [string(kind.as_bytes()), string(signature)].concat();
    [vec![14], string(&inner)].concat()
}

#[test]
fn a_bad_signature_from_a_false_agent_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let key = SigningKey::from_bytes(&[9; 32]);
    let public = key.verifying_key().to_bytes();
    let data = SshSig::signed_data("git", HashAlg::Sha512, MESSAGE).unwrap();
    let good = key.sign(&data).to_bytes();
    let over_other_data = key.sign(MESSAGE).to_bytes();
    // The first listing holds a key blob that no client can parse: it must not keep us from ours.
    let unparsable = [
        &[12, 0, 0, 0, 2][..],
        &string(&string(b"nonsense")),
        &string(b"c"),
        &string(&ssh_public(public).to_bytes().unwrap()),
        &string(b"ours"),
    ]
    .concat();
    let replies = vec![
        unparsable,
        signature_reply("ssh-ed25519", &good),
        signature_reply("ssh-ed25519", &over_other_data),
        signature_reply("ssh-ed25519", &good[..63]),
        signature_reply("rsa-sha2-512", &good),
        vec![6],
        vec![],
    ];
    let socket = dir.path().join("sock");
    let is_done = false_agent(&socket, replies);
    let signer = AgentKey::at(&socket, public).map(Signer::Agent).unwrap();
    assert_eq!(signer.sign_entry(MESSAGE).unwrap(), good);
    assert!(matches!(
        signer.sign_entry(MESSAGE),
        Err(SignerError::BadSignature { .. })
    ));
    for _ in 0..4 {
        let refused = signer.sign_entry(MESSAGE);
        assert!(
            matches!(refused, Err(SignerError::AgentAnswer { .. })),
            "{refused:?}"
        );
    }
    is_done.recv_timeout(Duration::from_secs(60)).unwrap();
}
