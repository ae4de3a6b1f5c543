// Package catalog collects the declarations of coverage probes, buggify points and mutants, so that
// none of them has to be repeated in a list.
package catalog

var declared []any //core:variable written only while packages are initialized

// Add records a declaration and returns it. Call it only to initialize a package variable.
func Add[T any](declaration T) T {
	declared = append(declared, declaration)
	return declaration
}

// All returns the declarations of a type, in the order of their initialization.
func All[T any]() (all []T) {
	for _, d := range declared {
		if one, ok := d.(T); ok {
			all = append(all, one)
		}
	}
	return all
}
