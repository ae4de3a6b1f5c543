// Package history names the facts with which the metadata records a new history, and reads them.
// metadata.Image.BeginHistory writes them, and docs/internals/RULES.md has the rules S31 and S50 to S56.
package history

import "strconv"

// Broker is the ID that no node has, and whose dynamic configs hold the facts (rule K2).
const Broker = "2147483647"

// Fact is the name of a number in the metadata.
type Fact string

// The facts of the latest recovery.
const (
	// Clock is the time of the recovery, in seconds since 2025. DescribeConfigs returns it for any
	// topic if the request names it, so that a schema registry can skip IDs.
	Clock Fact = "recovery.clock"
	// FirstProducerID is above the producer IDs of all earlier histories.
	FirstProducerID Fact = "recovery.first.producer.id"
	// UnevenBelow is the FirstProducerID of the latest recovery whose logs ended at different times.
	UnevenBelow Fact = "recovery.uneven.below"
	// ClaimShift is added to a metadata offset to number a claim on the object store (rule R9).
	ClaimShift Fact = "recovery.claim.shift"

	// CleanupHold suspends retention, compaction and the expiry of coordinator state, and StoreHold
	// all changes of the object store. The operator releases a hold by deleting the default broker
	// config of its name. It is not stored there, because AlterConfigs would delete it implicitly.
	CleanupHold Fact = "recovery.hold.cleanup"
	StoreHold   Fact = "recovery.hold.store"
	// AccessHold admits only super users, and is released together with CleanupHold.
	AccessHold Fact = "recovery.hold.access"
)

// The facts of barnabas backup. A broker sets them with IncrementalAlterConfigs for Broker.
const (
	// BackupTime is when the latest backup was completed, in Unix milliseconds.
	BackupTime Fact = "backup.time"
	// BackupLocations has the keys of the latest backups' locations, newest first and separated by commas.
	BackupLocations Fact = "backup.locations"
)

// SafeMinISR is set once an unset min.insync.replicas means 2 for three replicas (rule S41).
const SafeMinISR Fact = "replication.min.isr"

// Image is the part of a metadata image that has the facts.
type Image interface {
	BrokerSetting(broker, name string) (string, bool)
}

// IsSet reports whether the image has the fact.
func (f Fact) IsSet(i Image) bool {
	_, ok := i.BrokerSetting(Broker, string(f))
	return ok
}

// Of returns the fact's value, or 0.
func (f Fact) Of(i Image) int64 {
	value, ok := i.BrokerSetting(Broker, string(f))
	if !ok {
		return 0
	}
	n, _ := strconv.ParseInt(value, 10, 64)
	return n
}

// EpochGap exceeds the elections of one partition in any history. A new history's leader epochs
// begin at Clock plus a multiple of it.
const EpochGap = 1_000_000

// WasRebuiltBetween reports whether two leader epochs of a partition are so far apart that a new
// history must have skipped epochs between them. The earlier one may belong to the lost history.
func WasRebuiltBetween(earlier, later int32) bool { return later-max(earlier, 0) > EpochGap/2 }

// FirstEpoch returns the leader epoch at which the current history began for a partition, given its
// present epoch. It is 0 without a recovery, and for a topic that was created after its confirmation.
func FirstEpoch(i Image, present int32) int32 {
	clock := int32(Clock.Of(i))
	if !Clock.IsSet(i) || present < clock {
		return 0
	}
	return present - (present-clock)%EpochGap
}

// IsHold reports whether the operator may delete the fact.
func (f Fact) IsHold() bool { return f == CleanupHold || f == StoreHold }
