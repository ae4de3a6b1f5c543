// Package text converts between records and text for "barnabas consume" and "barnabas produce". It
// does no network I/O.
//
// [Format] prints records by a format string such as "%o %k: %s\n", and [AppendJSON] prints them as
// JSON lines. [LineReader] splits input into lines, and a line into key and value.
package text
