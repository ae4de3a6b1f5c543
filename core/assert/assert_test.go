package assert

import (
	"errors"
	"testing"
)

func TestTrueAssertionContinues(t *testing.T) { That(true, "two is two") }

func TestFalseAssertionPanicsWithItsText(t *testing.T) {
	defer func() {
		err, _ := recover().(error)
		var failure Failure
		if !errors.As(err, &failure) || failure.Text != "a text" || err.Error() != "assertion failed: a text" {
			t.Errorf("stopped with %v", err)
		}
	}()
	That(false, "a text")
	t.Error("execution continued after a failed assertion")
}
