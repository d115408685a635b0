package serving

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Redis is a server for programs that look up a blacklist in a Redis set. It is a drop-in
// replacement for their Redis server. The server speaks RESP 2 and 3. It supports SISMEMBER and
// SMISMEMBER on the keys risk:<kind>, as well as RISK.CHECK, PING and INFO.
type Redis struct {
	config RedisConfig
	checks *Service
	kinds  map[string]risk.Kind // by Redis key, such as risk:phone
}

// RedisConfig holds the callbacks that a [Redis] needs.
type RedisConfig struct {
	// CallerOf returns the identity in the peer's certificate.
	CallerOf func(net.Conn) identity.Identity
	// MayAsk authorizes a query. It returns an error if the peer may not query the blacklist.
	MayAsk func(net.Conn) error
	// Info returns data for monitoring tools.
	Info func() Info
}

// Info describes the state of a node.
type Info struct {
	Name     string
	Ready    bool          // the node is ready; if not, it does not claim to be a master
	Size     uint64        // size of the ledger that answers are based on
	Age      time.Duration // age of the data that answers are based on
	Listings uint64
}

const (
	redisKeyPrefix = "risk:"
	// maxRedisBatchSize is the maximum number of values in one SMISMEMBER.
	maxRedisBatchSize = 1024
	// maxRedisCommandBytes is the maximum size of one command, in bytes.
	maxRedisCommandBytes = 1 << 20
	redisIdleTimeout     = 10 * time.Minute
)

// ListedTokenCacheSize is the value of check.Config.Members for a node that answers SISMEMBER. It limits
// nothing: such a node keeps the membership expiry of every listed token in memory.
const ListedTokenCacheSize = 2 << 20

// NewRedis returns a Redis server backed by checks.
func NewRedis(checks *Service, config RedisConfig) *Redis {
	r := &Redis{config: config, checks: checks, kinds: map[string]risk.Kind{}}
	for kind := risk.Kind(1); kind < risk.Kinds; kind++ {
		if kind.Valid() {
			r.kinds[redisKeyPrefix+kind.String()] = kind
		}
	}
	return r
}

// upperCommandNames saves the allocation in strings.ToUpper for the most frequent commands.
var upperCommandNames = map[string]string{"SISMEMBER": "SISMEMBER", "sismember": "SISMEMBER", "SMISMEMBER": "SMISMEMBER", "smismember": "SMISMEMBER",
	"RISK.CHECK": "RISK.CHECK", "risk.check": "RISK.CHECK"}

func upperCommandName(command []byte) string {
	if name, ok := upperCommandNames[string(command)]; ok { // the compiler makes no copy here
		return name
	}
	return strings.ToUpper(string(command))
}

// answer runs one command.
func (r *Redis) answer(c *respConn, args [][]byte) {
	name, args := upperCommandName(args[0]), args[1:]
	if r.answerTransaction(c, name, args) {
		return
	}
	switch name {
	case "PING":
		if len(args) > 0 {
			c.appendBulk(args[0])
			return
		}
		c.appendString("PONG")
	case "QUIT":
		c.appendString("OK")
		c.closing = true
	case "SELECT", "AUTH":
		c.appendString("OK") // no effect: certificates identify the callers
	case "CLIENT":
		c.answerClient(args)
	case "HELLO":
		c.answerHello(args, r.config.Info().Ready)
	case "ROLE":
		c.answerRole(args, r.config.Info().Ready)
	case "ECHO", "COMMAND", "CONFIG":
		c.answerSetupCommand(name, args)
	case "INFO":
		c.appendBulk([]byte(r.info()))
	case "SISMEMBER", "SMISMEMBER", "RISK.CHECK":
		if err := r.config.MayAsk(c.Conn); err != nil {
			c.appendError(classForbidden + singleLine(err))
			return
		}
		r.answerQuery(c, name, args)
	default:
		c.appendError(unknownCommandClass(name, args) + unknownCommand(name))
	}
}

func (r *Redis) answerQuery(c *respConn, name string, args [][]byte) {
	switch {
	case name == "SISMEMBER" && len(args) == 2, name == "SMISMEMBER" && len(args) >= 2 && len(args) <= 1+maxRedisBatchSize:
		kind, ok := r.kinds[string(args[0])]
		if !ok {
			c.appendError(unknownKey(args[0]))
			return
		}
		for _, value := range args[1:] {
			c.lookups = append(c.lookups, memberLookup{kind: kind, value: value})
		}
		if name == "SISMEMBER" {
			r.answerPendingLookups(c)
		} else {
			r.answerSMISMEMBER(c)
		}
	case name == "RISK.CHECK" && len(args) > 0:
		r.check(c, args)
	default:
		c.appendError(classBadCommand + "wrong number of arguments; use SISMEMBER risk:KIND VALUE, SMISMEMBER risk:KIND VALUE … (up to " +
			strconv.Itoa(maxRedisBatchSize) + " values) or RISK.CHECK [ROLE.]KIND=VALUE … [FIELD=VALUE …]")
	}
}

// memberLookup is one value of a SISMEMBER or SMISMEMBER command, with its result.
type memberLookup struct {
	kind   risk.Kind
	value  []byte
	end    int // end of the value's tokens in checkScratch.tokens
	listed bool
	err    error
}

// maxMemberLookups is the maximum number of SISMEMBER commands in a pipeline that are looked up
// together.
const maxMemberLookups = 128

// answerPendingLookups answers the collected SISMEMBER commands. Each command gets a separate answer.
func (r *Redis) answerPendingLookups(c *respConn) {
	if len(c.lookups) == 0 {
		return
	}
	refusal := r.config.MayAsk(c.Conn)
	if refusal == nil {
		r.lookupMembers(r.callerOf(c), c.lookups)
	}
	for i := range c.lookups {
		switch lookup := &c.lookups[i]; {
		case refusal != nil:
			c.appendError(classForbidden + singleLine(refusal))
		case lookup.err != nil:
			c.appendLookupError("", lookup.err)
		default:
			c.appendMember(lookup.listed)
		}
	}
	c.lookups = c.lookups[:0]
}

// answerSMISMEMBER answers SMISMEMBER. An error for one value fails the whole command, because clients
// expect a result for every value.
func (r *Redis) answerSMISMEMBER(c *respConn) {
	r.lookupMembers(r.callerOf(c), c.lookups)
	lookups := c.lookups
	c.lookups = c.lookups[:0]
	for i := range lookups {
		if lookups[i].err != nil {
			c.appendLookupError(fmt.Sprintf("value %d: ", i+1), lookups[i].err)
			return
		}
	}
	c.appendArray(len(lookups))
	for i := range lookups {
		c.appendMember(lookups[i].listed)
	}
}

// callerOf returns the identity of a connection's peer. It reads the certificate only once.
func (r *Redis) callerOf(c *respConn) identity.Identity {
	if c.caller == (identity.Identity{}) {
		c.caller = r.config.CallerOf(c.Conn)
	}
	return c.caller
}

// validateLookupPurpose returns an error if the caller may not use SISMEMBER, whose purpose is always
// screening.
func (r *Redis) validateLookupPurpose(caller identity.Identity) error {
	usage, err := r.checks.config.StageOf(caller)
	if err != nil {
		return err
	}
	if err := usage.validatePurpose(risk.PurposeScreening); err != nil {
		return status.Error(codes.PermissionDenied, err.Error())
	}
	return nil
}

var errStaleData = errors.New("this node has lost touch with the others; ask another one")

// lookupMembers fills in the results of lookups. The checker's in-memory filter resolves
// most values. The rest go through the slower [Redis.isListed].
func (r *Redis) lookupMembers(caller identity.Identity, lookups []memberLookup) {
	if err := r.validateLookupPurpose(caller); err != nil {
		for i := range lookups {
			lookups[i].err = err
		}
		return
	}
	scratch := r.checks.scratch.Get().(*checkScratch)
	defer r.checks.scratch.Put(scratch)
	scratch.query.Institution, scratch.query.Foreign = caller.Institution, nil // for isListed
	keys, firstToken := r.checks.keys.Current(), 0
	scratch.tokens = scratch.tokens[:0]
	for i := range lookups {
		lookup := &lookups[i]
		scratch.tokens, lookup.err = keys.Ring.AppendLookups(scratch.tokens, lookup.kind, unsafeString(lookup.value), keys.Scopes)
		lookup.end = len(scratch.tokens)
	}
	scratch.tokenStates = slices.Grow(scratch.tokenStates[:0], len(scratch.tokens))[:len(scratch.tokens)]
	stale, err := r.checks.checker.LookupTokens(caller.Institution, scratch.tokens, scratch.tokenStates)
	// If the way of computing tokens has changed meanwhile, ScopesVersion differs and scratch.tokens
	// may be incomplete; see Service.answer.
	isCurrent := err == nil && r.checks.keys.Err() == nil && r.checks.keys.Current().ScopesVersion == keys.ScopesVersion
	for i := range lookups {
		lookup := &lookups[i]
		state := check.Unlisted
		for j, tokenState := range scratch.tokenStates[firstToken:lookup.end] {
			if tokenState == check.Listed && keys.whyNonIdentifying(lookup.kind, unsafeString(lookup.value), &scratch.tokens[firstToken+j]) != token.Identifying {
				// Many people share this value, so only listings from the network's operator count.
				// isListed checks who reported it.
				tokenState = check.Undetermined
			}
			state = max(state, tokenState)
		}
		hasTokens := lookup.end > firstToken // even an unreadable value can have tokens; see isListed
		firstToken = lookup.end
		switch {
		case lookup.err != nil && !hasTokens:
		case lookup.err != nil || !isCurrent || state == check.Undetermined || state == check.Excepted:
			lookup.listed, lookup.err = r.isListed(scratch, lookup.kind, lookup.value)
		case state == check.Listed:
			lookup.listed = true
		case stale:
			lookup.err = errStaleData
		}
		if !lookup.listed {
			r.refuseSerialized(scratch, lookup)
		}
	}
}

// isListed reports whether a value is currently blacklisted. It returns an error if the value is
// invalid, unless it is listed nevertheless, such as a card without a Luhn digit. It also returns an error
// if it finds no listing and the data is stale, because a Redis reply cannot say "not listed" with a warning.
func (r *Redis) isListed(scratch *checkScratch, kind risk.Kind, value []byte) (bool, error) {
	if err := r.checks.keys.Err(); err != nil {
		return false, status.Error(codes.Unavailable, err.Error())
	}
	start := len(scratch.tokens) // the caller still needs the tokens before start
	for {
		keys := r.checks.keys.Current()
		q := &scratch.query
		tokens, valueErr := keys.Ring.AppendLookups(scratch.tokens, kind, unsafeString(value), keys.Scopes)
		if valueErr != nil && len(tokens) == start {
			return false, valueErr
		}
		scratch.tokens, tokens = tokens[:start], tokens[start:]
		scratch.decoded.subjects = append(scratch.decoded.subjects[:0], requestSubject{kind: kind, value: unsafeString(value)})
		q.Payment, q.MaxAge, q.Notes, q.Origin = risk.Payment{}, 0, q.Notes[:0], scratch
		q.Subjects = append(q.Subjects[:0], check.Subject{Kind: kind, Role: risk.RoleOther, Asked: tokens}) // Asked is what to look up
		listed, stale, err := r.checks.checker.Member(q, &scratch.verdict)
		if err == nil {
			err = r.checks.keys.Err() // see Service.answer
		}
		switch {
		case err != nil:
			return false, status.Error(codes.Unavailable, err.Error())
		case r.checks.keys.Current().ScopesVersion != keys.ScopesVersion:
			continue // see Service.answer
		case valueErr != nil && !listed:
			return false, valueErr
		case stale && !listed:
			return false, errStaleData
		}
		return listed, nil
	}
}

// check answers RISK.CHECK with the full answer as JSON. It takes the same arguments as `risknet
// check`: subjects such as payee.account=…, and payment fields such as amount=….
func (r *Redis) check(c *respConn, args [][]byte) {
	req, err := parseRedisCheck(args)
	if err != nil {
		c.appendError(classBadValue + singleLine(err))
		return
	}
	resp, err := r.checks.Answer(c.ctx, req, r.callerOf(c))
	if err != nil {
		c.appendLookupError("", err)
		return
	}
	text, err := json.Marshal(apiv1.AnswerOf(resp))
	if err != nil {
		c.appendLookupError("", err)
		return
	}
	c.appendBulk(text)
}

func parseRedisCheck(args [][]byte) (*apiv1.CheckRequest, error) {
	req := &apiv1.CheckRequest{Payment: &apiv1.Payment{}}
	fields := map[string]*string{"transaction_id": &req.Payment.TransactionId, "currency": &req.Payment.Currency, "amount_decimal": &req.Payment.AmountDecimal, "mcc": &req.Payment.Mcc,
		"channel": &req.Payment.Channel, "scene": &req.Payment.Scene, "country": &req.Payment.Country,
		"payer_country": &req.Payment.PayerCountry, "phase": &req.Payment.Phase, "purpose": &req.Payment.Purpose}
	seen := map[string]bool{}
	for i, arg := range args {
		if found := serializerByHeader(arg); found != nil {
			return nil, fmt.Errorf("argument %d: %s", i+1, found.problem())
		}
		name, value, ok := strings.Cut(string(arg), "=")
		if !ok {
			return nil, fmt.Errorf("argument %q: expected NAME=VALUE", name)
		}
		name = strings.ReplaceAll(name, "-", "_") // also accept the command-line spelling
		if seen[name] && (fields[name] != nil || name == "amount" || name == "time" || name == "no_subjects" || name == "refund") {
			return nil, fmt.Errorf("%s: this field may be specified only once", name)
		}
		seen[name] = true
		if field := fields[name]; field != nil {
			*field = value
			continue
		}
		switch name {
		case "amount":
			amount, err := strconv.ParseInt(value, 10, 64)
			if err != nil {
				return nil, fmt.Errorf("amount: %q is not a whole number of minor units", value)
			}
			req.Payment.Amount = amount
			continue
		case "time":
			paymentTime, err := time.Parse(time.RFC3339, value)
			if err != nil {
				return nil, fmt.Errorf("time: %q is not a time; use the format 2026-01-31T12:00:00+08:00", value)
			}
			req.Payment.TimeMs = paymentTime.UnixMilli()
			continue
		case "no_subjects":
			confirmed, err := strconv.ParseBool(value)
			if err != nil {
				return nil, fmt.Errorf("no_subjects: %q is not true or false", value)
			}
			req.NoSubjects = confirmed
			continue
		case "refund":
			isRefund, err := strconv.ParseBool(value)
			if err != nil {
				return nil, fmt.Errorf("refund: %q is not true or false", value)
			}
			req.Payment.Refund = isRefund
			continue
		}
		if fact, isFact := strings.CutPrefix(name, risk.FactPrefix); isFact {
			if err := addRedisFact(req, fact, value); err != nil {
				return nil, err
			}
			continue
		}
		role, kind, hasRole := strings.Cut(name, ".")
		if !hasRole {
			role, kind = "", name
		}
		req.Subjects = append(req.Subjects, &apiv1.Subject{Kind: kind, Role: role, Value: value})
	}
	return req, nil
}
