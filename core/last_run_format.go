package core

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/core/env"
)

// lastRun is the content of storage.LastRunFile. The file has one fact per line, and ends with the
// CRC-32 of those lines. A reader skips the lines that it does not know.
//
//	config file "log.retention.hours" "-1"
//	authorizer
//	authenticated "SASL_SSL"
//	open "CONTROLLER"
//	loopback "CONTROLLER"
//	ignores-acls
//	spared TIMESTAMP
//	clock UPTIME OFFSET
//	step UPTIME OFFSET
//	crc 1a2b3c4d
type lastRun struct {
	configs []config.Pair
	access  config.AccessControls
	uptime  env.UptimeState
	// ignoresACLs records the consent to run without an authorizer although the metadata has ACLs.
	ignoresACLs bool
	sparedAt    env.Timestamp // see checkOverdueRecords; 0 if no records are spared
}

// sourceWords are the stored names of the sources of configs.
var sourceWords = []string{
	config.FromTable: "default", config.FromFile: "file", config.FromEnvironment: "environment",
	config.FromFlag: "flag", config.FromSimulation: "simulation",
}

func (r *lastRun) encode() []byte {
	p := fmt.Appendf(r.encodeProtection(), "clock %d %d\n", r.uptime.Uptime, r.uptime.Offset)
	for _, step := range r.uptime.Steps {
		p = fmt.Appendf(p, "step %d %d\n", step.Uptime, step.Offset)
	}
	return append(p, checksumLine(p)...)
}

// encodeProtection returns the lines that do not change during a run.
func (r *lastRun) encodeProtection() (p []byte) {
	for _, pair := range r.configs {
		p = fmt.Appendf(p, "config %s %q %q\n", sourceWords[pair.Origin.Source], pair.Name, pair.Value)
	}
	if r.access.HasAuthorizer {
		p = append(p, "authorizer\n"...)
	}
	for _, name := range r.access.Authenticated {
		p = fmt.Appendf(p, "authenticated %q\n", name)
	}
	for _, name := range r.access.Open {
		p = fmt.Appendf(p, "open %q\n", name)
	}
	for _, name := range r.access.Loopback {
		p = fmt.Appendf(p, "loopback %q\n", name)
	}
	if r.ignoresACLs {
		p = append(p, "ignores-acls\n"...)
	}
	if r.sparedAt != 0 {
		p = fmt.Appendf(p, "spared %d\n", r.sparedAt)
	}
	return p
}

func checksumLine(p []byte) string { return fmt.Sprintf("crc %08x\n", crc32.ChecksumIEEE(p)) }

// decodeLastRun returns nil if the file is empty or corrupt.
func decodeLastRun(file []byte) *lastRun {
	end := max(len(file)-len(checksumLine(nil)), 0)
	if !bytes.Equal(file[end:], []byte(checksumLine(file[:end]))) {
		return nil
	}
	r := new(lastRun)
	for line := range strings.Lines(string(file[:end])) {
		var err error
		switch kind, rest, _ := strings.Cut(strings.TrimSpace(line), " "); kind {
		case "config":
			var source string
			var pair config.Pair
			_, err = fmt.Sscanf(rest, "%s %q %q", &source, &pair.Name, &pair.Value)
			pair.Origin.Source = config.Source(max(slices.Index(sourceWords, source), 0))
			r.configs = append(r.configs, pair)
		case "authorizer":
			r.access.HasAuthorizer = true
		case "authenticated":
			var name string
			_, err = fmt.Sscanf(rest, "%q", &name)
			r.access.Authenticated = append(r.access.Authenticated, name)
		case "open":
			var name string
			_, err = fmt.Sscanf(rest, "%q", &name)
			r.access.Open = append(r.access.Open, name)
		case "loopback":
			var name string
			_, err = fmt.Sscanf(rest, "%q", &name)
			r.access.Loopback = append(r.access.Loopback, name)
		case "ignores-acls":
			r.ignoresACLs = true
		case "spared":
			_, err = fmt.Sscanf(rest, "%d", &r.sparedAt)
		case "clock":
			_, err = fmt.Sscanf(rest, "%d %d", &r.uptime.Uptime, &r.uptime.Offset)
		case "step":
			var step env.ClockStep
			_, err = fmt.Sscanf(rest, "%d %d", &step.Uptime, &step.Offset)
			r.uptime.Steps = append(r.uptime.Steps, step)
		}
		if err != nil {
			return nil
		}
	}
	return r
}
