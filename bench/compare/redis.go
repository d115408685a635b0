package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// redisTrials ask a set of so many devices through RESP, with redis-benchmark as the
// client of both sides: random keys, half of which are members.
func (n *network) redisTrials(o options) []trial {
	var trials []trial
	for _, depth := range []int{1, 16, 128} {
		r := row{name: fmt.Sprintf("redis-%d", depth), peer: "Redis", unit: "answers/s"}
		port := ""
		t := newAlternatingTrial(r, func(ctx context.Context) (float64, error) {
			return redisBenchmark(ctx, port, depth, o.redisSetSize, 1, redisCommands(depth))
		},
			func(ctx context.Context) (float64, error) {
				return redisBenchmark(ctx, portOf(n.nodes[0].Resp), depth, o.redisSetSize, 1, redisCommands(depth))
			})
		t.prepare = func(ctx context.Context) (stop func(), err error) {
			if port, stop, err = startRedis(ctx, o.redisSetSize); err != nil {
				return nil, err
			}
			if err = n.cacheListedTokens(ctx, o.redisSetSize); err != nil {
				stop()
			}
			return stop, err
		}
		trials = append(trials, t)
	}
	return trials
}

// coldRedisTrial sends the first commands after an import. Each run has a new node.
func coldRedisTrial(o options) trial {
	ask := func(ctx context.Context, port string) (float64, error) {
		return redisBenchmark(ctx, port, 16, o.redisSetSize, subjectsPerCheck, max(1000, o.redisSetSize/10))
	}
	t := newAlternatingTrial(row{name: "redis-cold", peer: "Redis", unit: "answers/s"}, func(ctx context.Context) (float64, error) {
		port, stop, err := startRedis(ctx, o.redisSetSize)
		if err != nil {
			return 0, err
		}
		defer stop()
		return ask(ctx, port)
	}, func(ctx context.Context) (float64, error) {
		n, program, err := fresh(ctx, o, &network{size: 1})
		if err != nil {
			return 0, err
		}
		defer program.remove()
		defer n.close()
		if err := n.list(ctx, o.redisSetSize); err != nil {
			return 0, err
		}
		port := portOf(n.nodes[0].Resp)
		rate, err := ask(ctx, port)
		return rate, errors.Join(err, knows(ctx, port, o.redisSetSize))
	})
	t.maxRuns = slowTrialRuns
	return t
}

// redisChecksPerSecond is what somebody has today who asks a Redis set for the six subjects of a
// payment, with a pipeline of 128.
func redisChecksPerSecond(ctx context.Context, members int) (float64, error) {
	port, stop, err := startRedis(ctx, members)
	if err != nil {
		return 0, err
	}
	defer stop()
	return redisBenchmark(ctx, port, 128, members, subjectsPerCheck, redisCommands(128))
}

func portOf(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

// knows holds a server to one member and one other: redis-benchmark counts an error as
// an answer.
func knows(ctx context.Context, port string, members int) error {
	for value, want := range map[string]string{member(0): "1", member(2*members + 1): "0"} {
		out, err := output(ctx, "redis-cli", "-p", port, "SISMEMBER", "risk:device", value)
		if err != nil {
			return err
		}
		if got := strings.TrimSpace(string(out)); got != want {
			return fmt.Errorf("the server at %s says %q of %s, want %s", port, got, value, want)
		}
	}
	return nil
}

// redisCommands returns the number of commands in a run with a pipeline.
func redisCommands(depth int) int {
	if depth > 1 {
		return 1_000_000
	}
	return 100_000
}

// redisBenchmark gives the commands a second that redis-benchmark sees answered, each
// of which asks for so many keys.
func redisBenchmark(ctx context.Context, port string, depth, members, keys, count int) (float64, error) {
	args := []string{"-p", port, "-r", strconv.Itoa(2 * members), "-n", strconv.Itoa(count), "-P", strconv.Itoa(depth), "-c", "50", "--csv"}
	if keys == 1 {
		args = append(args, "SISMEMBER", "risk:device", "key:__rand_int__")
	} else {
		args = append(append(args, "SMISMEMBER", "risk:device"), slices.Repeat([]string{"key:__rand_int__"}, keys)...)
	}
	out, err := output(ctx, "redis-benchmark", args...)
	if err != nil {
		return 0, err
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	fields := strings.Split(lines[len(lines)-1], ",")
	if len(fields) < 7 {
		return 0, fmt.Errorf("redis-benchmark says %q", out)
	}
	return strconv.ParseFloat(strings.Trim(fields[len(fields)-7], `"`), 64)
}

// ensureRedisInstalled installs Redis where it is missing and can be had.
func ensureRedisInstalled(ctx context.Context) error {
	for _, program := range []string{"redis-server", "redis-benchmark", "redis-cli"} {
		if _, err := exec.LookPath(program); err == nil {
			continue
		}
		if err := run(ctx, "apt-get", "install", "-y", "--no-install-recommends", "redis-server", "redis-tools"); err != nil {
			return errMissing{program + " is not here and apt-get cannot install it"}
		}
	}
	return nil
}

// startRedis starts Redis in memory alone, with the members in a set.
func startRedis(ctx context.Context, members int) (port string, stop func(), err error) {
	if err := ensureRedisInstalled(ctx); err != nil {
		return "", nil, err
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	port = portOf(free.Addr().String())
	if err := free.Close(); err != nil {
		return "", nil, err
	}
	server := exec.Command("redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--appendonly", "no")
	if err := server.Start(); err != nil {
		return "", nil, err
	}
	stop = func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	}
	err = fillRedis(ctx, port, members)
	if err == nil {
		err = knows(ctx, port, members)
	}
	if err != nil {
		stop()
		return "", nil, err
	}
	return port, stop, nil
}

func fillRedis(ctx context.Context, port string, members int) error {
	values := make([]string, members)
	for i := range values {
		values[i] = member(i)
	}
	return addToRedisSet(ctx, port, "risk:device", values)
}

// addToRedisSet first waits for the server to start.
func addToRedisSet(ctx context.Context, port, key string, values []string) error {
	var conn net.Conn
	err := error(nil)
	for range 100 {
		if conn, err = net.Dial("tcp", "127.0.0.1:"+port); err == nil {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	if err != nil {
		return err
	}
	defer conn.Close()
	in := bufio.NewReader(conn)
	for chunk := range slices.Chunk(values, 500) {
		if _, err := conn.Write(appendCommand(nil, append([]string{"SADD", key}, chunk...)...)); err != nil {
			return err
		}
		if err := errors.Join(readRedisReplies(in, 1), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// cacheListedTokens lists the members, and waits until the node is idle. Until v0.5.0, a node filled a cache in the
// background after the first query, so --against needs that query.
func (n *network) cacheListedTokens(ctx context.Context, members int) error {
	if err := n.list(ctx, members); err != nil || n.learnt {
		return err
	}
	if err := knows(ctx, portOf(n.nodes[0].Resp), members); err != nil {
		return err
	}
	n.learnt = true
	return n.idle(ctx)
}
