package cli

import "bufio"

// Output is buffered stdout for commands that print a lot. Err holds the first write error.
type Output struct {
	w   *bufio.Writer
	Err error
}

// NewOutput returns a buffered writer for stdout.
func (p *Program) NewOutput() *Output { return &Output{w: bufio.NewWriterSize(p.Stdout, 1<<16)} }

// Add writes a string.
func (o *Output) Add(text string) { o.recordError(o.w.WriteString(text)) }

// Write implements io.Writer. It never returns an error; check Err instead.
func (o *Output) Write(text []byte) (int, error) {
	o.AddBytes(text)
	return len(text), nil
}

// AddBytes writes a byte slice.
func (o *Output) AddBytes(text []byte) { o.recordError(o.w.Write(text)) }

// Flush writes the buffered data to stdout.
func (o *Output) Flush() { o.recordError(0, o.w.Flush()) }

func (o *Output) recordError(_ int, err error) {
	if o.Err == nil {
		o.Err = err
	}
}
