package api

import (
	"errors"
	"fmt"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// deadLetterOptIn is the config with which a topic accepts the dead letters of groups that name it.
const deadLetterOptIn = "errors.deadletterqueue.group.enable"

// DeadLetterTopic is a dead-letter topic that a share group has named (KIP-1191).
type DeadLetterTopic struct {
	Name           string // errors.deadletterqueue.topic.name
	CopiesRecord   bool   // errors.deadletterqueue.copy.record.enable
	RequiredPrefix string // errors.deadletterqueue.topic.name.prefix
	AutoCreate     bool   // errors.deadletterqueue.auto.create.topics.enable
}

// check returns why the broker may not write to the topic. It writes regardless of ACLs, so a group
// must not be able to name an arbitrary topic.
func (d *DeadLetterTopic) check(image *metadata.Image) error {
	optIn, _ := image.Setting(d.Name, deadLetterOptIn)
	switch exists := image.Topics.At(d.Name) != nil; {
	case !strings.HasPrefix(d.Name, d.RequiredPrefix):
		return fmt.Errorf("its name must start with errors.deadletterqueue.topic.name.prefix=%s", d.RequiredPrefix)
	case !exists && !d.AutoCreate:
		return errors.New("it does not exist; create it with " + deadLetterOptIn + "=true")
	case exists && !strings.EqualFold(strings.TrimSpace(optIn), "true"):
		return errors.New("it does not have " + deadLetterOptIn + "=true")
	}
	return nil
}

// deadLetterTopic returns a group's dead-letter topic. Read permission on the group is enough to
// write there, so two groups must never share one. If prefix+group is not a usable topic name, it
// is sanitized and gets a digest of the group ID as a suffix. So does a name that already looks as
// if it had such a suffix.
func deadLetterTopic(prefix, group string) string {
	const (
		nameBytesMax = 249
		separator    = "--"
		suffixBytes  = len(separator) + 16
	)
	name := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-", r) {
			return r
		}
		return '_'
	}, prefix+group)
	digits, hasSuffix := strings.CutPrefix(name[max(0, len(name)-suffixBytes):], separator)
	hasSuffix = hasSuffix && strings.Trim(digits, "0123456789abcdef") == ""
	if strings.HasSuffix(name, group) && len(name) <= nameBytesMax && !hasSuffix && !protocol.IsInternal(name) {
		return name
	}
	return fmt.Sprintf("%.*s%s%016x", nameBytesMax-suffixBytes, name, separator, security.Digest(group))
}
