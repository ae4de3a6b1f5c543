package server

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// Declared lists what a broker creates, if it is missing, before it reports ready. Nothing that
// exists is changed, so all brokers of a cluster can declare the same at every start.
type Declared struct {
	Topics []Topic
	Users  []config.User // each with a SCRAM mechanism
}

// Topic declares a topic. A count of zero means the broker's default.
type Topic struct {
	Name       string
	Partitions int32
	Replicas   int16
}

const (
	declareBackoff = 100 * time.Millisecond
	// maxClientHold is how long clients wait for the declared topics, which they might otherwise
	// auto-create with other partition counts. After that the broker serves its existing ones.
	maxClientHold = 10 * time.Second
	// brokerWaitTimeout bounds the wait for more brokers than the cluster has voters. Voters are
	// known to exist, so there is no bound for those.
	brokerWaitTimeout = time.Minute
	// voterWaitTimeout bounds the wait for voters to register, because they may be dedicated controllers.
	voterWaitTimeout = 5 * time.Second
)

// createDeclared returns when everything declared is in this broker's metadata, or with the reason
// why it cannot be created. admitClients is called if that takes long.
func (s *Server) createDeclared(t *task.Task, admitClients func()) error {
	if !s.options.Settings.IsBroker() {
		return nil
	}
	loop := s.host.Loop()
	began, isLogged := loop.Now(), false
	defer func() { s.startupBlocker = "" }()
	s.startupBlocker = "creating the declared topics and users"
	await := func(create func(waited time.Duration) (canRetry bool, err error)) error {
		for !s.isStopping {
			waited := loop.Now().Sub(began)
			canRetry, err := create(waited)
			if err == nil || !canRetry {
				return err
			}
			s.startupBlocker = "not ready yet: " + err.Error()
			if waited >= maxClientHold && !isLogged {
				isLogged = true
				event.BrokerDeclaredPending.Logf(s.log, "%s", s.startupBlocker)
				admitClients()
			}
			t.Sleep(loop.Now().Add(declareBackoff))
		}
		return nil
	}
	for _, user := range s.options.Declared.Users {
		if err := await(func(time.Duration) (bool, error) { return s.createUser(t, user) }); err != nil {
			return err
		}
	}
	for _, topic := range s.options.Declared.Topics {
		if err := await(func(waited time.Duration) (bool, error) { return s.createTopic(t, topic, waited) }); err != nil {
			return err
		}
		s.logMismatch(topic)
	}
	return nil
}

func (s *Server) createTopic(t *task.Task, topic Topic, waited time.Duration) (canRetry bool, err error) {
	if s.broker.Image().Topics.At(topic.Name) != nil {
		return false, nil
	}
	settings := s.options.Settings
	count := func(declared int, configName string) int {
		switch {
		case declared > 0:
			return declared
		case settings.IsExplicit(configName):
			return settings.Int(configName)
		}
		return -1 // the controller's default
	}
	replicas := count(int(topic.Replicas), "default.replication.factor")
	// The voters of a new cluster start together. The topic would grow, but all its leaders would be here.
	isVoter := slices.ContainsFunc(settings.Voters(), func(v config.Voter) bool { return int(v.ID) == settings.Int("node.id") })
	expected := min(len(settings.Voters()), metadata.DefaultReplicas)
	if replicas == -1 && isVoter && s.broker.Image().Brokers.Len() < expected && waited < voterWaitTimeout {
		return true, errors.New("the other voters have not registered as brokers")
	}
	request := protocol.NewCreateTopicsRequest()
	request.Topics = []protocol.CreatableTopic{{
		Name: topic.Name, NumPartitions: int32(count(int(topic.Partitions), "num.partitions")), ReplicationFactor: int16(replicas),
	}}
	result := call(s, t, request, func(r *protocol.CreateTopicsResponse) outcome {
		return outcome{r.Topics[0].ErrorCode, r.Topics[0].ErrorMessage.Value}
	})
	switch result.code {
	case protocol.ErrNone, protocol.ErrTopicAlreadyExists:
		return false, nil
	case protocol.ErrInvalidReplicationFactor: // other brokers may not have registered yet
		canRetry = expectsOtherNodes(settings) && (replicas <= len(settings.Voters()) || waited < brokerWaitTimeout)
	}
	return canRetry || result.isTransient(), fmt.Errorf("cannot create the declared topic %q: %w", topic.Name, result.err())
}

// logMismatch logs that an existing topic does not have the declared counts.
func (s *Server) logMismatch(declared Topic) {
	topic := s.broker.Image().Topics.At(declared.Name)
	if topic == nil {
		return
	}
	if n := topic.Partitions.Len(); declared.Partitions > 0 && n != int(declared.Partitions) {
		event.BrokerDeclaredPartitionsDiffer.Logf(s.log,
			"topic %s keeps its partition count of %d, although %d is declared", declared.Name, n, declared.Partitions)
	}
	if first, ok := topic.Partitions.Get(0); ok && declared.Replicas > 0 && len(first.Target()) != int(declared.Replicas) {
		event.BrokerDeclaredReplicasDiffer.Logf(s.log,
			"topic %s keeps its replication factor of %d, although %d is declared",
			declared.Name, len(first.Target()), declared.Replicas)
	}
}

func (s *Server) createUser(t *task.Task, user config.User) (canRetry bool, err error) {
	kind, ok := security.FindScram(user.Mechanism)
	if !ok {
		return false, fmt.Errorf("cannot create the declared user %q: %q is not a SCRAM mechanism", user.Name, user.Mechanism)
	}
	if _, exists := s.broker.Image().Auxiliary.Credential(kind, user.Name); exists {
		return false, nil
	}
	salt := []byte(rand.Text())
	request := protocol.NewAlterUserScramCredentialsRequest()
	request.Upsertions = []protocol.ScramCredentialUpsertion{{
		Name: user.Name, Mechanism: int8(kind), Iterations: security.IterationsMin,
		Salt: salt, SaltedPassword: kind.Salt(user.Password, salt, security.IterationsMin),
	}}
	result := call(s, t, request, func(r *protocol.AlterUserScramCredentialsResponse) outcome {
		return outcome{r.Results[0].ErrorCode, r.Results[0].ErrorMessage.Value}
	})
	if result.code == protocol.ErrNone {
		return false, nil
	}
	return result.isTransient(), fmt.Errorf("cannot create the declared user %q: %w", user.Name, result.err())
}

// outcome is the controller's result for one topic or user.
type outcome struct {
	code    protocol.Error
	message string
}

func (o outcome) isTransient() bool {
	return slices.Contains([]protocol.Error{protocol.ErrNotController, protocol.ErrRequestTimedOut, protocol.ErrKafkaStorageError}, o.code)
}

func (o outcome) err() error {
	if o.message == "" {
		return o.code
	}
	return errors.New(o.message)
}

// call sends a request to the controller and waits for its outcome, which read extracts while the
// response is valid.
func call[R protocol.Message](s *Server, t *task.Task, request protocol.Message, read func(R) outcome) outcome {
	responded := task.NewPending[outcome](t.Loop())
	s.broker.SendToController(request, func(response protocol.Message) { responded.Complete(read(response.(R)), nil) })
	result, _ := responded.Wait(t)
	return result
}

// expectsOtherNodes reports whether the config names a node other than this one.
func expectsOtherNodes(s *config.Settings) bool {
	return slices.ContainsFunc(s.Voters(), func(v config.Voter) bool { return int(v.ID) != s.Int("node.id") }) ||
		slices.ContainsFunc(s.List("controller.quorum.bootstrap.servers"), func(address string) bool { return !s.IsOwnController(address) })
}
