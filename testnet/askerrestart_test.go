//go:build guides

package testnet

import (
	"crypto/tls"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// A payment system (a client.Asker) starts before its node, and keeps working across node restarts
// and certificate renewals. Whenever a check goes unanswered, the fallback answer states the
// reason.
func TestPaymentClientSurvivesNodeRestartAndCertificateRenewal(t *testing.T) {
	n := start(t, 2, 1)
	ledgerSize := n.report("member-1", "n2", risk.KindDevice, "stolen").Size
	n.check("n2", "device", "stolen", ledgerSize)
	n.must(n.Kill("n2"))
	c := n.client("member-1", "")
	asker, err := client.NewAsker(n.ctx, c, client.AskerConfig{Timeout: 300 * time.Millisecond, NoAnswer: risk.HoldFunds})
	n.must(err)
	defer asker.Close()
	var q client.Question
	n.must(q.Set("payee.device", "stolen"))
	check := func() *apiv1.CheckResponse {
		answer, err := asker.Check(n.ctx, &q)
		n.must(err)
		return answer
	}
	wantNoAnswer := func(reason string) {
		t.Helper()
		n.eventually("the reason is "+reason, func() bool {
			answer := check()
			if answer.Listed {
				return false
			}
			if answer.Advice != "hold_funds" || answer.Reasons[0].Rule != "no_answer" {
				t.Fatalf("got %v, want the fallback advice hold_funds", answer)
			}
			return strings.Contains(answer.Reasons[0].Text, reason)
		})
	}
	awaitAnswer := func(event string) {
		t.Helper()
		n.must(asker.Await(n.ctx))
		n.eventually("answers after "+event, func() bool { return check().Listed })
	}

	wantNoAnswer("no response from " + c.Endpoint())
	for _, event := range []string{"its node has started", "a restart"} {
		n.must(n.Start("n2"))
		n.must(n.AwaitReady(n.ctx, "n2"))
		awaitAnswer(event)
		n.must(n.Kill("n2"))
	}
	n.must(n.Start("n2"))
	n.must(n.AwaitReady(n.ctx, "n2"))

	oldCert := n.renewCertificate(c.Profile())
	n.revokeCertificates(oldCert.Leaf)
	awaitAnswer("its certificate was replaced")
	revokedCert, err := tls.LoadX509KeyPair(c.Profile().Certificate, c.Profile().Key)
	n.must(err)
	n.revokeCertificates(revokedCert.Leaf)
	wantNoAnswer("rejected " + c.Profile().Certificate + ": the certificate was revoked")
	n.renewCertificate(c.Profile())
	awaitAnswer("a revoked certificate was replaced")
}

// renewCertificate replaces the certificate of a profile, and returns the old certificate.
func (n *network) renewCertificate(p *client.Profile) tls.Certificate {
	n.t.Helper()
	old, err := tls.LoadX509KeyPair(p.Certificate, p.Key)
	n.must(err)
	id, err := identity.FromCertificate(old.Leaf)
	n.must(err)
	cert, key, err := n.authority().Issue(id, nil, time.Now())
	n.must(errors.Join(err, os.WriteFile(p.Key, key, 0o600), os.WriteFile(p.Certificate, cert, 0o600)))
	return old
}
