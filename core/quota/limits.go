package quota

import "strings"

// Kind is a quota type.
type Kind uint8

// The quota types.
const (
	Produce   Kind = iota // bytes of produce requests
	Consume               // bytes of fetched records
	Requests              // request processing time, in percent of one CPU
	Mutations             // partitions created or deleted
	NumKinds              // the number of quota types
)

// configNames holds Kafka's quota keys.
var configNames = [NumKinds]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"}

// String returns Kafka's key for the quota type.
func (k Kind) String() string { return configNames[k] }

// KindOf returns the quota type for one of Kafka's keys.
func KindOf(name string) (Kind, bool) {
	for k := range NumKinds {
		if configNames[k] == name {
			return k, true
		}
	}
	return 0, false
}

// IsWhole reports whether Kafka accepts only integers for this quota type.
func (k Kind) IsWhole() bool { return k == Produce || k == Consume }

// Part is the user or the client ID component of an Entity.
type Part struct {
	Which Which
	Name  string // set if Which is One
}

// Which says how a Part matches.
type Which uint8

// The ways in which a Part can match.
const (
	Any  Which = iota // the entity has no such component
	One               // the given name
	Each              // the default, for each name without its own quota
)

// Entity identifies the clients that a quota applies to.
type Entity struct{ User, Client Part }

// precedence is the lookup order of entities. As in Kafka, the first match applies.
var precedence = [...]struct{ user, client Which }{
	{One, One}, {One, Each}, {One, Any}, {Each, One}, {Each, Each}, {Each, Any}, {Any, One}, {Any, Each},
}

// Limits holds all client quotas. The zero value has none.
type Limits struct {
	rates map[limitKey]Rate
	count [NumKinds][len(precedence)]int // the number of quotas per type and precedence level
	total [NumKinds]int                  // the number of quotas per type
}

// Has reports whether any quota of this type exists.
func (l *Limits) Has(kind Kind) bool { return l.total[kind] > 0 }

type limitKey struct {
	kind   Kind
	entity Entity
}

// Set sets a quota.
func (l *Limits) Set(kind Kind, entity Entity, rate Rate) {
	l.Remove(kind, entity)
	if l.rates == nil {
		l.rates = make(map[limitKey]Rate)
	}
	l.rates[limitKey{kind, entity}] = rate
	*l.counter(kind, entity)++
	l.total[kind]++
}

// Remove removes a quota if it exists.
func (l *Limits) Remove(kind Kind, entity Entity) {
	if _, ok := l.rates[limitKey{kind, entity}]; ok {
		delete(l.rates, limitKey{kind, entity})
		*l.counter(kind, entity)--
		l.total[kind]--
	}
}

func (l *Limits) counter(kind Kind, entity Entity) *int {
	for i, which := range precedence {
		if which.user == entity.User.Which && which.client == entity.Client.Which {
			return &l.count[kind][i]
		}
	}
	return new(int) // the entity matches no client
}

// bucketKey identifies the clients that share a quota.
type bucketKey struct {
	kind   Kind
	entity Entity
}

// find returns the quota that applies to a client, if any, and the clients that share it: those
// with the same user, the same client ID, or both.
func (l *Limits) find(kind Kind, user, client string) (key bucketKey, rate Rate, found bool) {
	for i, which := range precedence {
		if l.count[kind][i] == 0 {
			continue
		}
		key = bucketKey{kind: kind}
		if which.user != Any {
			key.entity.User = Part{One, user}
		}
		if which.client != Any {
			key.entity.Client = Part{One, client}
		}
		lookup := limitKey{kind, key.entity}
		if which.user == Each {
			lookup.entity.User = Part{Which: Each}
		}
		if which.client == Each {
			lookup.entity.Client = Part{Which: Each}
		}
		if rate, found = l.rates[lookup]; found {
			return key, rate, true
		}
	}
	return bucketKey{}, 0, false
}

// clone copies the key's strings, because a request's buffer is reused.
func (a bucketKey) clone() bucketKey {
	a.entity.User.Name, a.entity.Client.Name = strings.Clone(a.entity.User.Name), strings.Clone(a.entity.Client.Name)
	return a
}
