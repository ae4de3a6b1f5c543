package config

import (
	"fmt"
	"slices"
	"strings"
)

// This file validates the configs that decide where data is stored.

// CordonedLogDirs is the config that keeps new replicas off a broker (KIP-1066).
const CordonedLogDirs = "cordoned.log.dirs"

// CheckCordonedLogDirs returns an error unless the entries are a single *, or name the data
// directory by one of its paths.
func CheckCordonedLogDirs(entries []string, paths ...string) error {
	for _, entry := range entries {
		switch {
		case entry == "*" && len(entries) > 1:
			return fmt.Errorf("%s: * cannot be combined with other entries", CordonedLogDirs)
		case entry != "*" && !slices.Contains(paths, entry):
			return fmt.Errorf("%s: %q is not the data directory %q; use that path or *", CordonedLogDirs, entry, paths[0])
		}
	}
	return nil
}

// UnsupportedPlacement returns what happens instead if name is an ignored config that decides where
// Kafka stores the metadata, and otherwise "". Such a config is rejected as a dynamic one.
func UnsupportedPlacement(name string) string {
	switch name {
	case "metadata.log.dir":
		return "the metadata log is stored in log.dirs"
	case "controller.quorum.auto.join.enable":
		return "a new controller is an observer until barnabas cluster voter add makes it a voter"
	}
	return ""
}

// warnUnsupportedPlacement warns about the static values of such configs that would change
// Kafka's behavior.
func (s *Settings) warnUnsupportedPlacement() (warnings []Warning) {
	for _, c := range [][2]string{{"metadata.log.dir", s.DataDir()}, {"controller.quorum.auto.join.enable", "false"}} {
		name, harmless := c[0], c[1]
		if p := findPair(s.ignored, name); p != nil && p.Value != "" && !strings.EqualFold(p.Value, harmless) {
			warnings = append(warnings, Warning(fmt.Sprintf("%s is not supported: %s", name, UnsupportedPlacement(name))))
		}
	}
	return warnings
}
