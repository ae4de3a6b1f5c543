// Package text converts between records and text for the commands and the console. It
// does no network I/O.
//
// [Format] prints records by a format string such as "%o %k: %s\n", and [AppendJSON] prints them as
// JSON lines. [LineReader] splits input into lines, and a line into key and value. [Keys] and
// [JSONField] search records, and [EncodeField] applies a schema.
package text
