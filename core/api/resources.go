package api

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// NamedResource is a resource that a request names.
type NamedResource struct {
	Resource  Resource
	Name      string
	Partition int32 // -1 for a whole topic and for other resource types
}

// PartialFailure describes what happens to the rest of a request when one of its resources is
// rejected.
type PartialFailure uint8

// The kinds of PartialFailure.
const (
	RestServed       PartialFailure = iota // the rejected resource gets its own error, and the others are served
	RestSkipped                            // nothing is done, and there is one error for the whole request
	RestNotAttempted                       // nothing is done, and the other resources get OPERATION_NOT_ATTEMPTED
)

// resourceVisitor is called for each resource that a request names. id is set for topics that are
// named by ID.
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

// configs visits a config resource if its type is also an ACL resource type.
func (n resourceVisitor) configs(kind int8, name string) {
	switch kind {
	case metadata.ResourceTopic:
		n.topic(name, protocol.UUID{})
	case metadata.ResourceGroup:
		n.group(name)
	}
}

// forEachResource calls f with each resource that the request names, with topic IDs resolved to
// names.
func (h *Handlers) forEachResource(r *wire.Request, f func(NamedResource)) {
	row := h.specs.Of(r.Message)
	if row.resources == nil {
		return
	}
	row.resources(r.Message, func(resource NamedResource, id protocol.UUID) {
		if resource.Name == "" && !id.IsZero() {
			t := h.image().Topic(id)
			if t == nil {
				return // the result will be UNKNOWN_TOPIC_ID in any case
			}
			resource.Name = t.Name
		}
		f(resource)
	})
}

// Resources calls f with each resource that m names. Topics that are named only by ID have an empty
// name.
func (row *Spec) Resources(m protocol.Message, f func(NamedResource)) {
	if row.resources != nil {
		row.resources(m, func(resource NamedResource, _ protocol.UUID) { f(resource) })
	}
}

func listsResources[Q protocol.Message](f func(Q, resourceVisitor)) func(protocol.Message, resourceVisitor) {
	return func(m protocol.Message, name resourceVisitor) { f(m.(Q), name) }
}

// listsGroups builds Spec.resources for a request that names only groups.
func listsGroups[Q protocol.Message](ids func(Q) []string) func(protocol.Message, resourceVisitor) {
	return func(m protocol.Message, name resourceVisitor) {
		for _, id := range ids(m.(Q)) {
			name.group(id)
		}
	}
}

// listsTransactions builds Spec.resources for a request that names only transactional IDs.
func listsTransactions[Q protocol.Message](ids func(Q) []string) func(protocol.Message, resourceVisitor) {
	return func(m protocol.Message, name resourceVisitor) {
		for _, id := range ids(m.(Q)) {
			name.transaction(id)
		}
	}
}
