//! The id and the private key with which a GitHub App proves who it is.

use std::fmt;
use std::sync::Arc;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use rustls::SignatureScheme;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::sign::Signer;
use serde_json::json;

use crate::http::crypto_provider;
use crate::token::TokenSource;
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
    /// The key may be indented, on one line, or have `\n` in place of its line breaks.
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

/// Drops the parser's errors, because they can quote a line of the key.
fn rs256_signer(pem: &str) -> Option<Box<dyn Signer>> {
    let der = PrivateKeyDer::from_pem_slice(pem.as_bytes())
        .or_else(|_| PrivateKeyDer::from_pem_slice(with_line_breaks(pem).as_bytes()))
        .ok()?;
    let key = crypto_provider().key_provider.load_private_key(der).ok()?;
    key.choose_scheme(&[SignatureScheme::RSA_PKCS1_SHA256])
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
