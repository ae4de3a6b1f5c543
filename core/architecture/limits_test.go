package architecture

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// Code beyond a size or count limit runs only in production unless a test crosses the limit on
// purpose. So each such limit in core and disk must either be a randomized knob (simhook.Knob) or have
// a row in limitsFile. doc.go describes the rows.

const limitsFile = "core/architecture/testdata/limits.txt"

// minLimit is the smallest value that counts as a limit. Ordinary runs cross smaller ones.
const minLimit = 8

// maxShortTime is the longest time that ordinary runs and their outages outlast.
const maxShortTime = 10 * time.Second

const knobDir = "core/simhook"

// exemptions are the kinds of rows that need a reason instead of a test.
var exemptions = []string{"format", "pool", "message", "factor", "timeout", "untested"}

// limitKey identifies a constant by its directory and name, or a literal as file.go(text).
type limitKey struct{ dir, name string }

type size struct {
	at    position
	value constant.Value
}

// limitFacts is what the packages of all build variants declare and use.
type limitFacts struct {
	sizes     map[limitKey]size
	knobs     map[string]position // the variables of knobDir whose names start with Knob
	usedKnobs map[string]bool     // the knobs that code refers to
}

func newLimitFacts() limitFacts {
	return limitFacts{sizes: map[limitKey]size{}, knobs: map[string]position{}, usedKnobs: map[string]bool{}}
}

// collectLimits records the limits and knobs of a type-checked package.
func (r *report) collectLimits(u *unit) {
	dir, _ := relativePath(u.path)
	for _, file := range u.files {
		if ast.IsGenerated(file) {
			continue
		}
		name := filepath.Base(u.fset.Position(file.Package).Filename)
		// These tables give the values of configs and knobs, which the simulator already varies.
		isTable := dir == "core/config" || dir == knobDir
		ast.Inspect(file, func(n ast.Node) bool {
			if d, ok := n.(*ast.GenDecl); ok && d.Tok == token.CONST {
				r.collectConstants(u, dir, d)
				return false
			}
			if id, ok := n.(*ast.Ident); ok && isKnob(u.info.Uses[id]) {
				r.limits.usedKnobs[id.Name] = true
			}
			if id, ok := n.(*ast.Ident); ok && isKnob(u.info.Defs[id]) {
				r.limits.knobs[id.Name] = r.position(u.fset.Position(id.Pos()))
			}
			if e := literalLimit(u, n); e != nil && !isTable {
				text := strings.ReplaceAll(types.ExprString(e), " ", "")
				key := limitKey{dir, fmt.Sprintf("%s(%s)", name, text)}
				r.limits.sizes[key] = size{r.position(u.fset.Position(e.Pos())), u.info.Types[e].Value}
				return false
			}
			return true
		})
	}
}

func (r *report) collectConstants(u *unit, dir string, d *ast.GenDecl) {
	for _, spec := range d.Specs {
		spec := spec.(*ast.ValueSpec)
		for i, name := range spec.Names {
			c, _ := u.info.Defs[name].(*types.Const)
			at := r.position(u.fset.Position(name.Pos()))
			switch {
			case c == nil:
			case i < len(spec.Values) && isSize(c, spec.Values[i]), isLongTime(c):
				r.limits.sizes[limitKey{dir, name.Name}] = size{at, constant.ToInt(c.Val())}
			}
		}
	}
}

func isKnob(o types.Object) bool {
	v, ok := o.(*types.Var)
	return ok && strings.HasPrefix(v.Name(), "Knob") && !v.IsField() && v.Pkg().Path() == module+"/"+knobDir
}

// isSize reports whether a constant may be a size or count: a plain integer that is written with a
// number. Durations and enumerations have named types or use iota, an alias has no number of its
// own, and API versions are recognized by name.
func isSize(c *types.Const, value ast.Expr) bool {
	if _, isPlain := c.Type().(*types.Basic); !isPlain || !isLarge(c.Val()) {
		return false
	}
	if name := strings.ToLower(c.Name()); strings.HasSuffix(name, "version") || strings.HasSuffix(name, "since") {
		return false
	}
	hasNumber, hasIota := false, false
	for n := range ast.Preorder(value) {
		switch n := n.(type) {
		case *ast.BasicLit:
			hasNumber = hasNumber || n.Kind == token.INT || n.Kind == token.FLOAT
		case *ast.Ident:
			hasIota = hasIota || n.Name == "iota"
		}
	}
	return hasNumber && !hasIota
}

func isLongTime(c *types.Const) bool {
	return c.Type().String() == "time.Duration" &&
		constant.Compare(c.Val(), token.GTR, constant.MakeInt64(int64(maxShortTime)))
}

func isLarge(v constant.Value) bool {
	if v == nil {
		return false
	}
	v = constant.ToInt(v)
	return v.Kind() == constant.Int && constant.Compare(v, token.GEQ, constant.MakeInt64(minLimit))
}

// literalLimit returns the expression if n is an unnamed limit: a size in KiB, MiB or GiB such as
// 10 << 20, or a number given to a field whose name starts with Max or ends in Max or Most.
func literalLimit(u *unit, n ast.Node) ast.Expr {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		_, isNumber := n.X.(*ast.BasicLit)
		if isNumber && n.Op == token.SHL && slices.Contains([]string{"10", "20", "30"}, types.ExprString(n.Y)) {
			return n
		}
	case *ast.KeyValueExpr:
		_, isNumber := n.Value.(*ast.BasicLit)
		key := strings.ToLower(types.ExprString(n.Key))
		isBound := strings.HasPrefix(key, "max") || strings.HasSuffix(key, "max") || strings.HasSuffix(key, "most")
		if isNumber && isBound && isLarge(u.info.Types[n.Value].Value) {
			return n.Value
		}
	}
	return nil
}

// checkLimits compares what was collected with the rows of limitsFile, of which exactly untested
// may be of the kind "untested".
func (r *report) checkLimits(untested int) error {
	text, err := os.ReadFile(filepath.Join(r.root, limitsFile))
	if err != nil {
		return err
	}
	listed, gotUntested := map[limitKey]bool{}, 0
	for i, line := range strings.Split(string(text), "\n") {
		at, fields := position{limitsFile, i + 1}, strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if len(fields) < 3 {
			r.add(at, "want DIRECTORY NAME KIND, and then a test or a reason")
			continue
		}
		key, kind, rest := limitKey{fields[0], fields[1]}, fields[2], fields[3:]
		_, exists := r.limits.sizes[key]
		switch {
		case listed[key]:
			r.add(at, "%s is listed twice", key.name)
		case !exists && !r.broken[key.dir] && !r.isForOtherSystem(key):
			r.add(at, "%s has no size or count constant %s: remove the row", key.dir, key.name)
		case kind == "test":
			if problem := r.checkLimitTest(key, strings.Join(rest, " ")); problem != "" {
				r.add(at, "%s", problem)
			}
		case kind == "scenario":
			if dir := strings.Join(rest, " "); !r.scenarioUses(dir, key) {
				r.add(at, "no scenario in %q uses %s", dir, key.name)
			}
		case !slices.Contains(exemptions, kind):
			r.add(at, "unknown kind %q: want test, scenario, %s", kind, strings.Join(exemptions, ", "))
		case len(rest) == 0:
			r.add(at, "%s needs a reason for its exemption", key.name)
		}
		if kind == "untested" {
			gotUntested++
		}
		listed[key] = true
	}
	if gotUntested != untested {
		r.add(position{file: limitsFile}, "untested rows: got %d, want %d: a new limit needs a knob or a test; "+
			"after removing a row, lower untestedLimits", gotUntested, untested)
	}
	for key, s := range r.limits.sizes {
		if !listed[key] {
			r.add(s.at, "nothing is known to cross %s: make it a knob, or add a row to %s that names its test "+
				"or exempts it", key.name, limitsFile)
		}
	}
	for name, at := range r.limits.knobs {
		if !r.limits.usedKnobs[name] && len(r.broken) == 0 {
			r.add(at, "no code reads the knob %s, so randomizing it tests nothing", name)
		}
	}
	return nil
}

// parseAll parses the files that match a pattern below the root, for whichever system they are.
// The layout rules report files that do not parse.
func (r *report) parseAll(pattern string) (files []*ast.File) {
	if cached, ok := r.parsed[pattern]; ok {
		return cached
	}
	names, _ := filepath.Glob(filepath.Join(r.root, pattern))
	for _, name := range names {
		if file, _, err := parse(token.NewFileSet(), name, 0); err == nil {
			files = append(files, file)
		}
	}
	r.parsed[pattern] = files
	return files
}

// isForOtherSystem reports whether the constant is declared in a file for Linux that was not
// compiled here.
func (r *report) isForOtherSystem(key limitKey) bool {
	return runtime.GOOS != "linux" && slices.ContainsFunc(r.parseAll(path.Join(key.dir, "*_linux.go")),
		func(file *ast.File) bool { return declares(file, key.name) })
}

// checkLimitTest verifies the claim that the test crosses the limit, and returns a problem or "".
// The test's own body must compute with the constant. A test in another package may repeat its
// value instead; changing the constant then fails this check until the test is updated.
func (r *report) checkLimitTest(key limitKey, claim string) string {
	dir, test, isElsewhere := strings.Cut(claim, ":")
	if !isElsewhere {
		dir, test = key.dir, claim
	}
	for _, file := range r.parseAll(path.Join(dir, "*_test.go")) {
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv != nil || f.Name.Name != test || !strings.HasPrefix(test, "Test") {
				continue
			}
			isExternal := dir != key.dir || strings.HasSuffix(file.Name.Name, "_test")
			isLimit := func(e ast.Expr) bool {
				if isExternal {
					selector, ok := e.(*ast.SelectorExpr)
					return ok && selector.Sel.Name == key.name || repeats(e, r.limits.sizes[key].value)
				}
				id, ok := e.(*ast.Ident)
				return ok && id.Name == key.name && !declares(file, key.name)
			}
			if !uses(f.Body, isLimit) {
				return fmt.Sprintf("%s does not use %s, so it would not follow a change of its value", test, key.name)
			}
			return ""
		}
	}
	return fmt.Sprintf("%s has no test %q", dir, test)
}

// scenarioUses reports whether a package of simulator scenarios computes with the exported
// constant.
func (r *report) scenarioUses(dir string, key limitKey) bool {
	isLimit := func(e ast.Expr) bool { return types.ExprString(e) == path.Base(key.dir)+"."+key.name }
	return strings.HasPrefix(dir, "sim/internal/scenarios/") && slices.ContainsFunc(r.parseAll(path.Join(dir, "*.go")),
		func(file *ast.File) bool { return uses(file, isLimit) })
}

// declares reports whether a constant or variable with the name is declared anywhere in the file.
func declares(file *ast.File, name string) bool {
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.ValueSpec:
			if slices.ContainsFunc(n.Names, func(id *ast.Ident) bool { return id.Name == name }) {
				return true
			}
		case *ast.AssignStmt:
			if n.Tok == token.DEFINE && slices.ContainsFunc(n.Lhs, func(e ast.Expr) bool { return types.ExprString(e) == name }) {
				return true
			}
		}
	}
	return false
}

// repeats reports whether e consists of literals only, and has the given value.
func repeats(e ast.Expr, value constant.Value) bool {
	got, err := types.Eval(token.NewFileSet(), nil, token.NoPos, types.ExprString(e))
	return err == nil && value != nil && isLarge(got.Value) && constant.Compare(got.Value, token.EQL, value)
}

// uses reports whether a matching expression occurs other than in an assignment to _ or in a test's
// message.
func uses(body ast.Node, matches func(ast.Expr) bool) (found bool) {
	ast.Inspect(body, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); ok && matches(e) {
			found = true
		}
		switch n := n.(type) {
		case *ast.AssignStmt:
			return len(n.Lhs) > 1 || types.ExprString(n.Lhs[0]) != "_"
		case *ast.CallExpr:
			callee := strings.TrimSuffix(types.ExprString(n.Fun), "f")
			return !slices.Contains([]string{"t.Log", "t.Error", "t.Fatal", "t.Skip"}, callee)
		}
		return true
	})
	return found
}
