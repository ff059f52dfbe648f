//! The payload of an entry, and the exact bytes that follow from it (`ledger-spec/entry.md`,
//! sections 2 to 4). An entry is a commit. Its payload, parents, time and signature determine every
//! byte. `parse.rs` reads these bytes.

use std::fmt::Write as _;

use serde::{Deserialize, Serialize};

use super::canonical::to_canonical;
use super::limits;
use super::reject::{Reject, RejectReason};
use super::sshsig::armour;
use super::statement::{Content, ForgeStatement, Statement};
use super::succession::Succession;
use crate::charter::{Charter, MemberName, PublicKey, Version};
use crate::id::{EntryId, LedgerNonce, ObjectFormat, Oid};

/// The payload of an entry. In JSON it is an object whose `type` is `entry`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Payload {
    /// The charter under which the statements are made.
    pub charter: EntryId,
    /// The ledger id.
    pub ledger: EntryId,
    /// The author.
    pub member: MemberName,
    /// The ids of the parents, in the order of the commit's parents.
    pub parents: Vec<EntryId>,
    /// The sequence number: one more than the highest one of the author's entries among the
    /// parents.
    pub seq: u64,
    /// The statements. The list is empty if the entry only joins a fork or relays entries.
    pub statements: Vec<Statement>,
    /// The format version.
    pub v: u64,
}

/// The payload of a genesis. In JSON it is an object whose `type` is `genesis`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GenesisPayload {
    /// The first charter.
    pub charter: Charter,
    /// The author.
    pub member: MemberName,
    /// Random bytes, so that every ledger has another id.
    pub nonce: LedgerNonce,
    /// The ledger that this one continues. `None` for most ledgers; then the field is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub succeeds: Option<Succession>,
    /// The format version.
    pub v: u64,
}

/// The payload of any entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub(super) enum Body {
    Genesis(Box<GenesisPayload>),
    Entry(Payload),
}

impl Body {
    pub(super) fn member(&self) -> &MemberName {
        match self {
            Self::Genesis(genesis) => &genesis.member,
            Self::Entry(payload) => &payload.member,
        }
    }

    /// Returns whether the format version is known, and has everything that the payload has.
    pub(super) fn fits_its_version(&self) -> bool {
        match self {
            Self::Genesis(genesis) => genesis.v == genesis.charter.version().number,
            Self::Entry(payload) => Version::of(payload.v).is_some_and(|version| {
                payload
                    .statements
                    .iter()
                    .all(|statement| statement.exists_in(version))
            }),
        }
    }

    /// Returns the first line of the commit message.
    pub(super) fn subject_line(&self) -> String {
        let payload = match self {
            Self::Genesis(genesis) => return format!("quorum genesis by {}", genesis.member),
            Self::Entry(payload) => payload,
        };
        let statements = payload.statements.iter();
        let mut words = statements
            .map(Statement::subject_words)
            .collect::<Vec<_>>()
            .join(", ");
        if payload.statements.is_empty() {
            words.push_str("join");
        }
        format!("quorum {} {}: {words}", payload.member, payload.seq)
    }
}

/// An entry that is ready to be signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unsigned {
    /// The id of the entry.
    pub id: EntryId,
    /// The bytes to sign: the commit without its signature header.
    pub signed_bytes: Vec<u8>,
    /// Where the signature header belongs.
    header_len: usize,
    format: ObjectFormat,
}

/// Returns the entry to sign for a payload. `parents` are the commits of the payload's parents, in
/// the same order. The entry has their object format.
pub fn encode(payload: &Payload, parents: &[Oid], time: u64) -> Result<Unsigned, Reject> {
    // An entry without parents is refused, whatever its format.
    let format = parents.first().map_or(ObjectFormat::Sha1, Oid::format);
    build(&Body::Entry(payload.clone()), format, parents, time)
}

/// Returns the genesis to sign, for a repository of this object format.
pub fn encode_genesis(
    payload: &GenesisPayload,
    format: ObjectFormat,
    time: u64,
) -> Result<Unsigned, Reject> {
    build(&Body::Genesis(Box::new(payload.clone())), format, &[], time)
}

fn build(
    body: &Body,
    format: ObjectFormat,
    parents: &[Oid],
    time: u64,
) -> Result<Unsigned, Reject> {
    check_formats(parents.iter().copied(), format)?;
    check_body(body, format, parents.len(), time)?;
    let json =
        to_canonical(body).map_err(|error| RejectReason::BadJson.because(error.to_string()))?;
    let template = Template {
        format,
        parents,
        member: body.member(),
        time,
        subject: &body.subject_line(),
        json: &json,
    };
    Ok(template.fill())
}

impl Unsigned {
    /// Returns the bytes of the signed commit.
    pub fn with_signature(&self, key: &PublicKey, signature: &[u8; 64]) -> Result<Vec<u8>, Reject> {
        let armour = armour(key, signature)
            .map_err(|error| RejectReason::BadArmour.because(error.to_string()))?;
        Ok(self.with_armour(&armour))
    }

    /// Returns the bytes of the commit with this armoured signature.
    pub(super) fn with_armour(&self, armour: &str) -> Vec<u8> {
        let (header, message) = self.signed_bytes.split_at(self.header_len);
        let name = signature_header(self.format);
        // Git indents the further lines of a header by a space.
        let lines = armour.trim_end().replace('\n', "\n ");
        let signature = format!("{name} {lines}\n");
        [header, signature.as_bytes(), message].concat()
    }
}

/// Returns the name of the header in which Git stores a commit's signature. A repository of either
/// format can hold signatures for the other, so Git gives them different names.
pub(super) fn signature_header(format: ObjectFormat) -> &'static str {
    match format {
        ObjectFormat::Sha1 => "gpgsig",
        ObjectFormat::Sha256 => "gpgsig-sha256",
    }
}

/// The parts that determine the signed bytes of an entry.
pub(super) struct Template<'a> {
    pub(super) format: ObjectFormat,
    pub(super) parents: &'a [Oid],
    pub(super) member: &'a MemberName,
    pub(super) time: u64,
    /// The first line of the message.
    pub(super) subject: &'a str,
    /// The payload in canonical JSON.
    pub(super) json: &'a str,
}

impl Template<'_> {
    pub(super) fn fill(&self) -> Unsigned {
        let Template { member, time, .. } = self;
        let mut text = format!("tree {}\n", self.format.empty_tree());
        // Writing to a String cannot fail.
        for parent in self.parents {
            let _ = writeln!(text, "parent {parent}");
        }
        for role in ["author", "committer"] {
            let address = format!("{member}@git-quorum.invalid");
            let _ = writeln!(text, "{role} {member} <{address}> {time} +0000");
        }
        let header_len = text.len();
        let _ = write!(text, "\n{}\n\n{}\n", self.subject, self.json);
        let signed_bytes = text.into_bytes();
        Unsigned {
            id: EntryId::of(&signed_bytes),
            signed_bytes,
            header_len,
            format: self.format,
        }
    }
}

/// Checks that all object ids have the format of the entry.
pub(super) fn check_formats(
    mut ids: impl Iterator<Item = Oid>,
    format: ObjectFormat,
) -> Result<(), Reject> {
    let Some(other) = ids.find(|id| id.format() != format) else {
        return Ok(());
    };
    let found = format!("{other} is not a {format} id, and the entry is in the {format} format");
    Err(RejectReason::WrongObjectFormat.because(found))
}

/// Checks the limits and the statements of a payload. `parents` is the number of the commit's
/// parents.
pub(super) fn check_body(
    body: &Body,
    format: ObjectFormat,
    parents: usize,
    time: u64,
) -> Result<(), Reject> {
    if time > limits::TIME {
        return Err(RejectReason::LimitExceeded.because("the time lies after the year 9998"));
    }
    let payload = match body {
        Body::Genesis(genesis) => return check_genesis(genesis, format, parents),
        Body::Entry(payload) => payload,
    };
    if parents == 0 || parents > limits::PARENTS || payload.parents.len() != parents {
        return Err(RejectReason::LimitExceeded.because("the number of parents"));
    }
    if payload.statements.len() > limits::STATEMENTS {
        return Err(RejectReason::LimitExceeded.because("the number of statements"));
    }
    if payload.seq == 0 || payload.seq > limits::INTEGER {
        return Err(RejectReason::LimitExceeded.because("the sequence number"));
    }
    payload
        .statements
        .iter()
        .try_for_each(Statement::check_form)?;
    let objects = payload.statements.iter().flat_map(Statement::objects);
    check_formats(objects, format)?;
    check_proposals(payload)?;
    check_named_request(payload)
}

/// Checks that a request for the proposal of its own entry directly follows that proposal.
fn check_named_request(payload: &Payload) -> Result<(), Reject> {
    let proposes = matches!(payload.statements.first(), Some(Statement::Propose(_)));
    for (index, statement) in payload.statements.iter().enumerate() {
        if let Statement::Forge(ForgeStatement::Request(request)) = statement
            && request.proposal.is_none()
            && !(proposes && index == 1)
        {
            let why = "a request without a proposal directly follows the propose of its entry";
            return Err(RejectReason::BadStatement.because(why));
        }
    }
    Ok(())
}

/// Checks that an entry makes at most one proposal or asks one question, and does so first. Both
/// have the entry's id, so a second one would have no id of its own.
fn check_proposals(payload: &Payload) -> Result<(), Reject> {
    let mut others = payload.statements.iter().skip(1);
    if others.any(Statement::has_entry_id) {
        let why = "a proposal or question is the first statement of its entry, and the only one";
        return Err(RejectReason::BadStatement.because(why));
    }
    let content = payload.statements.first().and_then(Statement::content);
    let charter_change = content.and_then(Content::as_charter_change);
    if charter_change.is_some_and(|change| change.base != payload.charter) {
        return Err(RejectReason::BadStatement
            .because("a charter is proposed under the charter that it follows"));
    }
    Ok(())
}

fn check_genesis(
    genesis: &GenesisPayload,
    format: ObjectFormat,
    parents: usize,
) -> Result<(), Reject> {
    if parents != 0 {
        return Err(RejectReason::BadGenesis.because("a genesis entry has no parents"));
    }
    if let Err(error) = genesis.charter.check_first() {
        return Err(RejectReason::BadGenesis.because(error.to_string()));
    }
    let author = &genesis.member;
    if genesis.charter.member(author).is_none() {
        return Err(RejectReason::BadGenesis.because(format!(
            "its author {author} is not a member of its charter"
        )));
    }
    let Some(succession) = &genesis.succeeds else {
        return Ok(());
    };
    succession.check_form()?;
    let values = succession.decided.iter().filter_map(|last| last.value);
    check_formats(values, format)
}
