// Package rng lists the random streams of packages sim and swarm.
//
// A random value is a function of the seed, a stream and a key. Each concern has its own stream, so
// adding a random choice to one concern does not change the choices of any other.
//
// The numbers are part of every digest: never renumber a stream. Packages kernel, simdisk, simnet,
// simstore, simworld, client, scenario and clustertest allocate their streams from the same range.
// A few numbers are used twice, but with different numbers of keys, so their values are unrelated.
package rng

import "barnabas/core/env"

// ForSeed returns the source of randomness of a seed. It is used both to generate the plan and for
// the choices during a run that are too small to be recorded in the plan.
func ForSeed(seed uint64) env.Random { return env.NewRandom(seed, 0xba12aba5) }

// Streams for generating a plan. A run also uses StreamTransactions and StreamShareGroups, to
// choose the details of those workloads.
const (
	StreamFaultTimes             = env.StreamSimulator + 30
	StreamTopology               = env.StreamSimulator + 50
	StreamConfigs                = env.StreamSimulator + 51
	StreamFaultRates             = env.StreamSimulator + 52
	StreamClients                = env.StreamSimulator + 53
	StreamNetworkFaults          = env.StreamSimulator + 54
	StreamStopAndClockFaults     = env.StreamSimulator + 55
	StreamTopicChurn             = env.StreamSimulator + 56
	StreamOldRecords             = env.StreamSimulator + 57
	StreamDiskFaults             = env.StreamSimulator + 58
	StreamBuggifyPoints          = env.StreamSimulator + 59
	StreamTargetedFaults         = env.StreamSimulator + 60
	StreamRandomSeeks            = env.StreamSimulator + 61
	StreamFocus                  = env.StreamSimulator + 62
	StreamFocusFaults            = env.StreamSimulator + 63
	StreamFocusClients           = env.StreamSimulator + 64
	StreamScale                  = env.StreamSimulator + 65
	StreamLargeBatches           = env.StreamSimulator + 66
	StreamEndOffsetQueries       = env.StreamSimulator + 67
	StreamAcksZero               = env.StreamSimulator + 68
	StreamPartitions             = env.StreamSimulator + 70
	StreamMultiPartitionProducer = env.StreamSimulator + 71
	StreamFlakyDisk              = env.StreamSimulator + 72
	StreamNetworkPartitions      = env.StreamSimulator + 73
	StreamRecoverableCorruption  = env.StreamSimulator + 74
	StreamInquiries              = env.StreamSimulator + 75
	StreamFetchSessions          = env.StreamSimulator + 76
	StreamTopicModel             = env.StreamSimulator + 77
	StreamBrokerDefaults         = env.StreamSimulator + 78
	StreamRedundantCorruption    = env.StreamSimulator + 79
	StreamCodecs                 = env.StreamSimulator + 80
	StreamLoadFailures           = env.StreamSimulator + 81
	StreamRequestFaults          = env.StreamSimulator + 82
	StreamSASLUsers              = env.StreamSimulator + 83
	StreamGroups                 = env.StreamSimulator + 210
	StreamMembers                = env.StreamSimulator + 211
	StreamRecreatedTopicGroup    = env.StreamSimulator + 213
	StreamStreamsGroups          = env.StreamSimulator + 217
	StreamStreamsConfigs         = env.StreamSimulator + 218
	StreamRacingAdmins           = env.StreamSimulator + 230
	StreamLimits                 = env.StreamSimulator + 231
	StreamTopicIncarnations      = env.StreamSimulator + 232
	StreamLongOutage             = env.StreamSimulator + 233
	StreamLoneProducer           = env.StreamSimulator + 250
	StreamCompaction             = env.StreamSimulator + 271
	StreamClusterConfigs         = env.StreamSimulator + 300
	StreamClusterFaults          = env.StreamSimulator + 301
	StreamClusterAcks            = env.StreamSimulator + 302
	StreamBrokerCount            = env.StreamSimulator + 303
	StreamReassignments          = env.StreamSimulator + 304
	StreamNodeRoles              = env.StreamSimulator + 306
	StreamReplacements           = env.StreamSimulator + 308
	StreamClusterGrowth          = env.StreamSimulator + 309
	StreamVoterChanges           = env.StreamSimulator + 310
	StreamACLUsers               = env.StreamSimulator + 311
	StreamACLs                   = env.StreamSimulator + 312
	StreamZombies                = env.StreamSimulator + 313
	StreamAdmins                 = env.StreamSimulator + 321
	StreamReauthentication       = env.StreamSimulator + 323
	StreamTransactions           = env.StreamSimulator + 340
	StreamOffsetRetention        = env.StreamSimulator + 346
	StreamShareGroups            = env.StreamSimulator + 350
	StreamScenarioSeeds          = env.StreamSimulator + 361
	StreamScenarioCluster        = env.StreamSimulator + 362
	StreamExtraScenarios         = env.StreamSimulator + 363
	StreamScenarioKnobs          = env.StreamSimulator + 364
	StreamScenarioFaults         = env.StreamSimulator + 366
	StreamGarbageCheck           = env.StreamSimulator + 367
	StreamEmphasis               = env.StreamSimulator + 731
	StreamOpeningFault           = env.StreamSimulator + 369
	StreamWriteBack              = env.StreamSimulator + 542
	StreamFaultsAtStates         = env.StreamSimulator + 570
	StreamReaddressing           = env.StreamSimulator + 571
	StreamFrozen                 = env.StreamSimulator + 771
	StreamOwnWorkloads           = env.StreamSimulator + 590
	StreamDisconnects            = env.StreamSimulator + 572
	StreamReplicaDamage          = env.StreamSimulator + 573
	StreamFileDamage             = env.StreamSimulator + 574
	StreamStaleNames             = env.StreamSimulator + 578
	StreamHungDisks              = env.StreamSimulator + 579
	StreamCallSites              = env.StreamSimulator + 830
	StreamAbsence                = env.StreamSimulator + 831
	StreamNarrowRangeKnobs       = env.StreamSimulator + 832
	StreamCompound               = env.StreamSimulator + 577
	StreamDisasterChoice         = env.StreamSimulator + 770
	StreamTiering                = env.StreamSimulator + 601
	StreamOperator               = env.StreamSimulator + 620
	StreamThrottles              = env.StreamSimulator + 833
	StreamEarlyTimeouts          = env.StreamSimulator + 837
	StreamRareProbes             = env.StreamSimulator + 871
	StreamConfigVariations       = env.StreamSimulator + 872
	StreamRedraws                = env.StreamSimulator + 641
	StreamReruns                 = env.StreamSimulator + 642
	StreamRunLength              = env.StreamSimulator + 640
)

// Streams for running a plan.
const (
	StreamFaultDetails  = env.StreamSimulator + 31
	StreamPeerErrors    = env.StreamSimulator + 365
	StreamGarbageSteps  = env.StreamSimulator + 368
	StreamBuggify       = env.StreamSimulator + 61
	StreamIdleCheck     = env.StreamSimulator + 72
	StreamDisaster      = env.StreamSimulator + 771
	StreamRestartCheck  = env.StreamSimulator + 870
	StreamAudits        = env.StreamSimulator + 73
	StreamGroupOperator = env.StreamSimulator + 214
	StreamLoad          = env.StreamSimulator + 919
	StreamRounds        = env.StreamSimulator + 772 // also for generating them
	StreamOutage        = env.StreamSimulator + 305
	StreamStoreLatency  = env.StreamSimulator + 602
	StreamRehearsal     = env.StreamSimulator + 621
)
