package admin

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file sends CreateTopics, CreatePartitions and DeleteTopics. Each item is checked against the
// topics that existed before the request.

// creation is one item of CreateTopics and its expected outcome.
type creation struct {
	growth
	configs configValues
	errors  expectedErrors
}

func (w *topicsWalk) create() {
	r, request := w.r, &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, ValidateOnly: w.r.OneIn(6)}
	var expected []creation
	for range chooseItemCount(r) {
		requested, c := w.randomCreation()
		request.Topics, expected = append(request.Topics, requested), append(expected, c)
	}
	to, version := r.Any(), r.Version(request, 0, scenario.Latest)
	r.Step("create %+v in version %d", *request, version)
	response := scenario.Call[*protocol.CreateTopicsResponse](to, request, version)
	listed := w.listTopics(to)
	r.AwaitMetadata()
	scenario.Same(r, "number of results", len(response.Topics), len(expected))
	for i, row := range response.Topics {
		name, c := request.Topics[i].Name, expected[i]
		c.isOnlyItem = len(expected) == 1
		c.errors.addIf(count(request.Topics, func(t protocol.CreatableTopic) bool { return t.Name == name }) > 1, protocol.ErrInvalidRequest)
		scenario.Same(r, "topic name in a result", row.Name, name)
		isAccepted := c.errors.check(r, "creating "+name, row.ErrorCode)
		if isAccepted && version >= 5 {
			w.checkCreated(row, c)
		}
		if isAccepted && !request.ValidateOnly {
			w.adopt(name)
			w.adoptPartitions(name, c.growth)
			w.dynamic[resource{resourceTopic, name}] = c.configs
			scenario.Same(r, "ID of "+name, row.TopicId, sinceVersion(version, 7, w.topics[name].id, protocol.UUID{}))
		}
	}
	scenario.Same(r, "topics that the broker lists right after its response", listed, sortedKeys(w.topics))
}

// listTopics returns the names of all topics that a broker knows.
func (w *topicsWalk) listTopics(to *scenario.Conn) (names []string) {
	request := protocol.NewMetadataRequest()
	request.Topics = nil
	for _, row := range scenario.Call[*protocol.MetadataResponse](to, request, scenario.Latest).Topics {
		names = append(names, row.Name.Value)
	}
	slices.Sort(names)
	return names
}

// checkCreated checks the topic details in a CreateTopics response (KIP-525).
func (w *topicsWalk) checkCreated(row protocol.CreatableTopicResult, c creation) {
	scenario.Same(w.r, "partition count and replication factor of "+row.Name, []int{int(row.NumPartitions), int(row.ReplicationFactor)}, []int{c.count, c.factor})
	var want []protocol.CreatableTopicConfigs
	for _, d := range (configView{w.configModel, resource{resourceTopic, row.Name}, c.configs, "", c.factor}).describe() {
		want = append(want, protocol.CreatableTopicConfigs{Name: d.Name, Value: d.Value, ConfigSource: d.ConfigSource})
	}
	scenario.Same(w.r, "configs of "+row.Name, row.Configs, want)
}

// defaultGrowth returns the partitions of a topic that is created with the defaults.
func (w *topicsWalk) defaultGrowth() growth {
	return growth{count: int(toNumber(w.staticValue("num.partitions", "1"))), factor: int(toNumber(w.staticValue("default.replication.factor", "1")))}
}

func (w *topicsWalk) randomCreation() (requested protocol.CreatableTopic, c creation) {
	r, brokers := w.r, len(w.r.Brokers())
	requested = protocol.CreatableTopic{Name: w.chooseName(false), NumPartitions: -1, ReplicationFactor: -1}
	if r.OneIn(60) {
		requested.Name = "__cluster_metadata"
	}
	c = creation{growth: w.defaultGrowth(), configs: configValues{}, errors: w.nameErrors(requested.Name)}
	if !r.OneIn(4) {
		c.count, c.factor = r.Between(1, 4), r.Between(1, brokers)
	}
	if r.OneIn(3) {
		w.addAssignments(&requested, &c)
	} else {
		if r.OneIn(12) {
			c.count = scenario.Pick(r, 0, -2, 10_001)
		} else if r.OneIn(12) {
			c.factor = scenario.Pick(r, 0, -2, brokers+1, brokers+1)
		}
		if c.count != w.defaultGrowth().count || r.OneIn(3) {
			requested.NumPartitions = int32(c.count)
		}
		if c.factor != w.defaultGrowth().factor || r.OneIn(3) {
			requested.ReplicationFactor = int16(c.factor)
		}
		c.errors.addIf(c.count < 1 || c.count > 10_000, protocol.ErrInvalidPartitions)
		c.errors.addIf(c.factor < 1 || c.factor > brokers, protocol.ErrInvalidReplicationFactor)
	}
	if r.OneIn(2) {
		w.addConfigs(&requested, &c)
	}
	return requested, c
}

// addAssignments adds a manual replica assignment to the item, with the partitions in random order.
func (w *topicsWalk) addAssignments(requested *protocol.CreatableTopic, c *creation) {
	r := w.r
	c.manual = w.randomReplicas(c.count, c.factor, &c.errors)
	for i, ids := range c.manual {
		requested.Assignments = append(requested.Assignments, protocol.CreatableReplicaAssignment{PartitionIndex: int32(i), BrokerIds: ids})
	}
	c.factor = len(c.manual[0])
	c.errors.addIf(slices.ContainsFunc(c.manual, func(ids []int32) bool { return len(ids) != c.factor }), protocol.ErrInvalidReplicaAssignment)
	switch r.Below(20) {
	case 0:
		requested.NumPartitions = int32(c.count)
	case 1:
		requested.ReplicationFactor = int16(c.factor)
	case 2, 3:
		requested.Assignments[0].PartitionIndex = scenario.Pick(r, -1, 1, int32(c.count))
		c.errors.addIf(true, protocol.ErrInvalidReplicaAssignment)
	}
	c.errors.addIf(requested.NumPartitions != -1 || requested.ReplicationFactor != -1, protocol.ErrInvalidRequest)
	requested.Assignments = scenario.Shuffled(r, requested.Assignments)
}

// randomReplicas returns random replica assignments, which are sometimes invalid. The caller checks
// that each has the right replication factor.
func (w *topicsWalk) randomReplicas(partitions, factor int, errs *expectedErrors) (all [][]int32) {
	r := w.r
	for range partitions {
		ids := scenario.Shuffled(r, r.Brokers())[:factor]
		switch r.Below(10 * (partitions + 2)) {
		case 0:
			ids[r.Below(factor)] = scenario.Pick[int32](r, -1, 9, 1) // node 1 may be a dedicated controller
		case 1, 2:
			ids[factor-1] = ids[r.Below(factor)]
		case 3, 4:
			ids = ids[1:]
		}
		isBroker := func(id int32) bool { return slices.Contains(r.Brokers(), id) }
		errs.addIf(count(distinct(ids), isBroker) < len(ids) || count(ids, r.IsServing) == 0,
			protocol.ErrInvalidReplicaAssignment)
		all = append(all, ids)
	}
	return all
}

// addConfigs adds configs to the item under which the topic still accepts the walk's records.
func (w *topicsWalk) addConfigs(requested *protocol.CreatableTopic, c *creation) {
	r := w.r
	names := scenario.Pick(r, []string{"min.compaction.lag.ms", "max.compaction.lag.ms"},
		[]string{"retention.ms", "segment.bytes", "flush.ms", "remote.storage.enable", "compression.gzip.level", "index.interval.bytes"})
	for _, name := range chooseFew(r, names, 3) {
		u := w.spec(resourceTopic, name)
		one := protocol.CreatableTopicConfig{Name: name, Value: protocol.String(randomValue(r, u))}
		if r.OneIn(10) {
			one = scenario.Pick(r, protocol.CreatableTopicConfig{Name: name}, protocol.CreatableTopicConfig{Name: "log." + name, Value: one.Value})
		}
		c.errors.addIf(one.Name != name || !u.accepts(one.Value.Value), protocol.ErrInvalidConfig)
		requested.Configs, c.configs[name] = append(requested.Configs, one), one.Value.Value
	}
	c.errors.addIf(configView{w.configModel, resource{resourceTopic, requested.Name}, c.configs, "", c.factor}.hasCrossedLags(), protocol.ErrInvalidConfig)
}

func (w *topicsWalk) grow() {
	r, request := w.r, &protocol.CreatePartitionsRequest{TimeoutMs: timeoutMs, ValidateOnly: w.r.OneIn(6)}
	var expected []creation
	for range chooseItemCount(r) {
		requested, c := w.randomGrowth()
		request.Topics, expected = append(request.Topics, requested), append(expected, c)
	}
	r.Step("create partitions %+v", *request)
	response := scenario.CallController[*protocol.CreatePartitionsResponse](r, request, r.Version(request, 0, scenario.Latest))
	scenario.Same(r, "number of results", len(response.Results), len(expected))
	for i, row := range response.Results {
		name, c := request.Topics[i].Name, expected[i]
		c.isOnlyItem = len(expected) == 1
		c.errors.addIf(count(request.Topics, func(t protocol.CreatePartitionsTopic) bool { return t.Name == name }) > 1, protocol.ErrInvalidRequest)
		scenario.Same(r, "topic name in a result", row.Name, name)
		if c.errors.check(r, "adding partitions to "+name, row.ErrorCode) && !request.ValidateOnly {
			w.adoptPartitions(name, c.growth)
		}
	}
}

func (w *topicsWalk) randomGrowth() (requested protocol.CreatePartitionsTopic, c creation) {
	r := w.r
	requested = protocol.CreatePartitionsTopic{Name: w.chooseName(true), Count: 2}
	t := w.topics[requested.Name]
	if t == nil {
		return requested, creation{errors: expectedErrors{protocol.ErrUnknownTopicOrPartition}}
	}
	c.count, c.factor = scenario.Pick(r, -1, 0, 1, 1, 1, 2, 2, 3), len(t.partitions[0].replicas)
	requested.Count = int32(len(t.partitions) + c.count)
	c.errors.addIf(c.count < 1, protocol.ErrInvalidPartitions)
	if c.count > 0 && r.OneIn(3) {
		c.manual = w.randomReplicas(c.count+scenario.Pick(r, 0, 0, 0, 0, 0, 0, 1, -1), c.factor, &c.errors)
		requested.Assignments = []protocol.CreatePartitionsAssignment{}
		for _, ids := range c.manual {
			requested.Assignments = append(requested.Assignments, protocol.CreatePartitionsAssignment{BrokerIds: ids})
			c.errors.addIf(len(ids) != c.factor, protocol.ErrInvalidReplicaAssignment)
		}
		c.errors.addIf(len(c.manual) != c.count, protocol.ErrInvalidReplicaAssignment)
	}
	return requested, c
}

func (w *topicsWalk) remove() {
	r, request := w.r, &protocol.DeleteTopicsRequest{TimeoutMs: timeoutMs}
	to, version := r.Any(), scenario.Pick(r, r.Version(request, 0, 5), 6)
	var requested []protocol.DeleteTopicState
	for range chooseItemCount(r) {
		one := w.randomDeletion(version)
		if requested = append(requested, one); version >= 6 {
			request.Topics = requested
		} else {
			request.TopicNames = append(request.TopicNames, one.Name.Value)
		}
	}
	r.Step("delete %+v in version %d", requested, version)
	responses := scenario.Call[*protocol.DeleteTopicsResponse](to, request, version).Responses
	listed := w.listTopics(to)
	r.AwaitMetadata()
	if r.Setting("delete.topic.enable") == "false" {
		scenario.Same(r, "results with TOPIC_DELETION_DISABLED", len(requested),
			count(responses, func(row protocol.DeletableTopicResult) bool {
				return row.ErrorCode == protocol.ErrTopicDeletionDisabled
			}))
	} else {
		for _, name := range w.checkDeletions(requested, responses, version) {
			delete(w.topics, name)
			delete(w.dynamic, resource{resourceTopic, name})
		}
	}
	scenario.Same(r, "topics that the broker lists right after its response", listed, sortedKeys(w.topics))
}

// randomDeletion identifies a topic by name or ID, and sometimes by both or neither.
func (w *topicsWalk) randomDeletion(version int16) protocol.DeleteTopicState {
	r := w.r
	byName, byID := protocol.DeleteTopicState{Name: protocol.String(w.chooseName(true))}, protocol.DeleteTopicState{TopicId: w.chooseID()}
	switch {
	case version < 6 || r.OneIn(2):
		return byName
	case r.OneIn(4):
		return scenario.Pick(r, protocol.DeleteTopicState{}, protocol.DeleteTopicState{Name: byName.Name, TopicId: byID.TopicId})
	case w.nameWithID(byID.TopicId) == offsetsTopic:
		return byName
	}
	return byID
}

// chooseID chooses the ID of an existing topic, of a deleted topic, or one that never existed.
func (w *topicsWalk) chooseID() protocol.UUID {
	if t := w.topics[w.chooseName(true)]; t != nil && !w.r.OneIn(4) {
		return t.id
	}
	return scenario.Pick(w.r, append([]protocol.UUID{{7}}, w.ids...)...)
}

// nameWithID returns the name of the topic with this ID, or "".
func (w *topicsWalk) nameWithID(id protocol.UUID) string {
	for _, name := range sortedKeys(w.topics) {
		if w.topics[name].id == id {
			return name
		}
	}
	return ""
}

// resolveDeletion returns the topic that a valid DeleteTopics item identifies, or "".
func (w *topicsWalk) resolveDeletion(one protocol.DeleteTopicState) string {
	switch {
	case !one.Name.Valid:
		return w.nameWithID(one.TopicId)
	case one.TopicId.IsZero() && w.topics[one.Name.Value] != nil:
		return one.Name.Value
	}
	return ""
}

// checkDeletions checks the results and returns the deleted topics. Identical items share one
// result, and a topic that is named twice is not deleted.
func (w *topicsWalk) checkDeletions(requested []protocol.DeleteTopicState, responses []protocol.DeletableTopicResult, version int16) (gone []string) {
	scenario.Same(w.r, "number of results", len(responses), len(distinct(requested)))
	for i, one := range distinct(requested) {
		name, errs := w.resolveDeletion(one), expectedErrors{}
		isSame := func(other protocol.DeleteTopicState) bool {
			return other == one || name != "" && w.resolveDeletion(other) == name
		}
		errs.addIf(count(requested, isSame) > 1 || one.Name.Valid != one.TopicId.IsZero(), protocol.ErrInvalidRequest)
		errs.addIf(len(errs) == 0 && name == "" && one.Name.Valid, protocol.ErrUnknownTopicOrPartition)
		errs.addIf(len(errs) == 0 && name == "", protocol.ErrUnknownTopicId)
		if errs.check(w.r, "deleting "+one.Name.Value+" "+one.TopicId.String(), responses[i].ErrorCode) {
			gone = append(gone, name)
			one = protocol.DeleteTopicState{Name: protocol.String(name), TopicId: sinceVersion(version, 6, w.topics[name].id, protocol.UUID{})}
		}
		scenario.Same(w.r, "topic in a result", protocol.DeleteTopicState{Name: responses[i].Name, TopicId: responses[i].TopicId}, one)
	}
	return gone
}
