package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tidwall/redcon"
	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/client/load"
)

// Instead of risknet, an institution could build a service on Redis. These rows send Redis the commands that such a
// service needs for each payment of the realistic load, and compare the two servers' CPU time.

// redisPipeline is how a service on Redis would handle the load of a mode of load.Run.
type redisPipeline struct {
	mode                  string
	connections, payments int  // payments share a round trip
	isWhole               bool // it sends whole payments, instead of one check of each
}

var (
	batchPipeline  = redisPipeline{mode: "batch", connections: 4, payments: 64}
	singlePipeline = redisPipeline{mode: "json", connections: 50, payments: 1}
)

func (n *network) redisServiceTrial(o options) trial {
	pipelines := []redisPipeline{batchPipeline, singlePipeline}
	var port string
	t := trial{prepare: func(ctx context.Context) (stop func(), err error) {
		if _, err := n.warmedUp(o)(ctx); err != nil {
			return nil, err
		}
		if port, stop, err = startRedis(ctx, 1); err != nil {
			return nil, err
		}
		if err = prepareRedisService(ctx, port, n.customers, n.customers); err != nil {
			stop()
		}
		return stop, err
	}}
	for _, p := range pipelines {
		t.rows = append(t.rows, row{name: "service-" + p.mode + "-cpu", peer: "Redis", unit: "µs"})
	}
	t.measure = func(ctx context.Context) (theirs, ours valuesByRow, err error) {
		theirs, ours = valuesByRow{}, valuesByRow{}
		for i, p := range pipelines {
			name := t.rows[i].name
			end := time.Now().Add(o.runDuration)
			if theirs[name], err = p.cpuMicros(ctx, port, n.customers, func(int64) bool { return time.Now().Before(end) }); err != nil {
				return nil, nil, err
			}
			run, err := n.runRealistic(ctx, load.Config{Mode: p.mode, Duration: o.runDuration, Hits: listedShare})
			if err != nil {
				return nil, nil, err
			}
			ours[name] = run.cpuMicros
		}
		return theirs, ours, nil
	}
	return t
}

// prepareRedisService gives Redis as many listings and earlier payments as the node has.
func prepareRedisService(ctx context.Context, port string, listings, customers int) error {
	if err := addToRedisSet(ctx, port, "risk:listed", strings.Fields(string(benchload.ListedDevices(listings)))); err != nil {
		return err
	}
	_, err := batchPipeline.send(ctx, port, customers, func(sent int64) bool { return sent < int64(customers) })
	return err
}

// cpuMicros returns the CPU time that Redis needs for a payment.
func (p redisPipeline) cpuMicros(ctx context.Context, port string, customers int, continues func(sent int64) bool) (float64, error) {
	pid, err := redisPID(ctx, port)
	if err != nil {
		return 0, err
	}
	before, err := cpuOf(pid)
	if err != nil {
		return 0, err
	}
	payments, err := p.send(ctx, port, customers, continues)
	if err != nil {
		return 0, err
	}
	after, err := cpuOf(pid)
	return (after - before) * 1e6 / float64(payments), err
}

func redisPID(ctx context.Context, port string) (pid int, err error) {
	info, err := output(ctx, "redis-cli", "-p", port, "INFO", "server")
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(info), "process_id:")
	_, err = fmt.Sscan(rest, &pid)
	return pid, err
}

// send sends payments while continues returns true, and returns their number.
func (p redisPipeline) send(ctx context.Context, port string, customers int, continues func(sent int64) bool) (int64, error) {
	var sent atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for range p.connections {
		group.Go(func() error {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", "127.0.0.1:"+port)
			if err != nil {
				return err
			}
			defer conn.Close()
			in, payments := bufio.NewReader(conn), benchload.New(customers, listedShare)
			steps := redisSteps
			if !p.isWhole {
				steps = steps[:1]
			}
			commands := make([][]byte, len(steps))
			for ctx.Err() == nil && continues(sent.Load()) {
				for range p.payments {
					check := payments.Next()
					for i, step := range steps {
						commands[i] = step.appendCommands(commands[i], check, time.Now())
					}
				}
				for i, step := range steps {
					if _, err := conn.Write(commands[i]); err != nil {
						return err
					}
					if err := readRedisReplies(in, p.payments*step.commands); err != nil {
						return err
					}
					commands[i] = commands[i][:0]
				}
				sent.Add(int64(p.payments))
			}
			return ctx.Err()
		})
	}
	err := group.Wait()
	return sent.Load(), err
}

// commandsPerPayment are a lookup, the deduplication, two for each of five counted subjects, and the record.
const commandsPerPayment = 13

// redisSteps are the round trips of a whole payment. The second check reads the counts, but adds nothing to them.
var redisSteps = []struct {
	commands       int
	appendCommands func(dst []byte, check *apiv1.CheckRequest, now time.Time) []byte
}{{commandsPerPayment, appendPaymentCommands}, {8, appendRepeatCommands}, {2, appendOutcomeCommands}}

func appendPaymentCommands(dst []byte, check *apiv1.CheckRequest, now time.Time) []byte {
	return appendCheckCommands(dst, check, now, true)
}

func appendRepeatCommands(dst []byte, check *apiv1.CheckRequest, now time.Time) []byte {
	return appendCheckCommands(dst, check, now, false)
}

// appendOutcomeCommands confirms that the payment is known, and records its approval.
func appendOutcomeCommands(dst []byte, check *apiv1.CheckRequest, _ time.Time) []byte {
	id := check.Payment.TransactionId
	return appendCommand(appendCommand(dst, "GET", "seen:"+id), "XADD", "outcomes", "*", "id", id, "result", "approved")
}

// appendCheckCommands counts what the benchmark's rules read: each payer identifier's payments in 24 hours, and each
// payee identifier's payers in an hour. Like a node, it does not count a payer's address.
func appendCheckCommands(dst []byte, check *apiv1.CheckRequest, now time.Time, isFirst bool) []byte {
	millis := func(before time.Duration) string { return strconv.FormatInt(now.Add(-before).UnixMilli(), 10) }
	id, amount := check.Payment.TransactionId, strconv.FormatInt(check.Payment.Amount, 10)
	lookup := []string{"SMISMEMBER", "risk:listed"}
	record := []string{"XADD", "decisions", "*", "id", id, "amount", amount, "currency", check.Payment.Currency, "mcc", check.Payment.Mcc, "advice", "allow"}
	for _, s := range check.Subjects {
		lookup, record = append(lookup, s.Value), append(record, s.Kind, s.Value)
	}
	dst = appendCommand(dst, lookup...)
	if isFirst {
		dst = appendCommand(dst, "SET", "seen:"+id, "1", "NX", "EX", "86400")
	} else {
		dst = appendCommand(dst, "GET", "seen:"+id)
	}
	for _, s := range check.Subjects {
		if s.Kind == "ip" {
			continue
		}
		key, element, window := s.Kind+":"+s.Value, id+":"+amount, 24*time.Hour
		if s.Role == "payee" {
			element, window = check.Subjects[0].Value, time.Hour
		}
		dst = appendCommand(dst, "ZCOUNT", key, millis(window), "+inf")
		if isFirst {
			dst = appendCommand(dst, "ZADD", key, millis(0), element)
		}
	}
	return appendCommand(dst, record...)
}

func appendCommand(dst []byte, args ...string) []byte {
	dst = redcon.AppendArray(dst, len(args))
	for _, arg := range args {
		dst = redcon.AppendBulkString(dst, arg)
	}
	return dst
}

// readRedisReplies fails at an error reply, and at the null reply for a payment that Redis takes for a repetition.
func readRedisReplies(in *bufio.Reader, replies int) error {
	for ; replies > 0; replies-- {
		line, err := in.ReadSlice('\n')
		if err != nil {
			return err
		}
		switch line[0] {
		case ':', '+':
			continue
		case '*', '$':
			if length, err := strconv.Atoi(strings.TrimSpace(string(line[1:]))); err == nil && length >= 0 {
				if line[0] == '*' {
					replies += length
				} else if _, err := in.Discard(length + len("\r\n")); err != nil {
					return err
				}
				continue
			}
		}
		return fmt.Errorf("redis: unexpected reply %q", line)
	}
	return nil
}
