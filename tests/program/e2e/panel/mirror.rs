//! A panel whose forge is a bare repository with hooks. `tests/mirror/gitea` tries a real one.

use testutils::fixtures::panel::{Panel, read};

#[test]
fn a_token_in_the_address_is_refused_and_not_repeated() {
    let panel = Panel::new("");
    let table = "[mirror]\nurl = 'http://s3cret@127.0.0.1:1/a'\nmember = 'ann'\nkey = 'keys/ann'";
    std::fs::write(panel.file(), read(panel.file().into()) + table).unwrap();
    let run = panel.ann.run(&["serve", &panel.file(), "--unconfined"]);
    assert!(
        run.err.contains("token_file") && !run.err.contains("s3cret"),
        "{run:?}"
    );
}
