package config

// quotaRows are the configs of client quotas.
var quotaRows = []Row{
	{
		Name: "quota.window.num", Rule: atLeast(Int, 1), Default: "11",
		Meaning:    "over how many windows a client's rate is an average, with the present one: what it does not use in them it may use later",
		Simulation: []string{"2", "11"},
	},
	{
		Name: "quota.window.size.seconds", Rule: atLeast(Int, 1), Default: "1",
		Meaning:    "how long one of these windows is",
		Simulation: []string{"1", "2"},
	},
	{
		Name: "controller.quota.window.num", Rule: atLeast(Int, 1), Default: "11",
		Meaning:    "the same for partitions that a client makes and deletes",
		Simulation: []string{"1", "11"},
	},
	{
		Name: "controller.quota.window.size.seconds", Rule: atLeast(Int, 1), Default: "1",
		Meaning:    "how long one of those windows is",
		Simulation: []string{"1", "2"},
	},
}
