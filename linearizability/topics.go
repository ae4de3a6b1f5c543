package linearizability

import (
	"fmt"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// TopicState is a topic's state as clients can observe it, apart from its records. An empty ID
// means that the topic does not exist.
type TopicState struct {
	ID         string
	Partitions int32
	Setting    string // the value of the one config that clients change; "" for the default
}

// TopicRequest is a request about a topic name, with its result. The requests of different clients
// may be concurrent.
type TopicRequest struct {
	Client uint32
	Call   int64
	Return int64 // Never if there was no definite response
	Kind   TopicRequestKind
	// Outcome is Conflict if the topic's state did not allow the request. NotFound then means that the
	// topic did not exist.
	Outcome  Outcome
	NotFound bool
	// State holds the request's arguments or the response's values: the whole state for a creation,
	// the ID for a deletion by ID, and so on.
	State TopicState
}

// TopicRequestKind is the kind of a TopicRequest.
type TopicRequestKind uint8

// The kinds of topic requests.
const (
	CreateTopic   TopicRequestKind = iota
	DeleteTopic                    // by name, or by State.ID
	GrowTopic                      // to State.Partitions
	AlterTopic                     // sets the config to State.Setting
	CountTopic                     // returns the ID and the partition count
	DescribeTopic                  // returns the config
)

func (d TopicRequestKind) String() string {
	return [...]string{"make", "delete", "grow", "alter", "count", "describe"}[d]
}

func (r *TopicRequest) String() string {
	text := fmt.Sprintf("client %d: %v %+v: %v", r.Client, r.Kind, r.State, r.Outcome)
	if r.NotFound {
		text += ", topic does not exist"
	}
	return text
}

// topicModel returns the model of a topic. A request with an unknown outcome may take effect at any
// time, or never.
func topicModel() porcupine.Model {
	model := porcupine.NondeterministicModel{
		Init: func() []any { return []any{TopicState{}} },
		Step: func(state, input, _ any) []any {
			before, r := state.(TopicState), input.(*TopicRequest)
			after, possible := r.step(before)
			switch {
			case r.Outcome != Unknown && possible:
				return []any{after}
			case r.Outcome == Unknown && possible && after != before:
				return []any{before, after}
			case r.Outcome == Unknown:
				return []any{before}
			}
			return nil
		},
		Equal:             func(a, b any) bool { return a == b },
		DescribeOperation: func(input, _ any) string { return input.(*TopicRequest).String() },
		DescribeState:     func(state any) string { return fmt.Sprintf("%+v", state) },
	}
	return model.ToModel()
}

// step returns the state after the request, and whether its outcome is possible in state s.
func (r *TopicRequest) step(s TopicState) (after TopicState, possible bool) {
	there := s.ID != ""
	sameID := r.State.ID == "" || s.ID == r.State.ID || s.ID == anyValue
	if r.Outcome == Conflict {
		switch r.Kind {
		case CreateTopic:
			return s, there
		case DeleteTopic:
			return s, !there || r.State.ID != "" && s.ID != r.State.ID
		case GrowTopic:
			return s, there != r.NotFound && (r.NotFound || r.State.Partitions <= s.Partitions)
		default:
			return s, !there
		}
	}
	switch r.Kind {
	case CreateTopic:
		after = r.State
		if after.ID == "" {
			after.ID = anyValue // no client learned the ID
		}
		return after, !there
	case DeleteTopic:
		return TopicState{}, there && sameID
	case GrowTopic:
		after = s
		after.Partitions = r.State.Partitions
		return after, there && r.State.Partitions > s.Partitions
	case AlterTopic:
		after = s
		after.Setting = r.State.Setting
		return after, there
	case CountTopic:
		after = s
		after.ID = r.State.ID
		return after, there && sameID && s.Partitions == r.State.Partitions
	default:
		return s, there && s.Setting == r.State.Setting
	}
}

// LinearizeTopic checks with Porcupine whether the requests about one topic name are linearizable.
// The timeout is as for Linearize.
func LinearizeTopic(requests []TopicRequest, timeout time.Duration) Verdict {
	var operations []porcupine.Operation
	for i := range requests {
		r := &requests[i]
		if r.Outcome == Failed {
			continue
		}
		operations = append(operations, porcupine.Operation{ClientId: int(r.Client), Input: r, Call: r.Call, Return: r.Return})
	}
	return budgetFor(timeout).check(topicModel(), operations)
}

// DescribeTopicHistory formats the end of the shortest prefix of the history that is not
// linearizable; its last request is the one that does not fit. The requests must be sorted by
// return time.
func DescribeTopicHistory(requests []TopicRequest, timeout time.Duration) string {
	end := 1
	for end < len(requests) && LinearizeTopic(prefixAsOf(requests, end), timeout) == Linearizable {
		end++
	}
	var b strings.Builder
	for i := max(0, end-8); i < end; i++ {
		fmt.Fprintf(&b, "\n    %v to %v: %v", time.Duration(requests[i].Call), time.Duration(requests[i].Return), &requests[i])
	}
	return b.String()
}

// prefixAsOf returns the history as of the moment when end requests had returned. Changes still in
// flight have an unknown outcome.
func prefixAsOf(requests []TopicRequest, end int) (known []TopicRequest) {
	known = append(known, requests[:end]...)
	now := requests[end-1].Return
	for _, r := range requests[end:] {
		if r.Call <= now && r.Kind != CountTopic && r.Kind != DescribeTopic {
			r.Outcome, r.Return = Unknown, Never
			if r.Kind == CreateTopic {
				r.State.ID = ""
			}
			known = append(known, r)
		}
	}
	return known
}
