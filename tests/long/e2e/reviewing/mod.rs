//! A member reviews with `show`, and `approve` or `reject`.

mod ancestry;
mod cited_lines;
mod dates;
mod dead_ends;
mod disguises;
mod feedback;
mod remarks;
mod rounds;
mod shown;
mod signers;
mod terminal;
mod versions;
mod view;
mod wasted;

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Fails unless a text has these parts, in this order.
fn assert_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        let found = rest.split_once(part);
        rest = found
            .unwrap_or_else(|| panic!("{part:?} is missing in:\n{text}"))
            .1;
    }
}

fn last_line(text: &str) -> &str {
    text.lines().last().unwrap()
}
