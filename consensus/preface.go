package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// Each connection begins with a preface, before the first message of raft: one byte for the
// version, one byte for the length, and the id of the server for which the connection is meant. If
// a server has lost its disk, it comes back under a new id at the old address. It must not answer
// messages for its former id, because the sender would then count an empty disk as one with all
// acknowledged entries.
const prefaceVersion = 1

// maxID is the maximum length of a server's id, in bytes. The preface has one byte for the length.
const maxID = 255

// errMisdirected is the error for a connection that is meant for another server. Raft does not get
// such connections.
var errMisdirected = errors.New("the connection is meant for another server")

// dialTarget adds the server's id to its address for Dial, because raft's transport distinguishes
// connections only by address. So it never reuses a connection for another id.
func dialTarget(id raft.ServerID, at raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(id) + "@" + at
}

// splitTarget returns the arguments of dialTarget. No host:port has an "@".
func splitTarget(target raft.ServerAddress) (id, address string) {
	at := strings.LastIndexByte(string(target), '@')
	return string(target[:max(at, 0)]), string(target[at+1:])
}

// writePreface writes the id of the server for which the connection is meant.
func writePreface(ctx context.Context, conn net.Conn, id string) error {
	if id == "" || len(id) > maxID {
		return fmt.Errorf("a server id has 1 to %d bytes, not %d", maxID, len(id))
	}
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetWriteDeadline(deadline); err != nil {
			return err
		}
	}
	if _, err := conn.Write(append([]byte{prefaceVersion, byte(len(id))}, id...)); err != nil {
		return fmt.Errorf("preface: %w", err)
	}
	return conn.SetWriteDeadline(time.Time{})
}

// readPreface returns the id of the server for which the connection is meant.
func readPreface(r io.Reader) (string, error) {
	var head [2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return "", err
	}
	if head[0] != prefaceVersion {
		return "", fmt.Errorf("preface: version %d is unknown", head[0])
	}
	id := make([]byte, head[1])
	if _, err := io.ReadFull(r, id); err != nil {
		return "", err
	}
	return string(id), nil
}
