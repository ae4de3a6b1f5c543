package quota

import "strings"

// Kind is what a limit is about.
type Kind uint8

// What clients may do only so much of.
const (
	Produce   Kind = iota // bytes of requests
	Consume               // bytes of records
	Requests              // percent of the time in which one processor works on requests
	Mutations             // partitions that are made and deleted
	NumKinds              // how many there are
)

// configNames are those of Kafka, in its requests and records.
var configNames = [NumKinds]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"}

// String returns Kafka's name of the limit.
func (k Kind) String() string { return configNames[k] }

// KindOf returns what the limit with Kafka's name is about.
func KindOf(name string) (Kind, bool) {
	for k := range NumKinds {
		if configNames[k] == name {
			return k, true
		}
	}
	return 0, false
}

// IsWhole says whether Kafka takes only whole numbers for such a limit.
func (k Kind) IsWhole() bool { return k == Produce || k == Consume }

// Part names users, or client ids, that a limit holds for.
type Part struct {
	Which Which
	Name  string // of one
}

// Which says which of them.
type Which uint8

// Whom a limit can be for.
const (
	Any  Which = iota // it does not matter which
	One               // the one with the name
	Each              // each that has no limit by its name
)

// Entity is whom a limit is for.
type Entity struct{ User, Client Part }

// precedence is that in which limits are looked for. The first that there is counts, as in Kafka.
var precedence = [...]struct{ user, client Which }{
	{One, One}, {One, Each}, {One, Any}, {Each, One}, {Each, Each}, {Each, Any}, {Any, One}, {Any, Each},
}

// Limits are all that there are. The zero value has none.
type Limits struct {
	rates map[limitKey]Rate
	count [NumKinds][len(precedence)]int // so many of each are there
	total [NumKinds]int                  // and so many in all
}

// Has says whether anybody has such a limit.
func (l *Limits) Has(kind Kind) bool { return l.total[kind] > 0 }

type limitKey struct {
	kind   Kind
	entity Entity
}

// Set sets a limit.
func (l *Limits) Set(kind Kind, entity Entity, rate Rate) {
	l.Remove(kind, entity)
	if l.rates == nil {
		l.rates = make(map[limitKey]Rate)
	}
	l.rates[limitKey{kind, entity}] = rate
	*l.counter(kind, entity)++
	l.total[kind]++
}

// Remove takes a limit away, if it is there.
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
	return new(int) // for nobody: it is never found
}

// bucketKey says who shares what a limit allows.
type bucketKey struct {
	kind   Kind
	entity Entity
}

// find returns the limit that holds for a client, if there is one, and who shares it: all clients of a user, all with a client id, or all of
// the user with the client id.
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

// clone returns the same with names of its own: those of a request are in memory that is used again.
func (a bucketKey) clone() bucketKey {
	a.entity.User.Name, a.entity.Client.Name = strings.Clone(a.entity.User.Name), strings.Clone(a.entity.Client.Name)
	return a
}
