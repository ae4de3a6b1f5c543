package inspect

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/kernel"
	"barnabas/sim/simworld"
)

// log returns the history of a partition, and creates it on first use.
func (r *Recorder) log(id protocol.UUID, topic string, index int32) *Log {
	key := view.LogKey{Topic: id, Partition: index}
	if r.logs[key] == nil {
		l := &Log{
			Name: fmt.Sprintf("%s-%d", topic, index), Topic: topic, CreatedAt: r.now(), key: key, index: index,
			replicas: make(map[int32]*track[replicaState]), batches: make(map[int32][]*Batch),
			committed: make(map[string]*track[optionalOffset]), processedEnd: make(map[string]int64), destroyedAt: r.destroyedAt,
		}
		r.logs[key], r.logsByName[l.Name], r.Logs = l, l, append(r.Logs, l)
	}
	return r.logs[key]
}

func (r *Recorder) sampleMetadata() {
	image := r.cluster.Image
	if only := r.cluster.Brokers[0]; image == nil && only.Up {
		image = only.Process.Image()
	}
	if image == nil || image == r.image && image.End == r.imageEnd {
		return
	}
	r.image, r.imageEnd = image, image.End
	for _, l := range r.Logs {
		if l.metadata.last() != nil && image.Partition(l.key.Topic, l.index) == nil {
			l.metadata.set(r, nil)
			r.addOfLog(l, KindReplica, "%s is deleted", l.Name)
		}
	}
	for _, t := range image.Topics.All {
		for _, p := range t.Partitions.All {
			r.sampleAssignment(r.log(p.TopicID, p.Topic, p.ID), p)
		}
	}
}

// OnMetadataCommitted records the first report of a committed batch. It does nothing on a nil Recorder.
func (r *Recorder) OnMetadataCommitted(batch []byte) {
	if r == nil || r.hasEnded() {
		return
	}
	h, err := record.ParseHeader(batch)
	if err != nil || h.Attributes.IsControl() || h.BaseOffset < r.reportedEnd {
		return
	}
	r.reportedEnd = h.EndOffset()
	_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(one *record.Record) error { // checkers report errors
		decoded, err := protocol.DecodeRecord(one.Value)
		if err == nil {
			name, offset := reflect.TypeOf(decoded.Message).Elem().Name(), h.BaseOffset+record.Offset(one.OffsetDelta)
			r.add(Event{
				Kind: KindMetadata, Text: fmt.Sprintf("metadata offset %d is committed: %s", offset, name),
				Detail: r.decoder.Format(decoded.Message), IsRoutine: true,
			})
		}
		return err
	})
}

func (r *Recorder) sampleAssignment(l *Log, p *metadata.Partition) {
	was, now := l.metadata.last(), &assignment{p.Leader, p.LeaderEpoch, sorted(p.Replicas), sorted(p.ISR), sorted(p.ELR)}
	if reflect.DeepEqual(was, now) {
		return
	}
	l.metadata.set(r, now)
	switch {
	case was == nil:
		r.addOfLog(l, KindElection, "%s is created with broker %d as its leader", l.Name, now.leader)
	case now.leader != was.leader && now.leader < 0:
		r.addOfLog(l, KindElection, "%s has no leader", l.Name)
	case now.leader != was.leader:
		r.addOfLog(l, KindElection, "broker %d is elected leader of %s in epoch %d", now.leader, l.Name, now.epoch)
	}
	if was != nil && !slices.Equal(was.isr, now.isr) {
		r.addOfLog(l, KindISR, "the ISR of %s changes from %s to %s", l.Name, formatIDs(was.isr), formatIDs(now.isr))
	}
}

// addOfLog adds an event of one partition.
func (r *Recorder) addOfLog(l *Log, kind Kind, format string, arguments ...any) {
	r.addOfRecord(l, kind, nil, 0, fmt.Sprintf(format, arguments...))
}

// addOfRecord adds an event that begins with the batch's record at the offset. b may be nil.
func (r *Recorder) addOfRecord(l *Log, kind Kind, b *Batch, offset int64, text string) {
	e := Event{Kind: kind, Partitions: []string{l.Name}, Text: text}
	if b != nil {
		e.Batch, e.Offset = b.ID, offset
	}
	r.add(e)
}

// sampleNode reports whether the node's status has changed.
func (r *Recorder) sampleNode(history *track[Node], b *machine.Broker) bool {
	c, was := r.cluster, history.last()
	n := Node{
		ID: b.ID, Status: r.statusOf(b), IsBroker: c.Plan.IsBroker(int(b.ID)), IsVoter: c.IsVoter(b.ID),
		QuorumLeader: -1, QuorumEpoch: -1, MetadataEnd: -1, MetadataCommitted: -1,
	}
	n.IsFenced = n.IsBroker && c.IsCluster() && c.IsFenced(b.ID)
	if q := b.Quorum(); q != nil && b.Alive() {
		committed, _ := q.Committed()
		n.QuorumLeader, n.QuorumEpoch, n.MetadataEnd, n.MetadataCommitted = q.Leader(), q.Epoch(), int64(q.End()), int64(committed)
	}
	if n == was {
		return false
	}
	history.set(r, n)
	if n.Status != was.Status {
		r.addf(KindNode, "broker %d is %s", n.ID, n.Status)
	}
	if n.IsFenced && !was.IsFenced && was.ID != 0 {
		r.addf(KindNode, "the controller fences broker %d", n.ID)
	}
	if n.QuorumLeader == n.ID && was.QuorumLeader != n.ID {
		r.addf(KindElection, "node %d becomes the active controller in epoch %d", n.ID, n.QuorumEpoch)
	}
	return n.Status != was.Status
}

func (r *Recorder) statusOf(b *machine.Broker) string {
	switch {
	case !b.Alive():
		return "down"
	case b.PausedUntil > r.cluster.Now():
		return "paused"
	case b.Stopping:
		return "stopping"
	case !b.Up:
		return "starting"
	}
	return "up"
}

// activeFault is a fault with its end, or with 0 if a sample will notice that.
type activeFault struct {
	Fault
	until time.Duration
}

// timedFaults are the faults that end without an event.
var timedFaults = []struct {
	cause excuse.Cause
	text  string
}{
	{excuse.SlowDisk, "has a slow disk"},
	{excuse.DiskFull, "has a full disk"},
	{excuse.DiskError, "has a failing disk"},
	{excuse.SlowStore, "waits for a slow object store"},
	{excuse.StoreError, "gets errors from the object store"},
}

// DescribeFaults describes the faults that are in effect in a cluster now.
func DescribeFaults(c *machine.Cluster) (all []string) {
	for _, f := range (&Recorder{cluster: c}).activeFaults() {
		all = append(all, f.Text)
	}
	return all
}

func (r *Recorder) activeFaults() (all []activeFault) {
	for _, b := range r.cluster.Brokers {
		addIf := func(holds bool, kind, text string, until time.Duration) {
			if holds {
				all = append(all, activeFault{Fault{Kind: kind, Node: b.ID, Text: NodeName(b.ID) + " " + text}, until})
			}
		}
		addIf(!b.Alive() && !b.LostPower, "down", "is down", 0)
		addIf(!b.Alive() && b.LostPower, "power", "has lost power", 0)
		addIf(r.statusOf(b) == "paused", "paused", "is paused", 0)
		addIf(!b.HasIntactDisk(), "corruption", "has corrupt or lost data on its disk", 0)
		addIf(b.HasFalseSyncs(), "false-syncs", "has a disk that ignores syncs", 0)
		addIf(b.RequestFaults.Of(b.ID).Any(), "request-fault", "has faults injected into requests", 0)
		addIf(r.cluster.ZombieOf(b.ID) != nil, "zombie", "has a former process that still runs", 0)
		for _, f := range timedFaults {
			until := time.Duration(r.cluster.Causes.Until(f.cause, b.Place()))
			addIf(until > r.now(), f.cause.String(), f.text, until)
		}
		if r.cluster.NetworkPartitions > 0 {
			all = append(all, r.cutLinks(b)...)
		}
	}
	return all
}

func (r *Recorder) sampleFaults() {
	all, was := r.activeFaults(), r.faults.last()
	if slices.Equal(all, was) {
		return
	}
	r.faults.set(r, all)
	isLink := func(f activeFault) bool { return f.Kind == "link" }
	if slices.ContainsFunc(was, isLink) && !slices.ContainsFunc(all, isLink) {
		r.addf(KindNode, "the network heals")
	}
}

// cutLinks returns the broker's cut links to clients, and to the brokers with higher IDs.
func (r *Recorder) cutLinks(b *machine.Broker) (links []activeFault) {
	c := r.cluster
	add := func(peer int32, name string, node *kernel.Node) (isCut bool) {
		f := Fault{Kind: "link", Node: b.ID, Peer: peer}
		switch out, in := c.Network.Blocked(b.Node, node), c.Network.Blocked(node, b.Node); {
		case out && in:
			f.Text = fmt.Sprintf("broker %d and %s cannot reach each other", b.ID, name)
		case out:
			f.Text = fmt.Sprintf("broker %d cannot reach %s", b.ID, name)
		case in:
			f.Text = fmt.Sprintf("%s cannot reach broker %d", name, b.ID)
		default:
			return false
		}
		links = append(links, activeFault{Fault: f})
		return true
	}
	for _, peer := range c.Brokers[b.ID:] {
		add(peer.ID, NodeName(peer.ID), peer.Node)
	}
	for _, host := range c.ClientHosts {
		if add(excuse.Clients, "clients", host.Node) {
			break
		}
	}
	return links
}

// Checker is the name of the clients that the simulator adds to verify a cluster.
const Checker = "checker"

// ClientName names the clients of a plan by their ID, and the simulator's own by their job.
func ClientName(id uint64) string {
	switch {
	case id < machine.FinalReaderID:
		return fmt.Sprintf("client %d", id)
	case id == machine.CompactedTopicClientID, id == machine.BoundedTopicClientID:
		return "key writer"
	case id == machine.TransactionReaderID:
		return "reader"
	case id == machine.ClusterAdminID:
		return "operator"
	case id >= machine.FirstWorkloadID:
		return "workload"
	}
	return Checker
}

// nameOfNode returns the name of a kernel node.
func (r *Recorder) nameOfNode(id int) string {
	switch b := r.cluster.BrokerOfNode(id); {
	case b != nil && b.IsZombie:
		return fmt.Sprintf("zombie %d", b.ID)
	case b != nil:
		return NodeName(b.ID)
	}
	hosts := r.cluster.ClientHosts
	if i := slices.IndexFunc(hosts, func(m *simworld.Machine) bool { return m.Node.ID == id }); i >= 0 {
		return ClientName(hosts[i].Node.Key - machine.FirstClientKey)
	}
	return "clone"
}
