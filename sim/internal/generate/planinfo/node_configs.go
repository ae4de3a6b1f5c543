package planinfo

import (
	"fmt"
	"strconv"
	"strings"

	"barnabas/sim/plan"
)

// NodeConfig returns the name under which a plan sets a config for only one node.
func NodeConfig(node int, name string) string { return fmt.Sprintf("node.%d.%s", node, name) }

// SplitNodeConfig is the inverse of NodeConfig. The node is 0 for a config of all nodes.
func SplitNodeConfig(full string) (node int, name string) {
	rest, hasPrefix := strings.CutPrefix(full, "node.")
	id, name, _ := strings.Cut(rest, ".")
	node, err := strconv.Atoi(id)
	if !hasPrefix || err != nil || node < 1 {
		return 0, full
	}
	return node, name
}

// ForNode returns a plan that has only configs: those of all nodes, replaced by the node's own.
func ForNode(p *plan.Plan, id int) *plan.Plan {
	its := &plan.Plan{}
	for _, wanted := range []int{0, id} {
		for _, s := range p.Settings {
			if node, name := SplitNodeConfig(s.Name); node == wanted {
				its.Set(name, s.Value)
			}
		}
	}
	return its
}
