//! An installed App: checks its signed claims, and issues tokens that expire.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use rustls::SignatureScheme;
use serde_json::{Value, json};
use testutils::openapi::Call;

use super::{Reply, State, user};

pub const ID: u64 = 4711;

/// A key that was made for these tests and protects nothing. Both halves follow PKCS #1, as
/// GitHub's keys do. The files are in DER, so that scanners do not report a leaked key.
const PRIVATE_KEY: &[u8] = include_bytes!("app-private.der");
const PUBLIC_KEY: &[u8] = include_bytes!("app-public.der");

/// Returns the App's key as GitHub offers it for download.
pub fn private_key() -> String {
    let lines = Vec::from_iter(PRIVATE_KEY.chunks(48).map(|it| BASE64_STANDARD.encode(it)));
    let label = "RSA PRIVATE KEY";
    format!(
        "-----BEGIN {label}-----\n{}\n-----END {label}-----\n",
        lines.join("\n")
    )
}

fn has_signed(message: &str, signature: &[u8]) -> bool {
    #[allow(deprecated, reason = "the crate builds no other provider")]
    let known = rustls::crypto::ring::default_provider().signature_verification_algorithms;
    let rs256 = known
        .mapping
        .iter()
        .find(|it| it.0 == SignatureScheme::RSA_PKCS1_SHA256);
    rs256.unwrap().1[0]
        .verify_signature(PUBLIC_KEY, message.as_bytes(), signature)
        .is_ok()
}

pub struct Installed {
    pub id: u64,
    pub permissions: Value,
    /// For how many seconds a new token is valid.
    pub lifetime: u64,
    /// Each issued token, with the value of the mock's clock at which it expires.
    pub tokens: BTreeMap<String, u64>,
    /// How many calls with a new token are refused before the token is known everywhere.
    pub lag: usize,
    /// How many of them are still to come.
    lag_left: usize,
}

impl State {
    pub fn installed(&mut self) -> &mut Installed {
        self.app.as_mut().unwrap()
    }
}

pub(super) fn install(state: &mut State) {
    state.accounts.push(user(77, "panel[bot]"));
    state.repository["permissions"]["push"] = json!(false);
    state.app = Some(Installed {
        id: 1,
        permissions: json!({ "contents": "write", "workflows": "write" }),
        lifetime: 3600,
        tokens: BTreeMap::new(),
        lag: 0,
        lag_left: 0,
    });
}

/// Calls about the App take only its signed claim, and all others only an issued token.
pub(super) fn accepts(state: &mut State, target: &str, token: &str) -> bool {
    if target.ends_with("/installation") || target.ends_with("/access_tokens") {
        return is_valid_claim(token);
    }
    if state.installed().lag_left > 0 {
        state.installed().lag_left -= 1;
        return false;
    }
    let end = state.installed().tokens.get(token).copied();
    end.is_some_and(|end| state.clock < end)
}

/// Uses the real clock, as the adapter does. A claim must also hold if that is four minutes off.
fn is_valid_claim(token: &str) -> bool {
    let decode = |part| BASE64_URL_SAFE_NO_PAD.decode(part).unwrap();
    let (message, signature) = token.rsplit_once('.').unwrap();
    let (header, claims) = message.split_once('.').unwrap();
    let header: Value = serde_json::from_slice(&decode(header)).unwrap();
    let claims: Value = serde_json::from_slice(&decode(claims)).unwrap();
    let now = UNIX_EPOCH.elapsed().unwrap().as_secs();
    let is_valid_at = |time: u64| {
        claims["iat"].as_u64().unwrap() <= time
            && (time..=time + 600).contains(&claims["exp"].as_u64().unwrap())
    };
    has_signed(message, &decode(signature))
        && header["alg"] == "RS256"
        && claims["iss"] == ID
        && is_valid_at(now - 240)
        && is_valid_at(now + 240)
}

pub(super) fn installation(state: &mut State) -> Reply {
    Reply::new(
        200,
        json!({ "id": state.installed().id, "app_slug": "panel" }),
    )
}

pub(super) fn issue_token(state: &mut State, call: &Call) -> Reply {
    let lifetime = state.installed().lifetime;
    let end = state.clock + lifetime;
    let expires_at = state.time_in(lifetime);
    let app = state.installed();
    if call.parameters["installation_id"] != app.id.to_string() {
        return Reply::failure(404, "Not Found");
    }
    let token = format!("issued-{}", app.tokens.len());
    app.tokens.insert(token.clone(), end);
    app.lag_left = app.lag;
    let body = json!({ "token": token, "expires_at": expires_at, "permissions": app.permissions });
    Reply::new(201, body)
}
