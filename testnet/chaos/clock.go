//go:build chaos

package chaos

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

const (
	minClockJump, maxClockJump = 3 * time.Hour, 250 * 24 * time.Hour
	// ownRecordsKeep is how long a node keeps its own records. Even the smallest jump exceeds it.
	ownRecordsKeep = time.Hour
	// deletingWaits is part of the warning that a node logs about its unconfirmed clock.
	deletingWaits = "Deleting old data waits"
)

var clockOptions = networkOptions{nodes: 3, voters: 3, tune: func(c *config.Config) {
	c.Decisions.Keep, c.Decisions.KeepAllowed, c.Journal.Keep = ownRecordsKeep, ownRecordsKeep, ownRecordsKeep
}}

// startWithClockAhead starts a random node with its clock ahead, and then with the right clock. The
// node must still have the records that no other node could restore.
func startWithClockAhead(ctx context.Context, r *rig) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	name := r.randomNode()
	// The logarithm is uniform, so that jumps of hours are as likely as jumps of months.
	factor := math.Pow(float64(maxClockJump/minClockJump), r.random.Float64())
	jump := time.Duration(factor * float64(minClockJump)).Round(time.Minute)
	r.logf("clock: %s starts %s ahead", name, jump)
	own, err := r.dialOwnRecords(name)
	if err != nil {
		return err
	}
	defer own.client.Close()
	if err := own.create(ctx); err != nil {
		return fmt.Errorf("create records: %w", err)
	}
	// Listings expire by the wrong clock, which the witness would take for a loss. So the readers skip
	// the node, and awaitClockWarning verifies that its answers are marked as stale.
	r.load.wrongClock.Store(name)
	warnings := strings.Count(r.logs[name].readAll(), deletingWaits)
	if err := r.restartWithClockOffset(name, jump); err != nil {
		return err
	}
	if err := r.awaitClockWarning(ctx, own, warnings); err != nil {
		r.witness.Violate(Kept, name, "with its clock %s ahead: %v", jump, err)
	}
	if err := r.restartWithClockOffset(name, 0); err != nil {
		return err
	}
	if err := r.awaitReady(ctx, name); err != nil {
		return err
	}
	r.load.wrongClock.Store("")
	if !r.load.publish(0, r.authors[0], own.subject) {
		return errors.New("the subject of the earlier check could not be listed")
	}
	if err := own.verify(ctx); err != nil {
		r.witness.Violate(Kept, name, "after a start with its clock %s ahead: %v", jump, err)
	}
	return nil
}

// restartWithClockOffset stops a node and starts it with its clock offset ahead of the real time.
func (r *rig) restartWithClockOffset(name string, offset time.Duration) error {
	p, err := r.Node(name)
	if err != nil {
		return err
	}
	r.expectFailures(name)
	if err := r.Stop(name); err != nil {
		return err
	}
	if err := node.SetClockOffset(filepath.Join(filepath.Dir(p.Config), "fault.sock"), offset); err != nil {
		return err
	}
	return r.startProcess(name)
}

// awaitClockWarning sends checks to a node until it has answered one, and its log has more than the
// given number of warnings. The checks make the node write records that are dated in the future.
func (r *rig) awaitClockWarning(ctx context.Context, own *ownRecords, warnings int) error {
	retries, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	return retryUntilOK(retries, 50*time.Millisecond, func() error {
		answer, err := own.check(ctx, own.subject+"-ahead")
		if err != nil {
			return err
		}
		if advice, _ := risk.ParseAdvice(answer.Advice); !answer.Stale || advice < risk.StepUp {
			r.witness.Violate(AnswersShowAge, own.node, "wrong clock: %s, stale=%v", advice, answer.Stale)
		}
		if strings.Count(r.logs[own.node].readAll(), deletingWaits) <= warnings {
			return errors.New("the log does not say that deleting waits")
		}
		return nil
	})
}

// ownRecords creates and verifies records that only one node has.
type ownRecords struct {
	node    string
	client  *client.Client // of the node's institution
	isHub   bool
	subject string // also the id of the payment that was checked
}

func (r *rig) dialOwnRecords(name string) (*ownRecords, error) {
	p, err := r.Node(name)
	if err != nil {
		return nil, err
	}
	profile, err := client.LoadProfile(r.Profiles[p.Institution])
	if err != nil {
		return nil, err
	}
	c, err := client.Dial(profile, p.API)
	if err != nil {
		return nil, err
	}
	subject := fmt.Sprintf("clock-%d", r.run)
	return &ownRecords{node: name, client: c, isHub: p.Institution == "hub", subject: subject}, nil
}

// check checks a payment to a subject, and uses the subject as the id of the payment.
func (o *ownRecords) check(ctx context.Context, subject string) (answer *apiv1.CheckResponse, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	question := &client.Question{}
	payee := "payee." + loadSubjectKind.String()
	if err := errors.Join(question.Set("transaction_id", subject), question.Set(payee, subject)); err != nil {
		return nil, err
	}
	return o.client.Check(ctx, question)
}

// create makes the node store an answer, a note in its journal, and an exception.
func (o *ownRecords) create(ctx context.Context) error {
	if _, err := o.check(ctx, o.subject); err != nil {
		return err
	}
	_, err := o.client.PutOverride(ctx, client.Exception{Kind: loadSubjectKind, Value: o.subject + "-exception",
		Advice: risk.Deny, Until: time.Now().Add(ownRecordsKeep), Comment: o.subject})
	return err
}

// verify returns an error if one of the records is lost. The subject must be listed by now, so that
// the note in the journal leads to an alert.
func (o *ownRecords) verify(ctx context.Context) error {
	// The calls do not get this deadline, so that the last error says what is lost.
	retries, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	return retryUntilOK(retries, 50*time.Millisecond, func() error {
		return errors.Join(o.verifyAnswer(ctx), o.verifyException(ctx), o.verifyAlert(ctx))
	})
}

func (o *ownRecords) verifyAnswer(ctx context.Context) error {
	found := 0
	filter := &apiv1.ListDecisionsRequest{TransactionId: o.subject}
	_, err := o.client.Decisions(ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
		found += len(page.Decisions)
		return nil
	})
	if err == nil && found == 0 {
		return errors.New("the stored answer is lost")
	}
	return err
}

func (o *ownRecords) verifyException(ctx context.Context) error {
	exceptions, err := o.client.Overrides(ctx)
	if err != nil {
		return err
	}
	for _, exception := range exceptions {
		if exception.Comment == o.subject {
			return nil
		}
	}
	return errors.New("the exception is lost")
}

func (o *ownRecords) verifyAlert(ctx context.Context) error {
	if o.isHub {
		return nil // the hub's profile may not read alerts
	}
	isFound := false
	err := o.client.WatchAlerts(ctx, 0, false /* follow */, func(alert *apiv1.Alert) error {
		isFound = isFound || alert.TransactionId == o.subject
		return nil
	})
	if err == nil && !isFound {
		return errors.New("the note in the journal is lost, so there is no alert")
	}
	return err
}
