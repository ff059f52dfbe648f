//! Reads entries. The input is hostile: anybody can write it.
//!
//! Many commits differ from an entry in a detail that Git accepts. Only one form of an entry
//! counts. So [`parse`] takes the parts out of the bytes, builds the entry again from these parts,
//! and compares the result with the input.

use serde_json::Value;

use super::canonical::is_canonical;
use super::entry::{
    Body, GenesisPayload, Payload, Template, Unsigned, check_body, check_formats, signature_header,
};
use super::limits;
use super::reject::{Reject, RejectReason};
use super::sshsig::{signed_data, unarmour};
use crate::charter::{MemberName, PublicKey, Version};
use crate::id::{EntryId, ObjectFormat, Oid};

/// Bytes that have the form of an entry. Neither their place in a ledger nor their signature is
/// checked yet.
#[derive(Debug, Clone)]
pub struct ParsedEntry {
    /// The id of the entry.
    pub id: EntryId,
    /// The commits of the parents.
    pub parents: Vec<Oid>,
    /// The time that the author claims, in seconds since 1970. No rule depends on it.
    pub time: u64,
    /// The object format of the entry.
    pub format: ObjectFormat,
    pub(super) body: Body,
    /// The key that the signature names.
    pub(super) key: PublicKey,
    signature: [u8; 64],
    signed_bytes: Vec<u8>,
    /// Whether the signature is already known to be good.
    is_verified: bool,
}

impl ParsedEntry {
    /// Checks the signature now, so that inserting the entry takes less time.
    ///
    /// A bad signature is not reported here. Inserting the entry checks it again and reports it.
    pub fn check_ahead(&mut self) {
        self.is_verified = self.has_good_signature();
        if self.is_verified {
            // Nobody needs them any more, and they are most of the entry's memory.
            self.signed_bytes = Vec::new();
        }
    }

    /// Returns whether [`ParsedEntry::check_ahead`] found a good signature.
    pub fn is_checked(&self) -> bool {
        self.is_verified
    }

    /// Returns whether the signature is that of the key that it names.
    pub(super) fn has_good_signature(&self) -> bool {
        if self.is_verified {
            return true;
        }
        let data = signed_data(&self.signed_bytes);
        self.key.verifies(&data, &self.signature)
    }

    /// Checks that the entry has the object format of the repository that it was read from.
    ///
    /// Check this before you follow its parents: a repository holds no object of another format.
    pub fn check_format(&self, format: ObjectFormat) -> Result<(), Reject> {
        if self.format == format {
            return Ok(());
        }
        let found = format!("the entry is in the {} format, not {format}", self.format);
        Err(RejectReason::WrongObjectFormat.because(found))
    }

    /// Returns whether this is a genesis.
    pub fn is_genesis(&self) -> bool {
        matches!(self.body, Body::Genesis(_))
    }

    /// Returns the payload of a genesis, or `None` for any other entry.
    pub fn genesis(&self) -> Option<&GenesisPayload> {
        match &self.body {
            Body::Genesis(genesis) => Some(genesis),
            Body::Entry(_) => None,
        }
    }

    /// Returns the payload, or `None` for a genesis.
    pub fn payload(&self) -> Option<&Payload> {
        match &self.body {
            Body::Genesis(_) => None,
            Body::Entry(payload) => Some(payload),
        }
    }

    /// Returns the member that the entry names as its author.
    pub fn member(&self) -> &MemberName {
        self.body.member()
    }
}

/// Parses the raw bytes of a commit. Returns an error if they are not exactly the bytes of an entry
/// (`ledger-spec/entry.md`, sections 2 to 4).
pub fn parse(raw: &[u8]) -> Result<ParsedEntry, Reject> {
    let Parts {
        header,
        subject,
        json,
    } = split(raw)?;
    let (key, signature) = unarmour(&header.armour)?;
    let body = parse_body(json)?;
    check_body(&body, header.format, header.parents.len(), header.time)?;
    let expected = body.subject_line();
    if expected != subject {
        let found = format!("expected {expected:?}");
        return Err(RejectReason::BadSubjectLine.because(found));
    }
    // The JSON and the armour can be copied from the input: both are already known to have their
    // only valid form.
    let template = Template {
        format: header.format,
        parents: &header.parents,
        member: body.member(),
        time: header.time,
        subject,
        json,
    };
    let unsigned = template.fill();
    if unsigned.with_armour(&header.armour) != raw {
        let why = "the bytes are not the ones that the payload determines";
        return Err(RejectReason::BadTemplate.because(why));
    }
    let Unsigned {
        id, signed_bytes, ..
    } = unsigned;
    Ok(ParsedEntry {
        id,
        parents: header.parents,
        time: header.time,
        format: header.format,
        body,
        key,
        signature,
        signed_bytes,
        is_verified: false,
    })
}

/// Parses bytes that [`parse`] has accepted before, without checking them again.
///
/// The result leaves out the signed bytes, so its signature can never verify. Insert it with
/// [`Dag::insert_checked`](super::Dag::insert_checked).
pub fn parse_again(raw: &[u8]) -> Result<ParsedEntry, Reject> {
    let Parts { header, json, .. } = split(raw)?;
    let (key, signature) = unarmour(&header.armour)?;
    let body = serde_json::from_str(json).map_err(bad_json)?;
    let id = id_of(raw, header.format).ok_or(RejectReason::NoSignature)?;
    Ok(ParsedEntry {
        id,
        parents: header.parents,
        time: header.time,
        format: header.format,
        body,
        key,
        signature,
        signed_bytes: Vec::new(),
        is_verified: false,
    })
}

/// The last line of the signature header.
const SIGNATURE_END: &[u8] = b"\n -----END SSH SIGNATURE-----\n";

/// Returns the id of an entry: the digest of its bytes without the signature header. Returns `None`
/// if there is no such header.
fn id_of(raw: &[u8], format: ObjectFormat) -> Option<EntryId> {
    let name = format!("\n{} ", signature_header(format));
    let start = find(raw, name.as_bytes(), 0)? + 1;
    let end = find(raw, SIGNATURE_END, start)? + SIGNATURE_END.len();
    let signed_bytes = [raw.get(..start)?, raw.get(end..)?].concat();
    Some(EntryId::of(&signed_bytes))
}

/// Returns the first position of `text` in `raw`, from the position `from` on.
fn find(raw: &[u8], text: &[u8], from: usize) -> Option<usize> {
    let mut windows = raw.get(from..)?.windows(text.len());
    Some(from + windows.position(|window| window == text)?)
}

/// The parts of a commit that could be an entry.
struct Parts<'a> {
    header: Header,
    /// The first line of the message.
    subject: &'a str,
    /// The payload.
    json: &'a str,
}

fn split(raw: &[u8]) -> Result<Parts<'_>, Reject> {
    if raw.len() > limits::ENTRY_BYTES {
        let found = format!("{} bytes", raw.len());
        return Err(RejectReason::TooLarge.because(found));
    }
    let text = std::str::from_utf8(raw).map_err(|_| bad_template("not UTF-8"))?;
    let (header, message) = text
        .split_once("\n\n")
        .ok_or_else(|| bad_template("no message"))?;
    let header = split_header(header)?;
    let (subject, json) = message
        .split_once("\n\n")
        .ok_or_else(|| bad_template("the message has no payload"))?;
    let json = json
        .strip_suffix('\n')
        .ok_or_else(|| bad_template("the message does not end in a line feed"))?;
    Ok(Parts {
        header,
        subject,
        json,
    })
}

/// The values in the header of a commit.
struct Header {
    format: ObjectFormat,
    parents: Vec<Oid>,
    time: u64,
    armour: String,
}

/// Reads the values in a header. Ignores other lines: [`parse`] notices them when it compares the
/// whole entry.
fn split_header(header: &str) -> Result<Header, Reject> {
    let format = format_of(header);
    let signature = format!("{} ", signature_header(format));
    let mut parents: Vec<Oid> = Vec::new();
    let mut time = None;
    let mut armour: Option<String> = None;
    for line in header.split('\n') {
        if let Some(continuation) = line.strip_prefix(' ') {
            let armour = armour
                .as_mut()
                .ok_or_else(|| bad_template("a continued header that is not a signature"))?;
            armour.push_str(continuation);
            armour.push('\n');
        } else if let Some(parent) = line.strip_prefix("parent ") {
            let parent = parent.parse();
            parents.push(parent.map_err(|_| bad_template("a parent is not an object id"))?);
        } else if line.starts_with("author ") {
            time = time_of(line);
        } else if let Some(first_line) = line.strip_prefix(&signature) {
            if armour.is_some() {
                return Err(bad_template("more than one signature"));
            }
            armour = Some(format!("{first_line}\n"));
        }
        // `ledger-spec/reasons.md` defines that this comes before the checks of the payload.
        if parents.len() > limits::PARENTS {
            let what = "the number of parents";
            return Err(RejectReason::LimitExceeded.because(what));
        }
    }
    let time = time.ok_or_else(|| bad_template("no author with a time in UTC"))?;
    check_formats(parents.iter().copied(), format)?;
    Ok(Header {
        format,
        parents,
        time,
        armour: armour.ok_or(RejectReason::NoSignature)?,
    })
}

/// Returns the object format of an entry: that of its tree, or SHA-1 if the header does not begin
/// with a tree.
fn format_of(header: &str) -> ObjectFormat {
    let first = header.split('\n').next().unwrap_or_default();
    let tree = first.strip_prefix("tree ").and_then(|id| id.parse().ok());
    tree.map_or(ObjectFormat::Sha1, |tree: Oid| tree.format())
}

/// Returns the time in an author line. Returns `None` if it is not in UTC.
fn time_of(author: &str) -> Option<u64> {
    let without_zone = author.strip_suffix(" +0000")?;
    without_zone.rsplit(' ').next()?.parse().ok()
}

/// Parses a payload in canonical form, with the fields of this version.
fn parse_body(json: &str) -> Result<Body, Reject> {
    if let Ok(body) = serde_json::from_str::<Body>(json)
        && let Ok(value) = serde_json::to_value(&body)
        && body.fits_its_version()
        && is_canonical(json, &value)
    {
        return Ok(body);
    }
    Err(why_invalid(json))
}

/// Returns why a payload is refused. Checks in this order that it is JSON, that its version is known,
/// that it is in canonical form, and that it has the fields of the version.
fn why_invalid(json: &str) -> Reject {
    let value: Value = match serde_json::from_str(json) {
        Ok(value) => value,
        Err(error) => return bad_json(error),
    };
    match value.get("v").and_then(Value::as_u64) {
        Some(known) if Version::of(known).is_some() => {}
        Some(other) => {
            let found = format!("version {other}");
            return RejectReason::UnknownVersion.because(found);
        }
        None => return RejectReason::BadJson.because("no format version v"),
    }
    if !is_canonical(json, &value) {
        return RejectReason::NotCanonical.into();
    }
    let why = match serde_json::from_value::<Body>(value) {
        Err(error) => error.to_string(),
        // The parser also accepts an array in place of an object, and an absent field in place of
        // `null`.
        Ok(_) => "fields or types that this version does not have".to_owned(),
    };
    RejectReason::BadJson.because(why)
}

fn bad_json(error: serde_json::Error) -> Reject {
    RejectReason::BadJson.because(error.to_string())
}

fn bad_template(why: &str) -> Reject {
    RejectReason::BadTemplate.because(why)
}
