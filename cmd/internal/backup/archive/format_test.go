package archive

import (
	"flag"
	"fmt"
	"testing"
)

var sampleDir = flag.String("sample", "", "write a sample of the current format to this `directory`")

// The sample has an index object, unlike those of package backup. It must never be rewritten.
func TestIndexOfFormat2IsRead(t *testing.T) {
	var want []string
	for i := range 20 {
		want = append(want, fmt.Sprint("chunk ", i))
	}
	open := func(dir string) *Archive {
		a, err := (&Location{Path: dir}).Open(nil)
		must(t, err)
		t.Cleanup(a.Store.Close)
		return a
	}
	if *sampleDir != "" {
		w, _, err := open(*sampleDir).Begin("cluster", false)
		must(t, err)
		l := Log{LogID: testLogID(0)}
		for _, chunk := range want {
			must(t, w.Append(&l, l.End+1, []byte(chunk)))
		}
		must(t, commitLogs(w, []Log{l}))
	}
	a := open("../testdata/format-2-index")
	e, err := a.Find(Latest)
	must(t, err)
	if got, err := readContents(a, e); err != nil || !got.equals(contents{testLogID(0): want}) {
		t.Errorf("chunks: got %q and %v, want %q", got, err, want)
	}
}
