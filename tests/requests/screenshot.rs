//! Draws the screenshot of the guide. Needs the Debian packages chromium and pngquant.

mod on_demand {
    use git_quorum_forge::CheckState;
    use serde_json::json;

    use crate::requests::hosted::{MODE, STATUS};
    use crate::requests::{Host, Hosted};

    const CODE: &str =
        "def total(items, servings):\n    return sum(item.calories for item in items)\n";

    const REVIEWER: &str = r#"
prompt=$(cat)
words=$(printf '%s\n' "$prompt" | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
findings= summary="It adds a sum of calories."
case ${HOME##*/}:$prompt in codex:*"+def total"*)
    summary="The sum is for one serving only."
    findings='{"blocking":true,"file":"calories.py","line":2,"what":"It ignores servings.","when":"Three servings give 600, not 1800."}'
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
        solo.world.script("review.sh", REVIEWER);
        let reviewers = [
            "--reviewer=claude=../review.sh",
            "--reviewer=codex=../review.sh",
        ];
        solo.start(&[&MODE[..], &reviewers, &["--expect=build"]].concat());
        hosted.hurry("");

        let head = project.commit(&hosted.bob, "calories", "calories.py", CODE);
        let number = project.open(&hosted.bob, "calories", "main", "Sum the calories");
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
             --window-size=1120,1150 --screenshot=../page.png {page} && \
             pngquant --force --strip --output '{file}' 64 ../page.png"
        ));
    }
}
