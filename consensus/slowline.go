package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

// Raft allows each message Config.IOTimeout, whatever its size, and repeats a late one forever. So on a slow line, a
// pipeline breaks, and the single calls that follow are shortened and get more time.

// bytesPerTimeout is the least that a line must carry within IOTimeout: by default 0.1 Mbit/s.
const bytesPerTimeout = 64 << 10

// transferTime returns how long the slowest line needs for some bytes.
func transferTime(bytes int64, ioTimeout time.Duration) time.Duration {
	return ioTimeout / bytesPerTimeout * time.Duration(bytes)
}

// firstEntries ends a message with the entry that reaches bytesPerTimeout.
func firstEntries(entries []*raft.Log) []*raft.Log {
	bytes := 0
	for i, entry := range entries {
		if bytes += len(entry.Data); bytes >= bytesPerTimeout {
			return entries[:i+1]
		}
	}
	return entries
}

// SetDeadline starts a single call or a snapshot, whose deadline grows with the bytes written.
func (c *outboundConn) SetDeadline(deadline time.Time) error {
	c.callDeadline = deadline
	return c.Conn.SetDeadline(deadline)
}

// SetWriteDeadline starts a message of a pipeline, whose deadlines are fixed.
func (c *outboundConn) SetWriteDeadline(deadline time.Time) error {
	c.callDeadline = time.Time{}
	return c.Conn.SetWriteDeadline(deadline)
}

func (c *outboundConn) Write(p []byte) (int, error) {
	if !c.callDeadline.IsZero() {
		if err := c.SetDeadline(c.callDeadline.Add(transferTime(int64(len(p)), c.ioTimeout))); err != nil {
			return 0, err
		}
	}
	return c.Conn.Write(p)
}
