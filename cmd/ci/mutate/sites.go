package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// site is a place in the source that can be mutated.
type site struct {
	id, line       int // IDs count from 1
	file, function string
	operator, text string
}

func (s site) String() string {
	return fmt.Sprintf("%s:%d %s: %s `%.100s`", s.file, s.line, s.function, s.operator, s.text)
}

// Logging, probes, assertions and written mutants are not behavior.
var skippedCode = regexp.MustCompile(`^(assert|event)\.|mutant\.|\.(Hit|Chance|Logf)\(|^panic\(`)

// Nor are the audits and assertions that have no file of their own.
var skippedFunction = regexp.MustCompile(`^([aA]udit|assert[A-Z].*)$`)

// wrappers has the text that each operator puts before and after its site.
var wrappers = map[string][2]string{
	"drop":  {"if !_schema.On(%d) { ", " }"},
	"true":  {"_schema.True(%d, ", ")"},
	"false": {"_schema.False(%d, ", ")"},
}

type insertion struct {
	at   token.Pos
	text string
}

// instrumenter makes the sites of one file switchable. It only inserts text within lines, so stack
// traces keep their line numbers.
type instrumenter struct {
	file       *token.File
	source     []byte
	selected   lineRanges
	function   string
	sites      []site
	insertions []insertion
}

// instrument appends the sites in the selected lines to sites. It returns nil text if there are none.
func instrument(name string, source []byte, selected lineRanges, sites []site) ([]byte, []site, error) {
	files := token.NewFileSet()
	syntax, err := parser.ParseFile(files, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(syntax) {
		return nil, sites, err
	}
	m := &instrumenter{file: files.File(syntax.Pos()), source: source, selected: selected, sites: sites}
	ast.Inspect(syntax, m.visit)
	if len(m.insertions) == 0 {
		return nil, sites, nil
	}
	m.insertions = append(m.insertions, insertion{syntax.Name.End(), `; import _schema "barnabas/` + schemaDir + `"`})
	slices.SortStableFunc(m.insertions, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	var text []byte
	from := 0
	for _, i := range m.insertions {
		to := m.file.Offset(i.at)
		text = append(append(text, source[from:to]...), i.text...)
		from = to
	}
	return append(text, source[from:]...), m.sites, nil
}

func (m *instrumenter) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.FuncDecl:
		m.function = n.Name.Name
		return !skippedFunction.MatchString(m.function)
	case *ast.IfStmt:
		onlyReports := len(n.Body.List) == 1 && n.Else == nil && skippedCode.MatchString(m.text(n.Body.List[0]))
		if onlyReports || strings.Contains(m.text(n.Cond), "mutant.") {
			return false
		}
		m.forgetOperands(n.Cond, "false")
	case *ast.SwitchStmt:
		if n.Tag != nil {
			break
		}
		for _, clause := range n.Body.List {
			for _, condition := range clause.(*ast.CaseClause).List {
				m.forgetOperands(condition, "false")
			}
		}
	case *ast.BlockStmt:
		m.dropStatements(n.List)
	case *ast.CaseClause:
		m.dropStatements(n.Body)
	}
	return true
}

func (m *instrumenter) dropStatements(list []ast.Stmt) {
	for _, s := range list {
		switch s := s.(type) {
		case *ast.ExprStmt, *ast.IncDecStmt:
			m.add(s, "drop")
		case *ast.AssignStmt:
			if s.Tok != token.DEFINE {
				m.add(s, "drop")
			}
		}
	}
}

// forgetOperands lets each operand take the neutral value of its operator.
func (m *instrumenter) forgetOperands(e ast.Expr, neutral string) {
	switch b, _ := ast.Unparen(e).(*ast.BinaryExpr); {
	case b != nil && b.Op == token.LAND:
		m.forgetOperands(b.X, "true")
		m.forgetOperands(b.Y, "true")
	case b != nil && b.Op == token.LOR:
		m.forgetOperands(b.X, "false")
		m.forgetOperands(b.Y, "false")
	default:
		m.add(e, neutral)
	}
}

func (m *instrumenter) add(n ast.Node, operator string) {
	line := m.file.Line(n.Pos())
	if skippedCode.MatchString(m.text(n)) || !m.selected.overlaps(line, m.file.Line(n.End())) {
		return
	}
	id, wrapper := len(m.sites)+1, wrappers[operator]
	m.sites = append(m.sites, site{
		id: id, line: line, file: m.file.Name(), function: m.function, operator: operator,
		text: strings.Join(strings.Fields(m.text(n)), " "),
	})
	m.insertions = append(m.insertions, insertion{n.Pos(), fmt.Sprintf(wrapper[0], id)}, insertion{n.End(), wrapper[1]})
}

func (m *instrumenter) text(n ast.Node) string {
	return string(m.source[m.file.Offset(n.Pos()):m.file.Offset(n.End())])
}
