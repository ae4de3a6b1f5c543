package topic

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
)

// planner plans the steps that bring topics to a spec.
type planner struct {
	program *cli.Program
	session *client.Session
	flags   *configs.AlterFlags
	want    spec
}

// plan adds partitions last, because they cannot be removed again.
func (r planner) plan(names []string, creates bool) (plan change.Plan, err error) {
	var details kadm.TopicDetails
	if creates || r.want.partitions > 0 || r.want.replicas > 0 { // a change of configs needs no Describe
		if details, err = r.session.Admin.ListTopics(r.session.Ctx, names...); err != nil {
			return plan, err
		}
	}
	var existing, growing []string
	for _, name := range names {
		d := details[name]
		isMissing := errors.Is(d.Err, kerr.UnknownTopicOrPartition)
		if isMissing && creates {
			plan.Steps = append(plan.Steps, r.creation(name))
			continue
		}
		// The broker may not have heard of a new topic yet, so the controller decides whether it
		// exists, unless its replicas must be compared.
		if d.Err != nil && (!isMissing || r.want.replicas > 0) {
			plan.Problems = append(plan.Problems, client.TopicError(name, d.Err, ""))
			continue
		}
		existing = append(existing, name)
		if err := r.want.checkReplicas(r.session, d); err != nil {
			plan.Problems = append(plan.Problems, fmt.Errorf("%w; change that with barnabas cluster reassign", err))
		}
		if has := int32(len(d.Partitions)); has < r.want.partitions {
			growing = append(growing, name)
		} else if err := r.want.checkPartitions(d); err != nil {
			plan.Problems = append(plan.Problems, fmt.Errorf("%w; partitions cannot be removed", err))
		}
	}
	r.flags.AddTo(&plan, r.program, r.session, r.want.alteration(existing...))
	for _, name := range growing {
		plan.Steps = append(plan.Steps, r.growth(name, len(details[name].Partitions)))
	}
	if len(growing) > 0 {
		plan.Confirmations = slices.Insert(plan.Confirmations, 0, func() error {
			return confirmStreamsShutdown(r.program, r.session, growing, r.want.partitions, r.flags.Yes)
		})
	}
	return plan, nil
}

func (r planner) creation(name string) change.Step {
	topic, values := change.Named("topic", name), make(map[string]*string)
	differences := []change.Difference{change.Of(change.Create, topic)}
	if r.want.partitions > 0 {
		differences = append(differences, change.OfSetting(topic, "partitions", nil, new(fmt.Sprint(r.want.partitions))))
	}
	if r.want.replicas > 0 {
		differences = append(differences, change.OfSetting(topic, "replication", nil, new(fmt.Sprint(r.want.replicas))))
	}
	for _, c := range r.want.configs {
		if c.Op == kadm.SetConfig {
			values[c.Name] = c.Value
		}
	}
	send := func(validatesOnly bool) error {
		create := r.session.Admin.CreateTopics
		if validatesOnly {
			create = r.session.Admin.ValidateCreateTopics
		}
		rows, err := create(r.session.Ctx, cmp.Or(r.want.partitions, -1), cmp.Or(r.want.replicas, -1), values, name)
		row, found := rows[name]
		switch {
		case err != nil || !found:
			return requestError(topic, err)
		case errors.Is(row.Err, kerr.TopicAlreadyExists):
			return fmt.Errorf("%s has just been created or is being deleted; repeat the command", topic)
		case row.Err != nil:
			return client.TopicError(name, row.Err, row.ErrMessage)
		case row.ErrMessage != "" && validatesOnly == r.flags.IsDryRun:
			r.program.Logf("%s: %s", topic, row.ErrMessage)
		}
		return nil
	}
	return change.Step{
		Differences: append(differences, r.want.alteration().Compare(name, nil, true)...),
		Validate:    func() error { return send(true) },
		Apply:       func() error { return send(false) },
	}
}

// growth returns the step that adds partitions. current is 0 if it is unknown.
func (r planner) growth(name string, current int) change.Step {
	topic, from := change.Named("topic", name), change.Unknown
	if current > 0 {
		from = fmt.Sprint(current)
	}
	send := func(validatesOnly bool) error {
		update := r.session.Admin.UpdatePartitions
		if validatesOnly {
			update = r.session.Admin.ValidateUpdatePartitions
		}
		rows, err := update(r.session.Ctx, int(r.want.partitions), name)
		row, found := rows[name]
		switch {
		case err != nil:
			return requestError(topic, client.ExplainUnsupported(err, "CreatePartitions"))
		case !found:
			return requestError(topic, nil)
		case row.Err != nil:
			return client.TopicError(name, row.Err, row.ErrMessage)
		}
		return nil
	}
	return change.Step{
		Differences: []change.Difference{change.OfSetting(topic, "partitions", &from, new(fmt.Sprint(r.want.partitions)))},
		Validate:    func() error { return send(true) },
		Apply:       func() error { return send(false) },
	}
}

// requestError is the error of a request without a result for the topic. err may be nil.
func requestError(topic change.Resource, err error) error {
	return fmt.Errorf("%s: %w", topic, change.RequestError(cmp.Or(err, errors.New("missing from the broker's response"))))
}
