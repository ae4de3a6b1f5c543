package core

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/internal/history"
	"barnabas/core/storage"
)

// A data directory has no record of its previous run if it is new or was restored, or if Apache Kafka
// or release 0.9 used it last. The metadata and the logs then show what has protected the records.

// checkUnrecordedRun returns an error if such a start would weaken that protection (rule S60). The
// image must have caught up, and this process must not have registered.
func (b *Broker) checkUnrecordedRun() error {
	if b.lastRun != nil {
		return nil
	}
	earlier := config.AccessControls{HasAuthorizer: b.image.Auxiliary.ACLs.Len() > 0, Authenticated: b.earlierSASLListeners()}
	if err := b.options.Settings.CheckAccessControls(earlier); err != nil {
		return fmt.Errorf("the cluster's metadata shows that it was more secure: %w", err)
	}
	return b.checkDefaultRetention()
}

// earlierSASLListeners returns the SASL listeners of this broker's last registration or, without
// one, those of another broker.
func (b *Broker) earlierSASLListeners() (names []string) {
	if !b.options.Settings.IsBroker() {
		return nil
	}
	registered := b.image.Brokers.At(b.self)
	for _, other := range b.image.Brokers.All {
		if registered == nil || len(registered.EndPoints) == 0 {
			registered = other
		}
	}
	if registered == nil || len(registered.EndPoints) == 0 { // a recovery has forgotten the listeners
		if history.Clock.IsSet(&b.image) && b.image.Auxiliary.Credentials.Len() > 0 {
			return []string{string(config.SASLTLS)}
		}
		return nil
	}
	for _, e := range registered.EndPoints {
		if e.SecurityProtocol == config.SASLPlaintext.Number() || e.SecurityProtocol == config.SASLTLS.Number() {
			names = append(names, e.Name)
		}
	}
	return names
}

// overdueSlack is how long after its expiry a segment may still exist under the default retention.
const overdueSlack = time.Hour

// checkDefaultRetention returns an error if the default retention would delete records that the
// previous run must have kept on purpose. After a recovery, the operator sees and confirms what
// retention deletes instead (rule S51).
func (b *Broker) checkDefaultRetention() error {
	settings := b.effectiveSettings()
	isSet := slices.ContainsFunc([]string{"log.retention.ms", "log.retention.minutes", "log.retention.hours"}, settings.IsExplicit)
	if isSet || history.CleanupHold.IsSet(&b.image) {
		return nil
	}
	for _, l := range b.directory.Logs().All {
		first, _ := storage.TimestampRange(l)
		topic := b.image.Topic(l.TopicID)
		if topic == nil || first < 0 {
			continue
		}
		override := func(name string) (string, bool) { return b.image.Setting(topic.Name, name) }
		if _, hasOwn := override("retention.ms"); hasOwn {
			continue
		}
		c := logConfig(topic.Name, settings.OfTopic(override))
		if ageMs := int64(b.ranUntil - first); c.Delete && ageMs > (c.RetentionAge+overdueSlack).Milliseconds() {
			return fmt.Errorf("no retention is configured, and the default would delete records of %s that the previous "+
				"run had kept for %d days; restore the earlier config or, to delete them, start once with --set log.retention.hours=%d",
				l.Name, ageMs/(24*time.Hour).Milliseconds(), c.RetentionAge/time.Hour)
		}
	}
	return nil
}

// newestTimestamp returns a time until which the previous run has lasted, or the present time for an
// empty directory.
func (b *Broker) newestTimestamp() env.Timestamp {
	until, wall := env.Timestamp(-1), b.env.Clock.Wall()
	for _, l := range b.directory.Logs().All {
		_, newest := storage.TimestampRange(l)
		until = max(until, newest)
	}
	if until < 0 {
		return wall
	}
	return min(until, wall)
}
