//go:build !linux

package socketwait

import (
	"context"
	"net"
)

func withTimestamps(conn *net.TCPConn) net.Conn { return conn }

// IsClosedByPeer returns false, because only Linux reports a close that is behind unread data.
func IsClosedByPeer(context.Context) bool { return false }
