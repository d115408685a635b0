//go:build !linux

package socketwait

import "net"

func withTimestamps(conn *net.TCPConn) net.Conn { return conn }
