package architecture

// mutantText stands in for core/mutant in planted texts.
const mutantText = `package mutant

type ID uint16

var A, B ID = 1, 2

func On(ID) bool { return false }
`

const (
	mutantWant = ": write if mutant.On(mutant.X) { ... } or if mutant.On(mutant.X) && more { ... }, " +
		"without else or an init statement, so that deleting it leaves the correct code"
	notStatementWant = ": mutant.On is not a statement of its own" + mutantWant
)

// mutantViolation plants statements that begin on line 4, and expects a finding on each given line.
func mutantViolation(name, statements string, lines ...string) violation {
	v := violation{
		name: "mutant " + name,
		text: "import \"barnabas/core/mutant\"\nfunc f(a, b bool, id mutant.ID) bool {\n" + statements + "\nreturn a }",
	}
	for _, line := range lines {
		v.want = append(v.want, "x.go:"+line+notStatementWant)
	}
	return v
}

var mutantViolations = []violation{
	mutantViolation("alone", "if mutant.On(mutant.A) { a = true }"),
	mutantViolation("with more conditions", "if mutant.On(mutant.A) && b && (a || id == 0) { a = true }"),
	mutantViolation("within an else block", "if a { b = true } else { if mutant.On(mutant.A) { a = true } }"),
	mutantViolation("negated", "if !mutant.On(mutant.A) { a = true }", "4"),
	mutantViolation("after a condition", "if b && mutant.On(mutant.A) { a = true }", "4"),
	mutantViolation("in a disjunction", "if mutant.On(mutant.A) && a || b { a = true }", "4"),
	mutantViolation("beside another", "if mutant.On(mutant.A) &&\nmutant.On(mutant.B) { a = true }", "5"),
	mutantViolation("with else", "if mutant.On(mutant.A) { a = true } else { a = b }", "4"),
	mutantViolation("as else if", "if b { a = false } else if mutant.On(mutant.A) { a = true }", "4"),
	mutantViolation("with an init statement", "if a = b; mutant.On(mutant.A) { a = true }", "4"),
	mutantViolation("as a case", "switch { case mutant.On(mutant.A): a = true }", "4"),
	mutantViolation("assigned", "a = mutant.On(mutant.A)", "4"),
	mutantViolation("as a function value", "on := mutant.On\nif on(mutant.A) { a = true }", "4"),
	mutantViolation("with a variable ID", "if mutant.On(id) { a = true }", "4"),
	{
		name: "mutant under another import name, outside core",
		path: module + "/disk",
		text: "import m \"barnabas/core/mutant\"\nfunc f() bool { return m.On(m.A) }",
		want: []string{"x.go:3" + notStatementWant},
	},
	{
		name: "mutant with a dot import",
		path: module + "/disk",
		text: "import . \"barnabas/core/mutant\"\nfunc f() bool { return On(A) }",
		want: []string{"x.go:2: dot import of core/mutant: it hides mutants from this check"},
	},
}
