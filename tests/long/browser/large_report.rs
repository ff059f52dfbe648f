//! A report made of plain data, as large as a test needs it. No ledger is behind it.

use git_quorum_audit::{Backing, Location, RefAudit};
use git_quorum_core::charter::{MemberKind, MemberName, RefName};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Round, Verdict};
use git_quorum_team::changes::state::proposal::ProposalState;
use git_quorum_team::evidence::compat::audit::report::{
    ApprovalPair, CharterMember, CharterPeriod, DecisionRow, Delays, Exception, LaneEnd,
    Population, Question, Report, SubjectCount, Undecided, UnexplainedMove,
};
use git_quorum_team::evidence::compat::decision_record::{
    DecisionFact, Dossier, ReviewFact, Signer, VoteFact,
};
use git_quorum_team::rfc3339;

const MEMBERS: [&str; 6] = ["alice", "bob", "carol", "dave", "erin", "frank"];

/// The first second of 2026.
const START: u64 = 1_767_225_600;

/// Returns a report with this many decisions. Members write `hostile` wherever they may write.
pub fn report(count: usize, hostile: &str) -> Report {
    let decisions = (1..=count).map(|number| decision(number, hostile));
    let decisions: Vec<_> = decisions.collect();
    let with = |question: Question| {
        let found = decisions.iter();
        let found = found.filter(|row| row.exceptions.contains(&question));
        Exception {
            question,
            text: question.meaning(),
            decisions: found.map(|row| row.dossier.proposal).collect(),
        }
    };
    let value = RefAudit {
        name: main(),
        place: Location::Remote("origin".to_owned()),
        value: Some(commit(count)),
        backing: Backing::Backed,
        decision: Some(id(count)),
        landed: count,
        decided: count,
        set_back_from: None,
    };
    Report {
        reviewers: None,
        flow: Vec::new(),
        ledger: id(0),
        pinned: true,
        from: Some(hostile.to_owned()),
        to: None,
        name: None,
        population: Population {
            decided: count,
            listed: count,
            outside_period: 0,
            other_refs: 0,
            is_complete: true,
            entries: count * 9,
            lanes: MEMBERS.map(lane_end).to_vec(),
            subjects: vec![SubjectCount {
                subject: Subject::Ref(main()),
                decided: count,
                listed: count,
            }],
            values: vec![value],
            unexplained: vec![UnexplainedMove {
                is_undone: false,
                content: Default::default(),
                name: main(),
                decided: Some(commit(3)),
                found: Some(commit(4)),
                before: id(4),
            }],
        },
        violations: Vec::new(),
        faults: Vec::new(),
        exceptions: Question::ALL.map(with).to_vec(),
        undecided: vec![Undecided {
            proposal: id(count + 1),
            subject: Subject::Ref(main()),
            title: hostile.to_owned(),
            proposer: name("bob"),
            proposed: rfc3339(START),
            state: ProposalState::Open,
        }],
        delays: Some(Delays {
            shortest: 60,
            median: 3600,
            longest: 90_000,
        }),
        matrix: matrix(&decisions),
        charters: vec![charter()],
        sample: None,
        decisions,
        not_shown: vec!["Nothing here is real."],
    }
}

fn name(text: &str) -> MemberName {
    text.parse().unwrap()
}

fn main() -> RefName {
    "refs/heads/main".parse().unwrap()
}

/// Returns the id of a decision.
pub fn id(number: usize) -> EntryId {
    EntryId::of(number.to_string().as_bytes())
}

fn commit(number: usize) -> Oid {
    let hash = *Digest::of(number.to_string().as_bytes()).bytes();
    Oid::from(<[u8; 20]>::try_from(&hash[..20]).unwrap())
}

fn signer(member: &str) -> Signer {
    Signer {
        name: name(member),
        kind: Some(MemberKind::Agent),
        domain: Some(name(member)),
    }
}

fn lane_end(member: &str) -> LaneEnd {
    LaneEnd {
        member: name(member),
        seq: 7,
        entry: EntryId::of(member.as_bytes()),
    }
}

fn charter() -> CharterPeriod {
    let member = |member: &str| CharterMember {
        name: name(member),
        kind: MemberKind::Agent,
        domain: name(member),
        vote: true,
        roles: Vec::new(),
    };
    CharterPeriod {
        charter: id(0),
        since: rfc3339(START),
        title: None,
        quorum: 4,
        voters: MEMBERS.len(),
        members: MEMBERS.map(member).to_vec(),
        protects: vec!["refs/heads/main".parse().unwrap()],
        changes: Vec::new(),
        policy: Vec::new(),
    }
}

/// One decision every nine hours, with four reviews. Every seventh has no text.
fn decision(number: usize, hostile: &str) -> DecisionRow {
    let start = START + number as u64 * 32_400;
    let member = |place: usize| MEMBERS[(number + place) % MEMBERS.len()];
    let is_silent = number.is_multiple_of(7);
    let review = |place: usize| ReviewFact {
        member: signer(member(place)),
        verdict: Verdict::Approve,
        text: if is_silent || place == 0 {
            String::new()
        } else {
            format!("I read it and tried it. {hostile}")
        },
        evidence: if is_silent || place != 1 {
            Vec::new()
        } else {
            vec!["cargo test: 212 passed, 0 failed".to_owned()]
        },
        time: rfc3339(start + place as u64 * 600),
        entry: id(number),
    };
    let vote = |place: usize| VoteFact {
        member: signer(member(place)),
        time: rfc3339(start + 3000),
        entry: id(number),
    };
    let mut exceptions = vec![Question::AgentsOnly];
    exceptions.extend(is_silent.then_some(Question::NoReviewText));
    exceptions.extend((number == 4).then_some(Question::UnexplainedStart));
    let dossier = Dossier {
        merges: Vec::new(),
        renewed_by: None,
        cherry_pick: None,
        overrides: Vec::new(),
        overrulings: Vec::new(),
        objections: Vec::new(),
        proposal: id(number),
        subject: Subject::Ref(main()),
        title: format!("Change {number} {hostile}"),
        text: format!("Why this is a good idea. {hostile}"),
        proposer: signer(member(0)),
        proposed: rfc3339(start),
        from: Some(commit(number - 1)),
        to: Some(commit(number)),
        rewrite: false,
        reviews: (0..4).map(review).collect(),
        checks: Vec::new(),
        conditions: Vec::new(),
        decision: Some(DecisionFact {
            batch: None,
            overridden_by: Default::default(),
            approved_later: Default::default(),
            charter: id(0),
            quorum: 4,
            voters: MEMBERS.len(),
            approvals: (0..4).map(|place| signer(member(place))).collect(),
            round: Round::FIRST,
            votes: (0..4).map(vote).collect(),
            time: rfc3339(start + 3000),
            seconds: 3000,
        }),
    };
    DecisionRow {
        number,
        landed: Some(true),
        commits: 1,
        problem: None,
        exceptions,
        // About as long as a real one.
        certificate: Some(format!("{{\"payload\":\"{}\"}}\n", "x".repeat(2900))),
        dossier,
    }
}

/// Counts the reviews, as a real report does.
fn matrix(rows: &[DecisionRow]) -> Vec<ApprovalPair> {
    let pair = |approver: &str, author: &str| {
        let all = rows.iter().map(|row| &row.dossier);
        let all = all.filter(|dossier| dossier.proposer.name.as_str() == author);
        let reviews = all.flat_map(|dossier| &dossier.reviews);
        let own = reviews.filter(|review| review.member.name.as_str() == approver);
        let own: Vec<_> = own.collect();
        let silent = own.iter().filter(|review| review.is_silent());
        (!own.is_empty()).then(|| ApprovalPair {
            approver: name(approver),
            author: name(author),
            approved: own.len(),
            silent: silent.count(),
        })
    };
    let pairs = MEMBERS.iter();
    let pairs = pairs.flat_map(|approver| MEMBERS.map(|author| pair(approver, author)));
    pairs.flatten().collect()
}
