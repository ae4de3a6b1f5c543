// Package assert checks the broker's internal invariants.
//
// Assertions are for bugs in this code only. Invalid bytes from a disk or a peer are errors, never
// assertion failures. A passing check costs one branch and allocates nothing.
package assert

// That panics with text unless condition holds. The text states what must be true.
func That(condition bool, text string) {
	if !condition {
		panic(Failure{Text: text})
	}
}

// Failure is the panic value of a failed assertion.
type Failure struct{ Text string }

func (f Failure) Error() string { return "assertion failed: " + f.Text }
