//! The ledgers that earlier releases wrote open whole, and their members go on with their keys and
//! sign states.

use testutils::fixtures::released::ledgers::{run_check_and_land, unpack};

#[test]
fn an_old_team_that_has_upgraded_to_format_4_runs_its_check_and_goes_on() {
    run_check_and_land(&unpack("5059ef47", "team"), "later");
}
