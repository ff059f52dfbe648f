//! The deprecated names of the library still do their work.
#![allow(deprecated)]

use std::time::Duration;

use git_quorum::consensus::Subject;
use git_quorum::repo::{Ending, IsolatedCommand};
use git_quorum::store::{ChangedPaths, Train, make_train, meets_later_change};
use testutils::fixtures::released::ledgers::unpack;

#[test]
fn old_functions_reproduce_the_renewal_and_the_batch_of_an_old_ledger() {
    let team = unpack("0.1.0-0efa4c36", "team");
    let (repo, loaded) = (team.world.open(&team.server), team.world.load(&team.server));
    let (tally, objects) = (&loaded.tally, loaded.objects());
    let main = Subject::Ref("refs/heads/main".parse().unwrap());
    let decided = tally.chain(&main).unwrap().decided;
    let change = |id| tally.ref_change(id).unwrap();
    let [_, renewal, _, batch] = decided.iter().copied().map(change).collect::<Vec<_>>()[..] else {
        panic!("{decided:?}");
    };

    let expected = Train {
        parts: batch.carries.clone(),
        to: batch.to.unwrap(),
    };
    let train = |parts| make_train((tally, objects), &repo, batch.from.unwrap(), parts).unwrap();
    assert_eq!(train(&batch.carries), Some(expected));
    assert_eq!(train(&batch.carries[..1]), None);

    let meets = |id, base| meets_later_change((tally, objects), change(id), base).unwrap();
    assert!(meets(renewal.renews.unwrap(), renewal.base));
    assert!(!meets(batch.carries[0], batch.base));

    let paths = |id| ChangedPaths::between(objects, change(id).from, change(id).to).unwrap();
    let mut both = paths(batch.carries[0]);
    both.add(paths(batch.carries[1]));
    assert_eq!(both.meeting(&both), ["part-1.txt", "part-2.txt"]);

    let request = IsolatedCommand {
        command: vec!["/bin/sh".into(), "-c".into(), "echo part-*".into()],
        environment: Vec::new(),
        time_limit: Duration::from_secs(60),
        scratch: team.world.path(""),
    };
    let mut output = Vec::<u8>::new();
    let ran = objects.run_on(batch.to.unwrap(), &request, &mut |bytes| {
        output.extend(bytes)
    });
    assert_eq!(ran.unwrap().ending, Ending::Status(0));
    assert_eq!(output, b"part-1.txt part-2.txt\n");
}
