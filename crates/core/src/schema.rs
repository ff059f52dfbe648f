//! JSON Schemas of ids, names and keys, which are strings in JSON.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use crate::charter::{MemberName, PublicKey, RefName, RefPattern};
use crate::consensus::Subject;
use crate::id::{Digest, EntryId, Oid};

macro_rules! text {
    ($($type:ty, $name:literal, $pattern:literal, $description:literal;)*) => {$(
        impl JsonSchema for $type {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                $name.into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!({
                    "type": "string", "pattern": $pattern, "description": $description,
                })
            }
        }
    )*};
}

text! {
    EntryId, "EntryId", "^[0-9a-f]{64}$", "The id of an entry, a proposal, a charter or a ledger.";
    Digest, "Digest", "^[0-9a-f]{64}$", "A SHA-256 digest.";
    Oid, "Oid", "^([0-9a-f]{40}|[0-9a-f]{64})$", "The id of a Git object: 40 digits in a SHA-1 repository, 64 in a SHA-256 one.";
    MemberName, "MemberName", "^[a-z0-9][a-z0-9-]{0,31}$", "The name of a member, a role or a fault domain.";
    RefName, "RefName", "^refs/", "A full ref name.";
    RefPattern, "RefPattern", "^refs/", "A full ref name, or a prefix that ends in a star.";
    PublicKey, "PublicKey", "^ssh-ed25519 ", "A public key in OpenSSH form.";
    Subject, "Subject", "^(charter$|question/[0-9a-f]{64}$|refs/)", "What a decision is about: a full ref name, `charter`, or `question/` and the id of the question.";
}
