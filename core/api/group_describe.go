package api

import (
	"cmp"

	"barnabas/core/group"
	"barnabas/core/wire"
)

// groupDescriber holds what differs between the describe requests for consumer, share and streams
// groups. Row is the result type for one group.
type groupDescriber[Row any] struct {
	groups        []string
	unsupported   error // non-nil if this type of group is disabled
	describe      func(g *group.Groups, id string, reply func(*Row, error))
	authorize     func(row *Row) error                    // authorizes the topics that the result names
	setOperations func(row *Row, operations int32)        // nil unless authorized operations were requested
	errorResult   func(group string, err error) (row Row) // builds the result of a failed group
}

// describeEachGroup describes each requested group and calls respond with all results.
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

// groupErrors returns the same error result for each group.
func groupErrors[Row any](groups []string, err error, rejected func(string, error) Row) []Row {
	return mapSlice(groups, func(id *string) Row { return rejected(*id, err) })
}
