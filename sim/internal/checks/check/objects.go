package check

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/simstore"
)

// Objects checks what must precede an upload, an eviction and a DELETE, from the requests that a
// broker sends. Tiering checks the state that results.
type Objects struct {
	env       *Env
	tiering   *Tiering
	processes perBroker[storeClient]
}

// storedMarker is a start marker that was stored at some time.
type storedMarker struct {
	*ledger.Object
	at task.Instant
}

// storeClient is what a broker's current process has done at the object store.
type storeClient struct {
	read map[view.LogKey][]offsetRange // the offsets that it has requested

	isAmbiguous  bool // a request with its ID may have come from another process
	hasRequested bool
	firstWriter  string // the writer object that its metadata named at its first request, or ""

	// The high watermarks when the writer object of a claim was sent (rule R9).
	claiming map[string]map[view.LogKey]int64 // by the name of each one that is not stored yet
	stored   []map[view.LogKey]int64          // of those that no listing has followed yet
	granted  map[view.LogKey]int64            // the highest of the others
}

type offsetRange struct{ from, to int64 }

func (c *Objects) onStart(b *view.Broker) {
	*c.processes.of(b) = storeClient{
		read: make(map[view.LogKey][]offsetRange), claiming: make(map[string]map[view.LogKey]int64), granted: make(map[view.LogKey]int64),
	}
}

// senderOf returns the broker that has sent a request, or nil if it may be another process with its ID.
func (c *Objects) senderOf(r *simstore.Request) *view.Broker {
	b := c.env.Broker(r.Broker)
	if b == nil || !b.HasReplicas() || c.env.ZombieOf(b.ID) != nil || c.env.Clone != nil {
		return nil
	}
	return b
}

// OnSend checks a request when it is sent. Tiering.OnSend must precede it.
func (c *Objects) OnSend(r *simstore.Request) {
	o, b := c.tiering.sent[r.Name].object, c.senderOf(r)
	known := c.env.Broker(r.Broker)
	if known != nil && r.Op == simstore.OpGet && o != nil {
		c.onGet(c.processes.of(known), o, r)
	}
	switch {
	case b == nil:
		if known != nil {
			c.processes.of(known).isAmbiguous = true
		}
	case ledger.IsWriterObject(r.Name):
		c.trackClaim(b, r)
	case o == nil:
	case r.Op == simstore.OpPut:
		c.checkClaim(b, o)
	case r.Op == simstore.OpDelete:
		c.checkDeletion(b, o)
	}
}

// OnPut records a writer object that the store has accepted.
func (c *Objects) OnPut(r *simstore.Request) {
	if b := c.env.Broker(r.Broker); b != nil {
		p := c.processes.of(b)
		if ends, isClaim := p.claiming[r.Name]; isClaim {
			p.stored = append(p.stored, ends)
			delete(p.claiming, r.Name)
		}
	}
}

func keyOfObject(o *ledger.Object) view.LogKey {
	return view.LogKey{Topic: o.Topic, Partition: o.Partition}
}

// onGet records the offsets of the batches that a request covers entirely.
func (c *Objects) onGet(p *storeClient, o *ledger.Object, r *simstore.Request) {
	read := offsetRange{from: o.End}
	for _, batch := range c.tiering.sent[r.Name].batches {
		if at := int64(batch.Position); r.Offset <= at && at+int64(batch.Size) <= r.Offset+int64(len(r.Bytes)) {
			read = offsetRange{min(read.from, batch.Base), max(read.to, batch.End)}
		}
	}
	if read.from < read.to && p.read != nil {
		p.read[keyOfObject(o)] = append(p.read[keyOfObject(o)], read)
	}
}

// checkEviction checks that the process has read the offsets [from, to) back from the store (rule R3).
func (c *Objects) checkEviction(b *view.Broker, key view.LogKey, name string, from, to int64) {
	// A run that began with the store's contents does not know all objects.
	if !c.env.enforces("EvictedWithoutReadBack", !b.IsZombie && !c.hasForeignObjects()) {
		return
	}
	p := c.processes.of(b)
	slices.SortFunc(p.read[key], func(a, b offsetRange) int { return cmp.Compare(a.from, b.from) })
	for _, read := range p.read[key] {
		if read.from <= from {
			from = max(from, read.to)
		}
	}
	if from < to {
		c.env.reportInternalf("EvictedWithoutReadBack", "broker %d evicts offset %d of %s, which it has not read from the object store",
			violation.Node(b.ID), violation.Offset(from), violation.Partition(name))
	}
	p.read[key] = slices.DeleteFunc(p.read[key], func(read offsetRange) bool { return read.to <= to })
}

// hasForeignObjects reports whether the store has an object of a partition that no broker of this run has sent.
func (c *Objects) hasForeignObjects() bool {
	return c.env.IsScenario && slices.ContainsFunc(c.env.StoredNames(""), func(name string) bool {
		_, isKnown := c.tiering.sent[name]
		return !isKnown && !ledger.IsTopicObject(name) && !ledger.IsWriterObject(name)
	})
}

// trackClaim follows the steps of a claim: its writer object is sent, then stored, and then the
// writers are listed.
func (c *Objects) trackClaim(b *view.Broker, r *simstore.Request) {
	p := c.processes.of(b)
	switch r.Op {
	case simstore.OpPut:
		p.claiming[r.Name] = make(map[view.LogKey]int64)
		for replica := range b.Replicas {
			p.claiming[r.Name][view.KeyOfLog(replica.Log)] = int64(replica.HighWatermark())
		}
	case simstore.OpList:
		for _, ends := range p.stored {
			for key, end := range ends {
				p.granted[key] = max(p.granted[key], end)
			}
		}
		p.stored = nil
	}
}

// checkClaim checks that an object or a start marker was planned before a completed claim (rule R9).
func (c *Objects) checkClaim(b *view.Broker, o *ledger.Object) {
	granted := c.processes.of(b).granted[keyOfObject(o)]
	isEnforced := !c.processes.of(b).isAmbiguous
	if c.env.enforces("StoredWithoutClaim", isEnforced) && o.End > granted {
		c.env.reportInternalf("StoredWithoutClaim", "broker %d stores offsets up to %d, but its high watermark was %d at its last completed claim (%s)",
			violation.Node(b.ID), o.End, granted, o.Name)
	}
}

// checkDeletion checks that the metadata has given up the object's topic or generation, or that a start
// marker has covered it for remote.log.delete.delay.ms (rules R5 and R11).
func (c *Objects) checkDeletion(b *view.Broker, o *ledger.Object) {
	image := b.Process.Image()
	isObsolete := image.IsDeleted(o.Topic) || !o.IsMarker && generationOf(o) < int64(image.ObjectGeneration(o.Topic))
	if isObsolete || !c.env.enforces("UnjustifiedObjectDeletion", !c.hasForeignObjects()) {
		return
	}
	markers := c.tiering.partition(keyOfObject(o)).everMarkers
	i := slices.IndexFunc(markers, func(m storedMarker) bool {
		return m.Name != o.Name && m.End >= o.End && m.Epoch >= o.Epoch
	})
	// The broker's clock may run fast.
	switch delay := b.RunningConfig.Duration("remote.log.delete.delay.ms"); {
	case i < 0:
		c.env.reportInternalf("UnjustifiedObjectDeletion", "broker %d deletes an object that no start marker covers, of a topic that is not deleted (%s)",
			violation.Node(b.ID), o.Name)
	case b.MeasuredSince(markers[i].at, c.env.Now()) < delay*9/10:
		c.env.reportInternalf("UnjustifiedObjectDeletion", "broker %d deletes an object before its start marker is %v old (%s)",
			violation.Node(b.ID), delay, o.Name)
	}
}

// generationOf returns the generation in an object's name, which follows its seven other fields.
func generationOf(o *ledger.Object) (generation int64) {
	if fields := strings.Split(o.Name[strings.LastIndexByte(o.Name, '/')+1:], "-"); len(fields) > 7 {
		generation, _ = strconv.ParseInt(fields[7], 10, 64)
	}
	return generation
}

// CheckStore checks that a process writes only to a store that has the writer object which its metadata
// named at its first request, or a later one of the same broker (rule R10). The metadata may later name
// one that the process has stored itself. names lists the store of the request.
func (c *Objects) CheckStore(r *simstore.Request, names func(prefix string) []string) {
	b := c.senderOf(r)
	if b == nil || c.env.IsScenario { // scenarios remove writer objects
		return
	}
	p := c.processes.of(b)
	if !p.hasRequested {
		p.hasRequested, p.firstWriter = true, b.Process.Image().LastWriter()
	}
	if r.Op != simstore.OpPut {
		return
	}
	cluster, _, _ := strings.Cut(r.Name, "/")
	prefix, named := cluster+"/writers/", p.firstWriter
	claim, broker := parseWriter(named)
	isFound := slices.ContainsFunc(names(prefix), func(name string) bool {
		otherClaim, otherBroker := parseWriter(strings.TrimPrefix(name, prefix))
		return otherBroker == broker && otherClaim >= claim
	})
	if c.env.enforces("StoredWithoutClaim", named != "" && !p.isAmbiguous) && !isFound {
		c.env.reportInternalf("StoredWithoutClaim", "broker %d uses an object store that lacks the writer object %s, which its metadata has named (%s)",
			violation.Node(b.ID), named, r.Name)
	}
}

// parseWriter returns the first two fields of a writer object's name.
func parseWriter(name string) (claim int64, broker string) {
	first, rest, _ := strings.Cut(name, "-")
	claim, _ = strconv.ParseInt(first, 10, 64)
	broker, _, _ = strings.Cut(rest, "-")
	return claim, broker
}
