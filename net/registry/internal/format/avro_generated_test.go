package format

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/avro"
	"pgregory.net/rapid"
)

var (
	oracleCommand = flag.String("avro.oracle", "", "the absolute path of cmd/barnabas/compat/avro/oracle")
	oracleSeed    = flag.Uint64("avro.seed", 0, "selects the pairs for -avro.oracle")
)

// avroGenerator writes schemas with few names, so that references, recursion and aliases are common.
// Some of them are invalid.
type avroGenerator struct {
	genome
	isPlain    bool // no type aliases, no colliding field aliases and no invalid defaults
	namespaces []string
	defined    map[string]bool
}

func generateAvro(g genome, namespaces ...string) string {
	return avroGenerator{g, len(namespaces) == 1, namespaces, map[string]bool{}}.schema("", "", 0, false)
}

func (g avroGenerator) schema(path, space string, depth int, inUnion bool) string {
	kinds := []string{"record", "record", "record", "union", "union", "array", "map", "enum", "fixed", "logical"}
	if depth >= 3 {
		kinds = kinds[7:]
	}
	if depth > 0 {
		kinds = append(kinds, "primitive", "primitive", "primitive", "primitive", "primitive")
	}
	switch kind := g.pick(path+"kind", kinds...); {
	case kind == "union" && !inUnion:
		return "[" + strings.Join(g.each(path+"|", 3, func(p string, _ int) string { return g.schema(p, space, depth+1, true) }), ",") + "]"
	case kind == "array":
		return `{"type":"array","items":` + g.schema(path+"[]", space, depth+1, false) + `}`
	case kind == "map":
		return `{"values":` + g.schema(path+"[]", space, depth+1, false) + `,"type":"map"}`
	case kind == "logical":
		return g.pick(path+"logical", `{"type":"int","logicalType":"date"}`, `{"logicalType":"timestamp-millis","type":"long"}`,
			`{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}`, `{"type":"string"}`,
			`{"type":"bytes","logicalType":"decimal","precision":5}`, `{"type":"string","logicalType":"uuid","x":[1,{}]}`)
	case kind == "record" || kind == "enum" || kind == "fixed":
		return g.named(kind, path, space, depth)
	}
	return `"` + g.pick(path+"primitive", avroPrimitives...) + `"`
}

func (g avroGenerator) named(kind, path, outer string, depth int) string {
	name := avroName{g.pick(path+"space", g.namespaces...), g.pick(path+"name", "A", "B", "C", "D")}
	if g.defined[name.String()] {
		if name.space == "" && outer != "" && g.defined[outer+"."+name.short] {
			return `"int"` // Avro has no syntax for a shadowed name of the null namespace
		}
		return `"` + name.String() + `"`
	}
	g.defined[name.String()] = true
	text := fmt.Sprintf(`{"type":%q,"name":%q`, kind, name.short)
	if name.space != outer {
		text += fmt.Sprintf(`,"namespace":%q`, name.space)
	}
	if !g.isPlain {
		text += g.pick(path+"aliases", "", `,"doc":"a \"doc\""`, `,"aliases":["A"]`, `,"aliases":["B","x.C"]`, `,"aliases":["y.A","D"]`)
	}
	switch kind {
	case "fixed":
		return text + `,"size":` + g.pick(path+"size", "1", "2") + "}"
	case "enum":
		symbols := g.each(path+"symbols", 3, func(_ string, i int) string { return fmt.Sprintf(`,"S%d"`, i) })
		return text + `,"symbols":["S"` + strings.Join(symbols, "") + "]" + g.pick(path+"default", "", "", `,"default":"S"`) + "}"
	}
	fields := g.each(path+".", 4, func(p string, i int) string {
		typ := g.schema(p, name.space, depth+1, false)
		alias := fmt.Sprintf(`,"aliases":["f%d"]`, i+1)
		if g.isPlain {
			alias = ""
		}
		return fmt.Sprintf(`{"name":"f%d","type":%s%s%s}`, i, typ, g.fieldDefault(p, typ),
			g.pick(p+"more", "", "", "", "", "", `,"order":"descending"`, fmt.Sprintf(`,"aliases":["old%d"]`, i), alias))
	})
	return text + `,"fields":[` + strings.Join(fields, ",") + "]}"
}

// fieldDefault usually returns no default or a valid one.
func (g avroGenerator) fieldDefault(path, typ string) string {
	if !g.isPlain && g.choose(path+"wild", 25) == 0 {
		return `,"default":` + g.pick(path+"value", "null", "true", "1", "4294967296", "1.5", `"S"`, `"other"`, "[]", "[1]", "{}", `{"f0":1}`)
	}
	for _, valid := range [][2]string{
		{`"null"`, "null"},
		{`"boolean"`, "false"},
		{`"int"`, "1"},
		{`"long"`, "2"},
		{`"float"`, "0.5"},
		{`"double"`, "1.5"},
		{`"string"`, `"s"`},
		{`"bytes"`, `"b"`},
		{`{"type":"enum"`, `"S"`},
		{`{"type":"array"`, "[]"},
		{`{"values"`, "{}"},
	} {
		if strings.HasPrefix(strings.TrimPrefix(typ, "["), valid[0]) && g.choose(path+"default", 3) > 0 {
			return `,"default":` + valid[1]
		}
	}
	return ""
}

// TestAvroOracle is run by the CI part avro-oracle.
func TestAvroOracle(t *testing.T) {
	if *oracleCommand == "" {
		t.Skip("needs Java: run .ci/run avro-oracle")
	}
	var pairs [][2]string
	for i := range uint64(10_000) {
		seed := *oracleSeed<<32 + i
		a, b := generateAvro(genome{seed, 1}, "", "x", "y"), generateAvro(genome{seed, 2}, "", "x", "y")
		pairs = append(pairs, [2]string{a, b}, [2]string{b, a})
	}
	var input strings.Builder
	for _, pair := range pairs {
		fmt.Fprintf(&input, "%s\t%s\n", pair[0], pair[1])
	}
	command := exec.CommandContext(t.Context(), *oracleCommand)
	command.Stdin, command.Stderr = strings.NewReader(input.String()), os.Stderr
	output, err := command.Output()
	lines := strings.Split(strings.TrimSuffix(string(output), "\n"), "\n")
	if err != nil || len(lines) != len(pairs) {
		t.Fatalf("the oracle returned %d verdicts for %d pairs: %v", len(lines), len(pairs), err)
	}
	counts := map[string]int{}
	for i, pair := range pairs {
		want, wantText, _ := strings.Cut(lines[i], "\t")
		got, text := avroVerdict(pair[0], pair[1])
		if got != want || got != "invalid" && text != wantText {
			if counts["disagreement"]++; counts["disagreement"] <= 10 {
				t.Errorf("reader %s\nwriter %s\ngot  %s %s\nwant %s %s", pair[0], pair[1], got, text, want, wantText)
			}
		} else if pair[0] != pair[1] {
			counts[got]++
		}
	}
	t.Logf("%d pairs; of those that differ, %d compatible, %d incompatible, %d invalid; %d disagreements",
		len(pairs), counts["compatible"], counts["incompatible"], counts["invalid"], counts["disagreement"])
	if min(counts["compatible"], counts["incompatible"], counts["invalid"]) < 1000 {
		t.Error("want at least 1000 of each verdict")
	}
}

func avroVerdict(readerText, writerText string) (verdict, text string) {
	reader, err := Parse(avroSource(readerText), Options{})
	if err != nil {
		return "invalid", err.Error()
	}
	writer, err := Parse(avroSource(writerText), Options{})
	if err != nil {
		return "invalid", err.Error()
	}
	if Incompatibilities(reader, writer) != nil {
		return "incompatible", reader.Text(false)
	}
	return "compatible", reader.Text(false)
}

// avroValue returns a random value in the form that Decode writes. It fails for a type that has only
// infinite values or none.
func avroValue(r *rand.Rand, t *avroType, depth int) (value string, ok bool) {
	if depth > 8 {
		return "", false
	}
	switch t.kind {
	case "enum":
		return `"` + t.symbols[r.IntN(len(t.symbols))] + `"`, true
	case "array", "map":
		if value, ok = avroValue(r, t.element, depth+2); t.kind == "array" {
			return "[" + value + "]", true
		} else if ok {
			value = `"k":` + value
		}
		return "{" + value + "}", true
	case "union":
		for _, i := range r.Perm(len(t.branches)) {
			if value, ok = avroValue(r, t.branches[i], depth+1); ok && value != "null" {
				return fmt.Sprintf("{%q:%s}", t.branches[i].label(), value), true
			} else if ok {
				return value, true
			}
		}
		return "", false
	case "record":
		var members []string
		for _, f := range t.fields {
			if value, ok = avroValue(r, f.typ, depth+1); !ok {
				return "", false
			}
			members = append(members, fmt.Sprintf("%q:%s", f.name, value))
		}
		return "{" + strings.Join(members, ",") + "}", true
	}
	return avroScalar(r, t), true
}

// TestAvroReadersReadWriterData uses the library's schema resolution as the reader. The
// schemas have one namespace and no type aliases: with those, several branches of a union can have a
// matching name, and the library tries only the first.
func TestAvroReadersReadWriterData(t *testing.T) {
	forPairs(t, 10, func(t *rapid.T, a, b genome) bool {
		writer, errWriter := Parse(avroSource(generateAvro(a, "x")), Options{})
		reader, errReader := Parse(avroSource(generateAvro(b, "x")), Options{})
		if errWriter != nil || errReader != nil {
			return false
		}
		root := writer.parsed.(*avroSchema).root
		document, ok := avroValue(rand.New(rand.NewPCG(a.seed, 0)), root, 0)
		if !ok {
			return false
		}
		payload := mustEncode(t, writer, "", document)
		if got, err := writer.Decode(payload, DecodeOptions{}); string(got) != document {
			t.Fatalf("%s: got %s and error %v, want %s", writer.Text(false), got, err, document)
		}
		if root.kind == "bytes" || writer.Identity(false) == reader.Identity(false) || Incompatibilities(reader, writer) != nil {
			return false
		}
		w, r := librarySchema(t, writer, true), librarySchema(t, reader, true) // the library also compares logical types
		resolved, err := avro.Resolve(w, r)
		if err == nil {
			_, err = resolved.Decode(payload, new(any))
		}
		if err != nil {
			t.Fatalf("%v\nreader %s\nwriter %s", err, r, w)
		}
		return true
	})
}
