package config

import (
	"errors"
	"strings"
)

// CheckStored returns why a dynamic config that Apache Kafka has stored would not apply on this
// broker, or nil. of is the resource type. The error quotes no secret.
func (s *Settings) CheckStored(of int8, name, value string) error {
	unknown, noEffect := errors.New("is unknown to this release"), errors.New(NoEffect)
	switch of {
	case ResourceTopic:
		switch row, isKnown := FindTopic(name); {
		case !isKnown:
			return unknown
		case !row.Effect:
			return noEffect
		}
		return invalidValue(s.ValidateTopicConfig(name, value))
	case ResourceGroup:
		switch row, isKnown := findGroup(name); {
		case !isKnown:
			return unknown
		case row.isIgnored:
			return noEffect
		}
		return invalidValue(s.ValidateGroupConfig(name, value))
	case ResourceBroker:
		switch {
		case IsIgnoredRestriction(name, value):
			return errors.New("restricts access in Kafka, but is not enforced here")
		case isBuiltInPlugin(Pair{Name: name, Value: value}):
			return nil
		case !HasEffect(of, name) && !IsKnown(name):
			return unknown
		case !HasEffect(of, name):
			return noEffect
		case !IsDynamic(name):
			return errors.New("applies here only as a static config")
		}
		return invalidValue(s.ValidateBrokerConfig(name, value))
	}
	return noEffect
}

func invalidValue(err error) error {
	if err == nil {
		return nil
	}
	return errors.New("has a value that is not accepted here: " + err.Error())
}

// MetadataLogDir returns the value of metadata.log.dir, which is otherwise ignored, or "".
func (s *Settings) MetadataLogDir() string {
	if p := findPair(s.ignored, "metadata.log.dir"); p != nil {
		return strings.TrimSpace(p.Value)
	}
	return ""
}
