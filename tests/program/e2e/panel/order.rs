//! When the tests of a panel run, and what its confined jobs can reach.

use testutils::fixtures::panel::{Panel, read};

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn no_setting_lets_a_job_read_the_passphrase_file() {
    let panel = Panel::new("");
    let passphrase = panel.world.path("passphrase");
    std::fs::write(&passphrase, "secret").unwrap();
    let settings = read(panel.file().into()) + &format!("read = [{passphrase:?}]\n");
    std::fs::write(panel.file(), settings).unwrap();
    let variable = passphrase.to_str().unwrap();
    let seat = panel.clone.with("GIT_QUORUM_PASSPHRASE_FILE", variable);
    let refused = seat.run(&["serve", &panel.file()]);
    assert!(
        refused.code != 0 && refused.err.contains(variable),
        "{refused:?}"
    );
}
