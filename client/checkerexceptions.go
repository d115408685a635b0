package client

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// checkerExceptions holds our institution's exceptions (private advice overrides) during a Checker
// run. They are applied to answers from other institutions' nodes, which do not know them.
type checkerExceptions struct {
	institutions      []string // institutions whose nodes apply the exceptions themselves
	exceptions        atomic.Pointer[ownExceptions]
	firstDownloadDone chan struct{} // closed after the first download attempt
	group             sync.WaitGroup
}

// startExceptionDownload starts downloading our exceptions in the background, if other institutions'
// nodes may answer.
func (c *Client) startExceptionDownload(ctx context.Context, network *apiv1.NetworkResponse) *checkerExceptions {
	result := &checkerExceptions{institutions: c.ownInstitutions(network), firstDownloadDone: make(chan struct{})}
	isForeign := func(n *apiv1.Node) bool { return n.Api != "" && !slices.Contains(result.institutions, n.Institution) }
	nodes := c.ownNodes(network)
	if len(nodes) == 0 || !slices.ContainsFunc(network.Nodes, isForeign) {
		result.exceptions.Store(&ownExceptions{})
		close(result.firstDownloadDone)
		return result
	}
	copier := &exceptionCopier{target: &result.exceptions, nodes: nodes}
	result.group.Go(func() {
		copier.update(ctx)
		close(result.firstDownloadDone)
		copier.run(ctx)
	})
	return result
}

// wait blocks until the download goroutine exits. Cancel its context first.
func (e *checkerExceptions) wait() { e.group.Wait() }

// apply applies our exceptions if the answer came from another institution. ctx must be the
// stream's context, which carries the node's certificate.
func (e *checkerExceptions) apply(ctx context.Context, b *batch, questionIndex int, answer *apiv1.CheckResponse) error {
	if e == nil || answer.Error != "" {
		return nil
	}
	institution := answeringInstitution(ctx)
	if answer.OtherInstitution == nil && (institution == "" || slices.Contains(e.institutions, institution)) {
		return nil
	}
	select {
	case <-e.firstDownloadDone:
	case <-ctx.Done():
		return ctx.Err()
	}
	applier := exceptionApplier{exceptions: e.exceptions.Load(), question: &b.questions[questionIndex], keys: b.keys}
	return applier.apply(answer, institution)
}

// answeringInstitution returns the institution of the node that has answered a call.
func answeringInstitution(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok {
		if info, ok := p.AuthInfo.(credentials.TLSInfo); ok && len(info.State.PeerCertificates) > 0 {
			return institutionOf(info.State.PeerCertificates[0])
		}
	}
	return ""
}
