//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The modes: Apache Kafka with its defaults, and the values of Barnabas's durability.
const (
	kafka      = "Kafka"
	fsync      = "fsync"
	replicated = "replicated"
)

// system is a broker under test.
type system struct {
	mode, binary string
	label        string // of an earlier binary
	onlyMain     bool   // it runs only the loads whose mainMode is its mode
	isRequested  bool   // --systems names its mode
}

func (s system) name() string { return strings.TrimSpace(s.mode + " " + s.label) }

func (s system) runs(l load) bool {
	if s.onlyMain {
		return l.mainMode == s.mode
	}
	return s.mode != replicated || l.alsoReplicated || l.onVolume || s.isRequested
}

// systemFlags are the flags that select systems.
type systemFlags struct {
	binary, before string
	also, only     []string
}

func (f systemFlags) systems() (all []system, err error) {
	modes := []string{kafka, fsync, replicated}
	for _, mode := range f.only {
		if !slices.Contains(modes, mode) {
			return nil, fmt.Errorf("unknown system %q", mode)
		}
	}
	for _, mode := range modes {
		s := system{mode: mode, binary: f.binary, isRequested: slices.Contains(f.only, mode)}
		if len(f.only) > 0 && !s.isRequested || mode == kafka && f.before != "" {
			continue
		}
		all = append(all, s)
		if mode == kafka {
			continue
		}
		if f.before != "" {
			s.label, s.binary = "before", f.before
			all = append(all, s)
		}
		for _, text := range f.also {
			label, path, _ := strings.Cut(text, "=")
			if label == "" || path == "" {
				return nil, fmt.Errorf("--also %q: want NAME=BINARY", text)
			}
			all = append(all, system{mode: mode, binary: path, label: label, onlyMain: true})
		}
	}
	if len(all) == 0 {
		return nil, errors.New("--before replaces Kafka, so no system is left")
	}
	return all, nil
}
