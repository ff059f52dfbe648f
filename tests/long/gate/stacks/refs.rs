//! How long the gate holds the ref of a stacked proposal, and what it says about its commit.

use testutils::lab::withdraw;

use super::*;

#[test]
fn the_refs_of_a_stack_go_with_that_of_a_withdrawn_change_below() {
    let mut stage = Stage::new("merges");
    let low = stage.propose("a1cdefg");
    let middle = stage.stack(low, "a2cdefg");
    let top = stage.stack(middle, "a3cdefg");
    let beside = stage.stack(low, "a4cdefg");
    // No lane waits for the ref of a stacked proposal.
    stage.push(&[low]);
    stage.push(&[middle, top, beside]);
    let all = [low, middle, top, beside];
    assert_eq!(stage.holds(all), [true; 4]);

    stage.site.lab.say("a", vec![withdraw(middle)]);
    stage.push(&[]);
    assert_eq!(stage.holds(all), [true, false, false, true]);
    stage.push(&[top]);
    assert_eq!(stage.holds([top]), [false]);

    stage.land("abcdeXg");
    stage.push(&[]);
    assert_eq!(stage.holds(all), [true, false, false, true]);
    stage.site.lab.say("a", vec![withdraw(low)]);
    stage.push(&[]);
    assert_eq!(stage.holds(all), [false; 4]);
}

#[test]
fn the_gate_holds_a_stack_before_the_first_decision_of_its_ref() {
    let (mut site, first) = Site::with(charter("merges"), &[]);
    let second = site.commit(&[first], "second");
    let low = site.propose(site.lab.ledger, first, second);
    let top = site.propose(low, second, site.commit(&[second], "third"));
    site.accepted(&[
        &site.lane("a"),
        &site.proposal_ref(low),
        &site.proposal_ref(top),
    ]);
    assert!(site.at(&site.refs.proposal(top)).is_some());
}

#[test]
fn a_push_of_a_stacked_commit_is_told_what_it_waits_for() {
    let mut stage = Stage::new("linear");
    let low = stage.propose("a1cdefg");
    let top = stage.stack(low, "a2cdefg");
    stage.push(&[low, top]);
    let spec = format!("{}:{MAIN}", stage.change(top).to.unwrap());
    let refusal = |stage: &mut Stage, words: &str| {
        let says = ["NOT_DECIDED", "is stacked on", words];
        let text = stage.site.refused(&[&spec], &says).text;
        assert!(!text.contains("superseded"), "{text}");
    };
    refusal(&mut stage, &low.short());
    stage.decide(low);
    stage.push(&[]);
    refusal(&mut stage, "renews it");
    stage.land_carrying(&[(top, "a2cdefg")]);
    stage.push(&[]);
    let decision = format!("decision {}", stage.base.short());
    refusal(&mut stage, &decision);
}
