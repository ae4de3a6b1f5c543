package config

// quotaRows are the configs of client quotas.
var quotaRows = []Row{
	{
		Name: "quota.window.num", Rule: atLeast(Int, 1), Default: "11",
		Meaning:    "number of windows, including the current one, over which a client's rate is averaged; unused quota in them allows a later burst",
		Simulation: []string{"2", "11"},
	},
	{
		Name: "quota.window.size.seconds", Rule: atLeast(Int, 1), Default: "1",
		Meaning:    "length of one quota window",
		Simulation: []string{"1", "2"},
	},
	{
		Name: "controller.quota.window.num", Rule: atLeast(Int, 1), Default: "11",
		Meaning:    "number of windows for the quota on partition creations and deletions",
		Simulation: []string{"1", "11"},
	},
	{
		Name: "controller.quota.window.size.seconds", Rule: atLeast(Int, 1), Default: "1",
		Meaning:    "length of one window of the quota on partition creations and deletions",
		Simulation: []string{"1", "2"},
	},
}
