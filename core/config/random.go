package config

// RandomPairs returns random configs for a simulated broker. choose picks one of n values for the
// named config.
//
// Each config is chosen independently, keyed by its name. Sizes are then clamped to satisfy their
// constraints.
func RandomPairs(choose func(name string, n int) int) []Pair {
	var pairs []Pair
	for _, row := range brokerTable {
		if n := len(row.Simulation); n > 0 {
			pairs = append(pairs, Pair{
				Name: row.Name, Value: row.Simulation[choose(row.Name, n)], Origin: Origin{Source: FromSimulation},
			})
		}
	}
	ClampSizes(pairs)
	return pairs
}
