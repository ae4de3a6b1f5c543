package linearizability

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// anyValue is the value of a register that exists but whose value no client learned. It matches any
// value.
const anyValue = "?"

// entry is one change of a register.
type entry struct {
	metadata int64 // -1 if unknown
	value    string
}

// changeList is an immutable list of changes, newest first, so that states share their older ones.
// The empty list has no previous one.
type changeList struct {
	entry
	previous *changeList
	highest  int64 // the highest metadata offset, or -1
	known    int   // the number of changes with a metadata offset
}

func noChanges() *changeList { return &changeList{entry: entry{metadata: -1}, highest: -1} }

func (l *changeList) with(e entry) *changeList {
	next := &changeList{e, l, max(l.highest, e.metadata), l.known}
	if e.metadata >= 0 {
		next.known++
	}
	return next
}

func (l *changeList) equal(other *changeList) bool {
	for l != other && l != nil && other != nil && l.entry == other.entry {
		l, other = l.previous, other.previous
	}
	return l == other
}

func (l *changeList) String() string {
	var entries []entry
	for ; l.previous != nil; l = l.previous {
		entries = append(entries, l.entry)
	}
	slices.Reverse(entries)
	return fmt.Sprint(entries)
}

// request is an operation on a register, with the number of known changes below its metadata
// offset.
type request struct {
	*Operation
	known   int
	setOnly bool // the state keeps only the last change
}

// registerModel returns the model of one register. Its state is the list of changes.
func registerModel() porcupine.Model {
	model := porcupine.NondeterministicModel{
		Init: func() []any { return []any{noChanges()} },
		Step: func(state, input, _ any) []any {
			r := input.(*request)
			if r.Kind == Get {
				return readRegister(state.(*changeList), r)
			}
			return changeRegister(state.(*changeList), r)
		},
		Equal:             func(a, b any) bool { return a.(*changeList).equal(b.(*changeList)) },
		DescribeOperation: func(input, _ any) string { return input.(*request).String() },
		DescribeState:     func(state any) string { return fmt.Sprint(state) },
	}
	return model.ToModel()
}

func changeRegister(log *changeList, r *request) (next []any) {
	now, above := log.value, log.highest
	own := r.Register.Value
	e := entry{r.Register.Metadata, own}
	allowed, conflicts := true, false
	switch r.Kind {
	case Create:
		allowed, conflicts = now == "", now != ""
		if own == "" {
			e.value = anyValue
		}
	case Delete:
		same := own == "" || own == now || now == anyValue
		allowed, conflicts = now != "" && same, now == "" || own != now && own != ""
		e.value = ""
	}
	if r.Outcome == Conflict {
		if conflicts {
			return []any{log}
		}
		return nil
	}
	if r.Outcome == Unknown {
		next = append(next, log)
		e.metadata = -1
	}
	if allowed && (e.metadata < 0 || e.metadata > above) {
		if r.setOnly {
			log = noChanges()
		}
		next = append(next, log.with(e))
	}
	return next
}

func readRegister(log *changeList, r *request) []any {
	end, image := r.Register.Metadata, log
	for end >= 0 && image.highest >= end {
		image = image.previous
	}
	if end >= 0 && image.known != r.known {
		return nil
	}
	// A change without a metadata offset may lie beyond the image, so the value before it is possible too.
	for ; image != nil; image = image.previous {
		if image.value == r.Register.Value || r.Register.Value != "" && image.value == anyValue {
			return []any{log}
		}
		if end < 0 || image.metadata >= 0 {
			break
		}
	}
	return nil
}

// LinearizeRegisters checks the history of each register with Porcupine. A read with a metadata offset
// is checked against that offset. Any other read must be linearizable, like a controller's.
func LinearizeRegisters(h *History, timeout time.Duration) Verdict {
	worst := Linearizable
	for _, v := range registerVerdicts(h, budgetFor(timeout)) {
		worst = max(worst, v.verdict)
	}
	return worst
}

// registerVerdict is the verdict on one register.
type registerVerdict struct {
	key     string
	verdict Verdict
}

func registerVerdicts(h *History, limit budget) (all []registerVerdict) {
	registers := registersOf(h)
	for _, key := range slices.Sorted(maps.Keys(registers)) {
		all = append(all, registerVerdict{key, limit.check(registerModel(), registers[key])})
	}
	return all
}

// registersOf translates the operations on each register for Porcupine.
func registersOf(h *History) map[string][]porcupine.Operation {
	changes, registers := changesOf(h), setRegistersOf(h)
	open := firstObserved(h, registers)
	operations := make(map[string][]porcupine.Operation)
	for at := range h.Operations {
		o := &h.Operations[at]
		if !o.Kind.OfRegister() || o.Outcome == Failed || o.Kind == Get && o.Outcome != OK {
			continue
		}
		ret := o.Return
		if o.Outcome == Unknown {
			ret = Never
		}
		if o.Outcome == Unknown {
			if at, plain := open[int32(at)]; plain {
				if ret = at; ret == Never {
					continue // never observed, so assume that it had no effect
				}
			}
		}
		below, _ := slices.BinarySearch(changes[o.Register.Key], o.Register.Metadata)
		operations[o.Register.Key] = append(operations[o.Register.Key], porcupine.Operation{
			ClientId: int(o.Client), Input: &request{o, below, registers[o.Register.Key] != nil}, Call: o.Call, Return: ret,
		})
	}
	return operations
}

// firstObserved returns, for each change of a set-only register with an unknown outcome, the time by which
// it was first observed, or Never. Without this bound Porcupine would try every such change at
// every point.
func firstObserved(h *History, registers map[string]*setRegister) map[int32]int64 {
	at := make(map[int32]int64)
	for i := range h.Operations {
		if o := &h.Operations[i]; o.Kind == Set && o.Outcome == Unknown && registers[o.Register.Key] != nil {
			at[int32(i)] = Never
		}
	}
	for _, r := range registers {
		for _, s := range r.intervals {
			if _, open := at[s.set]; open {
				at[s.set] = s.firstReturn
			}
		}
	}
	return at
}

// changesOf returns the known metadata offsets of each register's changes, ascending.
func changesOf(h *History) map[string][]int64 {
	changes := make(map[string][]int64)
	for at := range h.Operations {
		o := &h.Operations[at]
		if o.Kind.OfRegister() && o.Kind != Get && o.Outcome == OK && o.Register.Metadata >= 0 {
			changes[o.Register.Key] = append(changes[o.Register.Key], o.Register.Metadata)
		}
	}
	for _, offsets := range changes {
		slices.Sort(offsets)
	}
	return changes
}
