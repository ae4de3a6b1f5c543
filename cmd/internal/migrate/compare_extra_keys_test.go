package migrate

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestExtraKeysAgreeWithAllKeys(t *testing.T) {
	records := rapid.Custom(func(t *rapid.T) modelRecord {
		return modelRecord{key: rapid.ByteMax(2).Draw(t, "key"), value: rapid.ByteMax(1).Draw(t, "value")}
	})
	rapid.Check(t, func(t *rapid.T) {
		for range 10 {
			source := rapid.SliceOfN(records, 1, 6).Draw(t, "source")
			target := slices.Clone(source)
			for _, r := range rapid.SliceOfN(records, 1, 3).Draw(t, "additional") {
				target = slices.Insert(target, rapid.IntRange(0, len(target)).Draw(t, "place"), r)
			}
			p := &partition{source: modelLog{records: source}.open(), target: modelLog{records: target}.open()}
			extra := &extraKeys{limit: rapid.IntRange(1, 3).Draw(t, "limit"), last: make(map[digest]extraRecord)}
			m, errMatch := p.match(p.source.from(0), p.target.from(0), extra.add)
			got, errExtra := p.keepsLatest(m, extra)
			var all keyComparison
			if err := p.compareKeys(&all, defaultMaxKeys); err != nil || errMatch != nil || errExtra != nil {
				t.Fatal(err, errMatch, errExtra)
			}
			if want := all.difference == "" && !extra.isPartial; got != want {
				t.Fatalf("source %v, target %v: got %v, want %v (%s)", source, target, got, want, all.difference)
			}
		}
	})
}
