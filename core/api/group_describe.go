package api

import (
	"cmp"

	"barnabas/core/group"
	"barnabas/core/wire"
)

// groupDescriber is a request that asks for groups of one kind. A Row is what is told of one.
type groupDescriber[Row any] struct {
	groups        []string
	unsupported   error // why the cluster has no groups of that kind; nil: it may have some
	describe      func(g *group.Groups, id string, reply func(*Row, error))
	authorize     func(row *Row) error                    // says whether the client may know all that the row names
	setOperations func(row *Row, operations int32)        // nil: the client does not ask what it may do
	errorResult   func(group string, err error) (row Row) // the row of a group that can't be described
}

// describeEachGroup has the coordinator of each group describe it, and calls answer with all rows.
func describeEachGroup[Row any](h *Handlers, r *wire.Request, d *groupDescriber[Row], respond func([]Row)) {
	rows := make([]Row, len(d.groups))
	fanOut(len(d.groups), func() { respond(rows) }, func(i int, done func()) {
		id := d.groups[i]
		fail := func(err error) {
			rows[i] = d.errorResult(id, err)
			done()
		}
		if err := cmp.Or(d.unsupported, checkGroupID(id)); err != nil {
			fail(err)
			return
		}
		h.groups.read(r, OperationDescribe, id, func(g *group.Groups) {
			d.describe(g, id, func(row *Row, err error) {
				if err != nil {
					fail(coordinatorError(err))
					return
				}
				if err := d.authorize(row); err != nil {
					fail(err)
					return
				}
				if d.setOperations != nil {
					d.setOperations(row, h.authorizedOperations(r, ResourceGroup, id, groupOperations))
				}
				rows[i] = *row
				done()
			})
		}, fail)
	})
}

// groupErrors returns the rows of a request that is refused as a whole.
func groupErrors[Row any](groups []string, err error, rejected func(string, error) Row) []Row {
	return mapSlice(groups, func(id *string) Row { return rejected(*id, err) })
}
