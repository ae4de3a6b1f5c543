package architecture

// module is the module's import path.
const module = "barnabas"

// variants are the build tag sets under which the rules are checked. A file of core that no variant
// compiles fails the test, since no rule would have checked it.
var variants = []string{"", "mutants,e2e"}

// layers assigns each package of core to a layer. A package may import only lower layers, not its
// own. The key "" is package core itself.
var layers = map[string]int{
	"": 7,

	"api": 6, "restore": 6,

	"controller": 5, "group": 5, "txn": 5, "share": 5,

	"coordinator": 4, "quorum": 4, "tier": 4,

	"replica": 3, "internal/adminchange": 3,

	"storage": 2, "raft": 2, "metadata": 2, "wire": 2,

	"env": 1, "config": 1, "security": 1, "quota": 1, "internal/recordstream": 1, "internal/logmatch": 1, "internal/leaderrecovery": 1,
	"internal/health":      1,
	"internal/clientstate": 1, "internal/clienttable": 1, "internal/fence": 1, "internal/retention": 1, "internal/backlog": 1, "internal/adaptive": 1,
	"internal/ioclass": 1, "internal/errorcodes": 1, "internal/history": 1, "internal/txnfence": 1, "internal/firstbatch": 1,

	"assert": 0, "ordered": 0, "task": 0, "record": 0, "protocol": 0, "compress": 0, "metric": 0, "mutant": 0,
	"event": 0, "simhook": 0, "internal/strict": 0, "internal/damage": 0,
}

// inner lists the packages nested in a package of core. They may import only layers below their
// parent's, and only the parent may import them (apart from tests and fuzz targets).
var inner = map[string]string{
	"storage/internal/journal": "the journal has one user, the log directory, and its own exhaustive crash tests",
	"storage/internal/segment": "Kafka's files have one user, the log directory, and are checked against Kafka's own programs",

	"storage/internal/epochs":    "a log's leader epochs depend on nothing else in the log",
	"storage/internal/iosched":   "the I/O scheduler knows the device, and nothing about logs",
	"storage/internal/locate":    "reads, repairs, imports and rebuilds place batches by one table",
	"storage/internal/placement": "the placement checksums depend only on headers, and do no I/O",
	"storage/internal/offsets":   "only its transitions may change a log's offsets",
	"storage/internal/lastblock": "only its transitions may change the copies of a log's last block",
	"storage/internal/removal":   "nothing else may remove or truncate a file",
	"storage/internal/corrupt":   "a log's corrupt ranges depend on nothing else in the log",
	"storage/internal/producers": "a log's producer and transaction state depends on nothing else in the log",
}

// sameLayer lists the allowed imports within one layer, or between inner packages of one parent,
// each with its reason. testdata/exceptions.txt pins their number.
var sameLayer = map[[2]string]string{
	{"record", "assert"}:   "every package may assert",
	{"task", "assert"}:     "every package may assert",
	{"protocol", "assert"}: "every package may assert",
	{"compress", "assert"}: "every package may assert",
	{"assert", "mutant"}:   "assertions with values are off while a mutant is enabled",

	{"assert", "internal/strict"}: "the test of the assertions turns them on for mutants",
	{"internal/retention", "env"}: "it names the type of wall-clock times",

	{"storage/internal/journal", "storage/internal/iosched"}:   "the journal paces the zero-filling of its segments",
	{"storage/internal/journal", "storage/internal/removal"}:   "the journal removes its unused files",
	{"storage/internal/locate", "storage/internal/placement"}:  "the checksums are the strongest evidence",
	{"storage/internal/producers", "storage/internal/segment"}: "producer state uses the entries of Kafka's snapshots and transaction indexes",
}

// outside lists the packages under core that are not part of the broker, and so are exempt from
// core's rules.
var outside = map[string]string{
	"architecture":          "holds only this test",
	"env/envtest":           "the conformance suite for implementations of core/env; only tests import it",
	"protocol/generate":     "a program that writes source code",
	"record/recordtest":     "the tests' reference for compaction",
	"storage/inspect":       "it decodes files for offline tools",
	"protocol/protocoltest": "request builders for tests and simulated clients",
}

// suite is the conformance suite, which only the tests of suiteUsers may import.
const suite = "env/envtest"

var suiteUsers = []string{"sim", "net", "disk", "core/env"}

// top lists the module's top-level directories and the module packages that each may import. An
// entry ending in /... covers a subtree. A directory may always import itself, except core, which
// is subject to the layers. A row for a single package overrides that of its directory.
var top = map[string][]string{
	"core":            {"core/..."},
	"net":             adapterImports,
	"disk":            adapterImports,
	"sim":             {"core/...", "linearizability/...", "fuzz/...", "net/fault"},
	"linearizability": {},
	"fuzz":            {"core/...", "sim/...", "linearizability/...", "net/...", "disk/..."},
	"cmd":             {"core/...", "net/...", "disk/...", "sim/...", "linearizability/...", "fuzz/..."},

	// A complete broker on the real OS. The command runs it, and so do users' Go tests, which
	// cannot import a command.
	"net/server":     {"core/...", "disk/..."},
	"net/brokertest": {"core/..."},
	"net/fault":      {"core/..."}, // the fault injection rules

	// The schema registry evaluates the cluster's ACLs itself, and is tested on a simulated cluster.
	"net/registry/internal/access":  {"core/config", "core/security"},
	"net/registry/internal/simtest": {"sim/clustertest"},

	// The object store that a broker's config selects, and a fake S3 server on a directory store.
	"net/objectstore":        {"core/config", "core/env", "core/task", "disk"},
	"net/objectstore/s3test": {"core/env", "disk"},

	// The property tests of the schema formats have a fixed seed.
	"net/registry/internal/format": {"fuzz/seeded"},

	// Campaigns and coverage reports read and check their files with textfile.
	"sim/campaign": {"core/...", "linearizability/...", "fuzz/...", "net/fault", "net/textfile"},
	"sim/reach":    {"net/textfile"},

	// A simulated cluster for users' Go tests. One of its tests also runs against a real broker.
	"sim/clustertest": {"core/...", "net/fault", "net/brokertest"},
}

// adapterImports is what the OS adapters may import from the broker: the interfaces that they
// implement and the event loop that they feed.
var adapterImports = []string{"core/env", "core/task", "core/assert", "core/mutant", "core/metric", "core/event"}

// restrictedTests lists the directories whose tests obey the same import rules (plus suite, for
// suiteUsers). Other tests may import anything but cmd.
var restrictedTests = []string{"net", "disk", "sim", "linearizability"}

// stdlib lists the standard packages that core may import: anywhere (nil), or only in the named
// packages.
var stdlib = map[string][]string{
	"bufio":           nil,
	"bytes":           nil,
	"cmp":             nil,
	"encoding/base64": nil,
	"encoding/binary": nil,
	"encoding/hex":    nil,
	"errors":          nil,
	"fmt":             nil,
	"hash/crc32":      nil,
	"io":              nil,
	"maps":            nil, // its iterators only inside slices.Sorted
	"math":            nil,
	"math/bits":       nil,
	"slices":          nil,
	"sort":            nil,
	"strconv":         nil,
	"strings":         nil,
	"time":            nil, // restricted further below
	"unicode/utf8":    nil,

	"unicode/utf16": {"config"}, // the escapes of properties files

	"net/netip": {"security"}, // parses and compares addresses; does no I/O

	"sync/atomic": {"wire"}, // the cluster's size, which the threads that decode requests read

	"iter":          {"task"}, // coroutines, which implement tasks
	"runtime/debug": {"task"}, // the stack of a panic in a task

	// client patterns and some configs use RE2 syntax, as this package does
	"regexp":        {"group", "txn", "security"},
	"regexp/syntax": {"config"}, // validates configs that are regular expressions

	"crypto/hmac":   {"security"},
	"crypto/pbkdf2": {"security"},
	"crypto/sha256": {"security"},
	"crypto/sha512": {"security"},
	"crypto/subtle": {"security"},
	"hash":          {"security"}, // the interface that hmac and pbkdf2 take

	"compress/flate": {"compress"},
	"compress/gzip":  {"compress"},
	"compress/zlib":  {"compress"},
}

// thirdParty lists the packages of core that may import other modules.
var thirdParty = []string{"compress"}

// importHints gives the alternative to each commonly attempted import. A path also covers the
// packages below it.
var importHints = map[string]string{
	"sync":        "core runs on one loop and needs no locks",
	"context":     "a task is stopped by its loop",
	"os":          "take files and configs from core/env",
	"net":         "take connections from core/env",
	"syscall":     "core makes no system calls",
	"math/rand":   "take randomness from core/env, keyed",
	"crypto/rand": "take randomness from core/env, keyed",
	"hash/maphash": "its seed differs from run to run; use hash/crc32 or " +
		"write the hash out",
	"iter":    "only core/task creates coroutines; write the function type out",
	"reflect": "it walks maps in random order and hides what code does",
	"unsafe":  "memory tricks belong outside core",
	"runtime": "only core/task needs the runtime, for a panic's stack",
	"log":     "return the error, or count it in core/metric",
	"testing": "test helpers belong in _test.go files",
}

// restrictedNames restricts which names of a package core may use: only those in allow if it is set, and
// otherwise all but those in deny.
var restrictedNames = map[string]struct {
	allow, deny []string
	hint        string
}{
	"time": {
		allow: []string{
			"Duration", "Nanosecond", "Microsecond", "Millisecond", "Second", "Minute", "Hour",
		},
		hint: "only time.Duration and its constants; ask the Clock of core/env for time, the loop for timers",
	},
	"runtime/debug": {allow: []string{"Stack"}, hint: "only the stack of a panic"},
	"fmt": {
		deny: []string{"Print", "Printf", "Println", "Scan", "Scanf", "Scanln"},
		hint: "core has no terminal; return the text",
	},
	"io": {deny: []string{"Pipe"}, hint: "it blocks the loop"},
}

// waiverKinds are the rules that a comment can waive.
var waiverKinds = []string{"float", "task", "unordered", "variable"}

// taskPackage is the package that implements tasks. It may call recover, and pass tasks to closures
// and deferred calls.
const taskPackage = "task"

// buildTags are the only build constraints allowed in core, so that its behavior depends on no
// platform and no other tag.
var buildTags = []string{"mutants", "!mutants"}

// platformSuffixes are the file name suffixes that imply a build constraint.
var platformSuffixes = []string{
	"linux", "darwin", "windows", "freebsd", "netbsd", "openbsd", "unix", "js", "wasip1", "android", "ios", "solaris",
	"plan9", "aix", "dragonfly", "illumos",
	"amd64", "arm64", "386", "arm", "riscv64", "wasm", "loong64", "ppc64", "ppc64le", "s390x", "mips", "mipsle",
	"mips64", "mips64le",
}

// untestedLimits is the number of limits in testdata/limits.txt that predate the rule and have
// neither a knob nor a test. It may only decrease.
const untestedLimits = 41

// linesMax is the maximum length of a handwritten file.
const linesMax = 800

// vaguePackageNames are package names that say nothing about the contents.
var vaguePackageNames = []string{
	"util", "utils", "common", "misc", "helper", "helpers", "types", "shared", "base", "lib",
}
