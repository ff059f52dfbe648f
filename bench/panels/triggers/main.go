// Prints which workflows GitHub would start for the last 100 first-parent changes of some
// repositories, as one line of JSON for each change. The arguments are Git directories.
//
// It shares no code with git-quorum: act matches the patterns, and Git lists the changed files.
package main

import (
	"encoding/json"
	"log"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"

	"github.com/nektos/act/pkg/workflowpattern"
	"gopkg.in/yaml.v3"
)

// GitHub's filters look at no more files than this.
const mostFiles = 300

type repository string

// The `on` of each workflow file that was read, by its blob.
var triggers = map[string]any{}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// git returns the lines that a command prints.
func (r repository) git(args ...string) []string {
	command := exec.Command("git", append([]string{"--git-dir", string(r)}, args...)...)
	command.Stderr = os.Stderr
	isEnd := func(c rune) bool { return c == '\n' || c == 0 }
	return strings.FieldsFunc(string(must(command.Output())), isEnd)
}

// changed lists a renamed file only under its new name.
func (r repository) changed(from, to string) []string {
	files := r.git("diff", "--name-only", "--find-renames", "-z", from, to)
	return files[:min(len(files), mostFiles)]
}

// started returns the workflows of a commit that an event starts. A malformed file starts nothing.
func (r repository) started(commit, event, branch string, files []string) []string {
	names := []string{}
	for _, entry := range r.git("ls-tree", "-z", commit, ".github/workflows/") {
		header, file, _ := strings.Cut(entry, "\t")
		if path.Ext(file) != ".yml" && path.Ext(file) != ".yaml" {
			continue
		}
		blob := strings.Fields(header)[2]
		if _, isKnown := triggers[blob]; !isKnown {
			var workflow struct{ On any }
			text := strings.Join(r.git("cat-file", "blob", blob), "\n")
			if err := yaml.Unmarshal([]byte(text), &workflow); err != nil {
				log.Print(commit, " ", file, ": ", err)
			}
			triggers[blob] = workflow.On
		}
		if fires(triggers[blob], event, branch, files) {
			names = append(names, path.Base(file))
		}
	}
	return names
}

func fires(on any, event, branch string, files []string) bool {
	events, _ := on.(map[string]any)
	value, hasEvent := events[event]
	if !hasEvent {
		return slices.Contains(texts(on), event)
	}
	options, _ := value.(map[string]any)
	has := func(key string) bool { return options[key] != nil || options[key+"-ignore"] != nil }
	if event == "push" && has("tags") && !has("branches") {
		return false
	}
	if has("types") && !slices.Contains(texts(options["types"]), "synchronize") {
		return false
	}
	return admits(options, "branches", []string{branch}) && admits(options, "paths", files)
}

func admits(options map[string]any, key string, names []string) bool {
	wanted := must(workflowpattern.CompilePatterns(texts(options[key])...))
	ignored := must(workflowpattern.CompilePatterns(texts(options[key+"-ignore"])...))
	trace := &workflowpattern.EmptyTraceWriter{}
	return !workflowpattern.Skip(wanted, names, trace) && !workflowpattern.Filter(ignored, names, trace)
}

func texts(value any) (all []string) {
	switch value := value.(type) {
	case string:
		all = append(all, value)
	case []any:
		for _, item := range value {
			all = append(all, texts(item)...)
		}
	}
	return all
}

func main() {
	for _, directory := range os.Args[1:] {
		r := repository(directory)
		branch := r.git("symbolic-ref", "--short", "HEAD")[0]
		for _, line := range r.git("rev-list", "--first-parent", "--parents", "-100", "HEAD") {
			commits := strings.Fields(line)
			if len(commits) == 1 {
				break
			}
			merged, target := commits[0], commits[1]
			base, head := target, merged
			if len(commits) > 2 {
				head = commits[2]
				base = r.git("merge-base", target, head)[0]
			}
			files := r.changed(base, head)
			forRequest := r.started(merged, "pull_request", branch, files)
			forPush := r.started(head, "push", "topic", files)
			forLastCommit := r.started(head, "push", "topic", r.changed(head+"^", head))
			change := must(json.Marshal(map[string]any{
				"repository":             directory,
				"branch":                 branch,
				"target":                 target,
				"base":                   base,
				"head":                   head,
				"started":                append(forPush, forRequest...),
				"started_by_last_commit": append(forLastCommit, forRequest...),
			}))
			must(os.Stdout.Write(append(change, '\n')))
		}
	}
}
