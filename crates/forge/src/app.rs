//! The id and the private key with which a GitHub App proves who it is.

use std::fmt;
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use rustls::SignatureScheme;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::sign::Signer;
use serde_json::json;

use crate::http::crypto_provider;
use crate::token_source::TokenSource;
use crate::{Error, Result, Token, wire};

/// By how many seconds this machine's clock may differ from GitHub's. GitHub refuses a claim that
/// begins in the future, or that ends more than ten minutes from now.
const CLOCK_TOLERANCE: u64 = 300;

/// A GitHub App. `Debug` never shows its key.
#[derive(Clone)]
pub struct App {
    id: u64,
    signer: Arc<dyn Signer>,
}

impl App {
    /// Takes the App ID, and an RSA key in PEM form without a passphrase.
    ///
    /// The key may be indented, on one line, or have `\n` in place of its line breaks. It may also
    /// lack its first and last line, or be encoded in Base64 as a whole.
    pub fn new(id: u64, private_key: &str) -> Result<Self> {
        let Some(signer) = rs256_signer(private_key) else {
            return Err(Error::invalid(
                "the key is not a private RSA key of 2048 to 4096 bits, in PEM form and without a \
                 passphrase",
            ));
        };
        let signer = signer.into();
        Ok(Self { id, signer })
    }

    pub(crate) fn id(&self) -> u64 {
        self.id
    }
}

fn rs256_signer(stored: &str) -> Option<Box<dyn Signer>> {
    let der = parse_key(stored)?;
    let key = crypto_provider().key_provider.load_private_key(der).ok()?;
    key.choose_scheme(&[SignatureScheme::RSA_PKCS1_SHA256])
}

/// Drops the parsers' errors, because they can quote a line of the key.
fn parse_key(stored: &str) -> Option<PrivateKeyDer<'static>> {
    let from_pem = |bytes: &[u8]| PrivateKeyDer::from_pem_slice(bytes).ok();
    let restored = with_line_breaks(stored);
    match BASE64_STANDARD.decode(restored.trim_matches(['"', '\''])) {
        Ok(decoded) => from_pem(&decoded).or_else(|| decoded.try_into().ok()),
        Err(_) => from_pem(stored.as_bytes()).or_else(|| from_pem(restored.as_bytes())),
    }
}

/// Undoes what secret stores do to the lines of a PEM file. Base64 has no dashes or backslashes.
fn with_line_breaks(stored: &str) -> String {
    let unescaped = stored.replace("\\r", " ").replace("\\n", " ");
    let mut pem = String::new();
    for part in unescaped.split("-----") {
        if part.starts_with("BEGIN ") || part.starts_with("END ") {
            pem += &format!("\n-----{part}-----\n");
        } else {
            pem.extend(part.split_whitespace());
        }
    }
    pem
}

impl TokenSource for App {
    /// Signs a JSON Web Token. GitHub accepts it only for calls about the App itself.
    fn token(&self) -> Result<Token> {
        let now = wire::local_seconds();
        let header = json!({ "alg": "RS256", "typ": "JWT" });
        let claims = json!({
            "iss": self.id,
            "iat": now.saturating_sub(CLOCK_TOLERANCE),
            "exp": now + CLOCK_TOLERANCE,
        });
        let message = [header, claims]
            .map(|part| BASE64.encode(part.to_string()))
            .join(".");
        match self.signer.sign(message.as_bytes()) {
            Ok(signature) => Token::new(&format!("{message}.{}", BASE64.encode(signature))),
            Err(error) => Err(Error::invalid(format!(
                "the App's key cannot sign: {error}"
            ))),
        }
    }
}

impl fmt::Debug for App {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "App({})", self.id)
    }
}
