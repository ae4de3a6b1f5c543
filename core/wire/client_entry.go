package wire

import "barnabas/core/internal/clienttable"

// Entry returns the connection's entry in the table, which the first call creates. It returns nil if the
// connection has closed or the table is full. The connection counts its responses there.
func (c *Connection) Entry(table *clienttable.Table) *clienttable.Entry {
	if c.entry != nil || c.closed {
		return c.entry
	}
	c.entry = table.Open(c.RemoteAddress(), c.opened)
	if c.entry != nil {
		c.entry.Host = c.Client().Host
	}
	return c.entry
}
