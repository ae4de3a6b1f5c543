package nemesis

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

// envErrors has the values of the errors that package env declares. The connection's errors are nil,
// because no operation returns them.
var envErrors = map[string]error{
	"ErrNotExist": env.ErrNotExist, "ErrExist": env.ErrExist, "ErrLocked": env.ErrLocked, "ErrNoSpace": env.ErrNoSpace,
	"ErrReadOnly": env.ErrReadOnly, "ErrTooManyFiles": env.ErrTooManyFiles, "ErrPermission": env.ErrPermission,
	"ErrIO": env.ErrIO, "ErrAddressInUse": env.ErrAddressInUse, "ErrRefused": env.ErrRefused,
	"ErrNoResponse": env.ErrNoResponse, "ErrStoreDenied": env.ErrStoreDenied, "ErrStoreUnavailable": env.ErrStoreUnavailable,
	"ErrClosed": nil, "ErrFrameLength": nil,
}

// generalErrors matches the operations of the errors whose comments speak of classes, such as "a write".
var generalErrors = map[string]string{
	"ErrIO":               `^(Disk|File)\.`,
	"ErrNoSpace":          `^Disk\.(Open|MkdirAll|Rename|Link|Sync)|^File\.(Write|Truncate|Sync)`,
	"ErrReadOnly":         `^Disk\.(Open|MkdirAll|Rename|Link|Remove|Sync|Lock)|^File\.(Write|Truncate|Sync)`,
	"ErrTooManyFiles":     `^Disk\.(Open|List|SyncDir|Lock)|^File\.(Read|View|Write)`,
	"ErrPermission":       `^Disk\.(Open|List|MkdirAll|Rename|Link|Remove|SyncDir|Lock)`,
	"ErrAddressInUse":     `^Network\.Listen`,
	"ErrStoreDenied":      `^Store\.`,
	"ErrStoreUnavailable": `^Store\.`,
}

// documentedErrors reads package env, and returns the errors of each operation that can fail.
func documentedErrors(t *testing.T) map[string][]string {
	names, _ := filepath.Glob("../../../../core/env/*.go")
	byOperation, errorName := make(map[string][]string), regexp.MustCompile(`\bErr[A-Z]\w+`)
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if v, ok := node.(*ast.ValueSpec); ok && errorName.MatchString(v.Names[0].Name) {
				if _, isKnown := envErrors[v.Names[0].Name]; !isKnown {
					t.Errorf("env.%s needs a row in envErrors", v.Names[0].Name)
				}
			}
			spec, ok := node.(*ast.TypeSpec)
			if !ok || spec.Name.Name == "Workers" { // its jobs cannot fail
				continue
			}
			if i, ok := spec.Type.(*ast.InterfaceType); ok {
				for _, m := range slices.DeleteFunc(slices.Clone(i.Methods.List), isSynchronous) {
					byOperation[spec.Name.Name+"."+m.Names[0].Name] = errorName.FindAllString(m.Doc.Text(), -1)
				}
			}
		}
	}
	for name, pattern := range generalErrors {
		for operation := range byOperation {
			if regexp.MustCompile(pattern).MatchString(operation) {
				byOperation[operation] = append(byOperation[operation], name)
			}
		}
	}
	return byOperation
}

// isSynchronous reports whether a method of an interface returns no task.Pending.
func isSynchronous(m *ast.Field) bool {
	for node := range ast.Preorder(m.Type) {
		if name, ok := node.(*ast.Ident); ok && name.Name == "Pending" {
			return false
		}
	}
	return true
}

// bench is a process with the open file "a", the directory "d" and the object "a".
type bench struct {
	*simworld.Machine
	env  env.Env
	file env.File
	peer *simworld.Machine // runs, but does not listen
}

// faultsOnBench returns what the faults of plans do to the simulated devices, by fault. Each function
// returns the name that the next operation takes as its path, object or address.
func faultsOnBench() map[string]func(*bench) string {
	all := map[string]func(*bench) string{
		"damage-replica remove": func(b *bench) string { b.Disk.Remove("a"); return "a" },
		"crash, which leaves the file of an unfinished step": func(b *bench) string {
			_ = b.Disk.Create("b", nil)
			return "a"
		},
		"an object is lost": func(b *bench) string { b.Store.Remove("a"); return "a" },
		"crash of a peer":   func(b *bench) string { return b.Network.HostOf(b.peer.Node) + ":9092" },
		"split": func(b *bench) string {
			b.Network.Block(b.Node, b.peer.Node)
			return b.Network.HostOf(b.peer.Node) + ":9092"
		},
		"call-sites any-error at Listen": func(b *bench) string {
			b.env.Network = busyPortNetwork{b.env.Network, b.env.Loop, func() bool { return true }}
			return b.Network.HostOf(b.Node) + ":9092"
		},
	}
	for _, variant := range plan.StoreFaults() {
		all["store "+variant] = func(b *bench) string {
			b.Store.Inject(simstore.Rule{Effect: (&StoreFault{Variant: variant}).OnRequests(), Until: task.Never, OneIn: 1})
			return "a"
		}
	}
	for i := range diskFailures {
		all["call-sites any-error "+string(rune('1'+i))] = func(b *bench) string {
			b.Disk.Intercept = func(kind simdisk.Kind, _ string) time.Duration {
				if rules := documentedFailures(kind); i < len(rules) {
					b.Disk.Inject(rules[i])
				}
				return 0
			}
			return "a"
		}
	}
	return all
}

// errorUnder calls an operation after a fault, and returns its error.
func errorUnder(t *testing.T, operation string, fault func(*bench) string) (result error) {
	w := simworld.New(env.Random{})
	b := &bench{Machine: w.Add(simdisk.Plain(simdisk.Ordered)), peer: w.Add(simdisk.Plain(simdisk.Ordered))}
	b.peer.Start()
	b.env = b.Start()
	defer b.Crash(false)
	b.env.Store = w.Store.Client(b.Node, 1)
	w.Store.Write("a", []byte("x"))
	b.env.Loop.Go("test", func(k *task.Task) {
		b.file, result = b.env.Disk.Open("a", env.OpenCreate).Wait(k)
		name := fault(b)
		receivers := map[string]any{"Disk": b.env.Disk, "File": b.file, "Store": b.env.Store, "Network": b.env.Network}
		receiver, method, _ := strings.Cut(operation, ".")
		if receivers[receiver] == nil {
			t.Errorf("the bench has no %s", receiver)
			return
		}
		call := reflect.ValueOf(receivers[receiver]).MethodByName(method)
		pending := call.Call(b.arguments(operation, call.Type(), name))[0]
		result, _ = pending.MethodByName("Wait").Call([]reflect.Value{reflect.ValueOf(k)})[1].Interface().(error)
	})
	w.Kernel.Run(task.Instant(time.Hour))
	return result
}

// arguments returns valid arguments for an operation. The first string is the name.
func (b *bench) arguments(operation string, signature reflect.Type, name string) (all []reflect.Value) {
	switch operation {
	case "Store.List":
		name = "a/"
	case "Disk.List", "Disk.SyncDir", "Disk.Lock", "Disk.MkdirAll":
		name = "." // it exists unless the fault has removed a file
		if _, exists := b.Disk.Bytes("a"); !exists {
			name = "a"
		}
	}
	mode := env.OpenExisting
	if _, exists := b.Disk.Bytes("b"); exists {
		mode = env.OpenNew
	}
	block := b.env.Disk.Buffer(env.BlockBytes)
	for i := range signature.NumIn() {
		value := reflect.Zero(signature.In(i))
		for _, v := range []any{
			name, mode, block,
			[][]byte{block},
			1,
			env.ConnOptions{FrameBytesMax: 1, FramesHeldMax: 1},
			env.ViewInspector(func([]byte) (any, error) { return nil, nil }),
		} {
			if reflect.TypeOf(v) == signature.In(i) {
				value = reflect.ValueOf(v)
			}
		}
		all, name = append(all, value), "b"
	}
	return all
}

func TestEachDocumentedErrorHasAFault(t *testing.T) {
	documented, faults := documentedErrors(t), faultsOnBench()
	unused := maps.Clone(envErrors)
	for operation, names := range documented {
		if len(names) == 0 {
			t.Errorf("%s documents no error", operation)
		}
		var produced []error
		for _, fault := range faults {
			produced = append(produced, errorUnder(t, operation, fault))
		}
		for _, name := range names {
			delete(unused, name)
			if !slices.ContainsFunc(produced, func(err error) bool { return err != nil && errors.Is(err, envErrors[name]) }) {
				t.Errorf("no fault makes %s return %s", operation, name)
			}
		}
	}
	for name, err := range unused {
		if err != nil {
			t.Errorf("%s belongs to no operation: name it in a method's comment, or in generalErrors", name)
		}
	}
}
