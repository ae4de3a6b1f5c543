package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// validate checks the constraints that span several configs, and parses the compound ones.
func (s *Settings) validate(jaasFile Pair) ([]Warning, error) {
	s.capDefault("journal.checkpoint.bytes", "journal.max.bytes", 4)
	var errs []error
	for _, b := range sizeConstraints {
		errs = append(errs, s.checkSizeConstraint(b))
	}
	errs = append(errs, s.checkRetention(), s.checkGroups())
	_, err := s.ConnectionsPerIP()
	errs = append(errs, err, s.checkRequestMemory())
	if address := s.String("metrics.listen"); address != "" {
		if err := CheckAddress(address); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.describe("metrics.listen"), err))
		}
	}
	if folders := s.List("log.dirs"); len(folders) != 1 {
		errs = append(errs, fmt.Errorf("%s lists %d directories: only one is supported",
			s.describe("log.dirs"), len(folders)))
	} else {
		errs = append(errs, CheckCordonedLogDirs(s.List(CordonedLogDirs), s.DataDir()))
	}
	errs = append(errs, s.readVoters(), s.checkAuthorizer())
	warnings, err := s.readListeners()
	if err == nil {
		var more []Warning
		if more, err = s.readLoginModules(jaasFile); err == nil {
			err = s.checkSASL()
		}
		warnings = slices.Concat(warnings, more, s.warnPlainJWKS(), s.warnKerberosBetweenBrokers())
	}
	return slices.Concat(warnings, s.warnNoSuperUsers(), s.warnZooKeeperACLs(), s.warnDryRun(), s.warnTieredStorage()), errors.Join(append(errs, err)...)
}

// capDefault lowers the default of small to at most large divided by parts.
func (s *Settings) capDefault(small, large string, parts int64) {
	e := &s.values[rowIndex(small)]
	most := s.values[rowIndex(large)].number / parts
	if e.isExplicit || e.number <= most {
		return
	}
	e.number, e.text = most, strconv.FormatInt(most, 10)
}

// checkRetention rejects a retention time of zero, as Kafka does, in whichever of the three
// synonyms is in effect.
func (s *Settings) checkRetention() error {
	for _, synonym := range topicTable[topicRowIndex("retention.ms")].Broker {
		switch i := rowIndex(synonym.Name); {
		case s.values[i].unset:
		case s.values[i].number != 0:
			return nil
		default:
			return fmt.Errorf("%s would retain no records: use 1 or more, or -1 for no limit", s.describe(synonym.Name))
		}
	}
	return nil
}

// describe returns name=value with its origin, for messages.
func (s *Settings) describe(name string) string {
	e := s.values[rowIndex(name)]
	if e.unset {
		return name + " (not set)"
	}
	return fmt.Sprintf("%s=%s (%v)", name, e.display(brokerTable[rowIndex(name)]), e.origin)
}

func containsFold(words []string, word string) bool {
	for _, w := range words {
		if strings.EqualFold(w, word) {
			return true
		}
	}
	return false
}
