package serving

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/risk"
)

// The first word of a Redis error is its class. A failed lookup must not have a class that begins
// with ERR, WRONGTYPE, NOSCRIPT, NOQUORUM, NOGOODSLAVE, BUSYGROUP or NOGROUP. For those classes
// phpredis returns false, as it does for "not a member", so the payment would pass.
const (
	// classNodeFault means that another node may answer. Some clients retry this class.
	classNodeFault = "MASTERDOWN "
	// classForbidden means that the caller may not ask this node, or not for this purpose.
	classForbidden = "NOPERM "
	// Redis has neither of the next two classes, so no client retries them.
	classBadValue   = "BADVALUE "
	classBadCommand = "BADCOMMAND "
)

// errorClass returns the class for the error of a lookup or a check.
func errorClass(err error) string {
	switch status.Code(err) {
	case codes.InvalidArgument:
		return classBadValue
	case codes.PermissionDenied:
		return classForbidden
	case codes.Unknown: // the error has no gRPC status
		if isUnreadableValue(err) {
			return classBadValue
		}
	}
	return classNodeFault
}

// isUnreadableValue reports whether err is the refusal of an identifier by the package token.
func isUnreadableValue(err error) bool {
	refusal, ok := errors.AsType[*risk.Error](err)
	return ok && refusal.Kind == risk.BadField
}

// appendLookupError appends the error of a lookup or a check. prefix goes between class and text.
func (c *respConn) appendLookupError(prefix string, err error) {
	c.appendError(errorClass(err) + prefix + singleLine(errors.New(status.Convert(err).Message())))
}

// singleLine replaces line breaks in an error with spaces, because an error in RESP ends at a line
// break.
func singleLine(err error) string {
	return strings.Join(strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\r' || r == '\n' }), " ")
}

// unknownKey returns the error for a key that names no kind.
func unknownKey(key []byte) string {
	text := fmt.Sprintf("%skey: %q is not risk:KIND, where KIND is a subject kind such as ip, phone or account", classBadCommand, key)
	if found := serializerByHeader(key); found != nil {
		text += "; it " + found.problem()
	}
	return text
}

// unknownCommand returns the text, without a class, of the error for an unsupported command.
func unknownCommand(name string) string {
	return fmt.Sprintf("unknown command %q; this server supports SISMEMBER, SMISMEMBER, RISK.CHECK, PING and INFO", name)
}

// unknownCommandClass returns the class for an unsupported command. Clients probe for features while
// they connect, and recognize "ERR unknown command". So the class is ERR, unless the command may be
// meant as a lookup.
func unknownCommandClass(name string, args [][]byte) string {
	mentionsKey := slices.ContainsFunc(args, func(arg []byte) bool { return bytes.Contains(arg, []byte(redisKeyPrefix)) })
	isOfModule := strings.Contains(name, ".") // such as BF.EXISTS, or a misspelt RISK.CHECK
	if mentionsKey || isOfModule || slices.Contains(readingCommands, name) {
		return classBadCommand
	}
	return "ERR "
}

// readingCommands are the commands of Redis with which a program may look up a blacklist.
var readingCommands = strings.Fields(`
	EXISTS TYPE TTL PTTL EXPIRETIME PEXPIRETIME TOUCH KEYS SCAN SORT SORT_RO
	GET MGET GETEX GETRANGE STRLEN GETBIT BITCOUNT BITFIELD BITFIELD_RO
	SMEMBERS SCARD SSCAN SRANDMEMBER SINTER SINTERCARD SUNION SDIFF
	HEXISTS HGET HMGET HGETALL HKEYS HVALS HLEN HSTRLEN HSCAN
	ZSCORE ZMSCORE ZRANK ZREVRANK ZCARD ZCOUNT ZLEXCOUNT ZSCAN ZINTER ZINTERCARD
	ZRANGE ZRANGEBYSCORE ZRANGEBYLEX ZREVRANGE ZREVRANGEBYSCORE ZREVRANGEBYLEX
	LPOS LINDEX LRANGE LLEN
	EVAL EVALSHA EVAL_RO EVALSHA_RO FCALL FCALL_RO`)
