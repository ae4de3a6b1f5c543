package cluster

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/agreement"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const verifyHelp = `Compares what the in-sync replicas of the named partitions, or of all, would serve: the records up
to the high watermark, and the outcomes of their transactions. Replicas of a compacted topic must
have the same newest value for each key, however far each is compacted. The verdicts are:

  agree          All its replicas were read, and no difference was found.
  differ         The output shows the first difference, and the commands that replace a replica.
  inconclusive   A replica is offline, out of sync or corrupt, or a request failed in every attempt.
  unreplicated   It has one replica, so there is nothing to compare.

Text output lists the partitions that differ or are inconclusive, and JSON lists all. Offsets that a
replica has evicted to the object store are compared among the other replicas, and count as skipped.
Records that all replicas have lost cannot be detected.

Log start offsets are compared too. A follower differs if it has deleted a record that the leader
has and retention must keep. One that lacks the leader's deletion for 3s is inconclusive.

The command changes nothing, and can run beside traffic. It reads one partition at a time, whose
compaction pauses meanwhile. It may read a compacted partition more than once.

It needs brokers of release 0.5 or later, ClusterAction on the cluster, and Read and DescribeConfigs
on the topics. Topics that the user may not describe are left out.

Exit codes: 0 replicas agree, 6 some differ, 1 inconclusive or nothing to compare, 2 usage error.
`

const (
	verifyPath       = "barnabas cluster verify"
	verifyRetryDelay = 2 * time.Second
)

// verifier is one run of "barnabas cluster verify".
type verifier struct {
	client.ClusterFlags
	rate    float64 // MiB per second
	retries uint

	p                        *cli.Program
	verdicts                 map[agreement.Verdict]int
	total, done              int // partitions
	bytes, compared, skipped int64
	nextRead, lastProgress   time.Time
}

func prepareVerify(p *cli.Program, flags *pflag.FlagSet) func() int {
	v := &verifier{p: p, verdicts: make(map[agreement.Verdict]int)}
	v.Register(p, flags)
	rate := flags.String("rate", "50MiB/s", "read at most this `rate` from all brokers together; a plain number is MiB/s, and 0 is no limit")
	flags.UintVar(&v.retries, "retries", 3, "retry an inconclusive partition `N` times, at least 2s apart")
	return func() int {
		wanted, err := parsePartitionArgs(flags.Args())
		err = errors.Join(err, v.setRate(*rate))
		return v.WithSession(verifyPath, err, func(s *client.Session) int {
			partitions, err := listPartitions(s, wanted)
			if err != nil {
				return p.Fail(verifyPath, err)
			}
			return v.run(s.Ctx, partitions)
		})
	}
}

func (v *verifier) setRate(text string) (err error) {
	if v.rate, err = cli.ParseFloat(text); err != nil { // it has a unit
		if v.rate, err = cli.ParseByteRate(text); err != nil {
			return cli.Usagef("--rate: %v", strings.TrimSuffix(err.Error(), " or 1000000"))
		}
		v.rate /= 1 << 20
	}
	if isValid := v.rate == 0 || v.rate >= 0.001; !isValid {
		return cli.Usagef("--rate: got %s, want 0 or at least 0.001 MiB/s", text)
	}
	return nil
}

// run verifies the partitions in rounds, so that all inconclusive ones share one delay.
func (v *verifier) run(ctx context.Context, pending []topicPartition) int {
	v.total, v.lastProgress = len(pending), time.Now()
	out := v.p.NewOutput()
	for round := uint(0); len(pending) > 0; round++ {
		if round > 0 {
			sleep(ctx, verifyRetryDelay)
		}
		pending = v.runRound(ctx, out, pending, round == v.retries)
	}
	if out.Err != nil {
		return v.p.Fail(verifyPath, out.Err)
	}
	return v.summarize()
}

// runRound returns the partitions to retry, and none after an interrupt.
func (v *verifier) runRound(ctx context.Context, out *cli.Output, pending []topicPartition, isLast bool) (retry []topicPartition) {
	cluster := agreement.NewCluster(ctx, &v.ClusterFlags, func(bytes int) { v.throttle(ctx, bytes) })
	defer cluster.Close()
	for _, x := range pending {
		r := cluster.Verify(x.topic, x.index, isLast)
		switch {
		case ctx.Err() != nil || out.Err != nil:
			return nil
		case r.Verdict == agreement.Inconclusive && !isLast:
			retry = append(retry, x)
		default:
			v.verdicts[r.Verdict]++
			v.done, v.compared, v.skipped = v.done+1, v.compared+r.Compared, v.skipped+r.Skipped
			out.Add(formatVerdict(r, v.JSON()))
			out.Flush()
		}
		v.logProgress()
	}
	return retry
}

// throttle waits until the rate allows the bytes that were just read.
func (v *verifier) throttle(ctx context.Context, bytes int) {
	const maxBurst = 100 * time.Millisecond
	v.bytes += int64(bytes)
	v.logProgress()
	if v.rate == 0 {
		return
	}
	if time.Since(v.nextRead) > maxBurst {
		v.nextRead = time.Now().Add(-maxBurst)
	}
	v.nextRead = v.nextRead.Add(time.Duration(float64(bytes) / (v.rate * (1 << 20)) * float64(time.Second)))
	sleep(ctx, time.Until(v.nextRead))
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
