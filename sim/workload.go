package sim

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/access"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// clientOptions are what every client of this world has.
func (w *world) clientOptions(id uint64, fetchVersion int16) client.Options {
	forgetful, troubled, resets := planinfo.ProducerIDExpiration(w.plan) < planinfo.Week, w.plan.MayEndDirectory(), w.mayReset()
	o := client.Options{
		ID: id, Random: w.kernel.Random, FetchVersion: fetchVersion,
		Hooks: client.Hooks{
			Ledger: w.ledger, Witness: w.witness, Violate: w.violate, Wall: w.wall, Forgetful: forgetful,
			MayForget: forgetful || w.plan.Value("durability") == "replicated" || troubled || resets, Resets: resets, Trouble: troubled, Full: w.plan.Has(plan.Full, 0), Damaged: w.damaged,
			Operation: func() { w.result.Operations++ }, Acked: func() { w.result.Acked++ }, Changed: w.count,
			Segments: w.segments, Setting: w.startedWith, Settings: &w.altered, Asked: w.asked,
			Made: w.madeTopic, Deleted: w.judgeDeleted, Once: w.weak.neverRetry, Sometimes: w.sometimes, Answered: w.answered,
			Coordinates: w.coordinates, Stopping: w.stopping, Commanded: w.wasCommanded, Current: w.currentSince, Leads: w.leads, Silent: w.judgeSilence,
			Reigns: w.reigns, TooFew: w.tooFew, Late: w.isLate,

			ShareStateUnconfirmedUntil: w.shareStateUnconfirmedUntil,
			Causeless:                  w.causeless, Seated: w.isSeated, Session: w.sessionOfMembers, Heard: w.heard, Calm: w.isCalm, Commands: w.plan.Has(plan.Command, 0),
			Process:   func(address string) uint64 { return w.brokerAt(address).starts },
			Writes:    func() time.Duration { return w.longest("write") },
			ClockSkew: func() time.Duration { return time.Duration(w.shiftMax-w.shiftMin) * time.Millisecond },
			Transacts: hasTransactors(w.plan),
		},
	}
	for _, b := range w.brokers {
		if w.plan.Keeps(int(b.id)) {
			o.Brokers = append(o.Brokers, w.addressOf(b))
		} else {
			o.Apart++
		}
	}
	o.Movable = w.cluster != nil
	return o
}

// mayReset says whether a replica may come back behind its leader's log start. It begins anew there, and knows nothing of the
// producers from before when it leads one day, as in Kafka. One is that far behind when it has left the ISR, or when its disk went back.
func (w *world) mayReset() bool {
	goes := w.retention.Age >= 0 && w.retention.Age < planinfo.Week || w.retention.Bytes != ledger.Forever.Bytes
	for i := range w.plan.Clients {
		goes = goes || len(w.plan.Clients[i].Deletions) > 0
	}
	return goes && w.plan.Brokers() > 1
}

// scriptOf is what a client of the plan does.
func (w *world) scriptOf(p *plan.Client) client.Options {
	o := w.clientOptions(p.ID, p.FetchVersion)
	o.Linger = p.Linger
	stopAt := task.Instant(0).Add(w.plan.Virtual)
	for _, producer := range p.Producers {
		o.Producers = append(o.Producers, client.ProducerPlan{
			Producer: producer, Partition: ledger.Partition{Topic: producer.Topic, Index: producer.Partition}, Lasting: w.lasts(producer.Acks), StopAt: stopAt,
		})
	}
	for _, consumer := range p.Consumers {
		o.Consumers = append(o.Consumers, client.ConsumerPlan{
			Consumer: consumer, Partition: ledger.Partition{Topic: consumer.Topic, Index: consumer.Partition}, StopAt: stopAt,
		})
	}
	for _, churn := range p.Churns {
		o.Churns = append(o.Churns, client.ChurnPlan{
			Churn: churn, Retention: func(own []plan.Setting) ledger.Retention { return retentionOfTopic(w.plan, own) }, Lasting: w.lasts(churn.Producer.Acks), StopAt: stopAt,
		})
	}
	for _, deletion := range p.Deletions {
		o.Deletions = append(o.Deletions, client.DeletionPlan{
			Deletion: deletion, Partition: ledger.Partition{Topic: deletion.Topic}, StopAt: stopAt,
		})
	}
	for _, member := range p.Members {
		o.Members = append(o.Members, client.MemberPlan{Member: member, Partitions: partitionsOf(w.plan), StopAt: stopAt})
	}
	return o
}

// startWorkloads starts the workloads of a client that begin right after its producers, consumers and group members.
func (w *world) startWorkloads(c *client.Client, p *plan.Client) {
	stopAt := instant(w.plan.Virtual)
	for _, inquiry := range p.Inquiries {
		admin.StartAPIChecker(c, admin.APICheckerPlan{
			Inquiry: inquiry, Partition: ledger.Partition{Topic: inquiry.Topic, Index: inquiry.Partition}, StopAt: stopAt,
		})
	}
	for _, rival := range p.Rivals {
		admin.StartRacingAdmin(c, admin.RacingAdminPlan{
			Rival: rival, StopAt: stopAt, Record: func(r linearizability.TopicRequest) { w.contested = append(w.contested, r) },
		})
	}
	for _, guest := range p.Guests {
		access.StartACLUser(c, access.ACLUserPlan{Guest: guest, StopAt: stopAt})
	}
}

// lasts says whether an acknowledgement is for good: not of a leader alone where another one may be elected.
func (w *world) lasts(acks int16) bool { return acks == -1 || acks == 1 && w.plan.Brokers() == 1 }

// leads says whether the broker at the address leads the partition: the controller has elected it, and it knows that.
func (w *world) leads(p ledger.Partition, address string) bool {
	image := w.image()
	if image == nil {
		return true // there is one broker
	}
	t := image.Topics.At(p.Topic)
	if t == nil {
		return false
	}
	elected := t.Partitions.At(p.Index)
	return w.leading(elected) != nil && w.formerOf(elected.Leader) == nil && w.addressOf(w.broker(elected.Leader)) == address
}

func (w *world) startClient(o client.Options) *client.Client {
	host := w.simulated.Add(simdisk.Plain(simdisk.Ordered)) // clients use no disk
	host.Node.Key = firstClientKey + o.ID
	host.Node.Crashed = func(cause any, stack string) { w.panicked(fmt.Sprintf("client %d", o.ID), cause, stack) }
	w.clientNodes, w.clientHosts = append(w.clientNodes, host.Node), append(w.clientHosts, host)
	w.story.Name(host.Node, fmt.Sprintf("client %d", o.ID))
	e := host.Start()
	e.Network = watched{e.Network, w}
	return client.Start(e, o)
}

// segments returns where the files of the partition begin, on the first broker's disk.
func (w *world) segments(p ledger.Partition) (bases []int64) {
	for _, name := range w.brokers[0].machine.Names(dataFolder + "/" + p.String()) {
		if digits, isLog := strings.CutSuffix(name, ".log"); isLog {
			if base, err := strconv.ParseInt(digits, 10, 64); err == nil {
				bases = append(bases, base)
			}
		}
	}
	return bases
}
