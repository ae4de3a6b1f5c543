// Package planted declares the mutants that are not constants of package mutant, whose exported names
// are frozen. One declaration assigns the ID and adds the entry to mutant.All:
//
//	if mutant.On(planted.X) { ... }
package planted

import (
	"barnabas/core/internal/catalog"
	"barnabas/core/mutant"
)

// firstID is above the constants of package mutant. Only names are stable between builds.
const firstID = 30000

func declare(e mutant.Entry) mutant.ID {
	e.ID = mutant.ID(firstID + len(catalog.All[mutant.Entry]()))
	return catalog.Add(e).ID
}
