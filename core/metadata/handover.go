package metadata

// HandoverRequested is an extension of AlterPartition. With this LeaderRecoveryState and an empty
// ISR, a leader asks the controller to elect another replica (rule S30). A controller without the
// extension rejects the empty ISR.
const HandoverRequested int8 = 50
