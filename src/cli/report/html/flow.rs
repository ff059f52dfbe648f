//! The choreography of the charter in force: one column for each stage.

use maud::{Markup, html};

use super::parts::{said, section};
use crate::analysis::flow::FlowStep;
use crate::cli::texts::flow::{deed, details};

pub fn flow(steps: &[FlowStep]) -> Markup {
    let content = html! {
        p {
            "The steps of a change under the charter in force. Tools offer them in this order. "
            "What a member did early counts, so this does not show the order in which they acted."
        }
        ol class="stages" {
            @for stage in steps.chunk_by(|a, b| a.stage == b.stage) {
                li { ul { @for step in stage {
                    li {
                        b { (step.name) } ": " (deed(step))
                        @for detail in details(step) { small { (said(&detail)) } }
                    }
                } } }
            }
        }
    };
    section("flow", "Flow", content)
}
