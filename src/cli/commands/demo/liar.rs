//! Plays a liar: somebody with a member's key who signs entries that the member's tool would
//! refuse. The liar writes entries with the public functions of `ledger`, and pushes with plain
//! Git. It does not have the member's sign state, so nothing on its machine stops it.

use git_quorum_core::charter::{MemberName, PublicKey, Version};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{LedgerRefs, Payload, Prevote, Round, Statement, encode, parse};
use git_quorum_repository::signer::{PassphraseSource, Signer};
use git_quorum_team::parse_name;

use super::cue::Cue;
use super::play::Play;
use crate::cli::{Failure, shell};

/// The name of the liar.
pub(crate) const LIAR: &str = "liar";

/// Somebody who signs in a member's name.
pub(crate) struct Liar {
    signer: Signer,
    key: PublicKey,
    ledger: EntryId,
    /// The names of the ledger's refs.
    pub refs: LedgerRefs,
}

/// An entry that the liar read or made.
#[derive(Debug, Clone)]
pub(crate) struct Seen {
    /// The id of the entry.
    pub id: EntryId,
    /// The commit that holds the entry.
    pub oid: Oid,
    /// The bytes of the commit.
    pub raw: Vec<u8>,
    seq: u64,
}

impl Liar {
    /// Returns a liar with the key in this file.
    pub(crate) fn with_key(play: &Play, file: &str, ledger: EntryId) -> Result<Liar, Failure> {
        let signer =
            Signer::from_file(&play.stage.directory.join(file), &PassphraseSource::none())?;
        let key = PublicKey::admit(signer.public()).map_err(|e| play.wrong(e))?;
        Ok(Liar {
            signer,
            key,
            ledger,
            refs: LedgerRefs::of(ledger),
        })
    }

    /// Fetches a ref from the server, and returns the entry that it points to.
    pub(crate) fn look(&self, play: &Play, name: &str) -> Result<Seen, Failure> {
        play.run(&Cue::git(
            LIAR,
            &["fetch", "--quiet", "origin", &format!("+{name}:refs/seen")],
        ))?;
        let ran = play.run(&Cue::git(LIAR, &["cat-file", "commit", "refs/seen"]))?;
        self.store(play, ran.stdout)
    }

    /// Returns the last entry of a member.
    pub(crate) fn look_at_lane(&self, play: &Play, member: &str) -> Result<Seen, Failure> {
        let name = self.refs.lane(&parse_name(member)?);
        self.look(play, &name)
    }

    /// Signs an entry with these statements in the member's name. The entry continues the lane of
    /// its first parent if that is an entry of the member.
    pub(crate) fn sign(
        &self,
        play: &Play,
        member: &str,
        parents: &[&Seen],
        statements: Vec<Statement>,
    ) -> Result<Seen, Failure> {
        let member: MemberName = parse_name(member)?;
        let payload = Payload {
            charter: self.ledger,
            ledger: self.ledger,
            parents: parents.iter().map(|p| p.id).collect(),
            seq: 1 + parents.first().map_or(0, |own| own.seq),
            member,
            statements,
            v: Version::LATEST.number,
        };
        let oids: Vec<_> = parents.iter().map(|p| p.oid).collect();
        let unwritable = |e| play.wrong(format!("the lie cannot be written down: {e}"));
        let time = shell::context().clock.entry_time();
        let unsigned = encode(&payload, &oids, time).map_err(unwritable)?;
        let signature = self.signer.sign_entry(&unsigned.signed_bytes)?;
        let signed = unsigned.with_signature(&self.key, &signature);
        self.store(play, signed.map_err(unwritable)?)
    }

    /// Returns the entry with another first parent, and with the old signature.
    pub(crate) fn transplant(
        &self,
        play: &Play,
        entry: &Seen,
        parent: Oid,
    ) -> Result<Seen, Failure> {
        let text = String::from_utf8_lossy(&entry.raw);
        let old = text.lines().find(|line| line.starts_with("parent "));
        let changed = text.replacen(old.unwrap_or_default(), &format!("parent {parent}"), 1);
        self.store(play, changed.into_bytes())
    }

    /// Returns the command that pushes an entry to a member's lane.
    pub(crate) fn push(&self, entry: &Seen, member: &str) -> Result<Cue, Failure> {
        let refspec = format!("{}:{}", entry.oid, self.refs.lane(&parse_name(member)?));
        Ok(Cue::git(LIAR, &["push", "origin", &refspec]))
    }

    fn store(&self, play: &Play, raw: Vec<u8>) -> Result<Seen, Failure> {
        let cue =
            Cue::git(LIAR, &["hash-object", "-t", "commit", "-w", "--stdin"]).input(raw.clone());
        let ran = play.run(&cue)?;
        let printed = String::from_utf8_lossy(&ran.stdout);
        let oid: Oid = printed.trim().parse().map_err(|e| play.wrong(e))?;
        let entry = parse(&raw).map_err(|e| play.wrong(e))?;
        Ok(Seen {
            id: entry.id,
            oid,
            seq: entry.payload().map_or(0, |payload| payload.seq),
            raw,
        })
    }
}

/// Returns a prevote in round 0.
pub(crate) fn prevote(proposal: EntryId) -> Statement {
    Statement::Prevote(Prevote {
        proposal,
        round: Round::FIRST,
    })
}
