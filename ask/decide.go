package ask

import (
	"cmp"
	"context"
	"errors"
	"log"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

// Mode says whether risknet's advice decides about payments. [Client.Decide] needs one.
type Mode string

const (
	// Shadow lets your own system decide. Decide returns at once, and the advice goes to Config.OnResult.
	Shadow Mode = "shadow"
	// Enforce makes Decide wait for the advice.
	Enforce Mode = "enforce"
)

// OwnSystemDecides is the [Result.Action] that means: go on as without risknet.
const OwnSystemDecides Advice = "own_system_decides"

// Status says whether a check has an answer, and why not.
type Status string

// The values of Status.
const (
	Answered Status = "answered"
	NoAnswer Status = "no_answer" // the nodes are down, too slow, or do not accept the certificate
	Refused  Status = "refused"   // the request is wrong, so correct your program
	Queued   Status = "queued"    // in shadow: the advice will go to Config.OnResult
	Dropped  Status = "dropped"   // in shadow: the queue is full or closed
)

// Result is how a check has ended. Carry out its [Result.Duties].
type Result struct {
	// Action is Advice, or OwnSystemDecides in shadow and while your institution is not live. With
	// the status NoAnswer, it is Config.OnNoAnswer.
	Action Advice
	// Advice is set even in shadow. It is StepUp if the node's is missing or unknown.
	Advice Advice
	// Settlement is for the payee's money, even beside Allow. It is empty with OwnSystemDecides.
	Settlement Advice
	Status     Status
	Answer     Answer // as the node gave it
	Err        error  // why there is none
}

const defaultDeadline = 500 * time.Millisecond

var errNoMode = problem.Errorf("mode: choose ask.Shadow or ask.Enforce in the Config")

// Decide checks a payment within Config.Deadline, or until ctx is done. In shadow it returns at once.
func (c *Client) Decide(ctx context.Context, p Payment) Result {
	switch c.config.Mode {
	case Enforce:
		return c.decide(ctx, p)
	case Shadow:
		return Result{Action: OwnSystemDecides, Advice: StepUp, Status: c.shadow.offer(p)}
	}
	return Result{Action: StepUp, Advice: StepUp, Status: Refused, Err: errNoMode}
}

func (c *Client) decide(ctx context.Context, p Payment) Result {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.config.Deadline, defaultDeadline))
	defer cancel()
	answer, err := c.Check(ctx, p)
	r := Result{Action: OwnSystemDecides, Advice: knownOr(answer.Advice, StepUp), Status: statusOf(err), Answer: answer, Err: err}
	if c.config.Mode == Enforce && !answer.AdvisoryOnly {
		r.Action = r.Advice
		if answer.Settlement != "" {
			r.Settlement = knownOr(answer.Settlement, DelaySettlement)
		}
	}
	if r.Status == NoAnswer && c.config.OnNoAnswer == OwnSystemDecides {
		r.Action = OwnSystemDecides
	}
	if r.Status == Refused {
		r.Err = p.withoutIdentifiers(err)
	}
	c.tell(p, r)
	return r
}

// tell keeps a panic of the callback from ending the program, which in shadow nobody else could.
func (c *Client) tell(p Payment, r Result) {
	defer func() {
		if cause := recover(); cause != nil { // its text may have an identifier
			log.Printf("ask: OnResult has panicked with a %T", cause)
		}
	}()
	if c.config.OnResult != nil {
		c.config.OnResult(p, r)
	}
}

func knownOr(advice, ifUnknown Advice) Advice {
	if slices.Contains([]Advice{Allow, Observe, StepUp, Limit, DelaySettlement, HoldFunds, Deny}, advice) {
		return advice
	}
	return ifUnknown
}

func statusOf(err error) Status {
	switch {
	case err == nil:
		return Answered
	case errors.Is(err, ErrNoAnswer), errors.Is(err, ErrClosed), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return NoAnswer
	}
	return Refused
}
