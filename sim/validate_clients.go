package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// checkWorkload returns an error if a correct broker must reject what the plan's clients do. The run
// would report that as a violation.
func checkWorkload(p *plan.Plan, configs *config.Settings) error {
	if p.HasOnlyScenarios() {
		return nil
	}
	for _, topic := range p.Topics {
		if err := metadata.CheckTopicName(topic); err != nil {
			return err
		}
	}
	for i := range p.Clients {
		if err := checkClient(&p.Clients[i], configs); err != nil {
			return fmt.Errorf("client %d: %w", p.Clients[i].ID, err)
		}
	}
	return checkReplicationFactor(p)
}

func checkClient(c *plan.Client, configs *config.Settings) (err error) {
	if len(c.Crashes) > 0 && !planinfo.CanCrash(c) {
		return errors.New("only a client with nothing but producers, consumers and consumer group members can crash")
	}
	if len(c.Consumers)+len(c.Members) > 0 {
		err = checkVersion(protocol.KeyFetch, c.FetchVersion)
	}
	for i := range c.Producers {
		err = cmp.Or(err, checkProducer(&c.Producers[i], configs))
	}
	for i := range c.Members {
		err = cmp.Or(err, checkMember(&c.Members[i], configs))
	}
	for _, t := range c.Transactors {
		if len(t.Transactions) > 0 && slices.Contains(configs.List("log.cleanup.policy"), "compact") {
			err = cmp.Or(err, fmt.Errorf("transactor %d cannot write to a compacted topic, because its records have no keys", t.ID))
		}
	}
	return err
}

func checkVersion(key, version int16) error {
	if api, _ := protocol.APIByKey(key); version < api.Min || version > api.Max {
		return fmt.Errorf("%s version: got %d, want %d to %d", api.Name, version, api.Min, api.Max)
	}
	return nil
}

const minProduceVersionWithZstd = 7

func checkProducer(p *plan.Producer, configs *config.Settings) error {
	switch {
	case len(p.Sends) == 0:
		return nil
	case slices.Contains(configs.List("log.cleanup.policy"), "compact"):
		return fmt.Errorf("producer %d cannot write to a compacted topic, because the checkers expect all of its records", p.ID)
	case p.Codec == "zstd" && p.Version < minProduceVersionWithZstd:
		return fmt.Errorf("producer %d needs version %d or later for zstd", p.ID, minProduceVersionWithZstd)
	}
	limit := uint64(configs.Int("message.max.bytes"))
	for _, send := range p.Sends {
		meanBytes := record.HeaderBytes + send.Records*(ledger.ValueBytes+send.Bytes/2)
		if p.Codec == "" && meanBytes > limit {
			return fmt.Errorf("send %d of producer %d has about %d bytes, but message.max.bytes is %d",
				send.ID, p.ID, meanBytes, limit)
		}
	}
	return checkVersion(protocol.KeyProduce, p.Version)
}

func checkMember(m *plan.Member, configs *config.Settings) error {
	isClassic := strings.HasPrefix(m.Protocol, "classic") // otherwise the broker sets the session timeout
	switch limit := configs.Duration("group.max.session.timeout.ms"); {
	case isClassic && m.Session > limit:
		return fmt.Errorf("member %d has session timeout %v, above group.max.session.timeout.ms (%v)", m.ID, m.Session, limit)
	case m.Rebalance < time.Millisecond:
		return fmt.Errorf("member %d needs a rebalance timeout of at least 1ms", m.ID)
	}
	return nil
}
