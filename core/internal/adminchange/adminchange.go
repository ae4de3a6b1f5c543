// Package adminchange describes the administrative changes of a request, for the audit log.
//
// Descriptions are built from chosen fields and never from whole messages, so they contain no
// secrets. TestEveryRequestIsClassified fails for an API that is neither described nor exempt.
package adminchange

import (
	"fmt"

	"barnabas/core/protocol"
)

// Change is the outcome of a request for one resource.
type Change struct {
	Resource, Name string
	Detail         string // what was requested, if the name of the request does not say it all
	Result         protocol.Error
}

// changes collects the changes of one request.
type changes []Change

func (c *changes) add(resource, name string, result protocol.Error, format string, args ...any) {
	*c = append(*c, Change{resource, name, fmt.Sprintf(format, args...), result})
}

// results matches a response's error codes with the resources of its request, whose order may differ.
type results[Key comparable] map[Key][]protocol.Error

func (r results[Key]) add(key Key, code protocol.Error) { r[key] = append(r[key], code) }

// take returns the next code of a resource. If a request repeats a resource, the response has either
// a code for each occurrence or one for all.
func (r results[Key]) take(key Key) protocol.Error {
	codes := r[key]
	if len(codes) == 0 {
		return protocol.ErrNone
	}
	if len(codes) > 1 {
		r[key] = codes[1:]
	}
	return codes[0]
}

type partitionKey struct {
	topic string
	index int32
}
