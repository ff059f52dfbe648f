//! Teams that say who must approve (`ledger-spec/approvals.md`).

mod checks;
mod new_keys;
mod people;
mod set_up;
mod year;
