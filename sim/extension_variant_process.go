package sim

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Process is the argument of Variant.Init: one process of a broker or controller. The methods for
// parameters panic unless Variant.Params has a default of that name and type.
type Process struct {
	Broker int32

	sim *simulation
}

// Now returns the virtual time since the run began. Faults of the wall clock do not affect it.
func (p *Process) Now() time.Duration { return p.sim.elapsed() }

// Logf adds a line to the broker's log, which the event log, the viewer and the failure page show.
func (p *Process) Logf(format string, arguments ...any) {
	p.sim.trace(func() string {
		return fmt.Sprintf("broker %d log: variant %s: %s", p.Broker, p.sim.variant.Name, fmt.Sprintf(format, arguments...))
	})
}

// Int returns the value of a parameter.
func (p *Process) Int(name string) int { return paramOf[int](p, name) }

// Float returns the value of a parameter.
func (p *Process) Float(name string) float64 { return paramOf[float64](p, name) }

// Bool returns the value of a parameter.
func (p *Process) Bool(name string) bool { return paramOf[bool](p, name) }

// Duration returns the value of a parameter.
func (p *Process) Duration(name string) time.Duration { return paramOf[time.Duration](p, name) }

// Text returns the value of a parameter.
func (p *Process) Text(name string) string { return paramOf[string](p, name) }

func paramOf[T any](p *Process, name string) T {
	value, ok := p.sim.variant.Params[name].(T)
	if !ok {
		panic(fmt.Sprintf("Params has no %T named %q", value, name))
	}
	return value
}

// The names and values of parameters need no quotes in plans, arms and command lines. A name has no
// '.', which marks a config in an arm.
var (
	paramName  = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)
	paramValue = regexp.MustCompile(`^[A-Za-z0-9._+-]+$`)
)

func (v *Variant) paramNames() []string { return slices.Sorted(maps.Keys(v.Params)) }

func (v *Variant) checkParams() error {
	for _, name := range v.paramNames() {
		if !paramName.MatchString(name) {
			return fmt.Errorf("the parameter %q must start with a letter, and contain only lowercase letters, digits and '-'", name)
		}
		switch value := v.Params[name]; value.(type) {
		case int, float64, bool, time.Duration, string:
		default:
			return fmt.Errorf("the parameter %s has type %T; want int, float64, bool, time.Duration or string", name, value)
		}
	}
	return nil
}

// setParam parses NAME=VALUE by the type of the parameter's default.
func (v *Variant) setParam(word string) error {
	name, text, _ := strings.Cut(word, "=")
	var value any
	var want string
	var err error
	switch v.Params[name].(type) {
	case int:
		want = "an integer"
		value, err = strconv.Atoi(text)
	case float64:
		want = "a finite number"
		value, err = parseFinite(text)
	case bool:
		want = "true or false"
		value, err = strconv.ParseBool(text)
	case time.Duration:
		want = "a duration such as 250ms"
		value, err = time.ParseDuration(text)
	case string:
		want, value = "letters, digits and ._+-", text
	default:
		return fmt.Errorf("unknown parameter %q; it has %v", name, v.paramNames())
	}
	if err != nil || !paramValue.MatchString(text) {
		return fmt.Errorf("%s is %q; want %s", name, text, want)
	}
	v.Params[name] = value
	return nil
}

func parseFinite(text string) (float64, error) {
	value, err := strconv.ParseFloat(text, 64)
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return 0, strconv.ErrRange
	}
	return value, err
}
