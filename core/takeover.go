package core

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Takeover describes the metadata that a takeover of Apache Kafka's data directory preserves but
// does not apply.
type Takeover struct {
	IgnoredConfigs []string // one sentence for each stored config
	IgnoredState   string   // see metadata.Auxiliary.Idle
	StrayLogs      []string // the partitions with records that the metadata lacks

	sharesQuorum bool
}

// CheckTakeover returns an error unless a broker with these settings can start on a directory that
// Apache Kafka used last. It writes nothing, and serves as storage.Options.ValidateImport (rule K3).
func CheckTakeover(t *task.Task, d *storage.Directory, s *config.Settings) (*Takeover, error) {
	// A directory that was only formatted has no metadata log, wherever it would be.
	dir, isHere := s.MetadataLogDir(), d.Find(protocol.MetadataTopicID(), 0) != nil
	if dir != "" && !isHere && strings.TrimRight(dir, "/") != strings.TrimRight(s.DataDir(), "/") {
		return nil, storage.Unsupportedf("a separate metadata.log.dir is not supported: remove that config and format again")
	}
	offline := &Broker{options: Options{Settings: s}, self: d.Identity.NodeID}
	found, err := quorum.ReadTakeover(t, d, offline.quorumOptions(), s.MayIgnoreACLs() || s.HasAuthorizer())
	if err != nil {
		return nil, err
	}
	var strays []string
	for _, l := range d.Logs().All {
		p := found.Image.Partition(l.TopicID, l.Partition)
		if p == nil && l.TopicID != protocol.MetadataTopicID() && l.Start() < l.End() {
			strays = append(strays, l.Name)
		}
		// Reads would reject the next batches for their lower epoch. A rebuild raises the metadata's instead.
		if latest := int32(l.Epochs().Latest()); p != nil && latest > p.LeaderEpoch && !d.IsRebuilt {
			return nil, fmt.Errorf("%s has leader epoch %d, but the metadata has only reached %d, so a batch header is corrupt "+
				"or the metadata is outdated: restore the data directory from a backup or, if Kafka used it last, start "+
				"Kafka and copy its topics with MirrorMaker", l.Name, latest, p.LeaderEpoch)
		}
	}
	return &Takeover{
		StrayLogs:      strays,
		IgnoredConfigs: ignoredConfigs(&found.Image, s, d.Identity.NodeID),
		IgnoredState:   found.Image.Auxiliary.Idle(s.HasAuthorizer(), s.DelegationTokenKey() != ""),
		sharesQuorum:   found.SharesQuorum,
	}, nil
}

// checkTakeover adds to CheckTakeover what only a starting broker knows, and logs the result.
func (b *Broker) checkTakeover(t *task.Task, d *storage.Directory) error {
	takeover, err := CheckTakeover(t, d, b.options.Settings)
	if err != nil {
		return err
	}
	if takeover.sharesQuorum && len(b.controllerListeners) == 0 {
		return cmp.Or(b.controllerListenErr, errNoControllerListener)
	}
	for _, ignored := range takeover.IgnoredConfigs {
		event.BrokerMetadataNotApplied.Logf(b.env.Log,
			"the metadata contains state that this release preserves but does not apply: %s", ignored)
	}
	return nil
}

// ignoredConfigs describes the dynamic configs in the image that do not apply on this node.
func ignoredConfigs(image *metadata.Image, s *config.Settings, self int32) (all []string) {
	for resource, stored := range image.Configs.All {
		kind, owner := describeResource(resource)
		if name, isBroker := resource.Name(config.ResourceBroker); isBroker && name != "" && name != strconv.Itoa(int(self)) {
			continue
		}
		for name, value := range stored.Values.All {
			if err := s.CheckStored(kind, name, value); err != nil {
				all = append(all, fmt.Sprintf("config %q of %s %v", name, owner, err))
			}
		}
	}
	return all
}

// describeResource returns the type of a resource, or 0 if it is unknown, and its name in messages.
func describeResource(r metadata.Resource) (kind int8, text string) {
	if r == metadata.ResourceOf(config.ResourceBroker, "") {
		return config.ResourceBroker, "all brokers"
	}
	for _, known := range []struct {
		kind int8
		noun string
	}{
		{config.ResourceTopic, "topic"},
		{config.ResourceBroker, "broker"},
		{config.ResourceGroup, "group"},
		{config.ResourceClientMetrics, "client metrics subscription"},
	} {
		if name, ok := r.Name(known.kind); ok {
			return known.kind, fmt.Sprintf("%s %q", known.noun, name)
		}
	}
	return 0, fmt.Sprintf("resource %q", r)
}
