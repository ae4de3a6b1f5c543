//go:build e2e

package e2e

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/mutant"
)

// `just power-cut` sets these flags. It needs root and a kernel with loop devices, FUSE and ext4:
//
//	go test -tags e2e ./cmd/e2e -run '^TestPowerCut$' -count=1 -v -timeout 1h -power.cuts 50 -power.seed 0
//	go test -tags mutants … -power.mutant ack-before-sync
var (
	powerCuts   = flag.Int("power.cuts", 0, "how often TestPowerCut cuts the power under load; 0 skips it")
	powerSeed   = flag.Uint64("power.seed", 1, "the random seed; 0 picks one")
	powerMutant = flag.String("power.mutant", "", "the mutant to enable; the broker must then lose data")
)

// powerDirEnv passes the working directory to the child process that runs the test in a private
// mount namespace.
const powerDirEnv = "POWER_TEST_FOLDER"

// TestPowerCut runs the broker on ext4 on an emulated disk, and cuts the disk's power at random
// moments, under load and during recovery. The page cache is lost, and so is any subset of the
// writes that the disk has not flushed. The test then remounts the file system, restarts the
// broker, and compares the logs with what was acknowledged.
//
// With a mutant it expects data loss instead, which shows that the test can detect it.
func TestPowerCut(t *testing.T) {
	if *powerCuts == 0 {
		t.Skip("-power.cuts is 0; .ci/parts/55-power-cut and just power-cut run this test")
	}
	dir := os.Getenv(powerDirEnv)
	if dir == "" {
		rerunInNamespace(t)
		return
	}
	p := newPowerHarness(t, dir)
	if *powerMutant != "" {
		p.expectLoss()
		return
	}
	p.loop.setUp()
	for range *powerCuts {
		p.loop.crashAndRestart()
		p.loop.verify(true)
		t.Logf("cut %d: %s; ready after %v; %d acknowledged so far, %d read", len(p.loop.startupTimes), p.lastCut,
			p.loop.broker.startupTime.Round(time.Millisecond), p.loop.history.ackedCount(), p.loop.history.readCount)
	}
	p.loop.finish()
	t.Logf("%s; %d flushes", p.loop.summary("power cuts"), p.flushes)
}

// rerunInNamespace runs the test in a child process with private mount and PID namespaces.
func rerunInNamespace(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Fatal("the test mounts file systems: it must be run by root")
	}
	dataDir, err := os.MkdirTemp("", "barnabas-power-")
	must(t, err)
	defer os.Remove(dataDir) // fails, as intended, if the child left a disk image for debugging
	args := []string{"-test.run=^TestPowerCut$", "-test.count=1", fmt.Sprint("-test.v=", testing.Verbose())}
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "power.cuts" || f.Name == "power.seed" || f.Name == "power.mutant" || f.Name == "test.timeout" {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	child := exec.Command(os.Args[0], args...)
	child.Env = append(os.Environ(), powerDirEnv+"="+dataDir)
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	// The child's processes die with it, and it dies with this process.
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL,
	}
	runtime.LockOSThread() // Pdeathsig fires when the starting thread exits
	defer runtime.UnlockOSThread()
	must(t, child.Run())
}

// powerHarness runs a crashLoop in which a crash is a power loss.
type powerHarness struct {
	t        *testing.T
	loop     *crashLoop
	network  network
	dir      string
	device   *device
	mounted  *mountedDevice
	afterCut *device // the device as the last power cut left it
	lastCut  string
	flushes  int
}

func newPowerHarness(t *testing.T, dataDir string) *powerHarness {
	seed := *powerSeed
	if seed == 0 {
		seed = rand.Uint64()
	}
	p := &powerHarness{t: t, dir: dataDir}
	t.Cleanup(func() { p.cleanup(seed) })
	p.loop = newCrashLoop(t, seed, filepath.Join(dataDir, "root", "data"), "fsync")
	p.loop.crash, p.loop.dialer = p.crash, kgo.Dialer(p.network.dial)
	var err error
	if p.device, err = createFileSystem(dataDir); err != nil {
		t.Fatal(err)
	}
	p.mount()
	return p
}

// mount mounts the device, with random ext4 options and random latencies.
func (p *powerHarness) mount() {
	p.t.Helper()
	random := p.loop.random
	p.device.writeLatency = time.Duration(20<<random.IntN(5)) * time.Microsecond
	p.device.flushLatency = time.Duration(100<<random.IntN(6)) * time.Microsecond
	ways := []string{"", "commit=1", "data=writeback", "nodelalloc", "data=journal"}
	way := ways[random.IntN(len(ways))]
	var err error
	if p.mounted, err = mountDevice(p.device, p.dir, way); err != nil {
		p.t.Fatalf("%s: %v", way, err)
	}
}

// crash cuts the power, and mounts what survived.
func (p *powerHarness) crash(b *broker) {
	p.t.Helper()
	if p.loop.random.IntN(3) > 0 {
		p.device.awaitWrites(1+p.loop.random.IntN(4), 20*time.Millisecond) // cut during I/O
	}
	closeAll := p.network.disconnect()
	left, summary := p.device.powerOff(p.loop.random)
	closeAll()
	p.lastCut = summary
	b.Kill()
	p.flushes += p.device.flushes
	must(p.t, p.mounted.unmount())
	p.device, p.afterCut = left, left.clone()
	p.mount()
	p.network.reconnect()
}

// cleanup unmounts the device. If the test failed, it saves the disk image of the last power cut.
func (p *powerHarness) cleanup(seed uint64) {
	if p.loop.broker != nil {
		p.loop.broker.Kill()
	}
	err := p.mounted.unmount()
	if p.t.Failed() && p.afterCut != nil {
		image := filepath.Join(p.dir, "cut.image")
		err = errors.Join(err, p.afterCut.save(image))
		p.t.Logf("-power.seed %d; the last cut: %s\nthe disk image is %s; inspect it with\n\tmount -o loop %s /mnt && ls /mnt/data", seed, p.lastCut, image, image)
	}
	if err = errors.Join(err, os.Remove(filepath.Join(p.dir, "shown")), os.Remove(filepath.Join(p.dir, "root"))); err != nil {
		p.t.Error(err)
	}
}

// expectLoss cuts the power of a broker with a mutant until data is lost.
func (p *powerHarness) expectLoss() {
	entry, found := mutant.Find(*powerMutant)
	if !found || !mutant.Available {
		p.t.Fatalf("no mutant %q in this build: build with -tags mutants", *powerMutant)
	}
	p.t.Setenv(mutantEnv, entry.Name)
	expectAlarms(p.t, ".") // the broker may notice the loss in any way
	p.loop.setUp()
	for _, w := range p.loop.writers {
		w.abandoned.Store(true) // produce errors are expected once data is lost
	}
	for cut := range *powerCuts {
		fresh := p.loop.applyLoad()
		p.loop.crash(p.loop.broker)
		fresh.abandon()
		if lost := p.findLoss(); lost != "" {
			p.t.Logf("cut %d of %d, %s: data was lost with %s: %s", cut+1, *powerCuts, p.lastCut, entry.Name, lost)
			return
		}
	}
	p.t.Errorf("no data was lost with %s in %d cuts, %d records acknowledged", entry.Name, *powerCuts, p.loop.history.ackedCount())
}

// findLoss starts the broker and describes the first loss, or returns "".
func (p *powerHarness) findLoss() string {
	p.loop.broker = launchBroker(p.t, p.loop.dataDir, p.loop.startArgs()...)
	b := p.loop.broker
	if _, err := b.AwaitReady(p.t.Context(), waitTimeout); err != nil && b.HasExited() {
		return fmt.Sprintf("the broker did not start (exit code %d): %s", b.waitExit(p.t), b.stderr())
	}
	b.waitReady(p.t)
	if problems := p.loop.history.verify(p.loop.broker, true); problems != nil {
		if report := p.loop.history.checkLinearizability(p.t); report.Clean() {
			p.t.Error("the history checker missed the loss")
		} else {
			p.t.Logf("the history checker found %s", p.loop.history.ops.Describe(&report.Findings[0]))
		}
		return problems[0]
	}
	return ""
}
