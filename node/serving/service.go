package serving

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Config holds the dependencies of a [Service].
type Config struct {
	Institution string        // the institution that runs the node
	Words       config.Words  // extra values that the institution allows in payment fields
	CheckWait   time.Duration // maximum queueing time before a check is refused; zero means no limit
	SizeWait    time.Duration // how long a check waits for the ledger to grow to the requested min_size
	Now         func() time.Time

	Checker *check.Checker
	Keys    *Keys
	Stage   *AnswerUsage // applies to every caller if StageOf is nil
	Metrics *Metrics

	// StageOf returns what the caller's admission stage and purposes let it do with answers. An error
	// is a gRPC status, and refuses the caller's checks.
	StageOf func(identity.Identity) (*AnswerUsage, error)
	// CallerOf returns the identity in the caller's certificate.
	CallerOf func(context.Context) identity.Identity
	// IsServed reports whether this node serves the caller as it serves its own institution's clients.
	IsServed func(identity.Identity) bool
	// MaySendRaw authorizes a caller to send plain identifiers. It returns an error if the caller
	// must send tokens (keyed hashes) instead.
	MaySendRaw func(identity.Identity) error
	// Record is called for each answer, after Decisions has stored it. It must not retain its arguments.
	Record func(*identity.Identity, *check.Query, *risk.Verdict)
	// Prefetch is called before a check. It warms the CPU cache for Record. It may be nil.
	Prefetch func(*check.Query)
	// IsCatchingUp is set while committed entries wait long to be applied. It may be nil.
	IsCatchingUp *atomic.Bool
	// Payments counts payments. It may be nil.
	Payments PaymentCounter
	// Decisions assigns ids to answers and stores them. If it is nil, answers have no id.
	Decisions     *decisions.Recorder
	ResponseCodes ResponseCodes
}

// Service answers checks. It turns identifiers into tokens before any other package sees the
// request.
type Service struct {
	apiv1.UnimplementedChecksServer
	config          Config
	checker         *check.Checker
	keys            *Keys
	metrics         *Metrics
	shedder         *loadShedder
	catchUp         catchUpShare
	scratch         sync.Pool // of *checkScratch
	isReplayingPast bool      // true when replaying past requests; see [Historical]
}

// checkScratch is the reusable working memory for the checks of one request.
type checkScratch struct {
	// These fields are the same for all checks of a request:
	caller         identity.Identity
	isServedCaller bool         // result of Config.IsServed
	mayUseRaw      bool         // the caller may send raw identifiers; see Config.MaySendRaw
	usage          *AnswerUsage // result of Config.StageOf; nil if usageErr is set
	usageErr       error
	// stream is nil for a unary call. Before a check blocks, it must flush the stream's responses.
	stream    *streamHandler
	batchRows check.FileRows // of a batch that is not part of a stream

	isAdvisoryOnly  bool // of usage, read once for each check
	decoded         decodedRequest
	query           check.Query
	verdict         risk.Verdict
	foreign         check.ForeignDetails // data for the answer to another institution
	tokens          []risk.TokenLookup
	identifiers     []token.Identifier  // the raw subjects of the check; empty until rawTokens is called
	tokenStates     []check.TokenStatus // which tokens are listed, for Redis clients
	reply           reply
	recorderState   decisions.RequestState // per-request state of Config.Decisions
	tally           tally                  // answers that are not in the metrics yet
	certainCounts   [risk.Deny + 1]uint32  // answers by advice; see PaymentCounter.Count
	uncertainCounts [risk.Deny + 1]uint32  // the same, for answers based on bad data
}

// New returns a service.
func New(config Config) *Service {
	if config.Now == nil {
		config.Now = time.Now
	}
	if config.StageOf == nil {
		config.StageOf = func(identity.Identity) (*AnswerUsage, error) { return config.Stage, nil }
	}
	s := &Service{config: config, checker: config.Checker, keys: config.Keys, metrics: config.Metrics,
		shedder: newLoadShedder(config.CheckWait, newMonotonicClock(), config.Metrics.refused)}
	s.scratch.New = func() any { return s.newScratch() }
	return s
}

func (s *Service) newScratch() *checkScratch {
	scratch := &checkScratch{}
	if recorder := s.config.Decisions; recorder != nil {
		scratch.query.FindEarlier = func(q *check.Query) (int64, risk.Advice, uint32) {
			return recorder.FindEarlier(&scratch.recorderState, q)
		}
	}
	return scratch
}

// takeScratch takes a checkScratch from the pool and prepares it for a request.
func (s *Service) takeScratch(caller identity.Identity) *checkScratch {
	scratch := s.scratch.Get().(*checkScratch)
	s.setCaller(scratch, caller)
	scratch.setTime(s.config.Now())
	return scratch
}

// setCaller sets the fields of scratch that depend on the caller.
func (s *Service) setCaller(scratch *checkScratch, caller identity.Identity) {
	scratch.caller, scratch.mayUseRaw = caller, false
	scratch.isServedCaller = s.isReplayingPast || s.config.IsServed(caller)
	scratch.usage, scratch.usageErr = s.config.StageOf(caller)
}

// setTime sets the timestamp for subsequent checks and their stored answers.
func (scratch *checkScratch) setTime(now time.Time) {
	scratch.query.Now = now
	scratch.recorderState.Begin(now)
}

// releaseScratch flushes a request's counts and returns scratch to the pool.
func (s *Service) releaseScratch(scratch *checkScratch) {
	s.metrics.addTally(&scratch.tally, s.checker)
	s.flushPayments(scratch)
	if s.config.Decisions != nil {
		s.config.Decisions.End(&scratch.recorderState)
	}
	scratch.query.Now = time.Time{} // Redis commands use the same pool and do not set Now
	scratch.stream, scratch.query.File, scratch.batchRows = nil, nil, check.FileRows{}
	s.scratch.Put(scratch)
}
