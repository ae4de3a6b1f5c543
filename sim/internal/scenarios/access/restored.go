package access

import (
	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

func restoredSetup(d *scenario.Draws) scenario.Setup {
	return withSASL(d, scenario.Setup{Brokers: 1}, allMechanisms).With(tokenKeyConfig, "a key")
}

// playRestored restores the metadata as from a backup, whose users, tokens and ACLs may have been revoked
// since. Until the operator confirms the restore, only super users have access (rule S51).
func playRestored(r *scenario.Run) {
	const broker = 1
	grantIdentifyingACLs(&aclModel{r: r})
	ann := randomCredential(r, "ann", scramSHA256).withPassword("ann's password")
	root := randomCredential(r, superUser, scramSHA512).withPassword("root's password")
	r.Expect(upsert(r, ann, root))
	create := protocol.NewCreateDelegationTokenRequest()
	created := scenario.Call[*protocol.CreateDelegationTokenResponse](r.Connect(broker, scenario.Identity{User: "ann"}), create, 2)
	r.Expect(created)
	token := &credential{user: created.TokenId, kind: scramSHA256, password: base64Of(created.Hmac), isToken: true}

	restoreMetadata(r, broker)
	check := func(hasAccess bool) {
		expectLogin(r, root, r.OneIn(2), true)
		expectLogin(r, ann, false, hasAccess)
		expectLogin(r, ann, true, hasAccess)
		expectLogin(r, token, false, hasAccess)
		describe := &protocol.DescribeTransactionsRequest{TransactionalIds: []string{"bob"}}
		checkDecision(r, r.Connect(broker, scenario.Identity{User: "bob"}), "bob", describe, hasAccess)
	}
	for _, isConfirmed := range []bool{false, true} {
		if isConfirmed {
			ops.ConfirmRecovery(r)
		}
		check(isConfirmed)
		r.Restart(broker)
		check(isConfirmed)
	}
}

// restoreMetadata starts the only broker on a new disk that has its metadata, as barnabas restore writes it.
func restoreMetadata(r *scenario.Run, broker int32) {
	r.Step("restore the metadata")
	image, cluster := r.Image().Copy(), r.Process(broker).Directory().Identity.ClusterID
	records := image.BeginHistory(metadata.NewHistory{Now: r.Wall(), Store: metadata.StoreUnused, HoldsAccess: true})
	r.End(broker)
	var err error
	format := func(t *task.Task, e env.Env, o core.Options) {
		o.ClusterID = cluster
		var d *storage.Directory
		if d, err = storage.Open(t, e, core.StorageOptions(o)); err != nil {
			return
		}
		if err = quorum.Format(t, e, d, image.End, records, []int32{broker}); err == nil {
			err = d.Close(t)
		}
	}
	pending := "the restore has not finished"
	r.Reformat(format, func() { pending = "" })
	r.Within(scenario.RecoveryTimeout, func() string { return pending })
	if err != nil {
		r.Wrong("the restore has failed: %v", err)
	}
	r.Start(broker)
	r.Calm()
}
