package serving

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/tidwall/redcon"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/socketwait"
	"github.com/risknet/risknet/risk"
)

// respConn is a Redis client's connection. For pipelined commands, it looks up all values in one
// batch and writes all answers at once. It is used by a single goroutine.
type respConn struct {
	net.Conn
	ctx              context.Context   // lets a check see whether the client has left
	caller           identity.Identity // see Redis.callerOf
	data             []byte            // input buffer
	unansweredOffset int               // offset of the first unanswered byte in data
	out              []byte            // output buffer
	minCommandSize   int               // minimum size of the next command, if it is incomplete
	args             [][]byte
	lookups          []memberLookup
	closing          bool
	isRefused        bool      // a command was malformed or too long
	deadline         time.Time // an idle connection is closed at this time

	resp3        bool
	transaction  *transaction // nil outside a transaction
	answerCounts [redisAnswerKinds]uint32
}

func newRespConn(conn net.Conn) *respConn {
	return &respConn{Conn: conn, ctx: socketwait.NewContext(context.Background(), conn)}
}

const (
	respBufferBytes = 16 << 10 // initial size of the input buffer
	// The output buffer is flushed when it exceeds flushBytes.
	flushBytes = 64 << 10
	// maxLineBytes is the maximum size of an inline command. It is low because the redcon library
	// parses such a line in quadratic time.
	maxLineBytes = 4 << 10
	// maxLengthDigits is the maximum number of digits in the length of an array or a string.
	maxLengthDigits = 10
	// minBulkBytes is the size of the shortest argument, the empty string.
	minBulkBytes = len("$0\r\n\r\n")
)

// Serve accepts connections until ctx is done. It then closes all connections and waits for their
// goroutines.
func (r *Redis) Serve(ctx context.Context, listener net.Listener) error {
	var connections sync.WaitGroup
	defer connections.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	for {
		conn, err := listener.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				_ = conn.Close()
			}
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		case err != nil: // such as too many open files; try again
			select {
			case <-ctx.Done():
			case <-time.After(10 * time.Millisecond):
			}
			continue
		}
		connections.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			c := newRespConn(conn)
			_ = c.serve(r) // usually just a disconnect
			if c.isRefused {
				c.discardInput()
			}
		})
	}
}

// serve answers commands until the client disconnects.
func (c *respConn) serve(r *Redis) error {
	for !c.closing {
		err := c.fill()
		if err != nil && !errors.Is(err, errLongCommand) {
			return err
		}
		started := time.Now()
		if err == nil {
			err = c.answer(r)
		}
		if err != nil {
			c.isRefused = true
			c.appendError(classBadCommand + singleLine(err)) // the command may be an overlong lookup
		}
		r.checks.metrics.countRedisAnswers(&c.answerCounts, time.Since(started))
		if err := errors.Join(c.flush(), err); err != nil {
			return err
		}
	}
	return nil
}

// discardInput lets the client finish sending a refused command, so that it goes on to read the
// error. If its write failed instead, phpredis would return false, as it does for "not a member".
func (c *respConn) discardInput() {
	const (
		maxBytes = 16 << 20 // twice the largest request that PHP accepts by default
		maxWait  = 2 * time.Second
	)
	if err := c.SetDeadline(time.Now().Add(maxWait)); err != nil {
		return
	}
	if conn, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		_ = conn.CloseWrite() // the connection is closed in any case
	}
	_, _ = io.CopyN(io.Discard, c.Conn, maxBytes)
}

var errLongCommand = fmt.Errorf("the command has more than %d bytes", maxRedisCommandBytes)

// fill reads more data from the connection. It limits the size of a command, because the protocol
// itself would allow half a gigabyte.
func (c *respConn) fill() error {
	rest := c.data[c.unansweredOffset:]
	switch {
	case len(rest) >= maxRedisCommandBytes:
		return errLongCommand
	case cap(c.data) == 0 || len(rest) == 0 && cap(c.data) > 4*respBufferBytes:
		c.data = append(make([]byte, 0, respBufferBytes), rest...)
	case len(rest) == cap(c.data):
		c.data = append(make([]byte, 0, 2*cap(c.data)), rest...)
	default:
		c.data = append(c.data[:0], rest...)
	}
	c.unansweredOffset = 0
	if now := time.Now(); c.deadline.Sub(now) < redisIdleTimeout-redisIdleTimeout/16 {
		c.deadline = now.Add(redisIdleTimeout)
		if err := c.SetDeadline(c.deadline); err != nil {
			return err
		}
	}
	n, err := c.Read(c.data[len(c.data):cap(c.data)])
	c.data = c.data[:len(c.data)+n]
	if n > 0 {
		return nil // the next Read returns the error again
	}
	return err
}

// answer answers all complete commands in c.data. It uses c.minCommandSize to avoid re-parsing an
// incomplete command after every read.
func (c *respConn) answer(r *Redis) error {
	if len(c.data)-c.unansweredOffset < c.minCommandSize {
		return nil
	}
	c.minCommandSize = 0
	for !c.closing {
		kind, value, size := r.readFastSISMEMBER(c.data[c.unansweredOffset:])
		if size > 0 && c.transaction == nil {
			c.unansweredOffset += size
			if c.lookups = append(c.lookups, memberLookup{kind: kind, value: value}); len(c.lookups) == maxMemberLookups {
				r.answerPendingLookups(c)
			}
			continue
		}
		args, size, err := readCommand(c.data[c.unansweredOffset:], c.args[:0])
		r.answerPendingLookups(c)
		if err != nil {
			return err
		}
		if size > len(c.data)-c.unansweredOffset {
			c.minCommandSize = size
			return nil
		}
		c.args, c.unansweredOffset = args, c.unansweredOffset+size
		if len(args) > 0 {
			r.answer(c, args)
		}
		if cap(c.args) > 2*maxRedisBatchSize {
			c.args = nil
		}
		if len(c.out) > flushBytes {
			if err := c.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *respConn) flush() error {
	if len(c.out) == 0 {
		return nil
	}
	_, err := c.Write(c.out)
	c.out = c.out[:0]
	if cap(c.out) > 2*flushBytes {
		c.out = nil
	}
	return err
}

func (c *respConn) appendError(text string) {
	c.answerCounts[redisError]++
	c.out = redcon.AppendError(c.out, rpcerror.Redact(text))
}

func (c *respConn) appendString(text string) { c.out = redcon.AppendString(c.out, text) }
func (c *respConn) appendBulk(data []byte)   { c.out = redcon.AppendBulk(c.out, data) }
func (c *respConn) appendArray(count int)    { c.out = redcon.AppendArray(c.out, count) }

// appendMember appends 1 if a value is listed, and 0 if not.
func (c *respConn) appendMember(listed bool) {
	if listed {
		c.answerCounts[redisListed]++
		c.out = append(c.out, ":1\r\n"...)
	} else {
		c.answerCounts[redisNotListed]++
		c.out = append(c.out, ":0\r\n"...)
	}
}

// These errors use the texts of Redis, because its users recognize them.
//
//nolint:staticcheck // the texts begin with a capital letter
var (
	errArrayLength = errors.New("Protocol error: invalid multibulk length")
	errBulkLength  = errors.New("Protocol error: invalid bulk length")
	errNoBulk      = errors.New("Protocol error: expected '$'")
	errLongLine    = fmt.Errorf("Protocol error: a line of more than %d bytes", maxLineBytes)
)

// readCommand returns the arguments and the size of the first command in data. The arguments alias
// data. If the command is incomplete, it returns no arguments, and size is a lower bound that
// exceeds len(data). Input that is not an array is parsed as an inline command.
func readCommand(data []byte, args [][]byte) (_ [][]byte, size int, err error) {
	if len(data) == 0 {
		return nil, 1, nil
	}
	if data[0] != '*' {
		return readLine(data)
	}
	count, end, err := readLength(data, 0, errArrayLength)
	if err != nil || end == 0 {
		return nil, len(data) + 1, err
	}
	if count == 0 || count*minBulkBytes > maxRedisCommandBytes {
		return nil, 0, errArrayLength
	}
	for ; count > 0; count-- {
		if end >= len(data) {
			return nil, end + count*minBulkBytes, nil
		}
		if data[end] != '$' {
			return nil, 0, errNoBulk
		}
		length, start, err := readLength(data, end, errBulkLength)
		if err != nil {
			return nil, 0, err
		}
		if length > maxRedisCommandBytes {
			return nil, 0, errBulkLength
		}
		if start == 0 {
			return nil, max(len(data)+1, end+count*minBulkBytes), nil
		}
		if end = start + length + 2; end > len(data) {
			return nil, end + (count-1)*minBulkBytes, nil
		}
		if data[end-2] != '\r' || data[end-1] != '\n' {
			return nil, 0, errBulkLength
		}
		args = append(args, data[start:start+length])
	}
	return args, end, nil
}

func readLine(data []byte) (args [][]byte, size int, err error) {
	size = bytes.IndexByte(data, '\n') + 1
	switch {
	case size > maxLineBytes, size == 0 && len(data) >= maxLineBytes:
		return nil, 0, errLongLine
	case size == 0:
		return nil, len(data) + 1, nil
	case len(bytes.TrimSpace(data[:size])) == 0:
		return nil, size, nil
	}
	line, err := redcon.Parse(data[:size])
	return line.Args, size, err
}

// readLength reads a line such as *3 or $12, and returns its number. The line begins at
// data[start]. end is the offset after the line, or zero if the line is incomplete.
func readLength(data []byte, start int, errInvalid error) (n, end int, err error) {
	for i := start + 1; i < len(data); i++ {
		switch c := data[i]; {
		case '0' <= c && c <= '9' && i <= start+maxLengthDigits:
			n = n*10 + int(c-'0')
		case c == '\r' && i > start+1:
			if i+1 == len(data) {
				return 0, 0, nil
			}
			if data[i+1] != '\n' {
				return 0, 0, errInvalid
			}
			return n, i + 2, nil
		default:
			return 0, 0, errInvalid
		}
	}
	return 0, 0, nil
}

const (
	sismemberUpper = "*3\r\n$9\r\nSISMEMBER\r\n"
	sismemberLower = "*3\r\n$9\r\nsismember\r\n"
)

// readFastSISMEMBER is a fast path for SISMEMBER, the only command that is common in long pipelines.
// If data does not start with that command in its usual form, size is zero, and the caller must use
// readCommand.
func (r *Redis) readFastSISMEMBER(data []byte) (kind risk.Kind, value []byte, size int) {
	const prefixLength = len(sismemberUpper)
	if len(data) < prefixLength || string(data[:prefixLength]) != sismemberUpper && string(data[:prefixLength]) != sismemberLower {
		return 0, nil, 0
	}
	key, end := readShortBulk(data, prefixLength)
	if end == 0 {
		return 0, nil, 0
	}
	if value, end = readShortBulk(data, end); end == 0 {
		return 0, nil, 0
	}
	kind, isKnown := r.kinds[string(key)] // the compiler makes no copy here
	if !isKnown {
		return 0, nil, 0
	}
	return kind, value, end
}

// readShortBulk reads a bulk string of fewer than 100 bytes at data[pos:]. end is zero if there is
// none.
func readShortBulk(data []byte, pos int) (value []byte, end int) {
	if len(data) < pos+4 || data[pos] != '$' {
		return nil, 0
	}
	n := int(data[pos+1] - '0') // more than 9 if it is not a digit
	if n > 9 {
		return nil, 0
	}
	if pos += 2; data[pos] != '\r' {
		if data[pos]-'0' > 9 {
			return nil, 0
		}
		n = n*10 + int(data[pos]-'0')
		pos++
	}
	if len(data) < pos+n+4 || data[pos] != '\r' || data[pos+1] != '\n' || data[pos+n+2] != '\r' || data[pos+n+3] != '\n' {
		return nil, 0
	}
	return data[pos+2 : pos+2+n], pos + n + 4
}
