package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// A request that the controller decides is authorized twice, both times according to its Spec: by
// the broker that received it, and by the controller, whose metadata is never stale.

// itemAccessor describes a request that lists resources, each with a result of its own.
type itemAccessor struct {
	count     func(m protocol.Message) int
	authorize func(g *Guard, r *wire.Request, m protocol.Message, item int) error
	// subset returns a copy of m that lists only the given items.
	subset func(m protocol.Message, items []int) protocol.Message
	// merge appends the results of one response to another.
	merge func(to, from protocol.Message)
}

// pointerTo is a message whose struct type is M.
type pointerTo[M any] interface {
	*M
	protocol.Message
}

func newItemAccessor[M any, Q pointerTo[M], R protocol.Message, Item, Result any](
	list func(Q) *[]Item, results func(R) *[]Result, authorize func(*Guard, *wire.Request, *Item) error,
) *itemAccessor {
	return &itemAccessor{
		count: func(m protocol.Message) int { return len(*list(m.(Q))) },
		authorize: func(g *Guard, r *wire.Request, m protocol.Message, item int) error {
			return authorize(g, r, &(*list(m.(Q)))[item])
		},
		subset: func(m protocol.Message, items []int) protocol.Message {
			part, all := *m.(Q), *list(m.(Q))
			*list(&part) = mapSlice(items, func(i *int) Item { return all[*i] })
			return Q(&part)
		},
		merge: func(to, from protocol.Message) { *results(to.(R)) = append(*results(to.(R)), *results(from.(R))...) },
	}
}

// Step executes a request and calls done with the response.
type Step func(m protocol.Message, done func(protocol.Message))

// IsForwardable reports whether m may arrive in an Envelope: clients send it to brokers, and the
// controller decides it.
func (all *Specs) IsForwardable(m protocol.Message) bool {
	row := all.Of(m)
	return row != nil && row.DecidedBy == ByController && row.serve != nil
}

// ClusterOperation returns the cluster operation that the request requires on a controller
// listener, or 0 if its resources are authorized individually. Requests without a Spec are the
// quorum's own, and require ClusterAction.
func (row *Spec) ClusterOperation() Operation {
	if row == nil || row.clusterOperation == 0 && row.items == nil && row.authorize == nil {
		return OperationClusterAction
	}
	return row.clusterOperation
}

// Authorized passes the part of m that the client of r is authorized for to next. done gets the
// response of next, with the errors of the denied parts added.
func (row *Spec) Authorized(g *Guard, r *wire.Request, m protocol.Message, next Step, done func(protocol.Message)) {
	if o := row.ClusterOperation(); o != 0 && !g.AllowsCluster(r, o) {
		done(row.reject(m, protocol.ErrClusterAuthorizationFailed))
		return
	}
	if row.authorize != nil {
		if err := row.authorize(g, r, m); err != nil {
			done(row.reject(m, err))
			return
		}
	}
	row.split(m, func(item int) error { return row.items.authorize(g, r, m, item) }, next, done)
}

// split passes the items of m that check accepts to next. It does not change m.
func (row *Spec) split(m protocol.Message, check func(item int) error, next Step, done func(protocol.Message)) {
	var accepted []int
	var rejections []protocol.Message
	for i := 0; row.items != nil && i < row.items.count(m); i++ {
		if err := check(i); err != nil {
			rejections = append(rejections, row.reject(row.items.subset(m, []int{i}), err))
		} else {
			accepted = append(accepted, i)
		}
	}
	finish := func(response protocol.Message) {
		for _, rejection := range rejections {
			row.items.merge(response, rejection)
		}
		done(response)
	}
	switch {
	case len(rejections) == 0:
		next(m, done)
	case len(accepted) == 0:
		finish(protocol.NewResponse(row.Key))
	default:
		next(row.items.subset(m, accepted), finish)
	}
}

// forward sends the controller the items of m that the client of r is authorized for. admit, if not
// nil, can reject an authorized item, for example because of a quota.
func (h *Handlers) forward(r *wire.Request, m protocol.Message, admit func(item int) error, done func(protocol.Message)) {
	row := h.specs.Of(m)
	row.split(m, func(item int) error {
		if err := row.items.authorize(h.Guard, r, m, item); err != nil || admit == nil {
			return err
		}
		return admit(item)
	}, func(m protocol.Message, done func(protocol.Message)) { h.controller.Forward(r, m, done) }, done)
}
