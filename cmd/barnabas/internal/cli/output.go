package cli

import "bufio"

// Output is stdout for commands that print much: it is written in large pieces. The first error stays.
type Output struct {
	w   *bufio.Writer
	Err error
}

// NewOutput returns a buffered writer for stdout.
func (p *Program) NewOutput() *Output { return &Output{w: bufio.NewWriterSize(p.Stdout, 1<<16)} }

func (o *Output) Add(text string) { o.recordError(o.w.WriteString(text)) }

// Write is add for who writes to an io.Writer. It does not fail.
func (o *Output) Write(text []byte) (int, error) {
	o.AddBytes(text)
	return len(text), nil
}

func (o *Output) AddBytes(text []byte) { o.recordError(o.w.Write(text)) }

func (o *Output) Flush() { o.recordError(0, o.w.Flush()) }

func (o *Output) recordError(_ int, err error) {
	if o.Err == nil {
		o.Err = err
	}
}
