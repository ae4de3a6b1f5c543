package main

import (
	"strings"
	"testing"
)

// withoutJSONOutput has the commands that lack --output json, and the reasons.
var withoutJSONOutput = map[string]string{
	"start":           "a server; its log has its own JSON format",
	"demo":            "a server",
	"console":         "a server",
	"schema-registry": "a server",
	"sim view":        "its result is a web page",
	"health":          "its result is the exit code",
	"fault where":     "always prints JSON",
	"chaos":           "--output names a topic, so it has --json",
	"verify":          "--output names a topic, so it has --json",
	"completion bash": "prints a script",
	"completion zsh":  "prints a script",
	"completion fish": "prints a script",
	"help":            "prints documentation",
}

func TestEveryResultHasJSON(t *testing.T) {
	exempted := 0
	for _, node := range allCommands() {
		if node.Command.Prepare == nil {
			continue
		}
		output := node.Flags.Lookup("output")
		hasJSON := output != nil && strings.Contains(output.Usage, "json")
		reason, isExempt := withoutJSONOutput[node.Path]
		switch {
		case !hasJSON && !isExempt:
			t.Errorf("%s lacks --output json", node.Path)
		case hasJSON && isExempt:
			t.Errorf("%s has --output json, so it needs no exemption", node.Path)
		case strings.Contains(reason, "--json") && node.Flags.Lookup("json") == nil:
			t.Errorf("%s lacks --json", node.Path)
		}
		if isExempt {
			exempted++
		}
	}
	if exempted != len(withoutJSONOutput) {
		t.Errorf("exempt commands that exist: got %d, want %d", exempted, len(withoutJSONOutput))
	}
}
