package main

import "bufio"

// output is stdout for commands that print much: it is written in large pieces. The first error stays.
type output struct {
	w   *bufio.Writer
	err error
}

// newOutput returns a buffered writer for stdout.
func (p *program) newOutput() *output { return &output{w: bufio.NewWriterSize(p.stdout, 1<<16)} }

func (o *output) add(text string) { o.note(o.w.WriteString(text)) }

// Write is add for who writes to an io.Writer. It does not fail.
func (o *output) Write(text []byte) (int, error) {
	o.addBytes(text)
	return len(text), nil
}

func (o *output) addBytes(text []byte) { o.note(o.w.Write(text)) }

func (o *output) flush() { o.note(0, o.w.Flush()) }

func (o *output) note(_ int, err error) {
	if o.err == nil {
		o.err = err
	}
}
