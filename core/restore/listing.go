package restore

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/tier"
)

// Clusters returns the IDs of the clusters that have a topic object in the store. The store must
// accept the empty prefix.
func (o Options) Clusters(t *task.Task, e env.Env) (ids []string, err error) {
	s := storeReader{e, o}
	for after := ""; ; {
		page, err := s.list(t, "", after, 1)
		if err != nil || len(page.Objects) == 0 {
			return ids, err
		}
		after = page.Objects[0].Name
		id, _, isNested := strings.Cut(after, "/")
		if !isNested {
			continue
		}
		if page, err = s.list(t, tier.TopicsPrefix(id), "", 1); err != nil {
			return nil, err
		}
		if len(page.Objects) > 0 {
			ids = append(ids, id)
		}
		after = id + "0" // "0" follows "/", so this skips all names of the cluster
	}
}

// clusterListing holds the names below a cluster's prefix.
type clusterListing struct {
	cluster string
	topics  []*listedTopic
	byID    map[protocol.UUID]*listedTopic
	ignored []string

	lastWriter record.Offset // the highest broker epoch of a writer object
}

// listedTopic is a topic ID that appears in a name.
type listedTopic struct {
	id         protocol.UUID
	listed     env.ListedObject // the topic object; its size is -1 if it was not listed
	partitions ordered.Map[int32, *Partition]

	object  tier.Topic
	problem error // why object could not be read
}

func (s storeReader) listCluster(t *task.Task, cluster string) (*clusterListing, error) {
	c := &clusterListing{cluster: cluster, byID: make(map[protocol.UUID]*listedTopic)}
	for after := ""; ; {
		page, err := s.list(t, cluster+"/", after, s.env.Knobs.Of(simhook.KnobListPage))
		if err != nil {
			return nil, err
		}
		for _, o := range page.Objects {
			if after = o.Name; !c.add(o) {
				c.ignored = append(c.ignored, o.Name)
			}
		}
		if !page.More {
			return c, nil
		}
	}
}

// add files an object under its topic, and reports whether a broker can have written its name.
func (c *clusterListing) add(o env.ListedObject) bool {
	if name, isWriter := strings.CutPrefix(o.Name, tier.WritersPrefix(c.cluster)); isWriter {
		w, ok := tier.ParseWriter(name)
		if ok {
			c.lastWriter = max(c.lastWriter, w.Epoch)
		}
		return ok
	}
	if name, isTopicObject := strings.CutPrefix(o.Name, tier.TopicsPrefix(c.cluster)); isTopicObject {
		id, ok := tier.ParseTopicID(name)
		if ok {
			c.topic(id).listed = o
		}
		return ok
	}
	topic, rest, _ := strings.Cut(strings.TrimPrefix(o.Name, c.cluster+"/"), "/")
	number, _, _ := strings.Cut(rest, "/")
	id, _ := tier.ParseTopicID(topic)
	index, _ := strconv.ParseUint(number, 10, 31)
	prefix := tier.PartitionPrefix(c.cluster, id, int32(index))
	name, hasPrefix := strings.CutPrefix(o.Name, prefix)      // false if the ID or the index is malformed
	object, isObject := tier.ParseObject(name, math.MaxInt32) // with any size, so that a truncated object is noticed
	marker, isMarker := tier.ParseStartMarker(name)
	if !hasPrefix || !isObject && !isMarker {
		return false
	}
	p := c.partition(id, int32(index), prefix)
	if object.Size = min(o.Bytes, math.MaxInt32); isObject {
		p.objects = append(p.objects, object)
	} else {
		p.markers = append(p.markers, marker)
	}
	return true
}

func (c *clusterListing) topic(id protocol.UUID) *listedTopic {
	if c.byID[id] == nil {
		c.byID[id] = &listedTopic{id: id, listed: env.ListedObject{Name: tier.TopicsPrefix(c.cluster) + id.String(), Bytes: -1}}
		c.topics = append(c.topics, c.byID[id])
	}
	return c.byID[id]
}

func (c *clusterListing) partition(id protocol.UUID, index int32, prefix string) *Partition {
	partitions := &c.topic(id).partitions
	if partitions.At(index) == nil {
		partitions.Set(index, &Partition{Index: index, prefix: prefix})
	}
	return partitions.At(index)
}

// readTopicObject sets the topic's object, or else its problem.
func (s storeReader) readTopicObject(t *task.Task, l *listedTopic) (err error) {
	if l.listed.Bytes < 0 {
		l.problem = fmt.Errorf("object %s is missing", l.listed.Name)
		return nil
	}
	l.listed.Bytes = min(l.listed.Bytes, tier.MaxTopicBytes)
	l.problem, err = s.read(t, l.listed, 0, func(p []byte) (err error) {
		if l.object, err = tier.DecodeTopic(p); err != nil {
			return err
		}
		if l.object.ID != l.id {
			return fmt.Errorf("topic ID: got %s, want %s", l.object.ID, l.id)
		}
		return checkTopicName(l.object.Name)
	})
	return err
}
