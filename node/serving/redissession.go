package serving

import (
	"fmt"
	"strings"

	"github.com/tidwall/redcon"
)

// This file handles the connection setup commands of Redis clients, and transactions (MULTI and
// EXEC). Passwords are accepted and ignored, because access is controlled by certificates.

// redisVersion is the version of Redis that this server claims to be. Clients read it to find out
// which commands they can use.
const redisVersion = "7.2.0"

// answerHello answers HELLO [2|3 [AUTH USER PASSWORD] [SETNAME NAME]], which selects RESP 2 or 3.
// For this server, the two differ only in how maps are encoded.
func (c *respConn) answerHello(args [][]byte, isReady bool) {
	if len(args) > 0 {
		switch string(args[0]) {
		case "2":
			c.resp3 = false
		case "3":
			c.resp3 = true
		default:
			c.appendError("NOPROTO unsupported protocol version; this server supports 2 and 3")
			return
		}
	}
	protocol, role := 2, "master"
	if !isReady {
		role = "replica" // see Redis.info
	}
	if c.resp3 {
		protocol = 3
		c.out = append(c.out, "%7\r\n"...)
	} else {
		c.appendArray(14)
	}
	for _, pair := range [][2]any{{"server", "risknet"}, {"version", redisVersion}, {"proto", protocol}, {"id", 1}, {"mode", "standalone"}, {"role", role}} {
		c.appendBulk([]byte(pair[0].(string)))
		switch value := pair[1].(type) {
		case int:
			c.out = redcon.AppendInt(c.out, int64(value))
		case string:
			c.appendBulk([]byte(value))
		}
	}
	c.appendBulk([]byte("modules"))
	c.appendArray(0)
}

// answerRole answers ROLE with the role that [Redis.info] reports.
func (c *respConn) answerRole(args [][]byte, isReady bool) {
	switch {
	case len(args) > 0:
		c.appendError("ERR wrong number of arguments for ROLE")
	case isReady: // reply: master, replication offset, list of replicas
		c.out = append(c.out, "*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n"...)
	default: // reply: slave, the master's host and port (none), state of the link, replication offset
		c.out = append(c.out, "*5\r\n$5\r\nslave\r\n$0\r\n\r\n:0\r\n$7\r\nconnect\r\n:-1\r\n"...)
	}
}

// answerSetupCommand answers ECHO, COMMAND and CONFIG. Many clients send these commands before their
// first query.
func (c *respConn) answerSetupCommand(name string, args [][]byte) {
	subcommand := ""
	if len(args) > 0 {
		subcommand = strings.ToUpper(string(args[0]))
	}
	switch {
	case name == "ECHO" && len(args) == 1:
		c.appendBulk(args[0])
	case name == "COMMAND" && subcommand == "COUNT":
		c.out = redcon.AppendInt(c.out, int64(len(queueableCommands)))
	case name == "COMMAND" && subcommand != "DOCS":
		c.appendArray(0)
	case name == "COMMAND", name == "CONFIG" && subcommand == "GET" && len(args) > 1: // reply with an empty map
		if c.resp3 {
			c.out = append(c.out, "%0\r\n"...)
			return
		}
		c.appendArray(0)
	case name == "CONFIG" && subcommand != "GET":
		c.appendError("ERR only CONFIG GET is supported; the node's settings are in node.yaml")
	default:
		c.appendError("ERR wrong number of arguments for " + name)
	}
}

// info answers INFO. Clients look for the version, the role, and whether the server is still
// loading its data.
//
// Proxies send only to a server that says role:master. So a node that is not ready describes itself
// as a replica that has lost its master. Clients know that role, and still connect.
func (r *Redis) info() string {
	state := r.config.Info()
	ready, role := 0, "role:slave\r\nmaster_link_status:down"
	if state.Ready {
		ready, role = 1, "role:master"
	}
	return fmt.Sprintf("# Server\r\nredis_version:%s\r\nredis_mode:standalone\r\nrisknet_node:%s\r\nrisknet_ready:%d\r\nrisknet_size:%d\r\nrisknet_age_ms:%d\r\nrisknet_listings:%d\r\n"+
		"\r\n# Replication\r\n%s\r\nconnected_slaves:0\r\n",
		redisVersion, state.Name, ready, state.Size, state.Age.Milliseconds(), state.Listings, role)
}

// answerClient answers CLIENT. Harmless subcommands are accepted and ignored.
func (c *respConn) answerClient(args [][]byte) {
	subcommand := ""
	if len(args) > 0 {
		subcommand = strings.ToUpper(string(args[0]))
	}
	switch subcommand {
	case "ID":
		c.out = redcon.AppendInt(c.out, 1)
	case "GETNAME":
		c.appendBulk(nil)
	case "SETNAME", "SETINFO", "NO-EVICT", "NO-TOUCH":
		c.appendString("OK")
	case "TRACKING":
		// If this succeeded, the client would cache "not listed" and miss a later listing.
		c.appendError("ERR CLIENT TRACKING is not supported, because clients are not notified when a listing changes; turn off client-side caching")
	default: // clients probe for newer features and tolerate this error
		c.appendError(fmt.Sprintf("ERR unknown subcommand %q of CLIENT", subcommand))
	}
}

// transaction holds the commands between MULTI and EXEC.
type transaction struct {
	queued [][][]byte
	bytes  int
	failed bool // a command could not be queued, so EXEC runs no command
}

// answerTransaction handles MULTI, EXEC and related commands, and queues the commands inside a
// transaction. It returns false if the caller must answer the command.
func (r *Redis) answerTransaction(c *respConn, name string, args [][]byte) bool {
	txn := c.transaction
	switch {
	case name == "WATCH" || name == "UNWATCH":
		c.appendString("OK") // clients cannot write, so there is nothing to watch
	case name == "MULTI" && txn == nil:
		c.transaction = &transaction{}
		c.appendString("OK")
	case name == "MULTI":
		c.appendError("ERR MULTI calls can not be nested")
	case (name == "EXEC" || name == "DISCARD") && txn == nil:
		c.appendError("ERR " + name + " without MULTI")
	case name == "DISCARD":
		c.transaction = nil
		c.appendString("OK")
	case name == "EXEC":
		c.transaction = nil
		if txn.failed {
			c.appendError("EXECABORT Transaction discarded because of previous errors.")
			return true
		}
		c.appendArray(len(txn.queued))
		for _, queuedCommand := range txn.queued {
			r.answer(c, queuedCommand)
		}
	case txn != nil && name != "QUIT":
		c.queue(txn, name, args)
	default:
		return false
	}
	return true
}

// queue adds a command to a transaction. It copies the arguments, because the connection's input
// buffer is reused.
func (c *respConn) queue(txn *transaction, name string, args [][]byte) {
	if !queueableCommands[name] {
		txn.failed = true
		c.appendError(classBadCommand + unknownCommand(name)) // the lookups in the transaction fail too
		return
	}
	copied := [][]byte{[]byte(name)}
	for _, arg := range args {
		copied, txn.bytes = append(copied, append([]byte(nil), arg...)), txn.bytes+len(arg)
	}
	// A transaction has the same limits as one SMISMEMBER, with each command counting as a value.
	if txn.bytes > maxRedisCommandBytes || len(txn.queued) >= maxRedisBatchSize {
		txn.failed = true
		c.appendError(fmt.Sprintf("%sthe transaction is longer than %d commands or %d bytes", classBadCommand, maxRedisBatchSize, maxRedisCommandBytes))
		return
	}
	txn.queued = append(txn.queued, copied)
	c.appendString("QUEUED")
}

// queueableCommands is the set of commands that a transaction can contain.
var queueableCommands = map[string]bool{"PING": true, "ECHO": true, "SELECT": true, "CLIENT": true, "HELLO": true, "AUTH": true, "INFO": true,
	"ROLE": true, "COMMAND": true, "CONFIG": true, "SISMEMBER": true, "SMISMEMBER": true, "RISK.CHECK": true}
