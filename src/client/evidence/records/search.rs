//! Finds the records and the known defects that `why` shows.

use std::collections::BTreeSet;

use super::defects::{KnownDefect, may_have_defects};
use super::record::MergeRecord;
use super::recorder::Recorder;
use crate::client::Result;
use crate::client::changes::comments::statements_of_owners;
use crate::client::evidence::decision_record::{Dossier, dossier};
use crate::client::evidence::merges::origins::{ForgeOrigin, Periods};
use crate::ledger::Statement;

impl Recorder<'_> {
    /// Returns the records of these merges and gaps, and of these decisions in direct mode.
    pub fn records(
        &self,
        forge: &[ForgeOrigin],
        decisions: &[Dossier],
    ) -> Result<Vec<MergeRecord>> {
        let tally = &self.session.loaded.tally;
        let mut records = Vec::new();
        let mut seen = BTreeSet::new();
        for origin in forge {
            let is_new = seen.insert(origin.carrier());
            match (&origin.merge, &origin.gap) {
                (Some(merge), _) if is_new => records.push(self.merge(merge)?),
                (_, Some(gap)) if is_new => records.push(self.gap(gap)?),
                _ => {}
            }
        }
        for dossier in decisions {
            if dossier.decision.is_some()
                && dossier.subject.ref_name() == Some(self.name)
                && !tally.is_for_forge(dossier.proposal)
            {
                records.push(self.landing(dossier)?);
            }
        }
        Ok(records)
    }

    /// Returns the known defects in a file that has had these paths. A finding can be at a line that
    /// its change did not write, so this looks at all merges and overrides, beside the `known` ones.
    pub fn defects_in(
        &self,
        paths: &BTreeSet<&str>,
        periods: &Periods<'_>,
        known: &[MergeRecord],
    ) -> Result<Vec<KnownDefect>> {
        let loaded = &self.session.loaded;
        let tally = &loaded.tally;
        let is_candidate = |id| may_have_defects(tally, id, |file| paths.contains(file));
        let mut forge = Vec::new();
        for (commit, clearance) in periods.commits() {
            let proposal = clearance.or_else(|| Some(self.observed(commit)?.0));
            if proposal.is_some_and(is_candidate) {
                forge.extend(periods.origin_of(commit)?);
            }
        }
        let mut overridden = Vec::new();
        for (_, statement) in statements_of_owners(tally, self.session.charter()?.1) {
            if let Statement::Override(it) = statement
                && is_candidate(it.proposal)
            {
                let decided = tally.versions(it.proposal).find(|id| tally.is_decided(*id));
                overridden.extend(dossier(
                    tally,
                    loaded.objects(),
                    decided.unwrap_or(it.proposal),
                ));
            }
        }
        let records = self.records(&forge, &overridden)?;
        let mut defects: Vec<KnownDefect> = Vec::new();
        for defect in known
            .iter()
            .chain(&records)
            .flat_map(|it| &it.known_defects)
        {
            if paths.contains(defect.finding.file.as_str())
                && defects.iter().all(|it| it.id != defect.id)
            {
                defects.push(defect.clone());
            }
        }
        Ok(defects)
    }
}
