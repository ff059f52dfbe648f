//! Draws the screenshot of the guide. Needs the Debian packages chromium and pngquant.

mod on_demand {
    use git_quorum_forge::CheckState;
    use serde_json::json;

    use testutils::fixtures::requests::host::Host;
    use testutils::fixtures::requests::hosted::{Hosted, MODE, STATUS};

    const CODE: &str = "def refund(order, items):
    paid = sum(item.price * item.quantity for item in items)
    return gateway.refund(order.payment_id, round(paid, 2))
";

    const REVIEWER: &str = r#"
prompt=$(cat)
words=$(printf '%s\n' "$prompt" | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
findings= summary="Traced full and partial refunds, with and without a coupon."
case $prompt in *"+def refund"*)
    findings='{"blocking":true,"file":"refunds.py","line":2,
    "what":"A refund ignores the coupon, so customers get back more than they paid. `item.price` is the list price, while checkout charges `order.discounted(item)`. Use the same function here.",
    "when":"An order of two shirts at 40.00 has a coupon for 25 %. Returning one shirt refunds 40.00 instead of 30.00."},
    {"blocking":false,"file":"refunds.py","line":3,"what":"No test covers a partial refund."}'
esac
printf '{"words":[%s],"summary":"%s","findings":[%s]}\n' "$words" "$summary" "$findings"
"#;

    #[test]
    #[ignore = "writes docs/screenshots/pull-request.png"]
    fn draw_a_reviewed_request() {
        let hosted = Hosted::unstarted_on(Host::SharedGitea);
        let (solo, project) = (&hosted.solo, &hosted.project);
        hosted.instruct_agents();
        project.protect("main", &[STATUS]);
        hosted
            .ann
            .api("PATCH", &project.path(""), json!({"private": false}));
        for login in ["bea", "carl"] {
            project.add_collaborator(&hosted.host.user(login), "write");
        }
        solo.world.script("review.sh", REVIEWER);
        let reviewers = [
            "--reviewer=claude=../review.sh",
            "--reviewer=codex=../review.sh",
        ];
        solo.start(
            &[
                &MODE[..],
                &reviewers,
                &["--expect=build", "--maintainer=bea,carl"],
            ]
            .concat(),
        );
        hosted.hurry("");

        let head = project.commit(&hosted.bob, "refunds", "refunds.py", CODE);
        let number = project.open(&hosted.bob, "refunds", "main", "Refund single items");
        hosted.ci(&head, "success");
        hosted.wait_for_status(&head, CheckState::Failure);
        solo.wait(|| !hosted.forge().reviews(number).unwrap().is_empty());

        let page = format!("{}/pulls/{number}", project.url());
        let file = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/docs/screenshots/pull-request.png"
        );
        solo.works(&format!(
            "chromium --headless=new --no-sandbox --disable-gpu --hide-scrollbars \
             --window-size=1120,1280 --screenshot=../page.png {page} && \
             pngquant --force --strip --output '{file}' 64 ../page.png"
        ));
    }
}
