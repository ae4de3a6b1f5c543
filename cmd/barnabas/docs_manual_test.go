package main

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// procedureTests has every section of the pages for operators. If the section has a procedure that
// touches data, it lists what runs the procedure and then reads all records back: tests in e2e,
// scenarios in sim/internal/scenarios/tiered, or scripts.
var procedureTests = map[string]map[string]string{
	"docs/OPERATING.md": {
		"Install": "", "Run as a service": "", "Production checklist": "", "Logging": "",
		"Groups and transactions": "",

		"Run a cluster":           "TestRealCluster TestGrowAndDecommission",
		"Change the cluster":      "TestGrowAndDecommission TestRealReassign TestRealBalanceBytes",
		"Monitor":                 ".ci/parts/68-monitoring",
		"Profile a broker":        "cmd/internal/monitor/profiles_test.go",
		"Absent configs":          "TestRealForgottenConfigFileKeepsTheRetention TestRealForgottenSecurityFlagsRejectTheStart",
		"Outages and clock jumps": "core/blackbox/last_run_test.go",
		"After a recovery":        "TestBackUpAndRestore TestRecoveredDirectorySkipsSchemaIDs TestTieredRecoverDirectory",
	},
	"docs/TROUBLESHOOTING.md": {
		"A broker is down or not ready": "", "Clients cannot connect": "", "Writes fail": "",
		"Writes are slow": "", "The disk fills up": "", "Replicas are out of sync": "",
		"Consumers fall behind or stop": "", "Records are corrupt or missing": "", "The log has errors or gaps": "",
		"Tiered storage stalls": "", "Backups fail": "", "Failures": "", "Too many producers": "",
		"Too much client state": "", "A long outage with compacted topics": "", "Corruption": "",

		"Requests keep failing":        ".ci/parts/68-monitoring",
		"Replicas are badly placed":    ".ci/parts/68-monitoring",
		"Configs differ between nodes": ".ci/parts/68-monitoring",
		"Blocked states":               "TestAcceptTheLossOfACorruptBatch",
		"A hung disk or a failed link": "", // compat/impaired
		"A slow disk":                  "core/blackbox/slow_broker_test.go core/blackbox/slow_disk_timeouts_test.go",
		"A full disk":                  "TestFreeAFullDisk",
		"Files that cannot be removed": "core/storage/trash_remove_test.go core/storage/trash_retry_test.go",
		"A lost disk":                  "TestReplaceEveryDisk TestElectUncleanlyAndRecoverTheRecords",
		"A wrong data path":            "TestReturnFromAWrongDataPath",
		"A lost quorum or a stale controller": "TestRecoverQuorumAfterLosingTheMajority " +
			"TestRecoverQuorumAfterRestoringTheController TestRecoverQuorumFromBrokersAlone",
		"Corrupt records":             "TestClusterRepairsAllReplicas TestAcceptTheLossOfACorruptBatch TestBackUpAndRestore",
		"Corrupt metadata":            "TestRecoverQuorumOfACorruptSoleVoter",
		"A damaged journal":           "TestRebuildADamagedJournal",
		"A damaged meta.properties":   "core/storage/directory_identity_test.go",
		"A power loss or crash":       "TestRealKill TestPowerCut TestRestoreOneNodeOfACluster",
		"Replicas that differ":        "TestVerifyAndReplaceAReplica",
		"Records that were set aside": "TestElectUncleanlyAndRecoverTheRecords",
	},
	"docs/TIERED.md": {
		"Limits": "",

		"Try it":                 ".ci/parts/43-pages",
		"Use S3":                 ".ci/parts/56-tiered TestTieredCluster",
		"Topic configs":          "tiered-disabling tiered-retention",
		"Monitor":                "TestTieredOutage TestTieredWrongURL tiered-losses tiered-moved-store tiered-lost-store",
		"Lost replicas":          "tiered-lost-replicas tiered-histories",
		"Restore a lost cluster": "TestTieredRestore TestTieredRestoreNeedsConsent",
		"Backups and copies": "TestTieredRecoverDirectory TestTieredRestartFromBackup " +
			"TestTieredCopyWithItsOwnStore TestTieredCopyUsedTheStoreFirst tiered-restore",
	},
	"docs/UPGRADING.md": {
		"Before the upgrade": "", "After the upgrade": "",

		"Upgrade": "TestUpgrade TestRollBackOneBroker cmd/internal/backup/release_test.go",
	},
	"docs/OLDER.md": {
		"Before the upgrade": "", "After the upgrade": "",

		"Upgrade": "TestUpgradeStoppedCluster TestOldPeerIsReported TestTieredReleasedSampleOpens " +
			"TestReleasedDirectoryKeepsSchemasAndSetAsideRecords",
		"Roll back": "TestRollBackOneBroker",
	},
	"docs/KUBERNETES.md": {
		"Values": "",

		"Install":               ".ci/parts/49-chart",
		"Users":                 ".ci/parts/49-chart",
		"Upgrades and restarts": ".ci/parts/49-chart",

		"Repair a broker":           ".ci/parts/49-chart",
		"Replace the pods yourself": ".ci/parts/49-chart",
		"Grow the volumes":          ".ci/parts/49-chart",
	},
	"docs/BACKUP.md": {
		"Limits": "",

		"Back up":                  ".ci/parts/43-pages .ci/parts/56-backup",
		"Get a deleted topic back": ".ci/parts/43-pages TestRestoreATopic",
		"Restore a cluster":        ".ci/parts/43-pages .ci/parts/56-backup",

		"Restore from a damaged backup": ".ci/parts/43-pages",

		"Copy the data directories": "TestBackUpAndRestore TestRestoreOneNodeOfACluster TestRestoreAWholeCluster " +
			"core/blackbox/new_history_positions_test.go core/blackbox/new_history_test.go TestDumpAndReload",
		"Move a data directory": "core/storage/directory_location_test.go",
	},
	"docs/MIGRATION.md": {
		"A running cluster":       "cmd/barnabas/compat/migration/run",
		"A single node, in place": "cmd/barnabas/compat/kafka/round-trip",
		"Back to Kafka":           "cmd/barnabas/compat/kafka/round-trip",
	},
}

// A new section must say which test runs its procedure, and a listed test must not disappear.
func TestDocsProceduresHaveTests(t *testing.T) {
	docs, tests, scenarios := readDocs(t), readAll(t, "cmd/e2e/*_test.go"), readAll(t, "sim/internal/scenarios/tiered/tiered.go")
	for page, listed := range procedureTests {
		var sections []string
		for _, m := range heading.FindAllStringSubmatch(prose(docs[page]), -1)[1:] {
			sections = append(sections, m[1])
		}
		if slices.Sort(sections); !slices.Equal(sections, slices.Sorted(maps.Keys(listed))) {
			t.Errorf("%s has the sections %q, but procedureTests lists %q", page, sections, slices.Sorted(maps.Keys(listed)))
		}
		for section, names := range listed {
			for _, name := range strings.Fields(names) {
				_, err := os.Stat(filepath.Join(repoRoot, name))
				if err != nil && !strings.Contains(tests, "func "+name+"(") && !strings.Contains(scenarios, `Name: "`+name+`"`) {
					t.Errorf("%s, %s: %s is not a test, a scenario or a script", page, section, name)
				}
			}
		}
	}
}

// Each rule of docs/internals/RULES.md is explained in the comment of the package that its heading names.
func TestDocsRulesHaveOwners(t *testing.T) {
	owner := regexp.MustCompile("^#.*`([\\w/]+)`\n")
	stated, explained := regexp.MustCompile(`(?m)^\*\*([A-Z]\d+)\.\*\*`), regexp.MustCompile(`(?m)^// Rule ([A-Z]\d+)\. `)
	inRules, dir := make(map[string][]string), ""
	for line := range strings.Lines(readDocs(t)["docs/internals/RULES.md"]) {
		if m := owner.FindStringSubmatch(line); m != nil {
			dir = m[1]
		} else if m := stated.FindStringSubmatch(line); m != nil {
			inRules[dir] = append(inRules[dir], m[1])
		}
	}
	if len(inRules) < 10 {
		t.Fatalf("packages with rules: got %d, want at least 10", len(inRules))
	}
	for dir, want := range inRules {
		var got []string
		for _, m := range explained.FindAllStringSubmatch(readAll(t, dir+"/doc.go"), -1) {
			got = append(got, m[1])
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s/doc.go explains the rules %v, but docs/internals/RULES.md lists %v", dir, got, want)
		}
	}
}

func TestDocsLinkTheRulesThatTheyCite(t *testing.T) {
	unlinked := regexp.MustCompile(`\b[Rr]ules?\s+[A-Z]\d+\b`)
	for page, text := range readDocs(t) {
		isGenerated := strings.Contains(strings.ToLower(strings.Join(strings.SplitN(text, "\n", 6)[:5], " ")), "generated")
		if found := unlinked.FindString(prose(text)); found != "" && !isGenerated && page != "docs/internals/RULES.md" {
			t.Errorf("%s cites %q without a link such as [S1](internals/RULES.md#s1)", page, found)
		}
	}
}

func TestDocsIndexReachesEveryPage(t *testing.T) {
	pages := readDocs(t)
	for page := range pages {
		if name := strings.TrimPrefix(page, "docs/"); name != "README.md" && !strings.Contains(pages["docs/README.md"], "]("+name) {
			t.Errorf("docs/README.md does not link to %s", name)
		}
	}
}

func TestDocsHaveASectionForEachAlert(t *testing.T) {
	sections := anchors(readDocs(t)["docs/TROUBLESHOOTING.md"])
	runbook := regexp.MustCompile(`runbook_url: ".*/TROUBLESHOOTING.md#(.*)"`)
	for _, alert := range strings.Split(readAll(t, "cmd/barnabas/package/alerts.yml"), "- alert: ")[1:] {
		if m := runbook.FindStringSubmatch(alert); m == nil || !slices.Contains(sections, m[1]) {
			t.Errorf("alert %s links to no section of docs/TROUBLESHOOTING.md", strings.Fields(alert)[0])
		}
	}
}

// Other pages link to single losses, so each row of those tables needs an anchor of its own.
func TestDocsGiveEachLossAnAnchor(t *testing.T) {
	page := readDocs(t)["docs/CLAIMS.md"]
	_, losses, _ := strings.Cut(page, "\n## What can still lose records\n")
	losses, _, _ = strings.Cut(losses, "\n### When a log loses records\n")
	header, rows := regexp.MustCompile(`^\|(-| Event \|| Faults \|)`), 0
	for line := range strings.Lines(losses) {
		if !strings.HasPrefix(line, "|") || header.MatchString(line) {
			continue
		}
		rows++
		if anchor := explicitAnchor.FindString(line); anchor == "" || strings.Count(page, anchor) != 1 {
			t.Errorf("docs/CLAIMS.md: this loss has no anchor of its own: %.80s", line)
		}
	}
	if rows == 0 {
		t.Error("docs/CLAIMS.md has no table of losses")
	}
}

// readAll concatenates the files of the repository that match a pattern.
func readAll(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(repoRoot, pattern))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d files, %v", pattern, len(files), err)
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}
