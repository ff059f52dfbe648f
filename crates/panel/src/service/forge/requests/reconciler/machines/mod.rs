//! What a panel does because other machines share its branch (`ledger-spec/machines.md`).
//!
//! A single panel runs the same code. It finds nobody to doubt, to wait for or to overrule.

mod belief;
pub(super) mod overruling;
pub(super) mod speaker;
pub(super) mod waiting;
