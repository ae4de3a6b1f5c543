package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
)

// The streams workload runs one Kafka Streams application (KIP-1071) whose topics come, grow and
// go. Half of the sequences have a single member, whose epochs and tasks are compared in every
// step. With several members, those depend on the assignor and are compared only when the group
// settles.
func init() {
	register("streams", workload[*streamsClient]{
		setup: newStreamsClient, generate: generateStreams, observe: (*streamsClient).observe,
	})
}

type streamsGenerator struct {
	*rand.Rand
	members []string
	steps   []step[*streamsClient]
}

func (g *streamsGenerator) add(run func(*streamsClient) string, format string, args ...any) {
	g.steps = append(g.steps, step[*streamsClient]{fmt.Sprintf(format, args...), run})
}

func generateStreams(r *rand.Rand) []step[*streamsClient] {
	g := &streamsGenerator{Rand: r, members: pick(r, []string{"a"}, []string{"a", "b", "c"})}
	shape := streamsShape{pick(r, streamsShapeKinds...), pick[int32](r, 0, 0, 0, 2)}
	g.add(func(c *streamsClient) string { c.shape = shape; return "" }, "topology %v", shape)
	for _, name := range []string{"left", "right", firstRepartition, secondRepartition, changelog} {
		if isSource := name == "left" || name == "right"; isSource != (r.IntN(8) == 0) {
			g.create(name)
		}
	}
	for _, member := range g.members[:1+r.IntN(len(g.members))] {
		g.join(member, currentTopology)
	}
	for range 30 {
		member := pick(r, g.members...)
		pick(r, g.membership, g.membership, g.heartbeat, g.heartbeat, g.heartbeat, g.offsets, g.offsets, g.environment)(member)
	}
	g.add((*streamsClient).settle, "settle")
	return g.steps
}

func (g *streamsGenerator) create(name string) {
	partitions := pick[int32](g.Rand, 1, 2, 2, 2, 3)
	g.add(func(c *streamsClient) string { return c.create(name, partitions) }, "create %s partitions=%d", name, partitions)
}

func (g *streamsGenerator) join(member string, version topologyVersion) {
	process := pick(g.Rand, member, member, "shared")
	g.add(func(c *streamsClient) string { return c.join(member, process, version) },
		"join %s process=%s topology=%+v", member, process, version)
}

func (g *streamsGenerator) membership(member string) {
	switch g.IntN(12) {
	case 0, 1:
		shutdown := g.IntN(3) == 0
		g.add(func(c *streamsClient) string { return c.leave(member, shutdown) }, "leave %s shutdown=%t", member, shutdown)
		if g.IntN(3) == 0 {
			g.add((*streamsClient).deleteApplication, "delete-group")
		}
	case 2:
		g.add(func(c *streamsClient) string { return c.expire(member) }, "expire %s", member)
	case 3:
		g.add((*streamsClient).deleteApplication, "delete-group")
	case 4, 5:
		mistake := pick(g.Rand, slices.Sorted(maps.Keys(invalidJoins))...)
		g.add(func(c *streamsClient) string { return c.joinInvalid(mistake) }, "join-invalid %s", mistake)
	case 6:
		if len(g.members) > 1 || g.IntN(4) == 0 { // for a sole member, this ends the sequence
			g.join(member, pick(g.Rand, topologyVersion{epoch: 0}, topologyVersion{epoch: 2}, topologyVersion{1, true}))
		}
	default:
		g.join(member, currentTopology)
	}
}

func (g *streamsGenerator) heartbeat(member string) {
	switch g.IntN(10) {
	case 0, 1:
		g.add((*streamsClient).settle, "settle")
	case 2:
		rack := pick(g.Rand, "east", "west")
		g.add(func(c *streamsClient) string { return c.retry(member, rack) }, "retry %s rack=%s", member, rack)
	default:
		epoch := g.epoch()
		content := pick(g.Rand, "tasks", "tasks", "tasks", "tasks", "nothing", "nothing", "nothing",
			"tags", "endpoint", "shutdown", "unknown-task", "only-active")
		g.add(func(c *streamsClient) string { return c.heartbeat(member, epoch, content) },
			"heartbeat %s epoch=%s with=%s", member, epoch, content)
	}
}

func (g *streamsGenerator) epoch() string {
	return pick(g.Rand, "current", "current", "current", "current", "previous", "previous", "first", "next")
}

func (g *streamsGenerator) offsets(member string) {
	target, epoch := offsetTarget{pick(g.Rand, "left", "left", "right"), g.Int32N(2)}, g.epoch()
	if g.IntN(8) == 0 {
		member = "" // an admin client
	}
	switch g.IntN(6) {
	case 0:
		g.add(func(c *streamsClient) string { return c.fetchOffsets(9, c.identity(member, epoch), &target) },
			"fetch %v member=%s epoch=%s", target, member, epoch)
	case 1:
		g.add(func(c *streamsClient) string { return c.deleteOffset(target) }, "delete-offset %v", target)
	default:
		version, offset := pick[int16](g.Rand, 8, 9, 9, 9, 10, 10), g.Int64N(100)
		g.add(func(c *streamsClient) string {
			if member == "" && c.stored == nil {
				return "skipped: this would create a classic group"
			}
			result := c.commit(version, c.identity(member, epoch), target, offset, 0)
			return result + "\n" + c.fetchOffsets(9, adminCommitter, nil)
		}, "commit v%d %v=%d member=%s epoch=%s", version, target, offset, member, epoch)
	}
}

func (g *streamsGenerator) environment(string) {
	source := pick(g.Rand, "left", "right")
	switch g.IntN(8) {
	case 0:
		g.add(func(c *streamsClient) string { return c.grow(source) }, "grow %s", source)
	case 1:
		g.add(func(c *streamsClient) string { return c.remove(source) }, "delete-topic %s", source)
	case 2:
		name := pick(g.Rand, firstRepartition, secondRepartition, changelog)
		g.add(func(c *streamsClient) string { return c.remove(name) + c.settle() }, "delete-topic %s and settle", name)
	case 3, 4:
		config := fmt.Sprint("streams.num.standby.replicas=", g.IntN(3))
		g.add(func(c *streamsClient) string { c.configure(config); return "" }, "configure %s", config)
	case 5:
		g.add((*streamsClient).listGroup, "list")
	default:
		g.create("left")
		g.create("right")
	}
}
