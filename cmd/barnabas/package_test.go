package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func readPackageFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("package/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTheUnitAlwaysRestartsAndHidesNoDirectory(t *testing.T) {
	unit := readPackageFile(t, "barnabas.service")
	general, service, _ := strings.Cut(unit, "[Service]")
	if !strings.Contains(general, "\nStartLimitIntervalSec=0") || !strings.Contains(service, "\nRestart=always") {
		t.Error("want StartLimitIntervalSec=0 in [Unit], and Restart=always in [Service]")
	}
	hiding := regexp.MustCompile(`(?m)^(ProtectSystem|ProtectHome|PrivateTmp|DynamicUser|ReadOnlyPaths|InaccessiblePaths)=`)
	if found := hiding.FindString(unit); found != "" {
		t.Errorf("with %s, the broker cannot use every directory that its config may name", found)
	}
}

// Docker publishes a port without an address on all interfaces, even behind the host's firewall.
func TestExamplesPublishPortsOnlyOnLoopback(t *testing.T) {
	examples := readDocs(t)
	examples["compose.yaml"] = readPackageFile(t, "compose.yaml")
	published, seen := regexp.MustCompile(`(?: -p | --publish[ =]|ports: \[")([\d.:]+:\d+)`), 0
	for name, text := range examples {
		for _, m := range published.FindAllStringSubmatch(text, -1) {
			seen++
			if !strings.HasPrefix(m[1], "127.0.0.1:") {
				t.Errorf("%s publishes %s", name, m[1])
			}
		}
	}
	if seen == 0 {
		t.Error("no published port was found")
	}
}
