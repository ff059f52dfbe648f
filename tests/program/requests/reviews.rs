//! A request from its first head to its merge.

use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::reviews::reject_revise_clear_merge_and_verify;

#[test]
fn a_request_is_rejected_revised_cleared_merged_and_verified() {
    reject_revise_clear_merge_and_verify(Host::any());
}
