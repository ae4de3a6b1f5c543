package metadata

import (
	"math"
	"slices"
	"strings"

	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// A cluster that continues from an earlier state of itself begins a new history. Clients, absent
// nodes and the object store may still hold what the old history issued after that state, and the
// old cluster may even be running. Every recovery passes its metadata through BeginHistory, and the
// brokers do the rest when they find its facts (rules S31, S50, S51).

// Each gap exceeds what the lost part of a history has used, and each rate what a cluster uses.
const (
	producerIDGap        = 1 << 32
	producerIDsPerSecond = 1 << 16
	claimGap             = 1 << 20
	claimsPerSecond      = 1 << 20
)

// clockOrigin is the start of 2025, in seconds.
const clockOrigin = 1_735_689_600

// StoreUse says what a new history does with the object store of the old one.
type StoreUse int8

const (
	// StoreHeld only reads the store until the operator takes it over. Each tiered partition
	// continues at the store's end if its log ends earlier.
	StoreHeld StoreUse = iota
	// StoreRestored is StoreHeld for logs that end where the store does. The image's end must be above
	// all claims in the store.
	StoreRestored
	// StoreUnused forgets the store. The cluster must get a new ID, and have no remote records.
	StoreUnused
)

// NewHistory holds the parameters of BeginHistory.
type NewHistory struct {
	Now   int64 // the wall clock in milliseconds
	Store StoreUse
	// HasUnevenLogs is set if each log may have returned to another time.
	HasUnevenLogs bool
	// HoldsAccess is set if the image's users and ACLs may have been revoked since.
	HoldsAccess bool
	// KnownEpoch, if not nil, returns a partition's highest leader epoch outside the image.
	KnownEpoch func(topic protocol.UUID, partition int32) int32
}

// clock returns the seconds since 2025, in the lower half of the range of epochs. Nothing in a
// backup shows that it was restored before, so only the time tells two recoveries apart.
func (h NewHistory) clock() int32 {
	if mutant.On(mutant.RecoveryIgnoresClock) {
		return 0
	}
	return int32((h.Now/1000 - clockOrigin) & (math.MaxInt32 / 2))
}

// EpochAfter returns the epoch at which the new history continues, given the highest known one.
func (h NewHistory) EpochAfter(known int32) int32 { return SkipLostEpochs(known, h.clock()) }

// BeginHistory returns the records of the snapshot with which a new history continues from the
// image. It does not change the image. The snapshot's offset must be at least the image's end.
func (i *Image) BeginHistory(h NewHistory) []protocol.Record {
	next := i.withNewHistory(h)
	next.openTxn = nil // no controller will complete it
	next.forgetAddresses()
	return next.Records()
}

// AppendHistory returns the records with which an active controller begins a new history that holds
// the store. The addresses stay, because brokers that are running would not register again.
func (i *Image) AppendHistory(now int64) (records []protocol.Record) {
	next := i.withNewHistory(NewHistory{Now: now, Store: StoreHeld})
	records = append(records, protocol.Record{Message: &protocol.ProducerIdsRecord{
		BrokerId: -1, BrokerEpoch: -1, NextProducerId: next.NextProducerID,
	}})
	for name, value := range next.facts().Values.All {
		if old, isSet := i.BrokerSetting(historyBroker, name); !isSet || old != value {
			records = append(records, factRecord(name, protocol.String(value)))
		}
	}
	for _, t := range next.Topics.All {
		for _, p := range t.Partitions.All {
			version, m := p.record()
			records = append(records, protocol.Record{Version: version, Message: m})
		}
	}
	return records
}

// AppendPartitionHistory returns the record that begins a new history for one partition alone.
func (i *Image) AppendPartitionHistory(p *Partition, now int64) protocol.Record {
	next := *p
	next.LeaderEpoch, next.PartitionEpoch = NewHistory{Now: now}.EpochAfter(p.LeaderEpoch), p.PartitionEpoch+1
	next.Recovering = p.Recovering || i.isTiered(p.Topic) // rule R12
	version, m := next.record()
	return protocol.Record{Version: version, Message: m}
}

func (i *Image) isTiered(topic string) bool {
	value, _ := i.Setting(topic, "remote.storage.enable")
	return strings.EqualFold(strings.TrimSpace(value), "true")
}

// withNewHistory returns a copy that has the numbers and holds of the new history.
func (i *Image) withNewHistory(h NewHistory) *Image {
	next := i.Copy()
	next.NextProducerID = i.ProducerIDAt(h.Now) + producerIDGap + int64(h.clock())*producerIDsPerSecond
	next.setFact(history.FirstProducerID, next.NextProducerID)
	if h.HasUnevenLogs {
		next.setFact(history.UnevenBelow, next.NextProducerID)
	}
	next.setFact(history.Clock, int64(h.clock()))
	next.setFact(history.CleanupHold, 1)
	if a := &i.Auxiliary; h.HoldsAccess && a.Credentials.Len()+a.Tokens.Len()+a.ACLs.Len() > 0 {
		next.setFact(history.AccessHold, 1)
	}
	next.skipEpochs(h)
	switch h.Store {
	case StoreHeld:
		next.holdStore(h.clock())
	case StoreRestored:
		next.setFact(horizonName, int64(next.End))
		next.setFact(history.StoreHold, 1)
	case StoreUnused:
		next.forgetStore()
	}
	return next
}

func (i *Image) setFact(name history.Fact, value int64) {
	i.setConfig(historyRecord(string(name), record.Offset(value)).Message.(*protocol.ConfigRecord))
}

func (i *Image) skipEpochs(h NewHistory) {
	for _, t := range i.Topics.All {
		for _, p := range t.Partitions.All {
			if h.KnownEpoch != nil {
				p.LeaderEpoch = max(p.LeaderEpoch, h.KnownEpoch(t.ID, p.ID))
			}
			if mutant.On(mutant.RecoveryReusesEpochs) {
				continue
			}
			p.LeaderEpoch, p.PartitionEpoch = h.EpochAfter(p.LeaderEpoch), h.EpochAfter(p.PartitionEpoch)
		}
	}
}

// forgetAddresses keeps nodes and clients from reaching the old cluster. The brokers stay
// registered, because their epochs and directory IDs show which replicas are complete (rule S10).
func (i *Image) forgetAddresses() {
	for _, b := range i.Brokers.All {
		b.EndPoints = nil
	}
	i.Auxiliary.Controllers = Auxiliary{}.Controllers
}

// facts returns the facts of a new history, which include those of tiered storage.
func (i *Image) facts() *Config { return i.Configs.At(historyResource) }

func isTieredFact(name string) bool { return strings.HasPrefix(name, "tiered.") }

// holdStore adopts all claims that the old history may have made, so that its objects can be read,
// and numbers the new history's claims above them.
func (i *Image) holdStore(clock int32) {
	hasStore := slices.ContainsFunc(i.facts().Values.Keys(), isTieredFact)
	for name, t := range i.Topics.All {
		if !i.isTiered(name) {
			continue
		}
		hasStore = true
		for _, p := range t.Partitions.All {
			p.Recovering = true
		}
	}
	if !hasStore {
		return
	}
	firstClaim := max(int64(i.End)+history.ClaimShift.Of(i)+claimGap, int64(clock)*claimsPerSecond)
	i.setFact(horizonName, firstClaim)
	i.setFact(history.ClaimShift, firstClaim-int64(i.End))
	i.setFact(history.StoreHold, 1)
}

// StoreHoldRecords returns the records after which the cluster only reads its object store, until the
// operator takes it over.
func StoreHoldRecords() []protocol.Record {
	return []protocol.Record{historyRecord(string(history.StoreHold), 1)}
}

func (i *Image) forgetStore() {
	facts := &i.facts().Values
	for _, name := range slices.Clone(facts.Keys()) {
		if isTieredFact(name) {
			facts.Delete(name)
		}
	}
	facts.Delete(string(history.ClaimShift))
	facts.Delete(string(history.StoreHold))
}
