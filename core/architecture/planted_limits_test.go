package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// limitViolation is a package, its tests and the rows of limitsFile, with the findings they must
// give.
type limitViolation struct {
	name       string
	dir        string // default: disk
	code, test string
	isExternal bool // the test is in package planted_test
	rows       string
	untested   int
	want       []string
}

func notCrossed(at, name string) string {
	return at + ": nothing is known to cross " + name + ": make it a knob, or add a row to " + limitsFile +
		" that names its test or exempts it"
}

const (
	plantedLimit = "const queueMax = 4096"
	plantedClaim = "disk queueMax test TestQueue"
	unusedInTest = limitsFile + ":1: TestQueue does not use queueMax, so it would not follow a change of its value"
)

var limitViolations = []limitViolation{
	{
		name: "clean",
		code: `import "time"
			const queueMax, headerBytes, oldMax = 4096, 61, 100
			const alias, tries, fetchVersion, pause, letter = queueMax, 3, 18, 10 * time.Second, 'x'
			const (first = iota + 100; second)`,
		test:     "func TestQueue(t *testing.T) { fill(queueMax + 1) }",
		rows:     "# comment\n" + plantedClaim + "\ndisk headerBytes format a batch header\ndisk oldMax untested too large",
		untested: 1,
	},
	{name: "new constant", code: plantedLimit, want: []string{notCrossed("disk/x.go:2", "queueMax")}},
	{
		name: "local, typed and derived constants", dir: "core/storage",
		code: "func f() { const few = 4; const a int64 = 1e6\nconst b = 4 * few }",
		want: []string{notCrossed("core/storage/x.go:2", "a"), notCrossed("core/storage/x.go:3", "b")},
	},
	{
		name: "literals",
		code: "var p = make([]byte, 10<<20)\nvar o = struct{ HeldMax, Key int }{HeldMax: 64, Key: 64}\n" +
			"var q = struct{ MaxHeld int }{MaxHeld: 32}",
		want: []string{
			notCrossed("disk/x.go:2", "x.go(10<<20)"), notCrossed("disk/x.go:3", "x.go(64)"), notCrossed("disk/x.go:4", "x.go(32)"),
		},
	},
	{
		name: "missing test", code: plantedLimit, rows: plantedClaim, test: "func TestOther(t *testing.T) { fill(queueMax) }",
		want: []string{limitsFile + `:1: disk has no test "TestQueue"`},
	},
	{
		name: "test with a copy of the value", code: plantedLimit, rows: plantedClaim, want: []string{unusedInTest},
		test: "func TestQueue(t *testing.T) { fill(4097) /* queueMax */ }",
	},
	{
		name: "test that only mentions it", code: plantedLimit, rows: plantedClaim, want: []string{unusedInTest},
		test: `func TestQueue(t *testing.T) { _ = queueMax; t.Logf("%d", queueMax) }`,
	},
	{
		name: "test that shadows it", code: plantedLimit, rows: plantedClaim, want: []string{unusedInTest},
		test: "func TestQueue(t *testing.T) { queueMax := 2; fill(queueMax) }",
	},
	{
		name: "external test with the value", code: plantedLimit, rows: plantedClaim, isExternal: true,
		test: "func TestQueue(t *testing.T) { fill(4<<10 + 1) }",
	},
	{
		name: "external test with an outdated value", code: plantedLimit, rows: plantedClaim, isExternal: true,
		test: "func TestQueue(t *testing.T) { fill(2<<10 + 1) }", want: []string{unusedInTest},
	},
	{
		name: "missing scenario", code: plantedLimit, rows: "disk queueMax scenario sim/internal/scenarios/queues",
		want: []string{limitsFile + `:1: no scenario in "sim/internal/scenarios/queues" uses queueMax`},
	},
	{
		name: "bad rows", code: "const a, b = 100, 100",
		rows: "disk a pool\ndisk b harmless trust me\ndisk a pool buffers\ndisk gone pool buffers\ndisk",
		want: []string{
			limitsFile + ":1: a needs a reason for its exemption",
			limitsFile + `:2: unknown kind "harmless": want test, scenario, format, pool, message, factor, timeout, untested`,
			limitsFile + ":3: a is listed twice",
			limitsFile + ":4: disk has no size or count constant gone: remove the row",
			limitsFile + ":5: want DIRECTORY NAME KIND, and then a test or a reason",
		},
	},
	{
		name: "new untested row", code: plantedLimit, rows: "disk queueMax untested too large",
		want: []string{limitsFile + ": untested rows: got 1, want 0: a new limit needs a knob or a test; " +
			"after removing a row, lower untestedLimits"},
	},
	{
		name: "untested row without a reason", code: plantedLimit, rows: "disk queueMax untested", untested: 1,
		want: []string{limitsFile + ":1: queueMax needs a reason for its exemption"},
	},
	{
		name: "retention time", code: "import \"time\"\nconst retention = time.Minute",
		want: []string{notCrossed("disk/x.go:3", "retention")},
	},
	{
		name: "unread knob", dir: knobDir, code: "var KnobQueue = 1 << 20",
		want: []string{knobDir + "/x.go:2: no code reads the knob KnobQueue, so randomizing it tests nothing"},
	},
}

func TestLimitViolations(t *testing.T) {
	for _, v := range limitViolations {
		t.Run(v.name, func(t *testing.T) {
			if v.dir == "" {
				v.dir = "disk"
			}
			r, clause := newReport(t.TempDir()), "package planted\n"
			if v.isExternal {
				clause = "package planted_test\n"
			}
			layoutViolation{files: map[string]string{
				v.dir + "/x.go": "package planted\n" + v.code, v.dir + "/x_test.go": clause + v.test,
				limitsFile: v.rows,
			}}.write(t, r.root)
			u := &unit{path: module + "/" + v.dir, fset: token.NewFileSet()}
			file, _, err := parse(u.fset, filepath.Join(r.root, v.dir, "x.go"), parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			u.files = []*ast.File{file}
			if err := u.typeCheck(newPlanted(t, u.fset)); err != nil {
				t.Fatal(err)
			}
			r.collectLimits(u)
			if err := r.checkLimits(v.untested); err != nil {
				t.Fatal(err)
			}
			if got := r.sorted(); !slices.Equal(got, v.want) {
				t.Errorf("got\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(v.want, "\n\t"))
			}
		})
	}
}
