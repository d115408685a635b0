package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/client/load"
)

// pairedSide is the nodes of one version. Its connections stay open between the turns.
type pairedSide struct {
	network
	version      string
	targets      []plannedNode // the callers are dealt out to them
	conns        []*grpc.ClientConn
	transports   []*http.Transport // one for each caller
	rowStart     load.ServerUse
	rowStartedAt time.Time
}

func (s *pairedSide) prepare(ctx context.Context, program *program, p pairing) error {
	s.size = 1
	if p.hasSibling {
		s.size, s.institutions = 2, "hub,hub"
	}
	if err := s.start(ctx, program); err != nil {
		return err
	}
	if p.withWindows {
		if err := s.activateRealisticRules(ctx); err != nil {
			return err
		}
	}
	err := errors.Join(s.connect(s.client.TLSConfig(), s.nodes...), s.list(ctx, pairedListings), s.together(ctx))
	if err != nil || !p.isVerifying {
		return err
	}
	return s.storeIdentityChecks(ctx)
}

func (s *pairedSide) connect(config *tls.Config, targets ...plannedNode) error {
	s.targets = targets
	for caller := range batchedGRPC.callers {
		conn, err := client.DialNode(targets[caller%len(targets)].API, config)
		if err != nil {
			return err
		}
		s.conns = append(s.conns, conn)
	}
	for range singleJSON.callers {
		s.transports = append(s.transports, &http.Transport{TLSClientConfig: config.Clone(), DisableCompression: true})
	}
	return nil
}

// sum adds up a figure of the nodes' processes.
func (s *pairedSide) sum(figureOf func(pid int) (float64, error)) (total float64, err error) {
	for _, node := range s.targets {
		figure, nodeErr := figureOf(node.PID)
		total, err = total+figure, errors.Join(err, nodeErr)
	}
	return total, err
}

// use returns the CPU time of all nodes, and the work that one of them has skipped.
func (s *pairedSide) use(ctx context.Context) (use load.ServerUse, err error) {
	if use, err = load.ReadServerUse(ctx, s.client); err == nil {
		use.CPU, err = s.sum(cpuOf)
	}
	return use, err
}

func (s *pairedSide) disconnect() {
	for _, conn := range s.conns {
		_ = conn.Close()
	}
	for _, transport := range s.transports {
		transport.CloseIdleConnections()
	}
	s.conns, s.transports = nil, nil
}

func (s *pairedSide) close() {
	s.disconnect()
	if s.dir != "" {
		s.network.close()
	}
}

// nodeTurn sends a number of new payments, and verifies each answer.
func (s *pairedSide) nodeTurn(ctx context.Context, load pairedLoad, checks int) (turn, error) {
	before, err := s.sum(cpuOf)
	if err != nil {
		return turn{}, err
	}
	t, start := turn{checks: checks}, time.Now()
	if t.refused, err = s.sendPayments(ctx, load, checks); err != nil {
		return t, err
	}
	after, err := s.sum(cpuOf)
	if err != nil {
		return t, err
	}
	t.seconds, t.cpuSeconds = time.Since(start).Seconds(), after-before
	t.anonMiB, err = s.sum(anonOf)
	return t, err
}

// addDeferredWork waits until the node has saved its counters. So a row pays for all the work that its checks cause,
// and leaves none to the next row. The quietest part of the wait shows what the node uses when idle.
func (s *pairedSide) addDeferredWork(ctx context.Context, turns []turn) (err error) {
	if err := s.idleFor(ctx, time.Second); err != nil { // the pause begins when a running save ends
		return err
	}
	cores := make([]float64, 6)
	for i := range cores {
		if cores[i], err = s.share(ctx, savePause/time.Duration(len(cores))); err != nil {
			return err
		}
	}
	if err := s.idleFor(ctx, time.Second); err != nil {
		return err
	}
	end, err := s.use(ctx)
	if err != nil {
		return err
	}
	spreadUse(turns, s.rowStart, end, time.Since(s.rowStartedAt).Seconds(), slices.Min(cores))
	return nil
}

func (s *pairedSide) sendPayments(ctx context.Context, load pairedLoad, checks int) (refused int, err error) {
	var taken, refusals atomic.Int64
	late := make([]lateOutcomes, max(1, len(s.targets)))
	group, ctx := errgroup.WithContext(ctx)
	for caller := range load.callers {
		group.Go(func() error {
			send, err := load.open(ctx, s, caller)
			if err != nil {
				return err
			}
			series := make([]*benchload.Payments, load.batchSize) // a series reuses its request
			for i := range series {
				series[i] = benchload.New(s.customers, 0)
			}
			late := &late[caller%len(late)]
			for {
				end := int(taken.Add(int64(load.batchSize)))
				var batch []*apiv1.CheckRequest
				for i := end - load.batchSize; i < min(end, checks); i++ {
					batch = append(batch, nextPayment(series[len(batch)], i))
				}
				switch {
				case len(batch) == 0:
					return s.sendOutcomes(ctx, load, caller, late, 0)
				case load.report == nil:
					err = sendUntilAnswered(ctx, send, batch, &refusals)
				default:
					if err = sendBothPhases(ctx, send, batch, &refusals); err == nil {
						late.add(batch)
						err = s.sendOutcomes(ctx, load, caller, late, outcomeLag)
					}
				}
				if err != nil {
					return err
				}
			}
		})
	}
	err = group.Wait()
	return int(refusals.Load()), err
}

// The indexes of subjects in a payment of benchload.
const devicePosition, merchantPosition = 2, 4

// nextPayment gives every hundredth payment of a turn a listed device.
func nextPayment(series *benchload.Payments, number int) *apiv1.CheckRequest {
	request := series.Next()
	if number%int(1/listedShare) == 0 {
		request.Subjects[devicePosition].Value = member(rand.IntN(pairedListings))
	}
	return request
}

// sendUntilAnswered repeats the checks that an overloaded node refuses, so that both nodes count as many payments.
func sendUntilAnswered(ctx context.Context, send sendChecks, batch []*apiv1.CheckRequest, refusals *atomic.Int64) error {
	for {
		answers, err := send(batch)
		if err == nil {
			batch, err = verifyAnswers(batch, answers)
		}
		if err != nil && status.Code(err) != codes.ResourceExhausted || len(batch) == 0 {
			return err
		}
		refusals.Add(int64(len(batch)))
		if !pause(ctx, 50*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// verifyAnswers returns the checks that were refused, or an error if an answer is wrong.
func verifyAnswers(batch []*apiv1.CheckRequest, answers []pairedAnswer) (refused []*apiv1.CheckRequest, err error) {
	if len(answers) != len(batch) {
		return nil, fmt.Errorf("%d answers to %d checks", len(answers), len(batch))
	}
	for i, answer := range answers {
		device := batch[i].Subjects[devicePosition].Value
		isListed := strings.HasPrefix(device, memberPrefix)
		switch {
		case codes.Code(answer.ErrorCode) == codes.ResourceExhausted:
			refused = append(refused, batch[i])
		case answer.Error != "", answer.Advice == "", answer.Listed != isListed, (answer.Advice == "allow") == isListed:
			return nil, fmt.Errorf("wrong answer for the device %s: %+v", device, answer)
		}
	}
	return refused, nil
}
