package api

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// NamedResource is what a request names.
type NamedResource struct {
	Resource  Resource
	Name      string
	Partition int32 // of a topic; -1: the request names the topic as such, or something else
}

// PartialFailure is what becomes of the rest of a request when one thing that it names is refused.
type PartialFailure uint8

// What becomes of the rest.
const (
	RestServed       PartialFailure = iota // the refused thing has an error of its own
	RestSkipped                            // there is one error for all, and nothing was done
	RestNotAttempted                       // the same, but each thing has its error: that of the others is OPERATION_NOT_ATTEMPTED
)

// resourceVisitor is told each thing that a request names. A topic may be named by its id.
type resourceVisitor func(resource NamedResource, id protocol.UUID)

func (n resourceVisitor) topic(name string, id protocol.UUID) {
	n(NamedResource{ResourceTopic, name, -1}, id)
}

func (n resourceVisitor) partitions(name string, id protocol.UUID, partitions []int32) {
	for _, p := range partitions {
		n(NamedResource{ResourceTopic, name, p}, id)
	}
}

func (n resourceVisitor) group(id string) { n(NamedResource{ResourceGroup, id, -1}, protocol.UUID{}) }

func (n resourceVisitor) transaction(id string) {
	n(NamedResource{ResourceTransactionalID, id, -1}, protocol.UUID{})
}

// configs names what has the settings, if rights know such things.
func (n resourceVisitor) configs(kind int8, name string) {
	switch kind {
	case metadata.ResourceTopic:
		n.topic(name, protocol.UUID{})
	case metadata.ResourceGroup:
		n.group(name)
	}
}

// forEachResource calls f with each thing that the request names.
func (h *Handlers) forEachResource(r *wire.Request, f func(NamedResource)) {
	row := h.specs.Of(r.Message)
	if row.resources == nil {
		return
	}
	row.resources(r.Message, func(resource NamedResource, id protocol.UUID) {
		if resource.Name == "" && !id.IsZero() {
			t := h.image().Topic(id)
			if t == nil {
				return // UNKNOWN_TOPIC_ID, whatever else
			}
			resource.Name = t.Name
		}
		f(resource)
	})
}

// Resources calls f with each thing that such a request names. Topics may be named by their ids alone: they have no names then.
func (row *Spec) Resources(m protocol.Message, f func(NamedResource)) {
	if row.resources != nil {
		row.resources(m, func(resource NamedResource, _ protocol.UUID) { f(resource) })
	}
}

func listsResources[Q protocol.Message](f func(Q, resourceVisitor)) func(protocol.Message, resourceVisitor) {
	return func(m protocol.Message, name resourceVisitor) { f(m.(Q), name) }
}

// listsGroups is for requests that name groups and nothing else.
func listsGroups[Q protocol.Message](ids func(Q) []string) func(protocol.Message, resourceVisitor) {
	return func(m protocol.Message, name resourceVisitor) {
		for _, id := range ids(m.(Q)) {
			name.group(id)
		}
	}
}

// listsTransactions is the same of transactional ids.
func listsTransactions[Q protocol.Message](ids func(Q) []string) func(protocol.Message, resourceVisitor) {
	return func(m protocol.Message, name resourceVisitor) {
		for _, id := range ids(m.(Q)) {
			name.transaction(id)
		}
	}
}
