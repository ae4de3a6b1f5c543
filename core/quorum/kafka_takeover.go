package quorum

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Takeover is the metadata of a directory that Apache Kafka used last.
type Takeover struct {
	Image metadata.Image
	// SharesQuorum reports whether this node is one of several voters, which only a freshly
	// formatted node can be.
	SharesQuorum bool
}

// ReadTakeover reads a metadata log written by Apache Kafka, and returns an error with every reason
// why this node cannot take it over. The node must have been the only voter and the only broker,
// with one log directory, and every feature level and record must be supported. An empty log may
// name several voters. ACLs that would no longer be enforced need explicit consent on the first
// takeover. Nothing is modified.
func ReadTakeover(t *task.Task, d *storage.Directory, o Options, ignoreACLs bool) (*Takeover, error) {
	q := &Quorum{env: env.Env{Fail: func(error) {}}, options: o, log: d.Find(protocol.MetadataTopicID(), 0), directory: d}
	x := &takeoverChecker{quorum: q}
	q.machine = x
	err := x.read(t)
	// An unknown feature level is the likely cause of an unknown record, and easier to act on.
	problems := x.checkFeatures()
	if err != nil && len(problems) == 0 {
		return nil, err
	}
	if err == nil && d.IsRebuilt {
		problems = append(problems, x.checkRebuild()...)
	} else if err == nil {
		problems = slices.Concat(problems, x.checkVoters(), x.checkBrokers(), x.checkTieredTopics())
		if n := x.image.Auxiliary.ACLs.Len(); n > 0 && !x.isEmptyLog && !ignoreACLs && !d.ReturnedFromKafka() {
			problems = append(problems, fmt.Sprintf("the cluster has ACLs (%d), but authorizer.class.name is not set, so any "+
				"client could read, write and delete everything. Start with the Apache Kafka broker's config or, to take "+
				"over without enforcing the ACLs, start once with --set takeover.ignore.acls=true", n))
		}
	}
	if len(problems) > 0 {
		return nil, storage.Unsupportedf("%s", strings.Join(problems, "; "))
	}
	isVoter := slices.Contains(q.voterHistory.current().voterIDs(), o.Self)
	return &Takeover{Image: x.image, SharesQuorum: isVoter && !q.IsSoleVoter()}, nil
}

// takeoverChecker is a throwaway state machine that validates the log.
type takeoverChecker struct {
	offlineMachine
	quorum     *Quorum
	isEmptyLog bool
	image      metadata.Image
	// levels holds the feature levels among records that could not be applied.
	levels ordered.Map[string, int16]
}

// read loads the image and the voters, from the same records as a start.
func (x *takeoverChecker) read(t *task.Task) (err error) {
	q := x.quorum
	x.isEmptyLog = q.log == nil || q.log.End() == 0
	if q.log != nil {
		if q.applied, err = q.restoreSnapshot(t); err != nil {
			return err
		}
		// Before kraft.version=1, only the first record of an epoch names the voters.
		all := q.log.Epochs().All()
		if n := len(all); n > 0 && all[n-1].Start < q.applied && q.voterHistory.current().record == nil {
			if err := q.log.ScanImported(t, all[n-1].Start, all[n-1].Start+1, x.applyControls); err != nil {
				return err
			}
		}
		if err := q.log.ScanImported(t, q.applied, q.log.End(), x.Committed); err != nil {
			return err
		}
	}
	records, err := Bootstrap(t, q.directory)
	q.options.Formatted = len(records) > 0
	if inSnapshot := x.image.BootstrapRecords(); len(inSnapshot) > 0 {
		records = inSnapshot
	}
	// The controller writes the bootstrap records unless the log already has a metadata.version.
	if _, isBootstrapped := x.image.Features.Get(metadata.FeatureMetadata); !isBootstrapped {
		for _, r := range records {
			err = errors.Join(err, x.image.Apply(r, 0))
		}
	}
	return err
}

func (x *takeoverChecker) Restored(s Snapshot) error {
	return x.explain(x.image.Restore(s.Batches, s.End), s.Batches...)
}

func (x *takeoverChecker) Committed(batch []byte) error {
	if err := x.applyControls(batch); err != nil {
		return err
	}
	return x.explain(x.image.ApplyBatch(batch), batch)
}

// applyControls follows the voters through a batch.
func (x *takeoverChecker) applyControls(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return err
	}
	if _, err = x.quorum.voterHistory.applyBatch(batch, &h, h.EndOffset()); err != nil {
		return x.replayError(err, true)
	}
	return nil
}

// explain returns the error for batches that failed to apply with err, and notes their feature
// levels. Their checksums are valid, so a record that cannot be decoded is not corrupt.
func (x *takeoverChecker) explain(err error, batches ...[]byte) error {
	if err == nil {
		return nil
	}
	isUnknown := false
	for _, batch := range batches {
		h, headerErr := record.ParseHeader(batch)
		if headerErr != nil || h.Attributes.IsControl() {
			continue
		}
		_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error { // err covers it
			decoded, decodeErr := protocol.DecodeRecord(r.Value)
			if m, ok := decoded.Message.(*protocol.FeatureLevelRecord); ok {
				x.levels.Set(m.Name, m.FeatureLevel)
			}
			isUnknown = isUnknown || decodeErr != nil
			return nil
		})
	}
	return x.replayError(err, isUnknown)
}

// replayError describes a record that failed to apply. In a rebuild, the likely cause of an unknown
// record is a misdirected block, because this broker has already replayed the log.
func (x *takeoverChecker) replayError(err error, isUnknown bool) error {
	if isUnknown && !x.quorum.directory.IsRebuilt {
		return storage.Unsupportedf("its metadata has a record that this release does not know, probably from a newer Kafka: %v", err)
	}
	return fmt.Errorf("cannot replay %s: %w", LogName, err)
}

// checkFeatures rejects unknown features and unsupported levels.
func (x *takeoverChecker) checkFeatures() (problems []string) {
	for name, level := range x.image.Features.All {
		if _, isNewer := x.levels.Get(name); !isNewer {
			x.levels.Set(name, level)
		}
	}
	x.levels.Set(metadata.FeatureKRaft, x.quorum.KRaftVersion())
	for name, level := range x.levels.All {
		if err := metadata.CheckFeatureLevel(name, level); err != nil {
			problems = append(problems, err.Error())
		}
	}
	return problems
}

// checkRebuild rejects a directory that cannot do without its journal, which had the node's vote, and
// the start offsets, epochs and producers of remote records.
func (x *takeoverChecker) checkRebuild() []string {
	self, isRegistered := x.image.Brokers.Get(x.quorum.options.Self)
	isAlone := x.image.Brokers.Len() == 1 && len(x.quorum.voterHistory.current().voterIDs()) <= 1
	hasOneDir := isAlone && isRegistered && len(self.LogDirs) == 1
	switch {
	case x.image.End == 0:
		return []string{"the metadata log is missing, or only the journal had the metadata, so no topic is known"}
	case hasOneDir && self.LogDirs[0] != x.quorum.directory.Identity.Directory: // that file has no checksum
		return []string{fmt.Sprintf("meta.properties and the metadata name different directories: if that file is corrupt, "+
			"correct its line to directory.id=%s", self.LogDirs[0])}
	case len(x.checkVoters()) > 0 || !x.quorum.IsSoleVoter() || len(x.checkBrokers()) > 0:
		return []string{"this node is not the only voter and the only broker of its cluster"}
	case len(x.checkTieredTopics()) > 0:
		return []string{"it has tiered topics, whose remote records only barnabas restore can recover"}
	}
	return nil
}

// checkVoters rejects a log with other voters, and a config with which the quorum cannot start.
func (x *takeoverChecker) checkVoters() []string {
	q := x.quorum
	if err := q.initVoters(); err != nil && (x.isEmptyLog || !q.voterHistory.current().isKnown()) {
		return []string{err.Error()}
	}
	switch ids := q.voterHistory.current().voterIDs(); {
	case x.isEmptyLog || q.IsSoleVoter():
		return nil
	case slices.Equal(ids, []int32{q.options.Self}):
		return []string{"the voter's directory ID is not the directory.id in meta.properties, as if " + LogName +
			" had been moved here from a metadata.log.dir"}
	case len(ids) == 0:
		return []string{"neither the metadata log nor controller.quorum.voters names this node as the only voter"}
	default:
		return []string{fmt.Sprintf("the voters are nodes %d, and this is node %d: taking over a node of a multi-node "+
			"cluster is not supported", ids, q.options.Self)}
	}
}

// checkBrokers rejects other registered brokers, and a broker whose partitions are not all here.
func (x *takeoverChecker) checkBrokers() (problems []string) {
	self := x.quorum.options.Self
	for id, b := range x.image.Brokers.All {
		switch {
		case id != self:
			return []string{fmt.Sprintf("broker %d is registered in addition to node %d: taking over a multi-broker "+
				"cluster is not supported", id, self)}
		case len(b.LogDirs) > 1:
			problems = append(problems, fmt.Sprintf("the broker has %d log directories: only one can be taken over", len(b.LogDirs)))
		case len(b.LogDirs) == 1 && b.LogDirs[0] != x.quorum.directory.Identity.Directory:
			problems = append(problems, "the broker's partitions are in another directory: a separate metadata.log.dir is not supported")
		}
	}
	return problems
}

// maxTieredTopicNames bounds the topics that checkTieredTopics names.
const maxTieredTopicNames = 20

// checkTieredTopics rejects topics with Kafka's tiered storage (KIP-405). Their older records exist
// only in the format of a Kafka plugin, and a takeover would silently drop them.
func (x *takeoverChecker) checkTieredTopics() []string {
	var names []string
	for name := range x.image.Topics.All {
		if text, _ := x.image.Setting(name, "remote.storage.enable"); strings.EqualFold(strings.TrimSpace(text), "true") {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	if more := len(names) - maxTieredTopicNames; more > 0 {
		names = append(names[:maxTieredTopicNames], fmt.Sprintf("and %d more", more))
	}
	return []string{fmt.Sprintf("its remote storage cannot be read, and these topics have remote.storage.enable=true: %s. "+
		"Their records in remote storage would be missing. In Kafka, copy each to a topic without tiered storage and "+
		"delete it, or give up its remote records by setting remote.storage.enable=false and "+
		"remote.log.delete.on.disable=true", strings.Join(names, ", "))}
}
