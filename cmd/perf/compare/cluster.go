//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// javaOptions are those of Kafka's kafka-run-class.sh. The last one keeps idle compiler threads, and
// with them the record of their CPU time.
var javaOptions = strings.Fields(`-server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35
	-XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15 -Djava.awt.headless=true -Dlog4j2.level=WARN
	-XX:-UseDynamicNumberOfCompilerThreads`)

// commonConfig is given to both systems. Clients choose between two listeners; replication is
// always in plaintext. The short delays free the space of a deleted topic before the next load.
const commonConfig = `process.roles=broker,controller
node.id=%[1]d
log.dirs=%[3]s
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT,PEER:PLAINTEXT
controller.listener.names=CONTROLLER
controller.quorum.voters=%[4]s
ssl.keystore.type=PEM
ssl.keystore.location=%[2]s/keystore.pem
group.initial.rebalance.delay.ms=0
offsets.topic.num.partitions=2
offsets.topic.replication.factor=%[5]d
transaction.state.log.num.partitions=2
transaction.state.log.replication.factor=%[5]d
transaction.state.log.min.isr=%[6]d
min.insync.replicas=%[6]d
log.segment.delete.delay.ms=100
log.initial.task.delay.ms=100
log.retention.check.interval.ms=10000
`

// diskConfig has the listeners of a broker on the machine's disk.
const diskConfig = `listeners=PLAINTEXT://%s,SSL://%s,CONTROLLER://%s
inter.broker.listener.name=PLAINTEXT
`

// volumeConfig has a listener for replication in place of TLS, so that only the brokers connect
// through links. Compaction starts as soon as a load enables it.
const volumeConfig = `listeners=PLAINTEXT://%[1]s,PEER://%[2]s,CONTROLLER://%[3]s
advertised.listeners=PLAINTEXT://%[1]s,PEER://%[4]s,CONTROLLER://%[5]s
inter.broker.listener.name=PEER
log.cleaner.backoff.ms=200
`

// kafkaConfig keeps brokers from being fenced while the JIT compilers saturate the machine.
const kafkaConfig = `broker.session.timeout.ms=60000
controller.quorum.fetch.timeout.ms=20000
`

// setupTimeout bounds the start of a cluster.
const setupTimeout = 3 * time.Minute

// cluster is one or three broker processes of one system.
type cluster struct {
	*options
	system                   system
	root                     string
	dataDirs                 []string
	brokers                  int
	ctx                      context.Context // ends when a broker exits or logs an alarming line
	cancel                   context.CancelCauseFunc
	processes                processes
	plainAddress, tlsAddress string
	metricsAddresses         []string // Barnabas only
	tls                      *tls.Config
	admin                    *kadm.Client
	adminClient              *kgo.Client // the client of admin
	topics                   int         // number of topic names used
	isPrimed                 bool
	waiting                  *cluster // the idle Kafka beside this cluster, if any
}

// startCluster returns a cluster that must be killed, also with an error.
func startCluster(ctx context.Context, o *options, s system, brokers int) (*cluster, error) {
	c := &cluster{options: o, system: s, brokers: brokers, root: filepath.Join(o.dir, s.mode)}
	c.ctx, c.cancel = context.WithCancelCause(ctx)
	addresses, err := harness.Addresses(4 * brokers)
	if err = errors.Join(err, os.Mkdir(c.root, 0o755), c.writeKeystore()); err != nil {
		return c, err
	}
	c.plainAddress, c.tlsAddress = addresses[0], addresses[1]
	if s.mode != kafka {
		c.metricsAddresses = addresses[3*brokers:]
	}
	configs, err := c.configure(addresses)
	if err != nil {
		return c, err
	}
	for i, config := range configs {
		if err := c.startBroker(i+1, config); err != nil {
			return c, err
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.plainAddress), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		return c, err
	}
	c.admin, c.adminClient = kadm.NewClient(client), client
	c.admin.SetTimeoutMillis(int32(setupTimeout.Milliseconds()))
	ctx, cancel := context.WithTimeout(c.ctx, setupTimeout)
	defer cancel()
	err = poll(ctx, 100*time.Millisecond, func() bool {
		m, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client) // c.admin caches the list of brokers
		return err == nil && len(m.Brokers) == brokers
	})
	if err != nil {
		return c, fmt.Errorf("start: %w", err)
	}
	return c, nil
}

// configure chooses the data directories, starts the links, and returns each broker's config.
func (c *cluster) configure(addresses []string) (configs []string, err error) {
	var voters []string
	for i := range c.brokers {
		own := addresses[3*i:]
		peer, errPeer := c.peerAddress(own[1])
		controller, errController := c.peerAddress(own[2])
		if err := errors.Join(errPeer, errController); err != nil {
			return nil, err
		}
		dir, config := filepath.Join(c.root, fmt.Sprint("data-", i+1)), fmt.Sprintf(diskConfig, own[0], own[1], own[2])
		if len(c.volumes) > 0 {
			dir = filepath.Join(c.volumes[i].Dir, c.system.mode)
			config = fmt.Sprintf(volumeConfig, own[0], own[1], own[2], peer, controller)
		}
		c.dataDirs, configs = append(c.dataDirs, dir), append(configs, config)
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, controller))
	}
	for i, dir := range c.dataDirs {
		configs[i] += fmt.Sprintf(commonConfig, i+1, c.root, dir, strings.Join(voters, ","), c.brokers, min(c.brokers, 2))
	}
	return configs, nil
}

func (c *cluster) startBroker(id int, config string) error {
	file := filepath.Join(c.root, fmt.Sprintf("%d.properties", id))
	var extra string
	var args []string
	if c.system.mode == kafka {
		extra, args = kafkaConfig, slices.Concat([]string{"java", "-Xms1G", "-Xmx1G"}, javaOptions, []string{"kafka.Kafka", file})
	} else {
		extra = "durability=" + c.system.mode + "\n"
		args = []string{c.system.binary, "start", "--config", file, "--metrics-listen", c.metricsAddresses[id-1]}
	}
	if err := os.WriteFile(file, []byte(config+extra), 0o644); err != nil {
		return err
	}
	if c.system.mode == kafka {
		ctx, cancel := context.WithTimeout(c.ctx, setupTimeout)
		defer cancel()
		_, err := output(ctx, "java", "-XX:TieredStopAtLevel=1", "kafka.tools.StorageTool", "format", "--config", file, "--cluster-id", "Y29tcGFyZS1jbHVzdGVyMQ")
		if err != nil {
			return err
		}
	}
	options := harness.Options{Name: fmt.Sprint("broker ", id), LogFile: file + ".log"}
	options.Fail = func(err error) { c.cancel(fmt.Errorf("%w: %s", err, tail([]byte(options.LogTail())))) }
	options.Expects = func(string) bool { return c.system.mode == kafka } // the alarms are for Barnabas's log
	process, err := harness.Start(exec.Command(args[0], args[1:]...), options)
	if err == nil {
		c.processes = append(c.processes, process)
	}
	return err
}

// kill ends the brokers with SIGKILL: a clean shutdown would only flush data that is then deleted.
func (c *cluster) kill() {
	if c == nil {
		return
	}
	c.cancel(nil)
	for _, p := range c.processes {
		p.Kill()
	}
	if c.admin != nil {
		c.admin.Close()
	}
	for _, dir := range append(c.dataDirs, c.root) {
		if err := os.RemoveAll(dir); err != nil {
			log.Print(err)
		}
	}
	c.syncDevices()
}

// writeKeystore creates a self-signed certificate for the brokers, and sets c.tls to trust it.
func (c *cluster) writeKeystore() error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "localhost"}, IPAddresses: []net.IP{{127, 0, 0, 1}},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
	}
	certificate, errCertificate := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, errKey := x509.MarshalPKCS8PrivateKey(key)
	text := slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
	c.tls = &tls.Config{RootCAs: x509.NewCertPool()}
	c.tls.RootCAs.AppendCertsFromPEM(text)
	return errors.Join(errCertificate, errKey, os.WriteFile(filepath.Join(c.root, "keystore.pem"), text, 0o600))
}

// output runs a command and returns its standard output. It is killed when ctx or this program ends.
func output(ctx context.Context, args ...string) (string, error) {
	command := exec.CommandContext(ctx, args[0], args[1:]...)
	command.SysProcAttr, command.WaitDelay = harness.ChildAttributes(), time.Second
	out, err := command.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s", args[0], err, tail(append(out, exit.Stderr...)))
	}
	return string(out), err
}

func tail(text []byte) []byte { return text[max(0, len(text)-600):] }

// poll waits until done returns true or ctx ends.
func poll(ctx context.Context, interval time.Duration, done func() bool) error {
	for !done() {
		if err := harness.Sleep(ctx, interval); err != nil {
			return err
		}
	}
	return nil
}
